package dev.handofffence.codegen;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Locale;
import org.jooq.codegen.Generator;
import org.jooq.codegen.GeneratorStrategy;
import org.jooq.meta.Definition;

/**
 * Keeps the Turkish forms of the letter I out of generated names. jOOQ changes case in the default
 * locale, partly even if a target locale is set. The default cannot be changed for the generator,
 * because jOOQ has already indexed its data types in it, and would no longer find them.
 */
final class PortableNames {

  private PortableNames() {}

  static void applyTo(Generator generator) {
    if ("i".toUpperCase(Locale.getDefault()).equals("I")) {
      return;
    }
    GeneratorStrategy configured = generator.getStrategy();
    generator.setStrategy(
        (GeneratorStrategy)
            Proxy.newProxyInstance(
                GeneratorStrategy.class.getClassLoader(),
                new Class<?>[] {GeneratorStrategy.class},
                (proxy, method, arguments) -> {
                  try {
                    Object result = method.invoke(configured, arguments);
                    return result instanceof String name
                            && arguments != null
                            && arguments[0] instanceof Definition source
                        ? correct(name, source.getOutputName())
                        : result;
                  } catch (InvocationTargetException e) {
                    throw e.getTargetException();
                  }
                }));
  }

  /** A name that has these letters in the database keeps them. */
  private static String correct(String javaName, String sqlName) {
    return sqlName.matches(".*[İı].*") ? javaName : javaName.replace('İ', 'I').replace('ı', 'i');
  }
}
