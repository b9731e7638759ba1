package dev.handofffence.console;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Gives a second click on a form the response of the first, if that is still running. Later
 * repetitions, and those in other processes, are recognized by {@link ConfirmationPage}.
 * Thread-safe.
 */
final class RunningForms {

  private final Map<List<Object>, CompletableFuture<ConsoleResponse>> running =
      new ConcurrentHashMap<>();

  ConsoleResponse submit(ConsoleRequest request, Supplier<ConsoleResponse> handler) {
    List<Object> form = List.of(request.user(), request.path(), request.parameters());
    CompletableFuture<ConsoleResponse> own = new CompletableFuture<>();
    CompletableFuture<ConsoleResponse> first = running.putIfAbsent(form, own);
    if (first != null) {
      return first.join();
    }
    try {
      ConsoleResponse response = handler.get();
      own.complete(response);
      return response;
    } finally {
      running.remove(form);
      own.cancel(false); // only if the handler has thrown
    }
  }
}
