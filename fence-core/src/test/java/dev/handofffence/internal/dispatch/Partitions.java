package dev.handofffence.internal.dispatch;

import dev.handofffence.fixture.DurableDatabase;
import java.util.List;
import java.util.stream.Stream;

/** The lanes that have ready Work, read by the superuser. */
final class Partitions {

  private Partitions() {}

  /** Returns all of them from their first Work on, ordered by their keys. */
  static List<PartitionCursor> of(DurableDatabase database) {
    return of(database, "true");
  }

  /** Returns those with a row for which a condition holds. */
  static List<PartitionCursor> of(DurableDatabase database, String condition) {
    String lanes =
        database.queryValue(
            """
            SELECT string_agg(concat_ws(' ', contract_key, scope_key, rank), ',' ORDER BY contract_key, scope_key, rank)
            FROM (SELECT DISTINCT contract_key, scope_key, rank FROM durable.dispatch
                  WHERE state = 'ready' AND %s) AS lane
            """
                .formatted(condition));
    return Stream.of(lanes.split(","))
        .map(lane -> lane.split(" "))
        .map(
            keys ->
                new Partition(
                    Long.parseLong(keys[0]), Long.parseLong(keys[1]), Short.parseShort(keys[2])))
        .map(lane -> new PartitionCursor(lane, PartitionCursor.FIRST))
        .toList();
  }
}
