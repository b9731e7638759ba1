name: Set up Maven
description: Uses the runner's Maven to install the version that the build requires.
runs:
  using: composite
  steps:
    - shell: bash
      working-directory: ${{ runner.temp }}
      run: |
        version=3.10.3
        mvn -B -q dependency:unpack "-Dartifact=org.apache.maven:apache-maven:$version:zip:bin" "-DoutputDirectory=$RUNNER_TEMP"
        echo "$RUNNER_TEMP/apache-maven-$version/bin" >> "$GITHUB_PATH"
