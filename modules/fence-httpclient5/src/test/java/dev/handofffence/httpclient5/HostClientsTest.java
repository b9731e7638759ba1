package dev.handofffence.httpclient5;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathFactory;
import javax.xml.xpath.XPathNodes;
import org.junit.jupiter.api.Test;

/** Frameworks choose their HTTP client by what they find on the class path. */
class HostClientsTest {

  private static final String INHERITED_BY_THE_HOST =
      "/project/dependencies/dependency[not(scope='test' or scope='provided' or optional='true')]/artifactId";

  /** The Stripe module is built on OkHttp, which no supported version of Spring Boot selects. */
  @Test
  void modules_addNoClientThatSpringWouldSelect() throws Exception {
    List<Path> modules = new ArrayList<>(List.of(Path.of("../../fence-core")));
    try (Stream<Path> others = Files.list(Path.of(".."))) {
      others.filter(module -> Files.exists(module.resolve("pom.xml"))).forEach(modules::add);
    }
    List<String> inherited = new ArrayList<>();
    for (Path module : modules) {
      var pom =
          DocumentBuilderFactory.newInstance()
              .newDocumentBuilder()
              .parse(module.resolve("pom.xml").toFile());
      XPathFactory.newInstance()
          .newXPath()
          .evaluateExpression(INHERITED_BY_THE_HOST, pom, XPathNodes.class)
          .forEach(id -> inherited.add(module.getFileName() + ": " + id.getTextContent()));
    }

    assertThat(inherited)
        .filteredOn(
            each -> each.matches(".*: (httpclient|httpcore|jetty|reactor-netty|okhttp|feign).*"))
        .containsExactly("fence-stripe: okhttp-jvm");
  }
}
