package dev.handofffence.shop;

/** A payout to a seller. The ID identifies the logical operation within a scope. */
record Payout(String id, int sellerId, long cents) {}
