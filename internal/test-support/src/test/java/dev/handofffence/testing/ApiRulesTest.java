package dev.handofffence.testing;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.CheckReturnValue;
import dev.handofffence.testing.operator.UnmarkedView;
import java.time.Duration;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

/** Applies the rules to types that are known to follow or break them. */
class ApiRulesTest {

  @Test
  void staticMethod_isReportedOnlyIfAnInstanceCanCallIt() {
    assertReported(Duration.class, "ofDays is static");
    assertThat(ApiRules.violations(Comparator.class)).isEmpty();
    assertThat(ApiRules.violations(Objects.class)).isEmpty();
    assertThat(ApiRules.violations(Thread.State.class)).isEmpty();
  }

  @Test
  void irregularNames_areReported() {
    assertReported(Duration.class, "withNanos is irregular");
    assertReported(Future.class, "isCancelled is irregular");
    assertReported(Boolean.class, "booleanValue must read as a predicate");
    assertThat(ApiRules.violations(Iterator.class)).isEmpty();
  }

  @Test
  void methodThatReturnsItsOwnType_mustSayWhetherItIsACopy() {
    assertThat(ApiRules.missingAnnotations(List.of(Value.class, SpecialValue.class)))
        .allMatch(message -> message.contains("needs @CheckReturnValue"))
        .satisfiesExactly(
            message -> assertThat(message).contains("$SpecialValue.widened("),
            message -> assertThat(message).contains("$Value.unmarked("));
  }

  @Test
  void stableMethod_cannotExposeAProvisionalType() {
    assertThat(ApiRules.missingAnnotations(List.of(Queries.class)))
        .allMatch(message -> message.contains("needs @Provisional"))
        .satisfiesExactly(
            message -> assertThat(message).contains(".array("),
            message -> assertThat(message).contains(".parameter("),
            message -> assertThat(message).contains(".result("),
            message -> assertThat(message).contains(".typeArgument("));
  }

  @Test
  void operatorTypesNestedTypesAndSubtypes_mustBeProvisional() {
    assertThat(
            ApiRules.missingAnnotations(
                List.of(View.class, View.Part.class, SpecialView.class, UnmarkedView.class)))
        .containsExactlyInAnyOrder(
            View.Part.class.getName() + " needs @Provisional",
            SpecialView.class.getName() + " needs @Provisional",
            UnmarkedView.class.getName() + " needs @Provisional");
  }

  interface Value<T> {
    static <T> Value<T> factory(Value<T> other) {
      return other;
    }

    T content();

    Value<T> unmarked(int setting);

    @CheckReturnValue
    Value<T> copy(int setting);

    @CanIgnoreReturnValue
    Value<T> mutate(int setting);
  }

  interface SpecialValue extends Value<String> {
    Value<String> widened();
  }

  @interface Provisional {}

  @Provisional
  interface View {
    List<View> children();

    interface Part {}
  }

  interface SpecialView extends View {}

  interface Queries {
    View[] array();

    void parameter(View view);

    View result();

    List<? extends View> typeArgument();

    @Provisional
    View marked();
  }

  private static void assertReported(Class<?> type, String text) {
    assertThat(ApiRules.violations(type)).anyMatch(message -> message.contains(text));
  }
}
