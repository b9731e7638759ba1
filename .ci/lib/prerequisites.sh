# For .ci/step: how a step ends, and what it needs. A step is skipped if the machine lacks something.

# Adds a sentence to the step's row in the table.
note() {
  echo "$1"
  echo "$1" >>"$evidence/notes"
}

fail() {
  note "$1"
  exit 1
}

skip() {
  note "$1"
  exit 77
}

has() {
  command -v "$1" >/dev/null
}

# Usage: need PROGRAM ...
need() {
  local program
  for program in "$@"; do
    has "$program" || skip "Needs $program on the PATH."
  done
}

# Usage: need_docker ADVICE
need_docker() {
  docker info >/dev/null 2>&1 || skip "Needs Docker. $1"
}

# The embedded server lacks the programs for replication.
need_postgresql() {
  local folder=${FENCE_PG_BIN:+$FENCE_PG_BIN/}
  if ! has "${folder}initdb" || ! has "${folder}pg_basebackup"; then
    skip "Needs PostgreSQL 17 or newer on the PATH or in FENCE_PG_BIN."
  fi
}

need_tools_of_the_full_build() {
  need_postgresql
  need promtool node
  has chromium || has chromium-browser || has google-chrome || skip "Needs Chromium or Google Chrome on the PATH."
}

# The tests on Patroni mount a disk. Root also needs a user namespace, in which it starts Patroni.
need_privileges() {
  if ((EUID == 0)); then
    unshare --user true || skip "As root, needs user namespaces."
  else
    sudo --non-interactive true || skip "Needs sudo without a password."
  fi
}

# Usage: need_jdk MINIMUM. Sets jdk to FENCE_NEWER_JDK, or else to the newest JDK in the directory that has the current one.
need_jdk() {
  local javac homes home major
  local newest=0
  javac=$(command -v "${JAVA_HOME:+$JAVA_HOME/bin/}javac") || skip "Needs a JDK."
  javac=$(realpath "$javac")
  homes=("${javac%/bin/javac}"/../*)
  if [[ -n ${FENCE_NEWER_JDK:-} ]]; then
    homes=("$FENCE_NEWER_JDK")
  fi
  for home in "${homes[@]}"; do
    major=$(major_version_of "$home")
    if ((major > newest)); then
      newest=$major
      jdk=$(realpath "$home")
    fi
  done
  ((newest >= $1)) || skip "Needs JDK $1 or newer in FENCE_NEWER_JDK."
  note "Ran on JDK $newest."
}

# Prints 0 for a directory that is not a JDK. The file "release" of a JDK assigns variables, such as JAVA_VERSION="25.0.1".
major_version_of() {
  local JAVA_VERSION=0
  if [[ -x $1/bin/javac && -f $1/release ]]; then
    # shellcheck source=/dev/null
    source "$1/release"
  fi
  echo "${JAVA_VERSION%%[!0-9]*}"
}
