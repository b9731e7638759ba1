/**
 * Statistics, histories and wording for tools that show a store, such as the console, the CLI and
 * the metrics. The entry point is {@link dev.handofffence.tools.OperatorTools}.
 *
 * <p>An application does not need this package. All of it is {@link dev.handofffence.Provisional},
 * so a minor release may change it.
 */
@NullMarked
package dev.handofffence.tools;

import org.jspecify.annotations.NullMarked;
