package shop;

import java.util.UUID;

/** Payload of a charge: the payload that waits in the queue. */
record Charge(UUID orderId, int customerId, long cents) {}
