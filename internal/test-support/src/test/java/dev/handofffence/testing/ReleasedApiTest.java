package dev.handofffence.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ReleasedApiTest {
  private static final String RELEASED =
      """
      public abstract interface a.Work<P> implements () permits (a.Stored)
        public abstract java.lang.String a.Work.key()
        public abstract void a.Work.send(int) throws java.io.IOException
      public static final enum a.Work$Kind extends java.lang.Enum<a.Work$Kind> implements () @Provisional
        public static final a.Work$Kind a.Work$Kind.PAID
      """;

  @Test
  void removedOrChangedMember_needsAStep() {
    assertThat(removals(RELEASED.replaceAll(".*key.*\n", ""), "")).containsExactly("Work.key");
    assertThat(removals(RELEASED.replace("(int)", "(long)"), "")).containsExactly("Work.send");
    assertThat(removals(RELEASED.replace("PAID", "DONE"), "")).containsExactly("Work.Kind.PAID");
  }

  @Test
  void removedType_standsForItsMembers() {
    assertThat(removals(RELEASED.replaceAll(".*Kind.*\n", ""), "")).containsExactly("Work.Kind");
  }

  @Test
  void onlyTheLatestSection_explainsARemoval() {
    String current = RELEASED.replace("key", "id");

    assertThat(removals(current, "Replace `Work.key()` with `id()`.")).isEmpty();
    assertThat(removals(current, "`Work.keys` is new.\n### Version 1\n`Work.key`")).hasSize(1);
  }

  @Test
  void changeThatNoCallerNotices_isNoRemoval() {
    String current =
        RELEASED
            .replace("abstract java", "default java")
            .replace(" @Provisional", "")
            .replace("a.Stored", "a.Other");

    assertThat(removals(current + "  public void a.Work.more()\n", "")).isEmpty();
  }

  private static List<String> removals(String current, String steps) {
    return ReleasedApi.unexplainedRemovals(RELEASED, current, "# Log\n### Version 2\n" + steps);
  }
}
