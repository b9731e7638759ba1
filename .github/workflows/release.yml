name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

concurrency:
  group: release-${{ github.ref }}

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    environment: release
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
        with:
          java: 17
      - run: .ci/release "$GITHUB_REF_NAME"
        env:
          RELEASE_URL: ${{ vars.RELEASE_URL }}
          RELEASE_SCM: ${{ vars.RELEASE_SCM }}
          RELEASE_DEVELOPER: ${{ vars.RELEASE_DEVELOPER }}
          MAVEN_GPG_KEY: ${{ secrets.MAVEN_GPG_KEY }}
          MAVEN_GPG_PASSPHRASE: ${{ secrets.MAVEN_GPG_PASSPHRASE }}
          CENTRAL_USERNAME: ${{ secrets.CENTRAL_USERNAME }}
          CENTRAL_PASSWORD: ${{ secrets.CENTRAL_PASSWORD }}
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: release
          path: |
            target/central-publishing/central-bundle.zip
            **/target/surefire-reports
          if-no-files-found: ignore
