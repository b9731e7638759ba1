package dev.handofffence.test;

import java.util.Set;

/**
 * The locks that {@link TestWorker#verifyFailureModes} requires of an authorization that approves a
 * handoff. If an authorization does not lock what it reads, a revocation can commit between its
 * check and the handoff's commit.
 *
 * @param exemptTables the tables that it may read without a lock
 * @param requiresALock whether it must take at least one lock; false if the definition is always
 *     authorized, or if the test has exempted its contract
 */
record LockRules(Set<String> exemptTables, boolean requiresALock) {}
