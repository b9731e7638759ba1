package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/**
 * Lets one, two and all calls hang at each site that a {@link HangingShop} reaches: each statement
 * of the worker, and each hook of the application. To run only some sites, set the system property
 * {@code sweep.sites} to a regular expression.
 */
@Tag("nightly")
class HangSweepTest {

  /** The cases mostly wait for timeouts, so several run at once. */
  private static final int LANES = 10;

  @AutoClose("shutdownNow")
  private final ExecutorService lanes = Executors.newFixedThreadPool(LANES);

  @TestFactory
  List<DynamicTest> hungCalls() throws IOException {
    List<DynamicTest> tests = new ArrayList<>();
    for (String site : findSites()) {
      for (int calls : List.of(1, 2, HangingShop.ALL)) {
        if (site.matches(System.getProperty("sweep.sites", ".*"))) {
          Future<Boolean> result = lanes.submit(() -> hang(site, calls));
          tests.add(
              DynamicTest.dynamicTest(
                  (calls == HangingShop.ALL ? "all" : calls) + " at " + site,
                  () -> {
                    // Whether a worker reaches some of its statements depends on the order of its
                    // threads.
                    if (!result.get()) {
                      assertThat(site)
                          .as("a site that was not reached")
                          .startsWith("sql")
                          .isNotIn(HangingShop.LOCKED_OUTCOME);
                      System.out.println("Not reached: " + site);
                    }
                  }));
        }
      }
    }
    return tests;
  }

  private static Set<String> findSites() throws IOException {
    try (HangingShop shop = new HangingShop(HangingShop.NO_SITE, 0)) {
      shop.order();
      shop.await("the orders", shop::hasServedLastOrders);
      Set<String> sites = shop.sites();
      assertThat(
              List.of(
                  "handoff",
                  "claims",
                  "heartbeat",
                  "leases",
                  "outcomes",
                  "completions",
                  "callback",
                  "reconciler",
                  "schedules"))
          .allMatch(thread -> sites.stream().anyMatch(site -> site.startsWith("sql " + thread)));
      assertThat(sites).containsAll(HangingShop.LOCKED_OUTCOME);
      return sites;
    }
  }

  /** Returns whether a call has hung. */
  private static boolean hang(String site, int calls) throws IOException {
    try (HangingShop shop = new HangingShop(site, calls)) {
      shop.order();
      shop.await(
          "the hang",
          () ->
              shop.hungCalls() >= Math.min(calls, 2)
                  || shop.hasServedLastOrders()
                  || shop.namesAProblem());

      // Two calls cannot hold all slots for handoffs, and the worker's other statements have
      // timeouts.
      boolean mustContinue = calls != HangingShop.ALL && site.matches("(sql|hook handoff).*");
      if (calls != HangingShop.ALL) {
        shop.spareNewCalls();
      }
      shop.order();
      shop.await(
          "further orders",
          () -> shop.hasServedLastOrders() || (!mustContinue && shop.namesAProblem()));

      if (site.contains(" handoff ") && calls != HangingShop.ALL) {
        shop.await("the end of the hung leases", shop::runsOnlyStuckAttempts);
      } else if (site.startsWith("hook handoff ")) {
        shop.await("a stall", () -> shop.isStalled() || shop.hasServedLastOrders());
      }

      shop.release();
      shop.await("the end of every job", shop::isSettled);
      shop.verifyBooks();
      return shop.hungCalls() > 0;
    }
  }
}
