package dev.handofffence.test;

import java.util.Set;

/**
 * What {@link TestWorker#verifyFailureModes} requires of an authorization that approves.
 *
 * @param exemptTables the tables that it may read without a lock
 * @param requiresALock whether it must take at least one lock
 */
record LockRules(Set<String> exemptTables, boolean requiresALock) {}
