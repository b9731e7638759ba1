/**
 * Payouts to sellers, by file. Start with {@code FilePayouts}, which docs/guides/paying-by-file.md
 * explains. The package is active if the property {@code bank.files-url} is set.
 */
@NullMarked
package shop.sellers;

import org.jspecify.annotations.NullMarked;
