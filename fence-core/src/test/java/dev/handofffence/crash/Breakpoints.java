package dev.handofffence.crash;

import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;

/** Observes an attempt and can block it at a breakpoint. */
interface Breakpoints {

  Breakpoints NONE =
      new Breakpoints() {
        @Override
        public void reach(Breakpoint breakpoint) {}

        @Override
        public void refused(ProviderSafety safety, Problem problem) {}
      };

  /** Called when the attempt reaches a breakpoint. Blocks until the attempt may continue. */
  void reach(Breakpoint breakpoint) throws InterruptedException;

  /** Called when the fence refuses the attempt's handoff. */
  void refused(ProviderSafety safety, Problem problem);
}
