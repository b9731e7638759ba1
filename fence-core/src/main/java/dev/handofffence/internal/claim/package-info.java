/**
 * A claim in the database. {@code Leases} writes it, renews it and records its outcome, and {@code
 * Reviews} brings overdue jobs up to date. The loops that call them are in {@code dispatch} and
 * {@code attempt}. Flow control, which can delay a claim, is in {@code V9__flow_control.sql}.
 */
@NullMarked
package dev.handofffence.internal.claim;

import org.jspecify.annotations.NullMarked;
