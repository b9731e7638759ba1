package dev.handofffence.test;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.postgres.LocalPostgres;
import dev.handofffence.testing.FutureMigrations;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Creates the kit's database as a later release would. */
@Tag("slow")
class FutureMigrationsTest {

  @AutoClose private static final LocalPostgres POSTGRES = LocalPostgres.launch(Map.of());

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void kit_appliesEachKindOfScript(boolean restrictedRoles) throws Exception {
    TestServer server = new TestServer(new EmbeddedServer(POSTGRES));
    var template = new TestServer.Template(List.of(), restrictedRoles);

    TestDatabase database = FutureMigrations.onClassPath(() -> server.create(template));
    try {
      assertThat(FutureMigrations.areApplied(database.owner())).isTrue();
    } finally {
      database.close();
    }
  }
}
