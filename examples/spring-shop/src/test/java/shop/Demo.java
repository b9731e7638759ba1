package shop;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;

/** Runs a database, a fake Stripe server and two shop instances until Enter is pressed. */
final class Demo {

  private Demo() {}

  public static void main(String[] arguments) throws Exception {
    try (EmbeddedPostgres postgres = EmbeddedPostgres.builder().start();
        FakeStripe stripe = new FakeStripe(8090)) {
      String database = ShopProcess.createDatabase(postgres);
      try (ShopProcess first = ShopProcess.start(8081, database, stripe);
          ShopProcess second = ShopProcess.start(8082, database, stripe)) {
        first.awaitStart();
        second.awaitStart();
        System.out.println("See docs/spring-shop.md for things to try. Press Enter to stop.");
        int ignored = System.in.read();
      }
    }
  }
}
