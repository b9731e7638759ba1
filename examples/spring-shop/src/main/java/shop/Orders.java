package shop;

import dev.handofffence.WorkQueue;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jooq.DSLContext;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Creates an order and enqueues its payment in one transaction. */
@RestController
class Orders {

  private final DSLContext db;
  private final WorkQueue queue;

  Orders(DSLContext db, WorkQueue queue) {
    this.db = db;
    this.queue = queue;
  }

  @PostMapping("/orders")
  @Transactional
  public UUID create(@RequestParam("customer") int customer, @RequestParam("cents") long cents) {
    Charge charge = new Charge(UUID.randomUUID(), customer, cents);
    queue.enqueue(ChargeCard.CONTRACT.request("order-" + charge.orderId(), charge));
    db.execute(
        "insert into orders (id, customer_id, amount_cents) values (?, ?, ?)",
        charge.orderId(),
        customer,
        cents);
    return charge.orderId();
  }

  @GetMapping("/orders")
  public List<Map<String, Object>> list() {
    return db.fetch("select * from orders").intoMaps();
  }

  @PostMapping("/customers")
  public void authorize(
      @RequestParam("customer") int customer, @RequestParam("charge") boolean mayCharge) {
    db.execute("update customer set may_charge = ? where id = ?", mayCharge, customer);
  }
}
