# For .ci/step: running Maven, and making sure that a build has tested what it should.

output=$work/output # what maven_with_output or maven_must_fail has printed
facts=$work/facts   # a file for each PostgreSQL server of the last tests
selected=()         # the names given to select_tests

# Usage: enter_copy NAME. Copies the snapshot, so that a step sees nothing that another one has built.
enter_copy() {
  cp -R "$snapshot" "$work/$1"
  cd "$work/$1"
}

# Usage: record_artifacts FILE ...
record_artifacts() {
  sha256sum "$@" >>"$evidence/artifacts"
}

# Builds

# Returns Maven's exit status. The user's options come last, so they override those of the step.
try_maven() {
  local status=0
  mvn --batch-mode --show-version --no-transfer-progress -Dstyle.color=never "$@" "${options[@]}" || status=$?
  echo "exit $status: mvn ${*//$run/.}" >>"$evidence/builds"
  return "$status"
}

maven() {
  try_maven "$@" || fail "A build failed."
}

# Builds the previous library in the directory $previous. $previous_option gives its class path to the tests.
build_previous_release() {
  need git
  previous=$work/previous
  mkdir "$previous"
  git -C "$(git -C "$run" rev-parse --show-toplevel)" archive "$previous_release" | tar -x -C "$previous" ||
    fail "The commit $previous_release is missing. In a shallow clone, run 'git fetch --unshallow'."
  maven -f "$previous" -pl :fence-core -am compile \
    org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath -Dmdep.outputFile=target/dependencies
  previous_option=-Dfence.rail.previous=$previous/fence-core/target/classes:$(cat "$previous/fence-core/target/dependencies")
}

# These two also keep what Maven prints, for require_output.
maven_with_output() {
  local status=0
  try_maven "$@" >"$output" 2>&1 || status=$?
  cat "$output"
  ((status == 0)) || fail "A build failed."
}

maven_must_fail() {
  local status=0
  try_maven "$@" >"$output" 2>&1 || status=$?
  cat "$output"
  ((status != 0)) || fail "A build passed, but should have failed."
}

# Usage: require_output REGEX
require_output() {
  grep -q -e "$1" "$output" || fail "A build did not print '$1'."
}

# Tests

# Usage: select_tests NAME ... Restricts run_tests to these names, each of which must then run a test.
select_tests() {
  selected+=("$@")
}

# Runs a build. At least one test must run, none may fail, and none may be skipped.
run_tests() {
  local arguments=("$@")
  local status=0
  if ((${#selected[@]} > 0)); then
    arguments+=("-Dtest=$(printf '%s\n' "${selected[@]}" | paste -s -d ,)")
    arguments+=(-Dsurefire.failIfNoSpecifiedTests=false) # Tests.java checks this for all modules together
  fi

  # A failed test does not stop the later modules. Maven's status then tells about everything else, such as a crashed JVM or the coverage gate.
  rm -rf "$facts"
  mkdir "$facts"
  try_maven "${arguments[@]}" -Dfence.facts="$facts" --fail-at-end -Dmaven.test.failure.ignore || status=$?
  find "$facts" -type f -exec paste -s {} + >>"$evidence/servers"

  # This adds a line to the file "tests" for each test, such as "passed fence-core dev.handofffence.LeaseTest#renewal".
  if ! "${JAVA_HOME:+$JAVA_HOME/bin/}java" "$snapshot/.ci/Tests.java" --reports "$evidence/tests" "${selected[@]}" 2>"$work/problem"; then
    "$snapshot/.ci/failed-test-logs" "$PWD" || true
    ((status == 0)) || note "A build failed."
    fail "$(cat "$work/problem")"
  fi
  ((status == 0)) || fail "A build failed."

  # Only root can run PostfixTest.
  if grep '^skipped ' "$evidence/tests" | grep -vF '.PostfixTest#'; then
    fail "Tests were skipped."
  fi
  if grep -q '^skipped ' "$evidence/tests"; then
    note "Skipped PostfixTest."
  fi
}

# Usage: require_tests_in MODULE ...
require_tests_in() {
  local module
  for module in "$@"; do
    grep -q "^passed $module " "$evidence/tests" || fail "No test ran in $module."
  done
}

# Servers

# Lets Maven fill in the files of internal/packed/settings, and sets settings to their directory.
resolve_settings() {
  settings=$work/settings
  maven --quiet -f "$snapshot/internal/packed" resources:resources -Dpacked.settings="$settings"
}

# Sets server and server_options. Only an option replaces the pinned image, and the table shows that option.
choose_server() {
  server=testcontainers
  if [[ " ${options[*]} " == *" -Dfence.test.server=embedded "* ]]; then
    server=embedded
  else
    need_docker "To use a substitute, pass -Dfence.test.server=embedded."
  fi
  resolve_settings
  image=$(cat "$settings/image")
  server_options=(-Dfence.test.server="$server" -Dfence.test.image="$image")
}

require_chosen_server() {
  require_on_shared_servers "kind=$server"
  if [[ $server == testcontainers ]]; then
    require_on_shared_servers "image=\(.*/\)\?$image" # Testcontainers may add a registry
  fi
}

# Usage: require_on_shared_servers REGEX. Each server of the last tests must have such a fact, unless one test has started it for itself.
require_on_shared_servers() {
  local files file
  mapfile -t files < <(grep -r -l -x 'users=all tests' "$facts")
  ((${#files[@]} > 0)) || fail "No test recorded its server."
  for file in "${files[@]}"; do
    grep -q -x "$1" "$file" || fail "A server lacks $1."
  done
}

# The specification wants evidence of finite timeouts for the role that runs the handoff proof.
require_timeouts() {
  local name
  for name in lock_timeout statement_timeout idle_in_transaction_session_timeout; do
    grep -r -q -x "$name=[1-9].* of payout_runtime)" "$facts" || fail "No $name was recorded for payout_runtime."
  done
}
