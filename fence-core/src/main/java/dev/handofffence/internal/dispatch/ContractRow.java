package dev.handofffence.internal.dispatch;

import dev.handofffence.ProviderSafety;
import java.time.Duration;

/**
 * The contract settings that a job was enqueued with, as needed by a worker.
 *
 * @param key the primary key in {@code durable.contract}
 */
public record ContractRow(
    long key,
    String name,
    String version,
    String payloadFormat,
    String resultFormat,
    ProviderSafety providerSafety,
    Duration leaseDuration) {}
