package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.RecordComponent;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;

/** IDEs complete exactly the properties that there are. */
class MetadataTest {

  @Test
  void metadata_namesEveryProperty() throws IOException {
    Set<String> described = new TreeSet<>();
    for (JsonNode each : metadata().path("properties")) {
      described.add(each.path("name").asText());
      assertThat(each.path("description").asText()).as(each.path("name").asText()).endsWith(".");
    }
    Set<String> bound = new TreeSet<>();
    collect("fence", FenceProperties.class, bound);
    assertThat(described).isEqualTo(bound);
  }

  private static JsonNode metadata() throws IOException {
    try (InputStream json =
        FenceProperties.class.getResourceAsStream("/META-INF/spring-configuration-metadata.json")) {
      return new ObjectMapper().readTree(Objects.requireNonNull(json));
    }
  }

  private static void collect(String prefix, Class<?> type, Set<String> names) {
    for (RecordComponent each : type.getRecordComponents()) {
      String name = prefix + "." + DataObjectPropertyName.toDashedForm(each.getName());
      if (each.getType().isRecord()) {
        collect(name, each.getType(), names);
      } else {
        names.add(name);
      }
    }
  }
}
