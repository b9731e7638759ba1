package shop.sellers;

import static shop.sellers.FilePayouts.PAYOUT;

import dev.handofffence.Effect;
import dev.handofffence.WorkQueue;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;
import shop.sellers.FilePayouts.Payout;

/** Changes the sellers' payouts and their jobs atomically. The example has no authentication. */
@RestController
@Transactional
@ConditionalOnProperty("bank.files-url")
class SellerController {

  private final WorkQueue queue;
  private final JdbcTemplate db;
  private final CronExpression cutOffs;

  SellerController(WorkQueue queue, JdbcTemplate db, @Value("${bank.cut-off}") String cutOffs) {
    this.queue = queue;
    this.db = db;
    this.cutOffs = CronExpression.parse(cutOffs);
  }

  @PostMapping("/sellers/{seller}/payouts")
  String create(@PathVariable("seller") int seller, @RequestParam("cents") long cents) {
    if (cents <= 0) {
      throw new ResponseStatusException(HttpStatus.BAD_REQUEST, "cents must be positive");
    } else if (db.queryForList("SELECT id FROM sellers WHERE id = ?", seller).isEmpty()) {
      throw new ResponseStatusException(HttpStatus.NOT_FOUND, "The seller does not exist");
    }
    UUID id = UUID.randomUUID();
    queue.enqueue(PAYOUT.request(id.toString(), new Payout(id, seller, cents)).runAt(nextCutOff()));
    db.update("INSERT INTO seller_payouts VALUES (?, ?, ?)", id, seller, cents);
    return id.toString();
  }

  @GetMapping("/sellers/payouts")
  List<Map<String, @Nullable Object>> list() {
    return db.queryForList("SELECT * FROM seller_payouts ORDER BY seller, cents");
  }

  /** Returns whether the payout is certain not to be paid. */
  @PostMapping("/sellers/payouts/{id}/cancel")
  boolean cancel(@PathVariable("id") UUID id) {
    return queue
        .cancel(PAYOUT, id.toString())
        .map(job -> job.effect() == Effect.NO)
        .orElseThrow(() -> new ResponseStatusException(HttpStatus.NOT_FOUND));
  }

  private Instant nextCutOff() {
    ZonedDateTime now = ZonedDateTime.now(ZoneId.of("Europe/Berlin"));
    return Objects.requireNonNull(cutOffs.next(now)).toInstant();
  }
}
