package dev.handofffence.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.springframework.boot.json.JsonParserFactory;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;

/** Compares the metadata from which IDEs complete properties with the reference page. */
class PropertyMetadataTest {

  /** A property, or the last part of one that has the same prefix as the previous one. */
  private static final Pattern NAME = Pattern.compile("`((?:fence)?\\.[a-z][^`]*)`");

  @Test
  void metadata_hasThePropertiesOfThePage() throws IOException {
    assertThat(propertiesInMetadata())
        .as("A group whose record is in another file needs @NestedConfigurationProperty")
        .containsExactlyInAnyOrderElementsOf(propertiesOnPage());
  }

  private static Set<String> propertiesInMetadata() throws IOException {
    Set<String> names = new TreeSet<>();
    for (Resource file :
        new PathMatchingResourcePatternResolver()
            .getResources("classpath*:META-INF/spring-configuration-metadata.json")) {
      String json = file.getContentAsString(UTF_8);
      if (json.contains(FenceProperties.class.getName())) {
        Object properties = JsonParserFactory.getJsonParser().parseMap(json).get("properties");
        for (Object each : (List<?>) Objects.requireNonNull(properties)) {
          names.add(String.valueOf(((Map<?, ?>) each).get("name")));
        }
      }
    }
    // Spring Boot adds its own properties for the Actuator endpoint.
    names.removeIf(name -> name.startsWith("management."));
    return names;
  }

  private static Set<String> propertiesOnPage() throws IOException {
    String page = Files.readString(Path.of("../../docs/reference/configuration.md"));
    int start = page.indexOf("\n## Properties");
    Matcher found = NAME.matcher(page.substring(start, page.indexOf("\n## ", start + 1)));
    Set<String> properties = new TreeSet<>();
    String prefix = "";
    while (found.find()) {
      String name = found.group(1).startsWith(".") ? prefix + found.group(1) : found.group(1);
      prefix = name.substring(0, name.lastIndexOf('.'));
      properties.add(name.replaceFirst("[.\\[]NAME.*", "")); // a map is one property
      if (name.endsWith(".username")) { // the page says once that every role has a password
        properties.add(prefix + ".password");
      }
    }
    return properties;
  }
}
