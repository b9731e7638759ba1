package dev.handofffence.codegen;

import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The class path of a module that has not been built yet: its resources and its dependencies. The
 * output of an earlier build is hidden, because it can hold migrations that have since changed.
 */
final class ProjectClassLoader extends URLClassLoader {

  private final List<Path> outputs;

  ProjectClassLoader(Path module) throws IOException {
    super(
        new URL[] {module.resolve("src/main/resources").toUri().toURL()},
        Thread.currentThread().getContextClassLoader());
    this.outputs =
        List.of(
            module.resolve("target/classes"),
            module.resolve("build/classes"),
            module.resolve("build/resources"));
  }

  @Override
  public Enumeration<URL> getResources(String name) throws IOException {
    List<URL> resources = new ArrayList<>(Collections.list(findResources(name)));
    getParent().resources(name).filter(url -> !isOutput(url)).forEach(resources::add);
    return Collections.enumeration(resources);
  }

  @Override
  public @Nullable URL getResource(String name) {
    return resources(name).findFirst().orElse(null);
  }

  private boolean isOutput(URL url) {
    return url.getProtocol().equals("file") && outputs.stream().anyMatch(fileOf(url)::startsWith);
  }

  private static Path fileOf(URL resource) {
    try {
      return Path.of(resource.toURI());
    } catch (URISyntaxException e) {
      throw new IllegalStateException("Cannot locate " + resource, e);
    }
  }
}
