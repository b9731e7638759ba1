package dev.handofffence.schema;

import dev.handofffence.store.WorkStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.stream.Stream;
import javax.sql.DataSource;

/** Deploys like a later release of the library, whose jar contains further migrations. */
final class NextRelease {
  /** Adds columns, fills one, validates a constraint and builds an index. */
  static final String COMPATIBLE = "/upgrade/";

  /** Raises {@code min_writer_version}. */
  static final String BREAKING = "/upgrade-breaking/";

  private NextRelease() {}

  static void deploy(DataSource owner, String... releases) {
    Thread thread = Thread.currentThread();
    ClassLoader original = thread.getContextClassLoader();
    URL[] roots = Stream.of(releases).map(NextRelease.class::getResource).toArray(URL[]::new);
    try (URLClassLoader loader = new URLClassLoader(roots, original)) {
      thread.setContextClassLoader(loader);
      WorkStore.of(owner).deploy();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      thread.setContextClassLoader(original);
    }
  }
}
