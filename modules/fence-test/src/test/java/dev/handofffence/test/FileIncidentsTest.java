package dev.handofffence.test;

import static dev.handofffence.test.FileShop.AUDIT;
import static dev.handofffence.test.FileShop.PAYOUT;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.LookupDelay;
import dev.handofffence.Outcome;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.test.DailyBank.Line;
import dev.handofffence.test.FileShop.Upload;
import dev.handofffence.worker.Worker;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Takes full files through ordinary incidents, and counts the jobs that need a person. The bank
 * lists every transfer. It declines two in a hundred, and returns one two days after its payment.
 */
@Tag("scale")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class FileIncidentsTest {

  private static final int MEMBERS = Integer.getInteger("file.members", 5_000);

  @AutoClose private final FileShop shop = new FileShop(LookupDelay.atMost(Duration.ofDays(4)));

  @BeforeEach
  void declineAndReturnSome() {
    shop.bank.plans =
        seller ->
            switch (Integer.parseInt(seller.substring(seller.indexOf('-') + 1)) % 100) {
              case 1, 2 -> "declined";
              case 3 -> "paid,,returned";
              default -> "paid";
            };
  }

  @AfterEach
  void compareWithTheBooks() {
    shop.assertThatJobsMatchTheBooks();
  }

  @ParameterizedTest
  @EnumSource(names = {"ACCEPTED", "REFUSED_CONNECTION", "REJECTED", "LOST_RESPONSE"})
  void upload_needsNobody(Upload first) {
    sendFile(first);

    assertThatDeclinesEndTomorrow();
  }

  @Test
  void refusedConnection_needsNobody_evenIfAllAreDeclined() {
    shop.bank.plans = _ -> "declined";
    sendFile(Upload.REFUSED_CONNECTION);

    assertThatDeclinesEndTomorrow();
  }

  @ParameterizedTest
  @CsvSource({"true, false", "false, true"})
  void killedWorker_needsNobody(boolean isInTheHandoffs, boolean hasFile) throws Exception {
    enqueueFile();
    List<Line> file = killWorker(isInTheHandoffs ? MEMBERS / 2 : 0);
    assertThat(file).hasSize(hasFile ? MEMBERS : 0);
    shop.bank.receive(file);
    shop.pass(Duration.ofMinutes(10));
    shop.send();

    assertThatDeclinesEndTomorrow();
  }

  @Test
  void workerThatIsKilledBeforeItsFileArrives_needsOneCommand() throws Exception {
    enqueueFile();
    assertThat(killWorker(0)).hasSize(MEMBERS);
    shop.pass(Duration.ofMinutes(10));
    shop.pass(Duration.ofMinutes(10));
    shop.passDays(5);
    assertThat(shop.needingPerson()).hasSize(MEMBERS);

    assertThat(shop.operator.files().ruleOut(shop.fileInDoubt(), AUDIT).changed())
        .isEqualTo(MEMBERS);
    shop.neededPerson.clear();
    shop.send();

    assertThatDeclinesEndTomorrow();
  }

  /** A payment hides its job's loss, so its return needs the release of the recovery once more. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void failoverAfterTheUpload_needsOnlyTheRecovery_andOneReleaseForTheReturns(
      boolean losesTheFile) {
    payOneSellerAndEnqueueFile();
    if (!losesTheFile) {
      shop.send();
    }
    shop.failOver(shop::send);
    shop.passDays(1);
    shop.recover();
    shop.passDays(5);

    assertThat(shop.neededPerson).hasSize(MEMBERS / 100).allMatch(key -> key.matches(".*[-0]3"));
    // The declines of day 2 wait for the lookup delay, which ends right after the run of day 6.
    assertThat(shop.lastDeclineOn).isBetween(2, 7);
    assertThat(shop.release()).isEqualTo(MEMBERS / 100);
    shop.runDue();
    assertThat(shop.bank.books()).hasSize(MEMBERS + 1);
  }

  @Test
  void failoverBeforeTheCutOff_needsOnlyTheRecovery() {
    payOneSellerAndEnqueueFile();
    shop.failOver(() -> {});
    shop.passDays(1);
    shop.recover();
    while (shop.bank.books().size() <= MEMBERS && shop.day < 6) {
      shop.passDays(1);
    }

    assertThatDeclinesEndTomorrow();
  }

  private void payOneSellerAndEnqueueFile() {
    shop.enqueue(List.of("earlier-0"));
    shop.send();
    shop.passDays(1);
    enqueueFile();
  }

  @Test
  void twoWeeksWithTenFiles_needOneRetry() {
    for (Upload friday : List.of(Upload.LOST_RESPONSE, Upload.ACCEPTED)) {
      boolean isFirstWeek = shop.day == 0;
      sendFileAndWait(Upload.ACCEPTED, 1);
      sendFileAndWait(isFirstWeek ? Upload.ACCEPTED : Upload.REFUSED_CONNECTION, 1);
      sendFileAndWait(isFirstWeek ? Upload.REJECTED : Upload.ACCEPTED, 1);
      sendFileAndWait(isFirstWeek ? Upload.ACCEPTED : Upload.THROTTLED, 1);
      sendFileAndWait(friday, 3);
    }

    assertThat(shop.neededPerson).isEmpty();
    assertThat(shop.bank.books()).hasSize(10 * MEMBERS);
  }

  private void sendFileAndWait(Upload first, int days) {
    sendFile(first);
    shop.passDays(days);
  }

  private void enqueueFile() {
    shop.enqueue(IntStream.range(0, MEMBERS).mapToObj(i -> "day" + shop.day + "-" + i).toList());
  }

  private void sendFile(Upload first) {
    enqueueFile();
    shop.nextUploads.add(first);
    shop.send();
    if (first == Upload.REJECTED) {
      WorkFilter file = WorkFilter.all().code("file_rejected").includingRejected();
      assertThat(shop.operator.retry(file, AUDIT).changed()).isEqualTo(MEMBERS);
      shop.send();
    }
  }

  private void assertThatDeclinesEndTomorrow() {
    int today = shop.day;
    shop.pass(Duration.ofHours(1));
    shop.passDays(3);

    assertThat(shop.neededPerson).isEmpty();
    assertThat(shop.lastDeclineOn).isEqualTo(today + 1);
  }

  /**
   * Kills a worker's process in a handoff or, if that number is 0, in its upload.
   *
   * @return the file that it was uploading
   */
  private List<Line> killWorker(int handoff) throws IOException, InterruptedException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classes = System.getProperty("java.class.path");
    Process process =
        new ProcessBuilder(
                java,
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classes,
                Sender.class.getName(),
                shop.url(),
                "" + handoff)
            .redirectErrorStream(true)
            .start();
    try {
      BufferedReader output = process.inputReader();
      List<Line> file = new ArrayList<>();
      for (String line = output.readLine(); !Sender.WAITS.equals(line); line = output.readLine()) {
        assertThat(line).as("the worker's next line").isNotNull();
        String[] words = line.split(" ", -1);
        if (words[0].equals(Sender.LINE)) {
          file.add(new Line(words[1], UUID.fromString(words[2]), words[3]));
        }
      }
      return file;
    } finally {
      process.destroyForcibly().waitFor();
    }
  }

  /**
   * The worker's process. Its arguments are the database's URL and the handoff at which it waits.
   */
  static final class Sender {
    static final String LINE = "line";
    static final String WAITS = "waits";

    private Sender() {}

    public static void main(String[] arguments) {
      HikariDataSource pool = new HikariDataSource();
      pool.setJdbcUrl(arguments[0]);
      AtomicInteger handoffsLeft = new AtomicInteger(Integer.parseInt(arguments[1]));
      Worker.builder(WorkQueue.of(DSL.using(pool, SQLDialect.POSTGRES)))
          .register(
              WorkDefinition.of(PAYOUT)
                  .authorize((_, _) -> handoffsLeft.decrementAndGet() != 0 || awaitKill())
                  .sendBatch(
                      5000,
                      Duration.ZERO,
                      (fileId, jobs) -> {
                        for (Line line : FileShop.lines(fileId, jobs)) {
                          IO.println(
                              String.join(" ", LINE, fileId, "" + line.key(), line.seller()));
                        }
                        awaitKill();
                        return _ -> null;
                      })
                  .reconcile(LookupDelay.atMost(Duration.ofDays(4)), (_, _) -> Outcome.unknown()))
          .runOnce(MEMBERS, Duration.ofMinutes(10));
    }

    /** Its input ends only if the test's process has died. */
    private static boolean awaitKill() {
      IO.println(WAITS);
      IO.readln();
      Runtime.getRuntime().halt(1);
      return false;
    }
  }
}
