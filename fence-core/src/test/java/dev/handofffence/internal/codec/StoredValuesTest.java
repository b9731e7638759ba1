package dev.handofffence.internal.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

import dev.handofffence.PayloadCodec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TimeZone;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests dates, locales, numbers and other values of the JDK against the bytes that store format 2
 * has for them. Each row of the fixture is compiled into a record.
 */
@Tag("slow")
class StoredValuesTest {

  private static final String REFUSED = "-";
  private static final PayloadFields FIELDS = new PayloadFields(new JsonCodec<>(Object.class));

  private static final String HEADER =
      """
      import com.fasterxml.jackson.annotation.*;
      import com.fasterxml.jackson.annotation.JsonFormat.*;
      import java.math.*;
      import java.time.*;
      import java.util.*;
      public class Values {
        static GregorianCalendar calendar(Instant instant, String zone) {
          var calendar = new GregorianCalendar(TimeZone.getTimeZone(zone));
          calendar.setTimeInMillis(instant.toEpochMilli());
          return calendar;
        }
      """;

  private record Row(String declaration, String value, String jackson2, String jackson3) {

    static Row parse(String line) {
      String[] columns = line.split("\t", -1);
      return new Row(columns[0], columns[1], columns[2], columns[columns.length - 1]);
    }

    List<String> stored() {
      return List.of(jackson2, jackson3).stream().filter(json -> !json.equals(REFUSED)).toList();
    }
  }

  private final TimeZone zone = TimeZone.getDefault();

  @AfterEach
  void restoreZone() {
    TimeZone.setDefault(zone);
  }

  @Test
  void everySpelling_opens_andThatOfJackson2IsWritten(@TempDir Path folder) throws Exception {
    TimeZone.setDefault(TimeZone.getTimeZone("UTC"));
    Path fixture = Path.of(getClass().getResource("/payloads/values.tsv").toURI());
    List<Row> rows =
        Files.readAllLines(fixture).stream()
            .filter(line -> !line.startsWith("#"))
            .map(Row::parse)
            .toList();
    assertThat(rows).hasSizeGreaterThan(1000);

    try (var loader =
        JacksonUpgradeTest.compile(
            Files.writeString(folder.resolve("Values.java"), source(rows)))) {
      Class<?> values = loader.loadClass("Values");
      assertSoftly(softly -> {
        for (int i = 0; i < rows.size(); i++) {
          Row row = rows.get(i);
          String method = "value" + i;
          Callable<Object> value = () -> values.getMethod(method).invoke(null);
          softly
              .assertThatCode(() -> check(row, value.call()))
              .as("%s", row)
              .doesNotThrowAnyException();
        }
      });
    }
  }

  private static String source(List<Row> rows) {
    List<String> declarations = rows.stream().map(Row::declaration).distinct().toList();
    var source = new StringBuilder(HEADER);
    for (int i = 0; i < declarations.size(); i++) {
      source.append("public record R%s(%s v) {}\n".formatted(i, declarations.get(i)));
    }
    for (int i = 0; i < rows.size(); i++) {
      source.append(
          "public static Object value%s() { return new R%s(%s); }\n"
              .formatted(i, declarations.indexOf(rows.get(i).declaration), rows.get(i).value));
    }
    return source.append('}').toString();
  }

  @SuppressWarnings("unchecked") // the value has its own class
  private static <T> void check(Row row, T value) throws Exception {
    PayloadCodec<T> codec = PayloadCodecs.of((Class<T>) value.getClass());
    String written = payload(row.stored().getFirst());

    assertThat(new String(PayloadCodecs.encodeDeterministically(codec, value), UTF_8))
        .isEqualTo(written);
    for (String json : row.stored()) {
      T read = PayloadCodecs.decodeExactly(codec, payload(json).getBytes(UTF_8));
      assertThat(new DeepComparison(FIELDS).difference(value, read)).isNull();
      assertThat(PayloadCodecs.areEqual(codec, value, read)).as("a duplicate").isTrue();
    }
  }

  private static String payload(String json) {
    return "{\"v\":" + json + "}";
  }
}
