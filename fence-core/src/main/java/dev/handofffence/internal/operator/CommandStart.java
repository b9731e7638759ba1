package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.OPERATOR_COMMAND;
import static dev.handofffence.generated.Tables.SCOPE;

import dev.handofffence.FenceException;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.store.StoreCheck;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * What {@link CommandSql#READ} tells about a command, when its locks are held.
 *
 * @param performed the commands that were carried out before, by their ids
 */
record CommandStart(Map<String, Row> performed, boolean scopeExists, boolean scopeIsDisabled) {

  /**
   * Reads the results, which are the first.
   *
   * @throws FenceException when this is another store or epoch, or its schema cannot be used
   */
  static CommandStart of(List<Rows> results, StoreIdentity ours) {
    StoreCheck.problem(StoreSql.store(results.get(0)), ours)
        .ifPresent(
            problem -> {
              throw new FenceException(problem);
            });
    Rows scope = results.get(2);
    return new CommandStart(
        results.get(1).stream()
            .collect(Collectors.toMap(row -> row.get(OPERATOR_COMMAND.COMMAND_ID), row -> row)),
        !scope.isEmpty(),
        !scope.isEmpty() && scope.get(0).get(SCOPE.DISABLED_AT) != null);
  }
}
