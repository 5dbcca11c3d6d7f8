#!/usr/bin/env bash
# test-summary.sh LOG SECONDS ALLOW_SKIPPED [PROPERTIES]: prints the time by group, the totals, and the commands that
# repeat failures. PROPERTIES is appended to each command.
set -euo pipefail

# One line for each class: its name, seconds, tests, failures and skipped tests.
# Surefire's reports cannot serve: in a class with tests of two engines, one report overwrites the other.
classes=$(awk '
  /Tests run: .* Time elapsed: / { gsub(/,/, "")
    for (i = 1; i <= NF; i++) { if ($i == "run:") t = $(i + 1); if ($i == "Failures:") f = $(i + 1); if ($i == "Errors:") e = $(i + 1)
      if ($i == "Skipped:") s = $(i + 1); if ($i == "elapsed:") sec = $(i + 1); if ($i == "in") class = $(i + 1) }
    print class, sec, t, e + f, s
    sub(/\$.*/, "", class); total[class] += t }
  # Surefire reports no test at all when an assumption fails in @BeforeAll. Such a class counts as one skipped test.
  END { for (class in total) if (!total[class]) print class, 0, 1, 0, 1 }' "$1")

echo
echo "Time by group:"
awk '
  NF { split($1, part, "."); group = part[3] == "acceptance" ? "acceptance " part[4] : part[3]
    seconds[group] += $2; tests[group] += $3; skipped[group] += $5 }
  END { for (g in seconds) printf "  %-28s %7.1f s  %6d tests%s\n", g, seconds[g], tests[g], skipped[g] ? "  " skipped[g] " skipped" : "" }' <<< "$classes" | sort
echo "  in all                       $2 s, including the build"

status=0
skipped=$(awk '$5 > 0 { printf " %s", $1 }' <<< "$classes")
if [ -n "$skipped" ]; then
  echo "Skipped tests in:$skipped"
  if [ "$3" = false ]; then
    echo "A skipped test fails this suite. Install its component (docs/contributing/testing.md#components), or pass --allow-skipped."
    status=1
  fi
fi
awk '{ t += $3; bad += $4; s += $5 } END { printf "%d passed, %d failed, %d skipped\n", t - bad - s, bad, s }' <<< "$classes"
grep -ao 'Repeat with: .*' "$1" | PROPERTIES=${4:-} awk '!seen[$0]++ { print $0 ENVIRON["PROPERTIES"] }' || true
exit "$status"
