package dev.handofffence.internal.operator;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.Collectors;
import javax.sql.DataSource;

/** Carries one decision out for any number of Works, in transactions of their own. */
final class BulkCommand {

  private final DataSource login;
  private final StoreIdentity store;
  private final Proposal proposal;
  private final AuditInfo decision;
  private final WorkFilter filter;
  private final boolean isDry;

  /**
   * Keeps the values.
   *
   * @param filter by which the Works were found
   */
  BulkCommand(
      DataSource login,
      StoreIdentity store,
      Proposal proposal,
      AuditInfo decision,
      WorkFilter filter,
      boolean isDry) {
    this.login = login;
    this.store = store;
    this.proposal = proposal;
    this.decision = decision;
    this.filter = filter;
    this.isDry = isDry;
  }

  /**
   * Decides about Works of one scope. One that stays locked holds up the others only until they are
   * decided about without it.
   */
  CommandResult decide(List<WorkView> works) {
    try {
      return tryAll(works);
    } catch (FenceException e) {
      if (e.problem() != Problem.COMMAND_IN_PROGRESS) {
        throw e;
      } else if (works.size() == 1) {
        return CommandResult.of(0, Map.of(Problem.COMMAND_IN_PROGRESS, 1L));
      }
      int half = works.size() / 2;
      return decide(works.subList(0, half)).plus(decide(works.subList(half, works.size())));
    }
  }

  private CommandResult tryAll(List<WorkView> works) {
    Map<UUID, OptionalLong> revisions =
        works.stream().collect(Collectors.toMap(WorkView::workId, this::revision));
    CommandBatch decisions =
        new CommandBatch(store, proposal, decision, works.get(0).scope(), revisions);
    return isDry ? decisions.tryOut(login) : decisions.carryOut(login);
  }

  /**
   * Returns the only revision that a Work may have. One that was found by its state or code may no
   * longer match when its turn comes; one that a person has named may be cancelled as it is then.
   */
  private OptionalLong revision(WorkView work) {
    if (filter.revision().isPresent()) {
      return OptionalLong.of(filter.revision().get());
    }
    boolean isNamed = filter.workId().isPresent() || filter.key().isPresent();
    return isNamed && !proposal.restsOnARevision()
        ? OptionalLong.empty()
        : OptionalLong.of(work.revision());
  }
}
