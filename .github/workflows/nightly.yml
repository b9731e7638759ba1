name: Nightly

on:
  schedule:
    - cron: "23 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  # Each run has a new seed for the randomized tests. Rerunning a failed job keeps it.
  FENCE_TEST_SEED: ${{ github.run_id }}

jobs:
  rail:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        rail: [packed, getting-started, reproducible, jooq, oldest, strict, pgbouncer]
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - uses: ./.github/actions/setup
        with:
          java: ${{ matrix.rail == 'jooq' && 21 || 17 }}
      - if: matrix.rail == 'pgbouncer'
        run: sudo apt-get update && sudo apt-get install -y pgbouncer
      - run: mvn -B -q -pl internal/rails -Drail=${{ matrix.rail }}
      - if: always()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: evidence-${{ matrix.rail }}
          path: |
            target/evidence
            target/rails/*/*.log

  site:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - uses: ./.github/actions/setup
        with:
          java: 17
      - run: node internal/site/build.mjs -B -ntp
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: site
          path: target/site/html

  long-tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        arguments:
          - verify -Pfull -Pnightly -Dfence.test.freshDatabases=true
          - -Pscale test
          - -Psoak -pl fence-core -am
          - -Psoak -pl modules/fence-test -am -Dtest=LedgerSoak -Dsoak.histories=50000
          - -Psoak -pl modules/fence-test -am -Dtest=MutationSoak
          - -Pcitus -pl consumer-it -am
          - -Pclients -pl internal/client-tests -am
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - uses: ./.github/actions/setup
        with:
          java: 17
      - run: mvn -B -ntp ${{ matrix.arguments }}
