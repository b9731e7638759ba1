package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.xml.sax.SAXException;

/**
 * Test totals from Surefire reports.
 *
 * @param run all reported tests, including skipped ones
 * @param failed tests with a failed assertion
 * @param errors tests that threw an unexpected exception
 * @param skipped tests that were disabled or aborted by an assumption
 */
record TestCounts(int run, int failed, int errors, int skipped) {

  static final TestCounts NONE = new TestCounts(0, 0, 0, 0);

  /** Sums all Surefire reports under a directory. */
  static TestCounts sumReports(Path folder) throws IOException {
    TestCounts sum = NONE;
    for (Path report : Folders.files(folder, TestCounts::isReport)) {
      sum = sum.plus(of(report));
    }
    return sum;
  }

  /** Returns the simple names of the test classes under a directory whose counts match. */
  static List<String> classes(Path folder, Predicate<TestCounts> filter) throws IOException {
    List<String> names = new ArrayList<>();
    for (Path report : Folders.files(folder, TestCounts::isReport)) {
      if (filter.test(of(report))) {
        names.add(report.getFileName().toString().replaceFirst("TEST-(?:.*\\.)?(.+)\\.xml", "$1"));
      }
    }
    return names;
  }

  private static boolean isReport(Path file) {
    return file.toString().replace('\\', '/').matches(".*/surefire-reports/TEST-[^/]*\\.xml");
  }

  private static TestCounts of(Path report) throws IOException {
    try {
      Element suite =
          DocumentBuilderFactory.newInstance()
              .newDocumentBuilder()
              .parse(report.toFile())
              .getDocumentElement();
      return new TestCounts(
          count(suite, "tests"),
          count(suite, "failures"),
          count(suite, "errors"),
          count(suite, "skipped"));
    } catch (ParserConfigurationException | SAXException e) {
      throw new IOException("Not a report: " + report, e);
    }
  }

  private static int count(Element suite, String attribute) {
    return Integer.parseInt(suite.getAttribute(attribute));
  }

  TestCounts plus(TestCounts other) {
    return new TestCounts(
        run + other.run, failed + other.failed, errors + other.errors, skipped + other.skipped);
  }
}
