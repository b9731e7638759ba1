/**
 * Reads a provider's CSV export as its {@code SettlementFormat} declares it. Start at {@code
 * ReportLines}. A refusal names a setting as {@code name(..)}, which the CLI replaces with its
 * option.
 */
@NullMarked
package dev.handofffence.internal.statement;

import org.jspecify.annotations.NullMarked;
