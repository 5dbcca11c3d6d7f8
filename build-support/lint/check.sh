#!/usr/bin/env bash
# Runs the Error Prone checks of the root pom.xml on all classes. Those that are not in legacy-classes.txt also get Error
# Prone's defaults, NullAway (source) and forbidden-apis (tests; Maven checks the source). Runs after Maven has compiled.
set -euo pipefail
cd "$(dirname "$0")/../.."
out=target/lint
rm -rf "$out" && mkdir -p "$out"

"$(bash build-support/maven.sh)" -q -B -Dquick -f build-support/lint/pom.xml dependency:build-classpath -Dmdep.outputFile="$PWD/$out/tools"
tools=$(cat "$out/tools")
classpath=$(printf '%s:' {layers/*,server,tools/*,tests/acceptance}/target/{classes,test-classes})$(cat tests/acceptance/target/classpath):$(tr : '\n' < "$out/tools" | grep jqwik-api)
jvm=$(sed 's/^/-J/' .mvn/jvm.config)

baseline=$(sed -n 's#.*<errorprone.baseline>\(.*\)</errorprone.baseline>.*#\1#p' pom.xml)
strict="-Xplugin:ErrorProne -XepAllErrorsAsWarnings -XepOpt:NullAway:OnlyNullMarked=true $(tr ' ' '\n' <<< "$baseline" | grep -x -- '-Xep:[A-Za-z]*' | xargs)"

# Lists the files of each group in main.txt, test.txt and legacy.txt.
find {layers/*,server,tools/*,tests/{acceptance,support,workload}}/src -name '*.java' ! -name package-info.java |
  awk -F/ -v out="$out" '
    NR == FNR { legacy[$0 ".java"]; next }
    { group = (($2 == "src" ? $1 : $2) "/" $NF) in legacy ? "legacy" : /\/src\/main\// ? "main" : "test"; print > (out "/" group ".txt") }' \
    build-support/lint/legacy-classes.txt -

check() {
  mkdir "$out/$1"
  # shellcheck disable=SC2086
  "$JAVA_HOME/bin/javac" $jvm -J-XX:TieredStopAtLevel=1 -J-XX:ReservedCodeCacheSize=240m -J-XX:+UseSerialGC -J-Xms1g -encoding UTF-8 -Xmaxwarns 1000 -proc:none \
    -XDcompilePolicy=simple -XDaddTypeAnnotationsToSymbol=true --should-stop=ifError=FLOW -processorpath "$tools" \
    "${@:2}" -cp "$classpath" -d "$out/$1" "@$out/$1.txt" 2>&1 | tee "$out/$1.log"
  # -Werror would stop at the first finding.
  ! grep -q "warning:" "$out/$1.log"
}

if command -v shellcheck >/dev/null; then
  bash build-support/lint/shell.sh
else
  echo "[WARNING] The shell scripts were not checked: ShellCheck is not installed."
fi
if command -v node >/dev/null && [ -f tests/acceptance/node_modules/.stamp ]; then
  bash build-support/lint/web.sh
else
  echo "[WARNING] JavaScript and Python were not checked. With Node.js 26 or newer, ./ostraka test installs their linters."
fi
# Only forbidden-apis needs class files.
no_classes=--should-stop=ifNoError=FLOW
check main "$strict -Xep:RequireExplicitNullMarking:WARN" "$no_classes"
check test "$strict -Xep:NullAway:OFF"
check legacy "$baseline" "$no_classes"
"$JAVA_HOME/bin/java" -cp "$tools" de.thetaphi.forbiddenapis.cli.CliMain -d "$out/test" -c "$classpath" \
  -b jdk-unsafe-25 -f build-support/lint/forbidden-in-tests.txt
