/**
 * Spring Boot auto-configuration for the queue, worker, console, health checks and telemetry. The
 * starter provides a {@code WorkQueue} bean, and runs a worker for all {@code WorkDefinition}
 * beans. Jobs that you enqueue join the current Spring transaction.
 *
 * <pre><code>
 * &#64;Transactional
 * public void placeOrder(Order order) {
 *   orders.save(order);
 *   queue.enqueue(ChargeCard.CONTRACT.request("order-" + order.uuid(), order.charge()));
 * }
 * </code></pre>
 */
@NullMarked
package dev.handofffence.spring;

import org.jspecify.annotations.NullMarked;
