#!/usr/bin/env bash
# ./ostraka test [--long [--part N] [--allow-skipped] | --reference DIR] [maven arguments]
# Runs a suite, then prints its time by group. See docs/contributing/testing.md.
set -uo pipefail
cd "$(dirname "$0")/.." || exit

usage() { echo "ostraka: $1" >&2; exit 2; }

# Maven arguments may select modules, and the linter needs all of them.
case "$*" in "" | --long | "--long --allow-skipped") lint=true ;; *) lint=false ;; esac

excluded=long,reference
allow_skipped=true
budgets=false
case "${1:-}" in
  --long)
    shift
    excluded=reference
    allow_skipped=false
    selection=(-Pbench -Pecosystem -Dtest.jit=4)
    while :; do
      case "${1:-}" in
        --allow-skipped) allow_skipped=true; shift ;;
        --part)
          mkdir -p target
          classes=$PWD/target/long-part.txt
          bash build-support/long-part.sh "${2:-}" > "$classes" || exit
          [ -s "$classes" ] || usage "--part needs the number of a part in build-support/long-parts.txt."
          # The default suite runs the code checks. In a part, the optimizing compiler costs more than it saves.
          selection=(-Dquick -Dostraka.part="$2" -Dsurefire.includesFile="$classes")
          if grep -q /bench/ "$classes"; then selection+=(-Pbench); fi
          if grep -q /ecosystem/ "$classes"; then selection+=(-Pecosystem); fi
          shift 2 ;;
        *) break ;;
      esac
    done
    set -- -T2 -Dtest.forks=2 -Dostraka.long=true "${selection[@]}" "$@" ;;
  --part | --allow-skipped) usage "$1 must follow --long." ;;
  --reference)
    reference=${2:-}
    [[ $reference = /* ]] || reference=$OLDPWD/$reference
    if [ $# -lt 2 ] || [ ! -x "$reference/mongod" ] || [ ! -x "$reference/mongos" ]; then
      usage "--reference needs the directory that holds MongoDB's mongod and mongos."
    fi
    shift 2
    excluded=none
    allow_skipped=false
    # These tests run serially, because they share MongoDB deployments.
    set -- -Dtest.groups=reference -Dtest.jit=4 -Dostraka.reference="$reference" "$@" ;;
  *) budgets=true; set -- -T2 -Dtest.forks=3 -Dsurefire.timeout=2400 "$@" ;;
esac

started=$(date +%s)
export OSTRAKA_CLIENTS=absent
clients=0
if command -v node >/dev/null 2>&1 && command -v npm >/dev/null 2>&1; then
  # The real clients, from the lock file alone; no scripts of packages run.
  if [ ! -f tests/acceptance/node_modules/.stamp ] || [ tests/acceptance/package-lock.json -nt tests/acceptance/node_modules/.stamp ]; then
    (cd tests/acceptance && npm ci --omit=optional --ignore-scripts --no-audit --no-fund >target-npm.log 2>&1 && touch node_modules/.stamp) &
    clients=$!
  fi
  export OSTRAKA_CLIENTS=present
elif [ "${CI:-}" = true ]; then
  echo "ostraka: node and npm are needed here, to run mongosh and the Node driver; install Node.js 20 or newer." >&2
  exit 1
fi

mvn=${OSTRAKA_MAVEN:-mvn}
command -v "$mvn" >/dev/null 2>&1 || { echo "ostraka: Maven not found. Install Maven 3.8.7 or newer so that 'mvn' is on the PATH." >&2; exit 1; }

log=$(mktemp)
times=$(mktemp)
huge_pages="-XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages -Xlog:pagesize=off"
maven() {
  MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=240m -XX:+UseParallelGC -Xms512m $huge_pages ${MAVEN_OPTS:-}" \
    "$mvn" -B -ntp "$@"
}
if [ "$lint" = true ]; then
  # The linter needs all classes. Compiling them first lets it use the core that the chain of module tests leaves idle.
  maven -Dquick test-compile "$@" || exit
fi

if [ "$clients" != 0 ] && ! wait "$clients"; then
  cat tests/acceptance/target-npm.log >&2
  echo "ostraka: the clients could not be installed from tests/acceptance/package-lock.json." >&2
  [ "${CI:-}" = true ] && exit 1
  export OSTRAKA_CLIENTS=absent
fi
rm -f tests/acceptance/target-npm.log

if [ "$lint" = true ]; then
  nice bash build-support/lint/check.sh > "$log.lint" 2>&1 &
  linter=$!
  # Incremental compilation would take each new jar for a changed dependency, and compile everything again.
  set -- -Dmaven.compiler.useIncrementalCompilation=false "$@"
fi
maven verify -Dtest.excludedGroups="$excluded" "$@" 2>&1 | tee "$log"
status=${PIPESTATUS[0]}
if [ "$lint" = true ]; then
  wait "$linter" || { status=1; lint=failed; }
  cat "$log.lint"
fi

# Seconds by group: a module's own tests are one group, the acceptance tests are grouped by package.
# From the lines printed, not from the reports: classes with tests of two engines write one report over the other.
# A line a class: module, class, seconds, tests, errors and failures, skipped.
awk '
  /Tests run: .* Time elapsed: / { gsub(/,/, "")
    for (i = 1; i <= NF; i++) { if ($i == "run:") t = $(i + 1); if ($i == "Failures:") f = $(i + 1); if ($i == "Errors:") e = $(i + 1)
      if ($i == "Skipped:") s = $(i + 1); if ($i == "elapsed:") sec = $(i + 1); if ($i == "in") class = $(i + 1) }
    split(class, part, "."); print part[3], class, sec, t, e + f, s
    sub(/\$.*/, "", class); module[class] = part[3]; total[class] += t }
  # Surefire reports no test at all when an assumption fails in @BeforeAll. Such a class counts as one skipped test.
  END { for (class in total) if (!total[class]) print module[class], class, 0, 1, 0, 1 }' "$log" > "$times"
echo
echo "Time by group:"
awk '
  { group = $1; if (group == "acceptance") { split($2, part, "."); group = "acceptance " part[4] }
    seconds[group] += $3; tests[group] += $4; skipped[group] += $6 }
  END { for (g in seconds) printf "  %-28s %7.1f s  %6d tests%s\n", g, seconds[g], tests[g], skipped[g] ? "  " skipped[g] " skipped" : "" }' "$times" | sort
# The budgets stand in docs/contributing/testing.md; over by half is worth a look, and never a failure.
[ "$budgets" = true ] && awk '
  NR == FNR { group = $1; if (group == "acceptance") { split($2, part, "."); group = "acceptance " part[4] }; seconds[group] += $3; next }
  /^\| [a-z]/ { n = split($0, cell, "|"); budget = cell[3] + 0; if (budget == 0) next
    names = cell[2]; prefix = ""; if (sub(/^ *acceptance /, "", names)) prefix = "acceptance "
    count = split(names, name, ","); spent = 0
    for (i = 1; i <= count; i++) { gsub(/^ +| +$/, "", name[i]); spent += seconds[prefix name[i]] }
    if (spent > budget * 1.5) printf "  Warning: group%s took %.0f s; its budget is %d s\n", cell[2], spent, budget }' "$times" docs/contributing/testing.md
echo "  in all                       $(( $(date +%s) - started )) s, build and checks included"

names=$(awk '$6 > 0 { print $2 }' "$times" | tr '\n' ' ')
if [ -n "$names" ]; then
  echo "Skipped tests in: $names"
  if [ "$allow_skipped" = false ]; then
    echo "A skipped test fails the long suite. Install its component (docs/contributing/testing.md#components), or pass --allow-skipped."
    status=1
  fi
fi
awk '{ t += $4; bad += $5; s += $6 } END { printf "%d passed, %d failed, %d skipped\n", t - bad - s, bad, s }' "$times"
[ "$lint" = failed ] && echo "The linter failed or could not run: see its output above the times."
rm -f "$times" "$log" "$log.lint"
exit "$status"
