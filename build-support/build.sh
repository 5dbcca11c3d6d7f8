#!/usr/bin/env bash
# Builds what ./ostraka needs, unless it is up to date. target/dist has the layout of a release archive.
set -euo pipefail
cd "$(dirname "$0")/.."
dist=target/dist
training=../../packaging/training.options # relative to $dist

fail() { printf 'ostraka: %s\n' "$1" >&2; exit 1; }

# Runs Maven without tests. Prints a line per module, and errors. Some Maven builds emit colour codes even in batch mode.
maven() {
  local line commit mvn
  mvn=$(bash build-support/maven.sh)
  commit=$([ -e .git ] && git rev-parse HEAD 2>/dev/null) || commit=unknown
  "$mvn" -B -ntp -Dquick -Dlint.skip -Dmaven.test.skip -Dostraka.git="$commit" -am "$@" </dev/null 2>&1 | while IFS= read -r line; do
    line=${line//$'\e[0m'/}
    case $line in
      '[INFO] Building ostraka-'*) set -- $line; printf 'ostraka: %s %s\n' "${line##* }" "$3" ;;
      '[INFO]'* | '') ;;
      *) printf '%s\n' "$line" ;;
    esac
  done >&2 || fail "the build failed; see above."
}

# A checksum of the names, times and sizes of the program's sources and of the given paths. Maven would take seconds.
stamp() {
  set -- pom.xml packaging/{bin,conf,training.options} {layers/*,server,tools/{lab,backup,sync,undo}}/{pom.xml,src/main} "$@"
  if stat -c %n / >/dev/null 2>&1; then
    find "$@" -type f -printf '%p %T@ %s\n' | LC_ALL=C sort | cksum
  else
    find "$@" -type f -exec stat -f '%N %m %z' {} + | LC_ALL=C sort | cksum
  fi
}

is_current() { [ "$(cat "$1/stamp" 2>/dev/null)" = "$2" ]; }

# Members that start together must not build together. The lock is a link to its holder's process ID, which is atomic everywhere.
lock() {
  local holder
  mkdir -p target
  until ln -s $$ target/build.lock 2>/dev/null; do
    holder=$(readlink target/build.lock || true)
    if [ -n "$holder" ] && ! kill -0 "$holder" 2>/dev/null; then rm -f target/build.lock; else sleep 0.2; fi
  done
  trap 'rm -f target/build.lock' EXIT
}

build_program() {
  local now; now=$(stamp)
  if is_current $dist "$now"; then return; fi
  lock
  if is_current $dist "$now"; then return; fi
  printf 'ostraka: building; the first build takes about two minutes\n' >&2
  rm -rf $dist server/target/dist tools/{lab,backup,sync,undo}/target/lib
  maven -pl tools/lab,tools/backup,tools/sync,tools/undo package
  bash packaging/assemble.sh $dist server/target/dist/lib tools/{lab,backup,sync,undo}/target/lib
  printf 'ostraka: creating the startup cache, which takes about 40 seconds\n' >&2
  (cd $dist && OSTRAKA_JVM_OPTIONS="@conf/jvm.options @$training -XX:AOTCacheOutput=new.aot" bin/ostraka train && mv new.aot lib/ostraka.aot) \
    </dev/null >$dist/training.log 2>&1 ||
    printf 'ostraka: continuing without a startup cache; see %s. "ostraka build" tries again.\n' "$PWD/$dist/training.log" >&2
  printf '%s' "$now" > $dist/stamp
}

build_bench() {
  local now; now=$(stamp {tests/{bench,workload},tools/junit}/{pom.xml,src/main})
  if is_current tests/bench/target "$now"; then return; fi
  rm -rf tests/bench/target
  maven -Pbench -pl tests/bench package
  printf '%s' "$now" > tests/bench/target/stamp
}

case $1 in
  program) build_program ;;
  retry) [ -s $dist/lib/ostraka.aot ] || rm -f $dist/stamp; build_program ;;
  bench) build_program; build_bench ;;
  package) lock; rm -rf packaging/target; maven -pl packaging verify; bash packaging/package.sh ;;
  install)
    lock
    maven -Prelease -pl server,tools/junit install ;;
esac
