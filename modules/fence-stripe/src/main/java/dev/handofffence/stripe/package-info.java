/**
 * Charges, captures and refunds with Stripe. Start with {@link
 * dev.handofffence.stripe.StripeAccount}. This module follows Stripe's documentation and was not
 * tested with a real Stripe account. Until it has been, all of it is {@link
 * dev.handofffence.Provisional}.
 *
 * <p>The package {@code dev.handofffence} says which interfaces applications may implement.
 */
@NullMarked
package dev.handofffence.stripe;

import org.jspecify.annotations.NullMarked;
