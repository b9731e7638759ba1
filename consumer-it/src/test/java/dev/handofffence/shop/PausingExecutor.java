package dev.handofffence.shop;

import dev.handofffence.Work;
import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import org.jooq.DSLContext;

/**
 * The shop's own executor, on a machine that stands still before and after it.
 *
 * @param before runs when a worker has the Work and has asked nothing yet
 * @param after runs when the provider has been called and the worker does not know it yet
 */
record PausingExecutor(ChargeCard executor, Runnable before, Runnable after)
    implements WorkExecutor<Charge, String>, WorkCompletionHandler<Charge, String> {

  @Override
  public WorkContract<Charge, String> contract() {
    return executor.contract();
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
