package dev.handofffence.internal.claim;

import java.time.Duration;

/**
 * The columns of {@code durable.contract} that a worker needs. They hold the settings with which a
 * job was enqueued.
 *
 * @param key the primary key in {@code durable.contract}
 */
public record ContractRow(
    long key,
    String name,
    String version,
    String payloadFormat,
    String resultFormat,
    Duration leaseDuration) {}
