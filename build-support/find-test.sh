#!/usr/bin/env bash
# find-test.sh NAME: prints the modules that have these tests, with commas between them, and then the tests' suite tags.
set -euo pipefail
cd "$(dirname "$0")/.."

modules=''
tags=''
IFS=, read -ra names <<< "$1"
for name in "${names[@]}"; do
  class=${name%%#*}
  class=${class%.java}
  method=${name#"${name%%#*}"}
  files=$(find {layers/*,server,tools/*,tests/*}/src -path '*/src/test/java/*' -path "*/${class//.//}.java" 2>/dev/null || true)
  [ -n "$files" ] || { echo "ostraka: no test class is named $class." >&2; exit 1; }
  # Surefire ignores a misspelt method if another name matches.
  IFS=+ read -ra methods <<< "${method#\#}"
  for one in ${methods[@]+"${methods[@]}"}; do
    grep -qE " ${one//\*/[A-Za-z0-9_]*}\(" $files || { echo "ostraka: $class has no method named $one." >&2; exit 1; }
  done
  for file in $files; do
    modules+=${file%%/src/*}$'\n'
    # A wildcard for several classes selects those of the current suite.
    [ "$file" = "$files" ] || [[ $class != *'*'* ]] || continue
    # The class's tags, and those that stand between the previous blank line and a named method.
    # A class is also long if all its tests are.
    tags+=$(awk -v method="${method#\#}" '
      BEGIN { gsub(/\*/, "[A-Za-z0-9_]*", method); gsub(/\+/, "|", method) }
      /^$/ { pending = "" }
      /^@Tag\("(long|reference)"\)/ { printf " %s", $0 }
      /^ +@Tag\("(long|reference)"\)/ { pending = pending $0 }
      /^ +@Tag\("long"\)/ { long++ }
      /^ +@(Test|ParameterizedTest|RepeatedTest|TestFactory|Property|Example)($|\()/ { tests++ }
      END { if (long > 0 && long == tests) printf " long" }
      method != "" && $0 ~ " (" method ")\\(" { printf " %s", pending }' "$file")
  done
done
echo "$(printf '%s' "$modules" | sort -u | paste -sd, -) $tags"
