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
