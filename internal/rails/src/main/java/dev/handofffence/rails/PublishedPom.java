package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import javax.xml.xpath.XPathExpressionException;
import javax.xml.xpath.XPathFactory;
import org.w3c.dom.Document;
import org.xml.sax.SAXException;

/**
 * Checks that a published POM has no parent POM and contains the metadata that Maven Central
 * requires.
 */
record PublishedPom(Path file) {

  /** Elements required by Maven Central. */
  private static final List<String> REQUIRED_ELEMENTS =
      List.of(
          "name",
          "description",
          "url",
          "inceptionYear",
          "licenses/license/name",
          "licenses/license/url",
          "developers/developer/name",
          "scm/url",
          "scm/connection",
          "scm/developerConnection");

  /** Requires the POM to be self-contained and to have all required elements. */
  void validate() throws IOException {
    String text = Files.readString(file).replace("${project.version}", "");
    if (text.contains("<parent>") || text.contains("${")) {
      throw new RailException("POM is not self-contained: " + file.getFileName());
    }
    Document pom = parse();
    List<String> missing = REQUIRED_ELEMENTS.stream().filter(path -> isEmpty(pom, path)).toList();
    if (!missing.isEmpty()) {
      throw new RailException(file.getFileName() + " is missing " + missing);
    }
  }

  /**
   * Returns whether an element is missing, blank, or only the prefix {@code scm:git:} without a
   * URL.
   */
  private static boolean isEmpty(Document pom, String path) {
    try {
      String value = XPathFactory.newInstance().newXPath().evaluate("/project/" + path, pom);
      return value.isBlank() || value.equals("scm:git:");
    } catch (XPathExpressionException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Parses the POM without XML namespaces, so that XPath expressions need no prefixes. */
  private Document parse() throws IOException {
    try {
      return DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(file.toFile());
    } catch (ParserConfigurationException | SAXException e) {
      throw new IOException("Not a pom: " + file, e);
    }
  }
}
