package dev.handofffence.queue;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkRequest;
import dev.handofffence.internal.codec.PayloadCodecs;
import dev.handofffence.internal.queue.Request;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/** Requests that the tests of acceptance have in common. */
final class Requests {

  static final String SCOPE = "tenant-1";

  static final WorkContract<String, String> SEND =
      WorkContract.of(
          "receipts.send",
          PayloadCodecs.text(),
          PayloadCodecs.text(),
          ProviderSafety.PROVIDER_KEYED);

  private Requests() {}

  static Request request(String command, String key, String payload) {
    return request(SCOPE, command, key, payload);
  }

  static Request request(String scope, String command, String key, String payload) {
    return new Request(scope, SEND.request(key, payload));
  }

  static Request request(
      String command,
      String key,
      String payload,
      UnaryOperator<WorkRequest<String, String>> change) {
    return new Request(SCOPE, change.apply(SEND.request(key, payload)));
  }

  /** One request for each scope, backwards, so that order is not given by chance. */
  static List<Request> inScopes(int scopes, String command) {
    return IntStream.range(0, scopes)
        .mapToObj(n -> scopes - 1 - n)
        .map(n -> request("scope-" + n, command, command, "payload " + n))
        .toList();
  }
}
