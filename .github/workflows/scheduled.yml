# Runs everything that .ci/run leaves out. See docs/contributing/testing.md.
name: Scheduled tests

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    name: ${{ matrix.part && format('Long suite, part {0}', matrix.part) || matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.minutes || 75 }}
    # The tests need root on Debian. They create network and mount namespaces, and leave orphans for init to reap.
    container:
      image: debian:12
      options: --privileged --init
    strategy:
      fail-fast: false
      matrix:
        include:
          - part: 1
          - part: 2
          - part: 3
          - part: 4
          - part: 5
          - part: 6
          - part: 7
          - part: 8
          - part: 9
          - part: 10
          - part: 11
          - part: 12
          - part: 13
          - name: Reference suite
            suite: reference
            minutes: 180
          - name: Vulnerability scan
            suite: scan
    steps:
      - name: Install Git, without which the checkout has no history
        run: apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
        with:
          # The upgrade tests build earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/set-up
      - if: matrix.part
        run: ./ostraka test --long --part ${{ matrix.part }} -Dsurefire.timeout=3600
      - if: matrix.suite == 'reference'
        run: |
          bash tests/deployment/components.sh mongodb
          ./ostraka test --reference target/components/mongodb/bin
      - if: matrix.suite == 'scan'
        run: bash build-support/scan.sh
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: reports-${{ matrix.part || matrix.suite }}
          path: |
            layers/*/target/surefire-reports
            server/target/surefire-reports
            tools/*/target/surefire-reports
            tests/*/target/surefire-reports
            tests/acceptance/target/*.log
            tests/acceptance/target/*.txt
