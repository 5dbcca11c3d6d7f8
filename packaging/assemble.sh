#!/usr/bin/env bash
# assemble.sh HOME DIRECTORY...: lays out the launchers, their options and the jars of the directories in HOME.
set -euo pipefail
home=$1
shift
mkdir -p "$home/lib"
cp -R "$(dirname "$0")"/{bin,conf} "$home"
for directory in "$@"; do cp -R "$directory"/* "$home/lib"; done
# A manifest fixes the class path's order, on which the startup cache depends. It omits lib/backup.
(cd "$home/lib" && printf 'Class-Path: \n' && printf '  %s\n' *.jar) > "$home/manifest"
"$JAVA_HOME/bin/jar" --create --file "$home/lib/ostraka.jar" --manifest "$home/manifest"
rm "$home/manifest"
