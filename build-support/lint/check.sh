#!/usr/bin/env bash
# Checks the classes that are not in legacy-classes.txt with Error Prone's defaults, NullAway (source) and
# forbidden-apis (tests; Maven checks the source). Runs after Maven has compiled every module.
set -euo pipefail
cd "$(dirname "$0")/../.."
out=target/lint
rm -rf "$out" && mkdir -p "$out/main" "$out/test"

"${OSTRAKA_MAVEN:-mvn}" -q -B -Dquick -f build-support/lint/pom.xml dependency:build-classpath -Dmdep.outputFile="$PWD/$out/tools"
tools=$(cat "$out/tools")
classpath=$(printf '%s:' {layers/*,server,tools/*,tests/acceptance}/target/{classes,test-classes})$(cat tests/acceptance/target/classpath):$(tr : '\n' < "$out/tools" | grep jqwik-api)
jvm=$(sed 's/^/-J/' .mvn/jvm.config)

check() {
  for sources in {layers/*,server,tools/*,tests/{acceptance,workload}}/src/"$1"; do
    if [ -d "$sources" ]; then find "$sources" -name '*.java' ! -name package-info.java; fi
  done | awk -F/ 'NR == FNR { legacy[$0 ".java"]; next } !((($2 == "src" ? $1 : $2) "/" $NF) in legacy)' build-support/lint/legacy-classes.txt - > "$out/$1.txt"
  # shellcheck disable=SC2086
  "$JAVA_HOME/bin/javac" $jvm -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -encoding UTF-8 -Xmaxwarns 1000 -proc:none \
    -XDcompilePolicy=simple -XDaddTypeAnnotationsToSymbol=true --should-stop=ifError=FLOW -processorpath "$tools" \
    "-Xplugin:ErrorProne -XepAllErrorsAsWarnings -XepOpt:NullAway:OnlyNullMarked=true $2" -cp "$classpath" -d "$out/$1" "@$out/$1.txt" 2>&1 | tee "$out/$1.log"
  # -Werror would stop at the first finding.
  ! grep -q "warning:" "$out/$1.log"
}

if [ "${OSTRAKA_CLIENTS:-}" = present ]; then bash build-support/lint/web.sh; fi
check main -Xep:RequireExplicitNullMarking:WARN
check test -Xep:NullAway:OFF
"$JAVA_HOME/bin/java" -cp "$tools" de.thetaphi.forbiddenapis.cli.CliMain -d "$out/test" -c "$classpath" \
  -b jdk-unsafe-25 -f build-support/lint/forbidden-in-tests.txt
