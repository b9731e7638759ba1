/**
 * Charges, captures and refunds with Stripe. Start with {@link
 * dev.handofffence.stripe.StripeAccount}. This module follows Stripe's documentation and was not
 * tested with a real Stripe account.
 */
@NullMarked
package dev.handofffence.stripe;

import org.jspecify.annotations.NullMarked;
