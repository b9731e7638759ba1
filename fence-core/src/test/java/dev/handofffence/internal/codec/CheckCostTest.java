package dev.handofffence.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that the checks of a payload grow with its size. The measure is allocated memory, which
 * does not depend on the machine's load. A check that doubles with each level would time out.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CheckCostTest {

  record Seat(long a, String note, long z) {}

  record Seats(Set<Seat> seats) {}

  @JsonIgnoreProperties("note")
  record RenamedSeat(@JsonAlias("a") long zz, long z) {}

  record RenamedSeats(Set<RenamedSeat> seats) {}

  /** Has no {@code equals} method. */
  public static final class Line {
    public List<Integer> cents = List.of();
  }

  record Lines(Set<Line> lines) {}

  record Node(String a, Set<Node> children, String z) {}

  record RenamedNode(@JsonAlias("a") String zz, Set<RenamedNode> children, String z) {}

  record Chain(long cents, List<Chain> next) {}

  @Test
  void setWithARenamedAndARemovedField_isCheckedInLinearTime() {
    var codec = new VerifyingCodec<>(RenamedSeats.class);
    Random random = new Random(1);

    assertLinear(size -> {
      Seats seats = new Seats(setOf(size, i -> new Seat(i, "n" + i, random.nextLong())));
      byte[] stored = new VerifyingCodec<>(Seats.class).encode(seats);
      return () -> assertThat(codec.decodeExactly(stored).seats).hasSize(size);
    });
  }

  @Test
  void setOfBeansWithoutEquals_isCheckedInLinearTime() {
    var codec = new VerifyingCodec<>(Lines.class);

    assertLinear(size -> {
      Lines lines =
          new Lines(
              setOf(
                  size,
                  i -> {
                    Line line = new Line();
                    line.cents = List.of(i);
                    return line;
                  }));
      return () -> codec.encodePayload(lines);
    });
  }

  @Test
  void nestedSets_areStoredAndReadUpToTheLimit() {
    var codec = new VerifyingCodec<>(Node.class);
    byte[] stored = codec.encodePayload(nested(32));

    assertThat(codec.decodeExactly(stored)).isEqualTo(nested(32));
    assertThat(new VerifyingCodec<>(RenamedNode.class).decodeExactly(stored).children).hasSize(3);
    assertThatThrownBy(() -> codec.encodePayload(nested(33)))
        .hasMessageContainingAll("DUR100", "nested more than 32 deep");
  }

  @Test
  void differenceAtTheEndOfNestedLists_isFound() {
    String stored =
        "{\"cents\":1,\"next\":[".repeat(60)
            + "{\"cents\":1,\"discount\":1,\"next\":[]}"
            + ",{\"cents\":0,\"next\":[]}]}".repeat(60);
    var codec = new VerifyingCodec<>(Chain.class);

    assertThatThrownBy(() -> codec.decodeExactly(stored.getBytes(StandardCharsets.UTF_8)))
        .hasMessageContainingAll("DUR109", ".next[].discount");
  }

  private static Node nested(int depth) {
    Node node = new Node("a", Set.of(), "z");
    for (int i = 0; i < depth; i++) {
      node =
          new Node(
              "a", Set.of(node, new Node("b", Set.of(), "2"), new Node("c", Set.of(), "1")), "z");
    }
    return node;
  }

  private static <T> Set<T> setOf(int size, IntFunction<T> element) {
    return IntStream.range(0, size).mapToObj(element).collect(Collectors.toSet());
  }

  private static void assertLinear(IntFunction<Runnable> check) {
    check.apply(10).run();
    assertThat(allocatedBy(check.apply(4000))).isLessThan(16 * allocatedBy(check.apply(500)));
  }

  private static long allocatedBy(Runnable check) {
    var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    check.run();
    return threads.getCurrentThreadAllocatedBytes() - before;
  }
}
