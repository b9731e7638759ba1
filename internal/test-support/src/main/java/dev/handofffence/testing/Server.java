package dev.handofffence.testing;

import java.util.Map;
import org.postgresql.ds.common.BaseDataSource;

/** A running PostgreSQL server for tests. It is embedded, in a container, or managed externally. */
interface Server extends AutoCloseable {

  /** Configures a data source with the server's address and superuser credentials. */
  void configure(BaseDataSource source);

  /**
   * Returns properties that describe the server in a rail's report, such as its Docker image. They
   * contain no credentials.
   */
  Map<String, String> facts();

  /** Returns whether {@link #close()} discards the server and its data. */
  boolean isDisposable();

  @Override
  void close();
}
