package dev.handofffence.comparison;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A worker process that runs all libraries. Killing or freezing the process therefore affects them
 * at the same instant.
 */
public final class WorkerMain {

  static final String READY = "ready";

  /** Other users can read a process's arguments, but not its environment. */
  static final String PASSWORD_VARIABLE = "DATABASE_PASSWORD";

  private WorkerMain() {}

  /**
   * Starts the libraries, and shuts them down gracefully when a byte arrives on standard input. If
   * the parent process exits, this process halts immediately.
   *
   * @param args the JDBC URL, the provider's URL, the number of threads per library, and the class
   *     of each library
   */
  public static void main(String[] args) throws IOException, ClassNotFoundException {
    Thread.currentThread()
        .setUncaughtExceptionHandler((thread, failure) -> {
          failure.printStackTrace();
          Runtime.getRuntime().halt(1);
        });
    ProviderClient provider = new ProviderClient(args[1]);
    int threads = Integer.parseInt(args[2]);
    String password = System.getenv().getOrDefault(PASSWORD_VARIABLE, "");
    List<Runnable> stops = new ArrayList<>();
    for (String name : List.of(args).subList(3, args.length)) {
      Shop shop = new Shop(PaymentDatabase.pool(args[0], password, "worker"), provider);
      stops.add(
          Library.create(Class.forName(name).asSubclass(Library.class), shop).startWorker(threads));
    }
    System.out.println(READY);
    if (System.in.read() != -1) {
      stops.forEach(Runnable::run);
    }
    Runtime.getRuntime().halt(0);
  }
}
