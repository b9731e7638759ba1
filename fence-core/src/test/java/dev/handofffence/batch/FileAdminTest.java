package dev.handofffence.batch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.handofffence.LookupDelay;
import dev.handofffence.Problem;
import dev.handofffence.fixture.Background;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.FileAdmin;
import dev.handofffence.operator.FileView;
import dev.handofffence.operator.FileView.State;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what an operator sees of a file, and the command for one that never arrived. */
class FileAdminTest extends FileFixture {

  private final FileAdmin admin = store.operator().files();

  @Test
  void file_showsItsMembersAndSums() {
    String id = send(5, ACCEPTS);
    report(paid(1, "a"), paid(2, "b"), declined(3, "AC04", "c"));
    report(paid(5, "d"), returned(5, "AC04", "e"));

    FileView file = admin.find(id).orElseThrow();

    assertThat(file.members())
        .extracting(FileView.Entry::key, FileView.Entry::state)
        .containsExactlyInAnyOrder(
            tuple("1", State.PAID),
            tuple("2", State.PAID),
            tuple("3", State.NOT_PAID),
            tuple("4", State.WAITING),
            tuple("5", State.RETURNED));
    assertThat(file.sums(Set.of(State.PAID, State.WAITING))).containsExactly(euros(30));
    assertThat(file.isPossiblyLost()).isFalse();
    assertThat(admin.find(id.substring(0, 24) + (id.endsWith("0") ? "00000001" : "00000000")))
        .isEmpty();
    assertThat(admin.find("none")).isEmpty();
  }

  @Test
  void lostFile_isSentAgainByOneCommand_whichLeavesTheNextFileAlone() {
    delay = LookupDelay.atMost(Duration.ofDays(4));
    String lost = send(3, TIMES_OUT);
    assertThat(admin.find(lost).orElseThrow().isPossiblyLost()).isTrue();

    assertThat(store.operator().dryRun().files().ruleOut(lost, AUDIT).preview().sent())
        .isEqualTo(3);
    assertThat(admin.ruleOut(lost, AUDIT).changed()).isEqualTo(3);
    String next = upload(TIMES_OUT);

    assertThat(admin.ruleOut(lost, AUDIT).changed()).isZero();
    assertThat(fileSizes).containsExactly(3, 3);
    report(paid(1, "a"));
    assertThat(admin.find(lost).orElseThrow().members())
        .allMatch(it -> it.state() == State.NOT_SENT);
    assertThat(admin.find(next).orElseThrow().sums(Set.of(State.UNANSWERED)))
        .containsExactly(euros(20));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void fileOfWhichTheBankHasMentionedOneMember_cannotBeRuledOut(boolean isPaid) {
    String file = send(3, TIMES_OUT);
    report(isPaid ? paid(2, "a") : declined(2, "AM05", "a"));

    assertThatThrownBy(() -> admin.ruleOut(file, AUDIT)).hasMessageContaining("has arrived");
    assertThat(count("state = 'ready'")).isZero();
  }

  @Test
  void fileThatIsBeingUploaded_cannotBeRuledOut() {
    List<CommandResult> results = new CopyOnWriteArrayList<>();
    send(
        2,
        () -> {
          Background.run(() -> results.add(admin.ruleOut(files.getLast(), AUDIT))).join();
          return ACCEPTS.call();
        });

    assertThat(results.getFirst().refused()).isEqualTo(Map.of(Problem.SENDER_AWAITED, 2L));
  }

  @Test
  void rulingOutAFile_closesNoLoss() {
    String file = send(2, TIMES_OUT);
    store.rotateEpoch();

    assertThat(store.operator().files().ruleOut(file, AUDIT).refused())
        .isEqualTo(Map.of(Problem.RECOVERING, 2L));
  }
}
