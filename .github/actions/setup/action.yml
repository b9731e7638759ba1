name: Set up the build
description: Installs the JDK and the programs that the full test suite needs.
inputs:
  java:
    description: JDK version
    required: true
runs:
  using: composite
  steps:
    - uses: actions/setup-java@v4
      with:
        distribution: temurin
        java-version: ${{ inputs.java }}
        cache: maven
    - uses: mamba-org/setup-micromamba@v2
      with:
        environment-name: tools
        create-args: -c conda-forge postgresql=17
    - shell: bash
      run: echo "FENCE_PG_BIN=$MAMBA_ROOT_PREFIX/envs/tools/bin" >> "$GITHUB_ENV"
    - shell: bash
      run: sudo apt-get -q update && sudo apt-get -q install -y --no-install-recommends prometheus
