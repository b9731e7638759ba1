name: Set up the build
description: Installs the JDK and the programs that the full test suite needs.
inputs:
  java:
    description: JDK version
    required: true
runs:
  using: composite
  steps:
    - uses: actions/setup-java@cf277c60eb25467037889841efdb72551f06f6c3 # v4.9.1
      with:
        distribution: temurin
        java-version: ${{ inputs.java }}
        cache: maven
    - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
      with:
        environment-name: tools
        create-args: -c conda-forge postgresql=17
    - shell: bash
      run: echo "FENCE_PG_BIN=$MAMBA_ROOT_PREFIX/envs/tools/bin" >> "$GITHUB_ENV"
    - shell: bash
      run: sudo apt-get -q update && sudo apt-get -q install -y --no-install-recommends prometheus
