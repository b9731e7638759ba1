package dev.handofffence.internal.claim;

import dev.handofffence.fixture.DurableDatabase;
import java.util.List;
import java.util.stream.Stream;

/** Uses a superuser connection to list the partitions that have ready jobs. */
public final class Partitions {

  private Partitions() {}

  /**
   * Returns a cursor (the position from which a worker claims) at the start of each partition. The
   * list is sorted by {@code contract_key} (the contract's primary key), scope key and rank.
   */
  static List<PartitionCursor> of(DurableDatabase database) {
    return of(database, "true");
  }

  /** Returns cursors for the partitions in which a ready job matches the SQL condition. */
  public static List<PartitionCursor> of(DurableDatabase database, String condition) {
    String partitions =
        database.queryValue(
            """
            SELECT string_agg(concat_ws(' ', contract_key, scope_key, rank), ',' ORDER BY contract_key, scope_key, rank)
            FROM (SELECT DISTINCT contract_key, scope_key, rank FROM durable.dispatch
                  WHERE state = 'ready' AND %s) AS partition
            """
                .formatted(condition));
    return Stream.of(partitions.split(","))
        .map(partition -> partition.split(" "))
        .map(keys ->
            new Partition(
                Long.parseLong(keys[0]), Long.parseLong(keys[1]), Short.parseShort(keys[2])))
        .map(partition -> new PartitionCursor(partition, PartitionCursor.FIRST))
        .toList();
  }
}
