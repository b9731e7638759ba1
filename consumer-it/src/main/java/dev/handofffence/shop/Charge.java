package dev.handofffence.shop;

import java.util.UUID;

/** The payload of a charge job. */
record Charge(UUID orderId, int customerId, long cents) {}
