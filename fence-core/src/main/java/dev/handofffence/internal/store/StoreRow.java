package dev.handofffence.internal.store;

import java.util.UUID;

/** The store's own row, as read under the epoch lock. */
public record StoreRow(
    UUID storeId, UUID activeEpoch, int schemaVersion, int oldestReader, int oldestWriter) {}
