package dev.handofffence.spring;

import org.springframework.transaction.event.TransactionalEventListenerFactory;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.context.annotation.Bean;
import org.springframework.context.ApplicationEventPublisher;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.Map;
import java.util.List;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkExit;
import org.junit.jupiter.api.Test;
import static org.assertj.core.api.Assertions.assertThat;
/** Transactional event listeners see a denied handoff as a rollback. */
class DeniedHandoffTest {
record Charged() {}

static class Denier extends Ping {
final List<String> phases = new CopyOnWriteArrayList<>();
private final ApplicationEventPublisher events;

Denier(ApplicationEventPublisher events) { this.events = events; }

@Bean static TransactionalEventListenerFactory listenerFactory() { return new TransactionalEventListenerFactory(); }

@Override public WorkExit<String> execute(WorkContext<String, String> work) {
return work.handOff(tx -> { events.publishEvent(new Charged()); return false; }).thenSend(key -> "sent"); }

@TransactionalEventListener(classes = Charged.class, phase = TransactionPhase.BEFORE_COMMIT) void beforeCommit() { phases.add("beforeCommit"); }

@TransactionalEventListener(classes = Charged.class, phase = TransactionPhase.AFTER_COMMIT) void afterCommit() { phases.add("afterCommit"); }

@TransactionalEventListener(classes = Charged.class, phase = TransactionPhase.AFTER_ROLLBACK) void afterRollback() { phases.add("afterRollback"); }

}

@Test void deniedHandoff_firesNoCommitListener() {
try (var context = SmallContext.start(TestDatabase.create(), Map.of("fence.schema.mode", "deploy"), SmallContext.OneDatabase.class, Denier.class)) {
WorkQueue queue = context.getBean(WorkQueue.class);
queue.enqueueAndCommit(Ping.CONTRACT.request("key", "payload"));

Eventually.that(() -> assertThat(queue.find(Ping.CONTRACT, "key").orElseThrow().code()).contains("denied"));
assertThat(context.getBean(Denier.class).phases).containsExactly("afterRollback");
}}}
