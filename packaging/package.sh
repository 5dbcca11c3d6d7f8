#!/usr/bin/env bash
# Assembles the archives in dist/ from what Maven collected in packaging/target. Run by `./ostraka package`.
# Given a directory, it writes only the portable archive, there, with the fastest compression.
set -euo pipefail
umask 022
cd "$(dirname "$0")/.."
root=$PWD
target=$root/packaging/target
jdk=$JAVA_HOME/bin
stage=$target/stage
dist=${1:-$root/dist}
if [ $# = 0 ]; then compression=-6; else compression=-1; fi

copy_program() {
  bash packaging/assemble.sh "$stage" "$target/dependency"
  mkdir "$stage/examples"
  cp -RL packaging/{grafana,helm,prometheus,systemd} docs ./*.md LICENSE NOTICE "$stage"
  # The Dockerfile's build context has only the archives.
  cp -R packaging/docker/mongo "$stage/mongo-image"
  cp examples/*.js "$stage/examples"
  write_sbom
  # Copies, because Windows does not unpack links. The launchers choose the command by their own name.
  for program in mongod mongos; do
    cp "$stage/bin/ostraka" "$stage/bin/$program"
    cp "$stage/bin/ostraka.cmd" "$stage/bin/$program.cmd"
  done
}

copy_licenses() {
  local id text
  # The other jars of the AWS SDK have the same notices as s3.
  "$jdk/java" -XX:TieredStopAtLevel=1 packaging/ExtractLicenses.java "$stage/licenses" \
    "$target"/dependency/{,backup/{s3,third-party,tink,reactive}-}*.jar
  cp "$target/generated-sources/license/THIRD-PARTY.txt" packaging/COPYRIGHTS.txt "$stage/licenses"
  # Many jars carry no licence file. The SBOM has the standard text of each licence.
  awk -F'"' '$2 == "id" { id = $4 } $2 == "content" && length($4) > 256 && !seen[id]++ { print id, $4 }' "$target/bom.json" |
    while read -r id text; do base64 --decode <<< "$text" > "$stage/licenses/$id.txt"; done
}

# Ratis bundles Netty, BoringSSL and others in one jar, where Maven does not see them but scanners do.
write_sbom() {
  local directory=$target/embedded file
  rm -rf "$directory" && mkdir "$directory"
  (cd "$directory" && "$jdk/jar" xf "$target"/dependency/ratis-thirdparty-misc-*.jar META-INF/maven)
  rm -r "$directory/META-INF/maven/org.apache.ratis"
  for file in "$directory"/META-INF/maven/*/*/pom.properties; do
    tr -d '\r' < "$file" | awk -F= '{ p[$1] = $2 } END {
      printf "    {\"type\": \"library\", \"group\": \"%s\", \"name\": \"%s\", \"version\": \"%s\", ", p["groupId"], p["artifactId"], p["version"]
      printf "\"purl\": \"pkg:maven/%s/%s@%s\", \"description\": \"Embedded in ratis-thirdparty-misc\"},\n", p["groupId"], p["artifactId"], p["version"] }'
  done > "$directory/components"
  sed "/^  \"components\" *: \[/r $directory/components" "$target/bom.json" > "$stage/sbom.cdx.json"
}

add_runtime() {
  local modules java_version
  modules=$("$jdk/jdeps" --ignore-missing-deps --multi-release 25 --print-module-deps "$target"/dependency/ostraka-*.jar)
  # The added modules serve the libraries, reflective calls, diagnostics and Java agents.
  "$jdk/jlink" --output "$stage/runtime" --no-header-files --no-man-pages --strip-java-debug-attributes \
    --add-modules "$modules,java.instrument,java.logging,java.naming,java.sql,java.security.sasl,jdk.management,jdk.unsupported,jdk.net,jdk.naming.dns,jdk.jcmd,jdk.jfr,jdk.incubator.vector"
  java_version=$(sed -n 's/^JAVA_VERSION=//p' "$stage/runtime/release")
  sed -i '/^  "components" *: \[/a\    {"type": "platform", "name": "OpenJDK", "version": '"$java_version"', "licenses": [{"expression": "GPL-2.0-only WITH Classpath-exception-2.0"}]},' \
    "$stage/sbom.cdx.json"
}

# The training run is also a test of the runtime.
add_startup_cache() {
  "$stage/runtime/bin/java" "@$stage/conf/jvm-required.options" "@$stage/conf/jvm.options" \
    @packaging/training.options -XX:AOTCacheOutput="$stage/lib/ostraka.aot" \
    -cp "$stage/lib/ostraka.jar" io.ostraka.server.cli.Main train < /dev/null > "$target/training.log" 2>&1 ||
    { cat "$target/training.log" >&2; return 1; }
}

archive() {
  chmod -R a+rX,go-w "$stage"
  mv "$stage" "$target/$1"
  tar --owner=0 --group=0 -C "$target" -cf - "$1" | gzip "$compression" > "$target/$1.tar.gz"
  mv "$target/$1" "$stage"
  mv "$target/$1.tar.gz" "$dist"
  echo "$dist/$1.tar.gz"
}

rm -rf "$stage"
mkdir -p "$dist"
echo 'ostraka: writing the archives' >&2
copy_program
copy_licenses
version=$(OSTRAKA_JAVA_HOME=$JAVA_HOME "$stage/bin/ostraka" version | awk 'NR == 1 { print $3 }')
archive "ostraka-$version-portable"

[ $# -eq 0 ] || exit 0
if [ "$(uname -s)" = Linux ]; then
  rm "$stage"/bin/*.cmd
  add_runtime
  add_startup_cache
  archive "ostraka-$version-linux-$(uname -m)"
else
  echo 'ostraka: the archive with a Java runtime can be built only on Linux' >&2
fi
