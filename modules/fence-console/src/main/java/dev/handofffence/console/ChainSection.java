package dev.handofffence.console;

import dev.handofffence.operator.WorkView;
import dev.handofffence.tools.ChainView;
import java.util.List;
import java.util.function.Function;

/**
 * The answer for a job's whole chain, with links to its other jobs. It stands above the job's own
 * answer, because a declined job's "No" would suggest that the order is unpaid.
 */
record ChainSection(PageContext context, WorkView work) {

  Html render(ChainView chain) {
    Function<WorkView, Html> links = context.links(chain.jobs());
    List<List<Object>> rows =
        chain.jobs().stream()
            .map(job ->
                List.<Object>of(
                    job.workId().equals(work.workId()) ? "This job" : links.apply(job),
                    job.contract(),
                    Labels.status(job.status()),
                    Labels.effect(job.effect())))
            .toList();
    return Html.of(
        """
        <section class="effect {}"><h2>Did the effect happen in this chain? <strong>{}</strong></h2>
        <p>{} Each job below has replaced the one above it.</p>{}</section>
        """,
        Labels.lower(chain.effect()),
        Labels.capitalized(chain.effect()),
        chain.description(),
        Layout.table("Jobs of the chain", List.of("Key", "Job type", "State", "Effect"), rows));
  }
}
