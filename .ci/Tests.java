import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;

/**
 * Runs the named tests of any module, and fails unless each name has run at least one test.
 *
 * <p>Surefire cannot check that, because it sees one module at a time. It either refuses every
 * module that lacks the test, or lets a misspelled name pass. This program is Java, so that it
 * needs only the JDK and also runs on Windows.
 */
class Tests {

  private static final String USAGE =
      """
      Usage: java .ci/Tests.java [--quick] NAME ... [Maven options]
             java .ci/Tests.java --reports FILE [NAME ...]

      A name is a pattern of Surefire, such as LeaseTest, LeaseTest#renew*, *PlansTest or !CostTest.
      --quick    skips code generation, and compiles only the files that have changed.
      --reports  builds nothing. It checks the reports of the last build, and lists its tests in FILE.\
      """;

  public static void main(String[] arguments) throws Exception {
    List<String> rest = new ArrayList<>(List.of(arguments));
    if (rest.size() >= 2 && rest.get(0).equals("--reports")) {
      List<TestCase> tests = readReports();
      Files.write(
          Path.of(rest.get(1)),
          tests.stream().map(TestCase::toString).sorted().toList(),
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
      check(tests, Name.parse(rest.subList(2, rest.size())));
      return;
    }
    boolean isQuick = rest.remove("--quick");
    List<String> words = rest.stream().takeWhile(word -> !word.startsWith("-")).toList();
    List<Name> names = Name.parse(words);
    if (names.isEmpty()) {
      fail(USAGE);
    }
    List<String> command = mavenCommand(words, modulesOf(names), isQuick);
    command.addAll(rest.subList(words.size(), rest.size()));

    deleteReports();
    System.out.println(String.join(" ", command));
    int status = new ProcessBuilder(command).inheritIO().start().waitFor();
    if (status != 0) {
      System.exit(status);
    }
    check(readReports(), names);
  }

  private static List<String> mavenCommand(List<String> names, Set<Path> modules, boolean isQuick)
      throws IOException {
    List<String> command = new ArrayList<>();
    command.add(File.separatorChar == '\\' ? "mvn.cmd" : "mvn");
    if (!modulesIn(Path.of("pom.xml")).containsAll(modules)) {
      command.addAll(List.of("-f", "internal"));
    }
    List<String> artifacts = modules.stream().map(module -> ":" + module.getFileName()).toList();
    command.addAll(List.of("test", "-pl", String.join(",", artifacts), "-am"));
    command.add("-Dtest=" + String.join(",", names));
    command.add("-Dsurefire.failIfNoSpecifiedTests=false");
    if (isQuick) {
      command.add("-Djooq.codegen.skip=true");
      command.add("-Dmaven.compiler.useIncrementalCompilation=false"); // despite its name
    }
    return command;
  }

  /** Returns the modules that have the named classes. */
  private static Set<Path> modulesOf(List<Name> names) throws IOException {
    Set<Path> found = new TreeSet<>();
    List<Name> unknown = new ArrayList<>(names);
    for (Path module : modules()) {
      List<String> classes = testClassesIn(module);
      for (Name name : names) {
        if (classes.stream().anyMatch(name::matchesClass)) {
          found.add(module);
          unknown.remove(name);
        }
      }
    }
    if (!unknown.isEmpty()) {
      fail("No test class matches " + unknown + ".");
    }
    return found;
  }

  private static List<String> testClassesIn(Path module) throws IOException {
    Path sources = module.resolve("src/test/java");
    return files(sources).stream()
        .map(file -> sources.relativize(file).toString())
        .map(file -> file.replaceFirst("\\.java$", "").replace(File.separatorChar, '.'))
        .toList();
  }

  /** Returns the project in the current directory, its modules and those of the laboratory. */
  private static Set<Path> modules() throws IOException {
    Set<Path> modules = new TreeSet<>(Set.of(Path.of("")));
    modules.addAll(modulesIn(Path.of("pom.xml")));
    modules.addAll(modulesIn(Path.of("internal/pom.xml")));
    return modules;
  }

  private static List<Path> modulesIn(Path pom) throws IOException {
    if (!Files.exists(pom)) {
      return List.of();
    }
    return Pattern.compile("<module>(.*)</module>")
        .matcher(Files.readString(pom))
        .results()
        .map(module -> pom.resolveSibling(module.group(1)).normalize())
        .toList();
  }

  /** An earlier run must not count. */
  private static void deleteReports() throws IOException {
    for (Path module : modules()) {
      for (Path report : reportsOf(module)) {
        Files.delete(report);
      }
    }
  }

  private static List<Path> reportsOf(Path module) throws IOException {
    return files(module.resolve("target/surefire-reports")).stream()
        .filter(file -> file.getFileName().toString().matches("TEST-.*\\.xml"))
        .toList();
  }

  private static List<Path> files(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(Files::isRegularFile).toList();
    }
  }

  private static List<TestCase> readReports() throws Exception {
    var parser = DocumentBuilderFactory.newInstance().newDocumentBuilder();
    List<TestCase> tests = new ArrayList<>();
    for (Path module : modules()) {
      for (Path report : reportsOf(module)) {
        NodeList elements = parser.parse(report.toFile()).getElementsByTagName("testcase");
        for (int i = 0; i < elements.getLength(); i++) {
          tests.add(TestCase.of(module, (Element) elements.item(i)));
        }
      }
    }
    return tests;
  }

  private static void check(List<TestCase> tests, List<Name> names) {
    List<TestCase> failed = tests.stream().filter(test -> test.outcome.equals("failed")).toList();
    List<TestCase> passed = tests.stream().filter(test -> test.outcome.equals("passed")).toList();
    List<Name> unused =
        names.stream().filter(name -> passed.stream().noneMatch(name::matches)).toList();
    if (!failed.isEmpty()) {
      fail("Tests failed in " + new TreeSet<>(failed.stream().map(TestCase::type).toList()) + ".");
    }
    if (!unused.isEmpty()) {
      fail("No test ran for " + unused + ". It is misspelled or skipped, or it needs -Pscale.");
    }
    if (passed.isEmpty()) {
      fail("No test ran.");
    }
    System.out.println("Tests passed: " + passed.size());
  }

  private static void fail(String message) {
    System.err.println(message);
    System.exit(1);
  }

  /** A test in a report. Its outcome is passed, failed or skipped. */
  private record TestCase(String outcome, String module, String type, String method) {

    static TestCase of(Path module, Element test) {
      String outcome = "passed";
      if (has(test, "failure") || has(test, "error")) {
        outcome = "failed";
      } else if (has(test, "skipped")) {
        outcome = "skipped";
      }
      return new TestCase(
          outcome,
          module.toAbsolutePath().getFileName().toString(),
          test.getAttribute("classname"),
          test.getAttribute("name"));
    }

    private static boolean has(Element test, String child) {
      return test.getElementsByTagName(child).getLength() > 0;
    }

    @Override
    public String toString() {
      return outcome + " " + module + " " + type + "#" + method.replaceAll("\\s+", " ");
    }
  }

  /** A pattern for classes, and one for their methods. */
  private record Name(String type, String method) {

    /** Omits the exclusions, because one that matches nothing cannot hide a test. */
    static List<Name> parse(List<String> words) {
      List<Name> names = new ArrayList<>();
      for (String word : String.join(",", words).split(",")) {
        if (!word.isEmpty() && !word.startsWith("!")) {
          String[] parts = word.split("#", 2);
          String methods = parts.length == 2 ? parts[1] : "*";
          Arrays.stream(methods.split("\\+")).forEach(each -> names.add(new Name(parts[0], each)));
        }
      }
      return names;
    }

    /** A class may be named with or without its package, and includes its nested classes. */
    boolean matchesClass(String className) {
      return className.matches("(.*\\.)?" + regex(type.replace('/', '.')) + "(\\$.*)?");
    }

    /** A report appends parameter types and repetitions to the name of a method. */
    boolean matches(TestCase test) {
      return matchesClass(test.type) && test.method.matches("(?s)" + regex(method) + "(\\W.*)?");
    }

    /** One star stands for any part of a name, and two for any packages. */
    private static String regex(String pattern) {
      return Pattern.compile("\\*\\*\\.?|\\W")
          .matcher(pattern)
          .replaceAll(symbol ->
              Matcher.quoteReplacement(
                  switch (symbol.group()) {
                    case "**", "**." -> ".*";
                    case "*" -> "[^.]*";
                    default -> Pattern.quote(symbol.group());
                  }));
    }

    @Override
    public String toString() {
      return method.equals("*") ? type : type + "#" + method;
    }
  }
}
