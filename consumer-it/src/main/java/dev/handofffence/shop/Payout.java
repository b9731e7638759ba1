package dev.handofffence.shop;

/** The payload of a job that pays a seller. The ID is unique within a scope. */
record Payout(String id, int sellerId, long cents) {}
