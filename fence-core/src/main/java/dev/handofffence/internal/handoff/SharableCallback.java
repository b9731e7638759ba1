package dev.handofffence.internal.handoff;

import dev.handofffence.WorkContext;
import java.util.function.Consumer;
import org.jooq.DSLContext;

/**
 * The callback of a definition with {@code authorizeBatch}. Only this one may be replaced by a
 * {@link SharedHandoff}, and not another that the attempt passes to {@code handOff}.
 *
 * @param alone runs in the job's own handoff
 * @param takeValue receives the authorization's value if a shared handoff has committed instead
 */
public record SharableCallback(WorkContext.Callback alone, Consumer<Object> takeValue)
    implements WorkContext.Callback {

  @Override
  public boolean authorizeAndRecord(DSLContext tx) {
    return alone.authorizeAndRecord(tx);
  }
}
