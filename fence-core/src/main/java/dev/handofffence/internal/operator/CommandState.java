package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.OPERATOR_COMMAND;
import static dev.handofffence.generated.Tables.SCOPE;

import dev.handofffence.FenceException;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.store.StoreCheck;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The result of {@link CommandSql#READ}.
 *
 * @param previous earlier executions of the command, by stored ID
 */
record CommandState(Map<String, Row> previous, boolean scopeExists, boolean scopeIsDisabled) {

  /**
   * Decodes the results.
   *
   * @throws FenceException if the store ID, epoch or schema version does not match
   */
  static CommandState of(Results results, StoreIdentity expected) {
    StoreCheck.verify(StoreSql.store(results.of(StoreSql.READ)), expected);
    Rows scope = results.of(CommandSql.SCOPE_STATE);
    return new CommandState(
        results.of(CommandSql.PREVIOUS_COMMANDS).stream()
            .collect(Collectors.toMap(row -> row.get(OPERATOR_COMMAND.COMMAND_ID), row -> row)),
        !scope.isEmpty(),
        !scope.isEmpty() && scope.single().get(SCOPE.DISABLED_AT) != null);
  }
}
