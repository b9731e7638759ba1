name: Build

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: build-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  full:
    name: JDK ${{ matrix.java }}, PostgreSQL ${{ matrix.postgresql }}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        java: [17, 25]
        postgresql: [16, 17, 18]
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/setup
        with:
          java: ${{ matrix.java }}
      - run: .ci/run -Ppg${{ matrix.postgresql }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: reports-jdk${{ matrix.java }}-pg${{ matrix.postgresql }}
          path: "**/target/surefire-reports"
