package dev.handofffence.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.testing.PostgresServer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.GZIPInputStream;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A store that {@link ShopHistory} or {@link Payroll} has filled with the library of an earlier
 * release, restored as if that process had just been killed.
 */
final class ReleasedStore implements AutoCloseable {

  /**
   * Moves the stored times by an interval. The buckets of the statistics stay, because they are
   * keys, and one could be moved onto another.
   */
  private static final String SHIFT =
      """
      DO $$ DECLARE t record; BEGIN
        SET LOCAL session_replication_role = replica;
        FOR t IN SELECT c.oid::regclass AS name, string_agg(format('%%I = %%1$I + $1', attname), ', ') AS changes
                 FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND atttypid = 'timestamptz'::regtype
                 WHERE relnamespace = 'durable'::regnamespace AND relkind = 'r' AND attgenerated = ''
                   AND relname NOT IN ('store', 'server_start') AND attname <> 'bucket' GROUP BY c.oid LOOP
          EXECUTE format('UPDATE %%s SET %%s', t.name, t.changes) USING %s;
        END LOOP;
      END $$
      """;

  /** Makes the restored store the original, on a server that has not restarted. */
  private static final String ADOPT =
      """
      UPDATE durable.server SET (system_id, timeline, table_oid) = (SELECT * FROM durable.server_identity());
      DELETE FROM durable.server_start;
      INSERT INTO durable.server_start DEFAULT VALUES;
      DO $$ BEGIN UPDATE durable.home SET database_oid = DEFAULT; EXCEPTION WHEN undefined_table THEN END $$
      """;

  private final PostgresServer server = PostgresServer.shared();
  private final String name = server.createDatabase();
  private final Path folder;

  final DSLContext db = DSL.using(server.superuser(name), SQLDialect.POSTGRES);
  final String url;

  /** Takes a directory in {@code src/test/resources/released}. */
  ReleasedStore(String fixture) throws IOException {
    folder = Path.of("src/test/resources/released", fixture);
    PGSimpleDataSource source = (PGSimpleDataSource) server.superuser(name);
    url =
        "%s%suser=%s&password=%s"
            .formatted(
                source.getUrl(),
                source.getUrl().contains("?") ? "&" : "?",
                source.getUser(),
                source.getPassword());
    try (InputStream in =
        new GZIPInputStream(Files.newInputStream(folder.resolve("store.sql.gz")))) {
      String dump = new String(in.readAllBytes(), UTF_8);
      execute(DurableDatabase.script("create-example-roles.sql"));
      execute(dump);
      execute(ADOPT);
      execute(
          SHIFT.formatted("now() - '" + dump.substring("-- ".length(), dump.indexOf('\n')) + "'"));
    }
  }

  Shop open() {
    return new Shop(url, !folder.endsWith("plain"));
  }

  /** Returns what the earlier library has read. */
  List<String> description() throws IOException {
    return Files.readAllLines(folder.resolve("description.txt"));
  }

  void letPass(String interval) {
    execute(SHIFT.formatted("-interval '" + interval + "'"));
  }

  List<String> values(String query) {
    return db.fetch(query).getValues(0, String.class);
  }

  void execute(String script) {
    db.connection(connection -> {
      try (var statement = connection.createStatement()) {
        statement.execute(script);
      }
    });
  }

  @Override
  public void close() {
    server.dropDatabase(name);
  }
}
