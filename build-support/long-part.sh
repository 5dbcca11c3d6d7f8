#!/usr/bin/env bash
# long-part.sh N: prints the test classes that long-parts.txt assigns to part N, in the form of Surefire's includes.
set -euo pipefail
cd "$(dirname "$0")/.."

# The names are those that Surefire includes by default.
find {layers/*,server,tools/*,tests/*}/src -path '*/src/test/java/*' \
  \( -name 'Test*.java' -o -name '*Test.java' -o -name '*Tests.java' -o -name '*TestCase.java' \) |
  sed 's#.*/src/test/java/##' | sort -u | awk -v wanted="$1" '
    NR == FNR { if (NF && !/^#/) part[$2] = $1; next }
    {
      name = $0; sub(/\.java$/, "", name); gsub("/", ".", name)
      while (!(name in part)) {
        if (!sub(/\.[^.]*$/, "", name)) { print "ostraka: long-parts.txt has no part for " $0 > "/dev/stderr"; exit 1 }
      }
      if (part[name] == wanted) print
    }' build-support/long-parts.txt -
