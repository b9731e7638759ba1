package dev.handofffence.internal.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.Store;
import dev.handofffence.testing.Seed;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Compares {@link JsonSyntax} with PostgreSQL's parser. */
@ExtendWith(Seed.class)
class JsonSyntaxTest {

  private static final List<String> VALID =
      List.of(
          "{\"id\": \"ch_1\", \"lines\": [1, -2.50e+3, {}, [[]], null], \"ok\": {\"a\":true}}",
          " [\"\\u00e9\\n\\\"\", false, 0.1]\n",
          "\"text\"",
          "10");

  private static final String CHARACTERS = "{}[]:,\"\\/ \t\n\f01-+.eEusv'é";

  @Test
  void damagedTexts_areJudgedAsByPostgresql() throws SQLException {
    long seed = Seed.value();
    Random random = new Random(seed);
    Object[] texts = Stream.generate(() -> damage(random)).limit(20_000).toArray();
    try (Store store = new Store();
        Connection connection = store.runtime().getConnection();
        var query = connection.prepareStatement("SELECT t, t IS JSON FROM unnest(?) t")) {
      query.setArray(1, connection.createArrayOf("text", texts));
      for (ResultSet row = query.executeQuery(); row.next(); ) {
        assertThat(JsonSyntax.isValid(row.getString(1)))
            .as("%s with seed %d", row.getString(1), seed)
            .isEqualTo(row.getBoolean(2));
      }
    }
  }

  @Test
  void longAndDeepTexts_needNoStack() {
    assertThat(JsonSyntax.isValid("[".repeat(50_000) + "]".repeat(50_000))).isTrue();
    assertThat(JsonSyntax.isValid("[" + "1,".repeat(50_000) + "\"" + "a\\n".repeat(50_000) + "\"]"))
        .isTrue();
  }

  private static String damage(Random random) {
    StringBuilder text = new StringBuilder(VALID.get(random.nextInt(VALID.size())));
    for (int edits = random.nextInt(3); edits > 0; edits--) {
      int at = random.nextInt(text.length() + 1);
      char inserted = CHARACTERS.charAt(random.nextInt(CHARACTERS.length()));
      text.replace(at, at + random.nextInt(2), random.nextBoolean() ? "" + inserted : "");
    }
    return text.toString();
  }
}
