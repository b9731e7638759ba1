package dev.handofffence.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compares a module's public types and members with a checked-in snapshot. */
public final class PublicApi {

  private static final Path SNAPSHOT = Path.of("src/test/resources/public-api.txt");

  private static final Path RELEASED = SNAPSHOT.resolveSibling("released-api.txt");

  private final Path classes;

  private PublicApi(Path classes) {
    this.classes = classes;
  }

  /**
   * Fails if the API breaks the {@link ApiRules}, has lost something of the last release that the
   * changelog does not name, or differs from the snapshot. {@code -Dfence.docs.write=true} updates
   * the snapshot, but waives nothing else.
   *
   * @param exported one class from each exported package of the module under test
   */
  public static void verifySnapshot(Class<?>... exported) throws IOException, URISyntaxException {
    List<Class<?>> types = types(exported);
    List<String> violations =
        Stream.concat(
                types.stream().flatMap(type -> ApiRules.violations(type).stream()),
                ApiRules.missingAnnotations(types).stream())
            .toList();
    if (!violations.isEmpty()) {
      throw new AssertionError(
          "The public API breaks its conventions:\n" + String.join("\n", violations));
    }
    String actual = text(types);
    requireUpgradeSteps(actual);
    if (Boolean.getBoolean("fence.docs.write")) {
      Files.createDirectories(SNAPSHOT.getParent());
      Files.writeString(SNAPSHOT, actual);
    }
    String expected = Files.readString(SNAPSHOT);
    if (!actual.equals(expected)) {
      throw new AssertionError(
          "The public API changed. If that is intended, rerun with \"-Dfence.docs.write=true\"."
              + difference("-", expected, actual)
              + difference("+", actual, expected));
    }
  }

  /** Returns the visible types of the packages of the given classes, which share one module. */
  public static List<Class<?>> types(Class<?>... exported) throws URISyntaxException {
    Path classes = Path.of(exported[0].getProtectionDomain().getCodeSource().getLocation().toURI());
    return Stream.of(exported)
        .map(Class::getPackageName)
        .flatMap(new PublicApi(classes)::typesOf)
        .filter(PublicApi::isVisible)
        .toList();
  }

  private static void requireUpgradeSteps(String actual) throws IOException {
    Path changelog =
        Stream.iterate(Path.of("").toAbsolutePath(), Objects::nonNull, Path::getParent)
            .map(directory -> directory.resolve("CHANGELOG.md"))
            .filter(Files::exists)
            .findFirst()
            .orElseThrow();
    List<String> removals =
        ReleasedApi.unexplainedRemovals(
            Files.readString(RELEASED), actual, Files.readString(changelog));
    if (!removals.isEmpty()) {
      throw new AssertionError(
          "Released API has disappeared or changed. Restore it or, if users gain, give the upgrade step"
              + " under the latest schema version in CHANGELOG.md. Name each of these in backticks: "
              + removals);
    }
  }

  private static String difference(String marker, String text, String other) {
    List<String> otherLines = other.lines().toList();
    return text.lines()
        .filter(line -> !otherLines.contains(line))
        .map(line -> System.lineSeparator() + marker + line)
        .collect(Collectors.joining());
  }

  /** Returns one line per type and member, sorted by name. */
  private static String text(List<Class<?>> types) {
    return types.stream().flatMap(PublicApi::lines).collect(Collectors.joining("\n", "", "\n"));
  }

  private Stream<Class<?>> typesOf(String packageName) {
    Path folder = classes.resolve(packageName.replace('.', '/'));
    try (Stream<Path> files = Files.list(folder)) {
      List<String> names =
          files
              .map(file -> file.getFileName().toString())
              .filter(name -> name.endsWith(".class") && !name.equals("package-info.class"))
              .map(name -> packageName + '.' + name.substring(0, name.lastIndexOf('.')))
              .sorted()
              .toList();
      return names.stream().map(PublicApi::load);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Class<?> load(String name) {
    try {
      return Class.forName(name, false, PublicApi.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(e);
    }
  }

  private static boolean isVisible(Class<?> type) {
    Class<?> outer = type.getDeclaringClass();
    return isVisible(type.getModifiers())
        && !type.isAnonymousClass()
        && !type.isLocalClass()
        && (outer == null || isVisible(outer));
  }

  static boolean isVisible(int modifiers) {
    return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
  }

  private static Stream<String> lines(Class<?> type) {
    Stream<Member> members =
        Stream.of(
                type.getDeclaredConstructors(), type.getDeclaredFields(), type.getDeclaredMethods())
            .flatMap(Arrays::stream);
    return Stream.concat(
        Stream.of(header(type) + stability(type)),
        members
            .filter(member -> isVisible(member.getModifiers()) && !member.isSynthetic())
            .map(member -> "  " + text(member))
            .sorted());
  }

  private static String header(Class<?> type) {
    String permitted =
        type.isSealed() ? " permits " + names(type.getPermittedSubclasses(), Class::getName) : "";
    Type parent = type.getGenericSuperclass();
    String extended = parent == null ? "" : " extends " + parent.getTypeName();
    // Remove the sealed modifier, which only newer JDKs print, so that the snapshot is the same
    // on every JDK. The permits clause still shows that a type is sealed.
    return type.toGenericString().replaceFirst(" (non-)?sealed ", " ")
        + extended
        + " implements "
        + names(type.getGenericInterfaces(), Type::getTypeName)
        + permitted;
  }

  private static <T> String names(T[] types, Function<T, String> name) {
    return Stream.of(types).map(name).sorted().collect(Collectors.joining(", ", "(", ")"));
  }

  private static String text(Member member) {
    if (member instanceof Field field) {
      return field.toGenericString();
    }
    Executable executable = member instanceof Method method ? method : (Constructor<?>) member;
    return executable.toGenericString() + stability(executable);
  }

  /** Makes it a change of the snapshot to give or withdraw a promise of compatibility. */
  private static String stability(AnnotatedElement element) {
    boolean isProvisional =
        Stream.of(element.getAnnotations())
            .anyMatch(each -> each.annotationType().getSimpleName().equals("Provisional"));
    return isProvisional ? " @Provisional" : "";
  }
}
