package dev.handofffence.test;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.handofffence.test.Reply.Response;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link ProviderProxy}. */
final class DefaultProviderProxy implements ProviderProxy {

  private static final System.Logger LOG = System.getLogger(ProviderProxy.class.getName());
  private static final String HOST = "127.0.0.1";

  private final Stub stub;
  private final HttpServer server;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Request> requests = new CopyOnWriteArrayList<>();
  private final List<Predicate<Request>> inclusions = new CopyOnWriteArrayList<>();
  private final List<Predicate<Request>> exemptions = new CopyOnWriteArrayList<>();
  private final Queue<Function<Response, Reply>> planned = new ConcurrentLinkedQueue<>();
  private final List<Response> declines = new CopyOnWriteArrayList<>();
  private volatile IntFunction<Response> errors =
      status -> Response.of(status, "application/json", "{}");
  private volatile Function<Request, Optional<String>> key = each -> each.header("Idempotency-Key");
  private volatile Duration maxDelay = Duration.ofSeconds(200);
  private volatile Handler handler = this::applyPlannedFault;
  private volatile @Nullable Throwable failure;

  /** Decides whether a request is forwarded, and what its client gets. */
  interface Handler {
    Reply handle(ProxiedRequest request, boolean canHaveEffect) throws Exception;
  }

  @SuppressWarnings("AddressSelection") // a literal has only one address
  DefaultProviderProxy(Stub stub) {
    this.stub = stub;
    try {
      this.server = HttpServer.create(new InetSocketAddress(HOST, 0), 0);
    } catch (IOException e) {
      throw new UncheckedIOException("The proxy could not open a port on " + HOST, e);
    }
    server.setExecutor(threads);
    server.createContext("/", this::serve);
    server.start();
  }

  private void serve(HttpExchange client) throws IOException {
    try (client) {
      replyTo(new ProxiedRequest(client)).sendTo(client);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the proxy is closing
    }
  }

  private Reply replyTo(ProxiedRequest request) {
    try {
      boolean canHaveEffect =
          (!request.isSafe() || inclusions.stream().anyMatch(each -> each.test(request)))
              && exemptions.stream().noneMatch(each -> each.test(request));
      if (canHaveEffect) {
        requests.add(request);
      }
      return handler.handle(request, canHaveEffect);
    } catch (Exception | AssertionError e) {
      LOG.log(System.Logger.Level.WARNING, "The proxy could not forward " + request, e);
      failure = e;
      return Reply.NONE;
    }
  }

  private Reply applyPlannedFault(ProxiedRequest request, boolean canHaveEffect) {
    Function<Response, Reply> fault = canHaveEffect ? planned.poll() : null;
    Response response = forward(request);
    return fault == null ? response : fault.apply(response);
  }

  Response forward(ProxiedRequest request) {
    return stub.forward(request, url());
  }

  /**
   * Overrides the handling of all requests while an action runs. Throws if a request could not be
   * handled, which would otherwise pass for one of the injected faults.
   */
  void withHandler(Handler override, Runnable action) {
    Handler previous = handler;
    failure = null;
    handler = override;
    try {
      action.run();
    } finally {
      handler = previous;
    }
    Throwable cause = failure;
    if (cause != null) {
      throw new IllegalStateException(
          "The proxy could not forward a request: " + cause.getMessage(), cause);
    }
  }

  @Override
  public String url() {
    return "http://" + HOST + ":" + server.getAddress().getPort();
  }

  @Override
  public ProviderProxy idempotencyKey(Function<Request, Optional<String>> key) {
    this.key = Objects.requireNonNull(key, "key");
    return this;
  }

  Optional<String> keyOf(Request request) {
    return key.apply(request).filter(text -> !text.isBlank());
  }

  @Override
  public ProviderProxy exempt(Predicate<Request> requests) {
    exemptions.add(Objects.requireNonNull(requests, "requests"));
    return this;
  }

  @Override
  public ProviderProxy include(Predicate<Request> requests) {
    inclusions.add(Objects.requireNonNull(requests, "requests"));
    return this;
  }

  @Override
  public ProviderProxy maxDelay(Duration delay) {
    requireNotNegative(delay);
    maxDelay = delay;
    return this;
  }

  Duration maxDelay() {
    return maxDelay;
  }

  @Override
  public ProviderProxy errorBody(String contentType, IntFunction<String> body) {
    Objects.requireNonNull(contentType, "contentType");
    Objects.requireNonNull(body, "body");
    errors = status -> Response.of(status, contentType, body.apply(status));
    return this;
  }

  Response error(int status) {
    return errors.apply(status);
  }

  @Override
  public ProviderProxy mayDecline(int status, String contentType, String body) {
    if (status < 200 || status > 599) {
      throw new IllegalArgumentException("status must be between 200 and 599, but was " + status);
    }
    Objects.requireNonNull(contentType, "contentType");
    declines.add(Response.of(status, contentType, Objects.requireNonNull(body, "body")));
    return this;
  }

  List<Response> declines() {
    return List.copyOf(declines);
  }

  @Override
  public void dropResponse() {
    planned.add(response -> Reply.NONE);
  }

  @Override
  public void failAfter(int status) {
    if (status < 400 || status > 599) {
      throw new IllegalArgumentException("status must be between 400 and 599, but was " + status);
    }
    planned.add(response -> error(status));
  }

  @Override
  public void delayResponse(Duration delay) {
    requireNotNegative(delay);
    planned.add(response ->
        client -> {
          Thread.sleep(delay.toMillis());
          response.sendTo(client);
        });
  }

  private static void requireNotNegative(Duration delay) {
    if (delay.isNegative()) {
      throw new IllegalArgumentException("delay must not be negative, but was " + delay);
    }
  }

  @Override
  public List<Request> requests() {
    return List.copyOf(requests);
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
