package dev.handofffence.spring;

import java.io.IOException;
import java.net.URL;
import java.util.Collections;
import java.util.Comparator;
import java.util.Enumeration;
import java.util.List;

/** Where the starter is on the class path, which decides the order of {@code spring.factories}. */
enum StarterPosition {
  FIRST,
  LAST;

  ClassLoader classLoader() {
    Comparator<URL> starterLast =
        Comparator.comparing(url -> url.getPath().contains("fence-spring-boot-starter"));
    Comparator<URL> order = this == LAST ? starterLast : starterLast.reversed();
    return new ClassLoader(Thread.currentThread().getContextClassLoader()) {
      @Override
      public Enumeration<URL> getResources(String name) throws IOException {
        List<URL> resources = Collections.list(super.getResources(name));
        resources.sort(order);
        return Collections.enumeration(resources);
      }
    };
  }
}
