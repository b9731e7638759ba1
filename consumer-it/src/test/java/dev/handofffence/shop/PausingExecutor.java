package dev.handofffence.shop;

import dev.handofffence.Work;
import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import org.jooq.DSLContext;

/**
 * Wraps the shop's executor with hooks that can pause it.
 *
 * @param before runs after the claim, before the handoff
 * @param after runs after the provider call, before the outcome is recorded
 */
record PausingExecutor(ChargeCard executor, Runnable before, Runnable after)
    implements WorkExecutor<Charge, String>, WorkCompletionHandler<Charge, String> {

  WorkDefinition<Charge, String> definition() {
    return WorkDefinition.of(ChargeCard.CONTRACT).execute(this).onCompletion(this);
  }

  @Override
  public WorkExit<String> execute(WorkContext<Charge, String> work) {
    before.run();
    WorkExit<String> exit = executor.execute(work);
    after.run();
    return exit;
  }

  @Override
  public void onCompletion(DSLContext tx, Work<Charge, String> work) {
    executor.onCompletion(tx, work);
  }
}
