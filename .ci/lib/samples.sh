# For .ci/step: building a release, and the sample projects of internal/packed that use it.

samples=$snapshot/internal/packed
release=$run/release       # the copy of the source in which the release is built
repository=$run/repository # a local Maven repository that starts with nothing but that release

# Usage: build_release DIRECTORY TIME_ZONE. Uses the script that builds a real release, which also checks its files.
build_release() {
  rm -rf "$1"
  cp -R "$snapshot" "$1"
  TZ=$2 "$1/.ci/release" --dry-run "v$version" "${options[@]}" || fail "The release could not be built."
}

# Sets version, and builds the release unless an earlier step of this run has done so.
publish() {
  # No repository or cache can already have this version.
  if [[ ! -f $run/version ]]; then
    date -u +0.1.0-packed.%Y%m%d%H%M%S >"$run/version"
  fi
  version=$(cat "$run/version")
  if [[ ! -d $repository ]]; then
    build_release "$release" Pacific/Auckland
    cp -R "$release/target/release" "$repository"
  fi
  cd "$release/target/release"
  find . -type f -exec sha256sum {} + | sort -k 2 >>"$evidence/artifacts"
}

# Sets sample_options. The samples have no parent POM, so they get its versions as options.
set_sample_options() {
  mapfile -t sample_options <"$settings/versions"
  sample_options+=(-Dmaven.repo.local="$repository" -Dfence.version="$version")
  # Their tests start PostgreSQL with this jar, which is not published and does not depend on the library.
  sample_options+=(-Dtest-support.jar="$release/internal/test-support/target/test-support-$version.jar")
}

# Usage: enter_sample NAME SAMPLE
enter_sample() {
  set_sample_options
  cp -R "$samples/$2" "$work/$1"
  cd "$work/$1"
}

# Usage: enter_application NAME. Turns consumer-it into an external project.
enter_application() {
  enter_sample "$1" application
  cp -R "$snapshot/consumer-it/src" .
  rm src/test/java/dev/handofffence/shop/LiquibaseTest.java # reads db/migrations
}

test_sample() {
  run_tests verify "${sample_options[@]}" "${server_options[@]}" "$@"
  require_chosen_server
}

# An application cannot use the library's internal classes.
check_encapsulation() {
  enter_sample encapsulation encapsulation
  mkdir -p src/main/java

  # The project compiles as long as it uses only the public API.
  cp allowed/* src/main/java
  maven compile "${sample_options[@]}"

  require_compiler_errors modular
  rm src/main/java/module-info.java
  require_compiler_errors classpath
}

# Usage: require_compiler_errors DIRECTORY. Each of its files must cause the error in its first line, "// Error: MESSAGE".
require_compiler_errors() {
  local file first_line
  rm -rf target
  cp "$1"/*.java src/main/java
  maven_must_fail compile "${sample_options[@]}"
  for file in "$1"/*.java; do
    file=$(basename "$file")
    first_line=$(head -n 1 "$1/$file")
    require_output "/$file:.*${first_line#// Error: }"
    rm "src/main/java/$file"
  done
}

# The comparison with an earlier release must refuse an incompatible change in a patch release, and only there.
check_api_comparison() {
  local compare=(verify -pl :fence-core -am -Dmaven.test.skip -Dmaven.repo.local="$repository" -Dapi.baseline="$version")
  local file=fence-core/src/main/java/dev/handofffence/Problem.java
  enter_copy api
  maven "${compare[@]}" -Drevision=0.1.1

  # Hides a public method. The library still compiles.
  grep -q 'public URI docs()' "$file" || fail "$file no longer has the method that this step hides."
  sed -i 's/public URI docs()/URI docs()/' "$file"
  maven_must_fail "${compare[@]}" -Drevision=0.1.1
  require_output 'binary incompatible changes found'
  maven "${compare[@]}" -Drevision=0.2.0
}
