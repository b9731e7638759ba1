package dev.handofffence.spring;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import org.springframework.stereotype.Component;

/**
 * A minimal executor for tests. It needs no application tables and always authorizes its handoff.
 */
@Component
class Ping implements WorkExecutor<String, String> {

  static final WorkContract<String, String> CONTRACT =
      WorkContract.of("ping", String.class, String.class, ProviderSafety.PROVIDER_KEYED);

  @Override
  public WorkContract<String, String> contract() {
    return CONTRACT;
  }

  @Override
  public WorkExit<String> execute(WorkContext<String, String> work) {
    return work.handOff(tx -> true).thenSend(key -> "pong " + work.payload());
  }
}
