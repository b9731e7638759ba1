package dev.handofffence.okhttp;

import dev.handofffence.SendCheck;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import okhttp3.Interceptor;
import okhttp3.MediaType;
import okhttp3.OkHttpClient;
import okhttp3.Protocol;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;
import okio.BufferedSink;
import org.jspecify.annotations.Nullable;

/**
 * Makes an OkHttp client call the {@link SendCheck} (protocol section 8).
 *
 * <pre>{@code
 * OkHttpClient client = SendChecks.install(new OkHttpClient.Builder()).build();
 * }</pre>
 */
public final class SendChecks {

  /** The methods that have no effect, according to RFC 9110. */
  private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS", "TRACE");

  private SendChecks() {}

  /**
   * Configures the client of one provider.
   *
   * <ul>
   *   <li>Each request, retry and redirect is checked after connecting, right before its body is
   *       written. A request without a body is checked before its headers.
   *   <li>Closing a socket resets the connection, so the kernel discards the unsent part of a
   *       request that has timed out.
   *   <li>The client uses HTTP/1.1, because a request cannot abort a shared HTTP/2 socket.
   * </ul>
   *
   * <p>The check is {@link SendCheck#current} of the thread that calls {@code Call.execute}.
   * Requests with a safe method, such as {@code GET}, are not checked. To check such a request, or
   * one that is sent with {@code Call.enqueue}, add {@code tag(SendCheck.class,
   * SendCheck.current())} to it.
   *
   * <p>By default, OkHttp repeats a request whose connection fails. Unless the provider
   * deduplicates requests, also call {@code retryOnConnectionFailure(false)}.
   *
   * @param client a builder that already has your own network interceptors
   * @return the same builder
   */
  public static OkHttpClient.Builder install(OkHttpClient.Builder client) {
    return client.protocols(List.of(Protocol.HTTP_1_1)).addNetworkInterceptor(SendChecks::send);
  }

  private static Response send(Interceptor.Chain chain) throws IOException {
    Request request = chain.request();
    SendCheck tagged = request.tag(SendCheck.class);
    if (tagged == null && SAFE_METHODS.contains(request.method())) {
      return chain.proceed(request);
    }
    SendCheck check = tagged == null ? SendCheck.current() : tagged;
    Objects.requireNonNull(chain.connection()).socket().setSoLinger(true, 0);
    RequestBody body = request.body();
    if (body == null || body.contentLength() == 0) {
      check.verify(); // the headers are the whole request
      return chain.proceed(request);
    }
    return chain.proceed(
        request.newBuilder().method(request.method(), new CheckedBody(body, check)).build());
  }

  private static final class CheckedBody extends RequestBody {
    private final RequestBody body;
    private final SendCheck check;

    CheckedBody(RequestBody body, SendCheck check) {
      this.body = body;
      this.check = check;
    }

    @Override
    public void writeTo(BufferedSink sink) throws IOException {
      check.verify();
      body.writeTo(sink);
    }

    @Override
    public @Nullable MediaType contentType() {
      return body.contentType();
    }

    @Override
    public long contentLength() throws IOException {
      return body.contentLength();
    }
  }
}
