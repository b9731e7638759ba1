package dev.handofffence.test;

import static org.assertj.core.api.Assertions.assertThat;

import org.jooq.DSLContext;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/** A test runs with the nearest {@link FenceTest}, and so does the setup of its enclosing class. */
@FenceTest
final class NestedSettingsTest {

  private static final String OWNS_THE_STORE =
      "select nspowner = current_user::regrole from pg_namespace where nspname = 'durable'";

  private static DSLContext ofClass;
  private final DSLContext ofConstructor;
  private DSLContext ofSetup;

  NestedSettingsTest(DSLContext db) {
    ofConstructor = db;
  }

  @BeforeAll
  static void setUpClass(DSLContext db) {
    ofClass = db;
  }

  @BeforeEach
  void setUp(DSLContext db) {
    ofSetup = db;
  }

  @Nested
  class WithoutSettings {

    @Test
    void database_isShared(DSLContext db) {
      assertThat(db).isSameAs(ofClass);
      assertThat(db.fetchValue(OWNS_THE_STORE)).isEqualTo(true);
    }
  }

  abstract static class SharedTests {

    @Nested
    class Inherited {

      @Test
      void settings_areThoseOfTheSubclass(DSLContext db) {
        assertThat(db.fetchValue(OWNS_THE_STORE)).isEqualTo(false);
      }
    }
  }

  @Nested
  @FenceTest(restrictedRoles = true)
  class WithOtherSettings extends SharedTests {

    @Test
    void settings_applyToEveryParameter(DSLContext db) {
      assertThat(db.fetchValue(OWNS_THE_STORE)).isEqualTo(false);
      assertThat(db).isSameAs(ofSetup).isSameAs(ofConstructor);
    }
  }
}
