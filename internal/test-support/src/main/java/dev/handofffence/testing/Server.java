package dev.handofffence.testing;

import java.util.Map;
import org.postgresql.ds.common.BaseDataSource;

/** A running PostgreSQL server. */
interface Server extends AutoCloseable {

  /** Configures a data source with the server's address and superuser credentials. */
  void configure(BaseDataSource source);

  /** Returns the server type and image, without secrets. */
  Map<String, String> facts();

  /** Returns whether {@link #close()} discards the server and its data. */
  boolean isDisposable();

  @Override
  void close();
}
