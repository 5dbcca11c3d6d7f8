#!/usr/bin/env bash
# ./ostraka test: runs a suite or one test. See docs/contributing/testing.md.
set -uo pipefail
cd "$(dirname "$0")/.." || exit

help() {
  cat <<'END'
Usage: ostraka test [NAME] [OPTION ...] [MAVEN ARGUMENT ...]

Without arguments, runs the default suite and all code checks.

  NAME             Run one test of any suite: CLASS or CLASS#METHOD. Commas separate several, and * matches any text.
  --seed N         Give random tests this seed
  --repeat N       Run N times, or until the first failure
  --modules        Run only the tests that need no cluster
  --coverage       Write a coverage report to target/coverage
  --long           Run the long suite too, and the larger sizes of the default tests
  --part N         With --long: run only this part of the long suite
  --allow-skipped  With --long: pass even if a test lacks a component
  --reference DIR  Run the comparisons with the mongod and mongos in DIR
END
}

usage() { echo "ostraka: $1" >&2; exit 2; }

name='' seed='' repeat=1 part='' reference=''
long=false modules=false coverage=false allow_skipped=false
extra=()
while [ $# -gt 0 ]; do
  case $1 in
    -h | --help) help; exit ;;
    --seed=* | --repeat=* | --part=* | --reference=*) set -- "${1%%=*}" "${1#*=}" "${@:2}"; continue ;;
    --seed) seed=${2:-}; [[ $seed =~ ^-?[0-9]{1,19}$ && $((10#${seed#-})) = "${seed#-}" ]] || usage "--seed needs a 64-bit integer."; shift ;;
    --repeat) repeat=${2:-}; [[ $repeat =~ ^[1-9][0-9]*$ ]] || usage "--repeat needs a positive integer."; shift ;;
    --part) part=${2:-}; [ -n "$part" ] || usage "--part needs the number of a part in build-support/long-parts.txt."; shift ;;
    --reference)
      reference=${2:-}
      [[ $reference = /* ]] || reference=$OLDPWD/$reference
      [ -x "$reference/mongod" ] && [ -x "$reference/mongos" ] || usage "--reference needs the directory that holds MongoDB's mongod and mongos."
      shift ;;
    --long) long=true ;;
    --modules) modules=true ;;
    --coverage) coverage=true ;;
    --allow-skipped) allow_skipped=true ;;
    # The value of a Maven option is no test's name.
    -D | --define) extra+=("-D${2:-}"); shift ;;
    -[PTfls] | -gs | -pl | -rf | --activate-profiles | --threads | --file | --log-file | --settings | --projects | --resume-from)
      extra+=("$1" "${2:-}"); shift ;;
    -*) extra+=("$1") ;;
    # Maven's phases are in lower case.
    *[[:upper:]]*) name=${name:+$name,}$1 ;;
    *) extra+=("$1") ;;
  esac
  shift
done

[ "$long" = true ] || [ -z "$part" ] || usage "--part needs --long."
[ -z "$name" ] || [ -z "$part" ] || usage "--part cannot be combined with a test's name."
[ "$modules" = false ] || [ -z "$name$part$reference" ] || usage "--modules cannot be combined with a test's name, --part or --reference."
[ "$long" = false ] || [ -z "$reference" ] || usage "--long and --reference are separate suites."

# The linter needs every module, and the checks would delay a single test.
lint=false
excluded=reference
arguments=(-Dlint.skip)
if [ -n "$name" ]; then
  found=$(bash build-support/find-test.sh "$name") || exit 2
  read -r projects tags <<< "$found"
  if [ -z "$reference" ]; then
    [[ $tags != *reference* ]] || usage "$name compares with MongoDB, and needs --reference DIR."
    [[ $tags != *long* ]] || long=true
  fi
  arguments+=(-Dquick -Dtest="$name" -Dsurefire.failIfNoSpecifiedTests=false)
  [ "$coverage" = false ] || projects+=,tests/coverage
  arguments+=(-pl "$projects" -am)
  [[ $projects != *tests/bench* ]] || arguments+=(-Pbench)
  [[ $projects != *tests/ecosystem* ]] || arguments+=(-Pecosystem)
elif [ -n "$part" ]; then
  mkdir -p target
  classes=$PWD/target/long-part.txt
  bash build-support/long-part.sh "$part" > "$classes" || exit
  [ -s "$classes" ] || usage "--part needs the number of a part in build-support/long-parts.txt."
  arguments+=(-Dquick -Dostraka.part="$part" -Dsurefire.includesFile="$classes")
  if grep -q /bench/ "$classes"; then arguments+=(-Pbench); fi
  if grep -q /ecosystem/ "$classes"; then arguments+=(-Pecosystem); fi
elif [ "$modules" = true ]; then
  arguments+=(-Dquick -pl '!packaging,!tests/acceptance')
  excluded+=,cluster
elif [ -z "$reference" ]; then
  [ ${#extra[@]} -gt 0 ] || lint=true
  # The optimizing compiler pays off only in a JVM that runs the whole long suite.
  [ "$long" = false ] || arguments+=(-Pbench -Pecosystem -Dtest.jit=4)
fi

if [ -n "$reference" ]; then
  # These tests run serially, because they share MongoDB deployments.
  arguments+=(-Dtest.groups=reference -Dtest.excludedGroups=none -Dtest.jit=4 -Dostraka.reference="$reference")
elif [ "$long" = true ]; then
  arguments+=(-T2 -Dtest.forks=2 -Dtest.excludedGroups="$excluded" -Dostraka.long=true)
else
  [ "$allow_skipped" = false ] || usage "--allow-skipped needs --long."
  allow_skipped=true
  arguments+=(-T2 -Dtest.forks=3 -Dtest.excludedGroups="$excluded,long" -Dsurefire.timeout=4800)
fi
[ -z "$seed" ] || arguments+=(-Dostraka.seed="$seed")
if [ "$coverage" = true ]; then
  arguments+=(-Pcoverage)
  rm -rf target/coverage {layers/*,server,tools/*,tests/*}/target/jacoco.exec
fi
arguments+=(${extra[@]+"${extra[@]}"})

# A property such as reference.cases changes what a seed draws, so the command that repeats a failure needs it too.
properties=''
for argument in ${extra[@]+"${extra[@]}"}; do
  case $argument in
    -Dtest=* | -Dsurefire.* | -Dseed=* | -D*.seed=* | -Dostraka.full=*) ;;
    -D?*) properties+=$(printf ' %q' "$argument") ;;
  esac
done

clients=0
if [ "$modules" = true ] || [[ -n $name && $projects != *tests/* ]]; then
  : # Only the tests in tests/ start mongosh or the Node.js driver.
elif command -v node >/dev/null 2>&1 && command -v npm >/dev/null 2>&1; then
  # The real clients, from the lock file alone; no scripts of packages run.
  if [ ! -f tests/acceptance/node_modules/.stamp ] || [ tests/acceptance/package-lock.json -nt tests/acceptance/node_modules/.stamp ]; then
    (cd tests/acceptance && npm ci --omit=optional --ignore-scripts --no-audit --no-fund >target-npm.log 2>&1 && touch node_modules/.stamp) &
    clients=$!
  fi
elif [ "${CI:-}" = true ]; then
  echo "ostraka: node and npm are needed here, to run mongosh and the Node driver; install Node.js 26 or newer." >&2
  exit 1
fi

OSTRAKA_MAVEN=$(bash build-support/maven.sh) || exit
export OSTRAKA_MAVEN
huge_pages="-XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages -Xlog:pagesize=off"
# The summary reads Surefire's results from the output, even with -q.
results=-Dorg.slf4j.simpleLogger.log.org.apache.maven.plugin.surefire=info
maven() {
  MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=240m -XX:+UseParallelGC -Xms512m $huge_pages $results ${MAVEN_OPTS:-}" \
    "$OSTRAKA_MAVEN" -B -ntp "$@"
}

log=$(mktemp)
trap 'rm -f "$log" "$log.lint" "$log.format"' EXIT
if [ "$lint" = true ]; then
  # The format check needs no classes, and uses the time in which modules wait for each other.
  MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=240m -XX:+UseSerialGC $huge_pages ${MAVEN_OPTS:-}" \
    nice "$OSTRAKA_MAVEN" -B -q --fail-at-end spotless:check "${arguments[@]}" > "$log.format" 2>&1 &
  formatter=$!
  # The linter needs all classes. Compiling them first lets it use the core that the chain of module tests leaves idle.
  maven -Dquick test-compile "${arguments[@]}" || { kill "$formatter" 2>/dev/null; exit 1; }
fi

if [ "$clients" != 0 ] && ! wait "$clients"; then
  cat tests/acceptance/target-npm.log >&2
  echo "ostraka: the clients could not be installed from tests/acceptance/package-lock.json." >&2
  [ "${CI:-}" = true ] && exit 1
fi
rm -f tests/acceptance/target-npm.log

if [ "$lint" = true ]; then
  nice bash build-support/lint/check.sh > "$log.lint" 2>&1 &
  linter=$!
  arguments+=(-Dspotless.check.skip)
  # Incremental compilation would take each new jar for a changed dependency, and compile everything again.
  arguments+=(-Dmaven.compiler.useIncrementalCompilation=false)
fi

status=0
for ((run = 1; run <= repeat && status == 0; run++)); do
  maven verify "${arguments[@]}" 2>&1 | tee "$log"
  status=${PIPESTATUS[0]}
  if [ "$lint" = true ] && [ "$run" = 1 ]; then
    wait "$linter" || lint=failed
    wait "$formatter" || lint=failed
    cat "$log.lint" "$log.format"
  fi
  bash build-support/test-summary.sh "$log" "$SECONDS" "$allow_skipped" "$properties" || status=1
  if [ "$status" = 0 ] && [ -n "$name" ] && ! grep -q 'Tests run: .* Time elapsed: ' "$log"; then
    echo "ostraka: no test of this suite matches $name.$([ "$long" = true ] || echo ' For long tests, add --long.')"
    status=1
  fi
  [ "$lint" != failed ] || status=1
  [ "$repeat" = 1 ] || echo "Run $run of $repeat $([ "$status" = 0 ] && echo passed || echo failed)."
  SECONDS=0
done

case $lint in
  failed) echo "The linter or the format check failed: see its output above the times." ;;
  false) echo "Code checks were skipped. \"./ostraka test\" without arguments runs them all." ;;
esac
[ ! -f target/coverage/index.html ] || [ "$coverage" = false ] || echo "Coverage: target/coverage/index.html"
exit "$status"
