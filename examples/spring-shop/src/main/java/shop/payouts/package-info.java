/**
 * Payouts to a bank without idempotency keys. Start with {@code PayoutJob}. Of the rest of the
 * shop, this package needs only {@link shop.Locks}, {@code V2__payouts.sql} and the {@code bank}
 * properties. Its HTTP client needs the artifacts {@code fence-okhttp} and {@code okhttp}.
 */
@NullMarked
package shop.payouts;

import org.jspecify.annotations.NullMarked;
