package shop.payouts;

import dev.handofffence.WorkQueue;
import jakarta.persistence.EntityManager;
import jakarta.persistence.NoResultException;
import org.springframework.http.HttpStatus;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;
import shop.Locks;

/** Changes payouts and their jobs atomically. The example has no authentication. */
@RestController
@Transactional
class PayoutController {

  private final EntityManager entities;
  private final WorkQueue queue;

  PayoutController(EntityManager entities, WorkQueue queue) {
    this.entities = entities;
    this.queue = queue;
  }

  /** The caller chooses the ID, so that it can safely repeat its request. */
  @PostMapping("/payouts/{id}")
  void create(
      @PathVariable("id") String id,
      @RequestParam("account") String account,
      @RequestParam("cents") long cents) {
    if (cents <= 0) {
      throw new ResponseStatusException(HttpStatus.BAD_REQUEST, "cents must be positive");
    }
    Payout existing = entities.find(Payout.class, id);
    if (existing == null) {
      queue.enqueue(PayoutJob.CONTRACT.request(id, new PayoutJob.Payment(account, cents)));
      Payout payout = new Payout();
      payout.id = id;
      payout.account = account;
      payout.amountCents = cents;
      entities.persist(payout);
    } else if (!existing.account.equals(account) || existing.amountCents != cents) {
      throw new ResponseStatusException(HttpStatus.CONFLICT, "Another payout has this ID");
    }
  }

  @GetMapping("/payouts/{id}")
  String status(@PathVariable("id") String id) {
    return entities
        .createQuery("select status from Payout where id = ?1", String.class)
        .setParameter(1, id)
        .getSingleResult();
  }

  /** A payout that has already been sent can still be paid. Its status will say so. */
  @PostMapping("/payouts/{id}/cancel")
  void cancel(@PathVariable("id") String id) {
    queue.cancel(PayoutJob.CONTRACT, id);
    new Locks(entities).forUpdate(Payout.class, id).canceled = true;
  }

  @ExceptionHandler(NoResultException.class)
  @ResponseStatus(HttpStatus.NOT_FOUND)
  String notFound() {
    return "The payout does not exist";
  }
}
