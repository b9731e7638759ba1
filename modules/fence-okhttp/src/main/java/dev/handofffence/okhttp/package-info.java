/** Makes OkHttp call the send check. Start with {@link dev.handofffence.okhttp.SendChecks}. */
@NullMarked
package dev.handofffence.okhttp;

import org.jspecify.annotations.NullMarked;
