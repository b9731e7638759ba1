package dev.handofffence.stripe;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.stripe.StripeClient;
import com.stripe.exception.ApiConnectionException;
import com.stripe.net.HttpContent;
import com.stripe.net.HttpHeaders;
import com.stripe.net.LiveStripeResponseGetter;
import com.stripe.net.StripeRequest;
import com.stripe.net.StripeResponse;
import dev.handofffence.SendCheck;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Carries the requests of one attempt or lookup. The SDK's own transport has no place for the send
 * check, and repeats a POST that got no response.
 */
final class Transport extends com.stripe.net.HttpClient {

  private final HttpClient http;
  private final Duration timeout;
  private HttpHeaders responseHeaders = HttpHeaders.of(Map.of());
  private boolean hasWritten;
  private boolean isAbandoned;

  Transport(HttpClient http, Duration timeout) {
    this.http = http;
    this.timeout = timeout;
  }

  StripeClient client() {
    return new StripeClient(new LiveStripeResponseGetter(this));
  }

  /** Returns a header of the last response, or an empty string. */
  String header(String name) {
    return responseHeaders.firstValue(name).orElse("");
  }

  /** Returns whether a request body was released. If none was, none will be. */
  synchronized boolean mayHaveSent() {
    isAbandoned = true;
    return hasWritten;
  }

  @Override
  public StripeResponse request(StripeRequest request) throws ApiConnectionException {
    Future<HttpResponse<String>> call =
        http.sendAsync(convert(request), BodyHandlers.ofString(UTF_8));
    try {
      HttpResponse<String> response = call.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
      responseHeaders = HttpHeaders.of(response.headers().map());
      return new StripeResponse(response.statusCode(), responseHeaders, response.body());
    } catch (ExecutionException e) {
      throw new ApiConnectionException("The request to Stripe failed: " + e.getCause(), e);
    } catch (TimeoutException e) {
      throw new ApiConnectionException("Stripe did not respond within " + timeout, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ApiConnectionException("The request to Stripe was interrupted", e);
    } finally {
      call.cancel(true); // closes the connection of an unfinished request
    }
  }

  private HttpRequest convert(StripeRequest request) {
    // With HTTP/1.1, no request waits behind others on its connection after the send check.
    HttpRequest.Builder builder =
        HttpRequest.newBuilder(URI.create(request.url().toString()))
            .version(HttpClient.Version.HTTP_1_1)
            .setHeader("User-Agent", buildUserAgentString(request));
    request
        .headers()
        .map()
        .forEach((name, values) -> builder.setHeader(name, String.join(",", values)));
    HttpContent content = request.content();
    if (content != null) {
      builder
          .setHeader("Content-Type", content.contentType())
          .POST(new CheckedBody(content.byteArrayContent(), SendCheck.current()));
    }
    return builder.build();
  }

  private synchronized void beginWrite(SendCheck check) throws IOException {
    if (isAbandoned) {
      throw new IOException("The request was abandoned");
    }
    check.verify();
    hasWritten = true;
  }

  /** The client subscribes to a body after it has connected and written the headers. */
  private final class CheckedBody implements BodyPublisher {

    private final BodyPublisher body;
    private final SendCheck check;

    CheckedBody(byte[] body, SendCheck check) {
      this.body = BodyPublishers.ofByteArray(body);
      this.check = check;
    }

    @Override
    public long contentLength() {
      return body.contentLength();
    }

    @Override
    public void subscribe(Flow.Subscriber<? super ByteBuffer> subscriber) {
      try {
        beginWrite(check);
      } catch (IOException e) {
        subscriber.onSubscribe(new NoData());
        subscriber.onError(e);
        return;
      }
      body.subscribe(subscriber);
    }
  }

  private static final class NoData implements Flow.Subscription {
    @Override
    public void request(long count) {}

    @Override
    public void cancel() {}
  }
}
