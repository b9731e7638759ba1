package dev.handofffence.okhttp;

import dev.handofffence.SendCheck;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import okhttp3.Connection;
import okhttp3.Interceptor;
import okhttp3.OkHttpClient;
import okhttp3.Protocol;
import okhttp3.Request;
import okhttp3.Response;

/**
 * Makes an OkHttp client call the {@link SendCheck} (protocol section 8).
 *
 * <pre>{@code
 * OkHttpClient client = SendChecks.install(new OkHttpClient.Builder()).build();
 * }</pre>
 */
public final class SendChecks {

  /** The methods that have no effect, according to RFC 9110 section 9.2.1. */
  private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS", "TRACE");

  /** More than the 5 idle connections of a default pool, all of which a server may have closed. */
  private static final int MAX_STALE_CONNECTIONS = 32;

  private static final Interceptor BEGIN = SendChecks::begin;
  private static final Interceptor WRITE = SendChecks::write;

  private SendChecks() {}

  /**
   * Configures the client of one provider.
   *
   * <ul>
   *   <li>Each request and retry is checked after connecting, right before its headers are written.
   *       Its {@code Expect} header is removed, so that the body does not wait.
   *   <li>The client does not follow redirects.
   *   <li>A pooled connection that the server has closed is replaced before the check.
   *   <li>Closing a socket resets the connection, so the kernel discards the unsent part of a
   *       request that has timed out.
   *   <li>The client uses HTTP/1.1, because a request cannot abort a shared HTTP/2 socket.
   * </ul>
   *
   * <p>The check is {@link SendCheck#current} of the thread that calls {@code Call.execute}, so a
   * request outside a job's send is refused. Requests with a safe method, such as {@code GET}, are
   * {@linkplain SendCheck#exempt exempt}. To check such a request, or to send any other with {@code
   * Call.enqueue}, add {@code tag(SendCheck.class, SendCheck.current())} to it. Send credentials
   * with the first request, because the answer to an authentication challenge is a second request.
   *
   * @param client a builder that already has your own interceptors
   * @return the same builder
   */
  public static OkHttpClient.Builder install(OkHttpClient.Builder client) {
    // A builder from newBuilder() may have them already, and would count each request twice.
    client.interceptors().remove(BEGIN);
    client.networkInterceptors().remove(WRITE);
    return client
        .protocols(List.of(Protocol.HTTP_1_1))
        .followRedirects(false)
        .addInterceptor(BEGIN)
        .addNetworkInterceptor(WRITE);
  }

  private static Response begin(Interceptor.Chain chain) throws IOException {
    if (isLookup(chain)) {
      return SendCheck.exempt(() -> chain.proceed(chain.request()));
    }
    SendCheck check = checkOf(chain);
    for (int i = 0; ; i++) {
      check.begin();
      try {
        return chain.proceed(chain.request());
      } catch (StaleConnectionException e) {
        if (i == MAX_STALE_CONNECTIONS) {
          throw e;
        }
      } catch (IOException e) {
        check.begin(); // this may be the failure of a retry that did not get as far as the check
        throw e;
      }
    }
  }

  private static Response write(Interceptor.Chain chain) throws IOException {
    if (isLookup(chain)) {
      return chain.proceed(chain.request());
    }
    Connection connection = Objects.requireNonNull(chain.connection());
    Socket socket = connection.socket();
    if (connection.protocol() == Protocol.HTTP_1_1 && isStale(socket)) {
      socket.close();
      throw new StaleConnectionException();
    }
    socket.setSoLinger(true, 0);
    checkOf(chain).verify();
    return chain.proceed(chain.request().newBuilder().removeHeader("Expect").build());
  }

  /** Judges by the call's original request, because a redirect can turn a POST into a GET. */
  private static boolean isLookup(Interceptor.Chain chain) {
    Request original = chain.call().request();
    return original.tag(SendCheck.class) == null && SAFE_METHODS.contains(original.method());
  }

  private static SendCheck checkOf(Interceptor.Chain chain) {
    SendCheck tagged = chain.call().request().tag(SendCheck.class);
    return tagged == null ? SendCheck.current() : tagged;
  }

  /** Before a request, a server has nothing to say except that it is closing the connection. */
  private static boolean isStale(Socket socket) throws IOException {
    int timeout = socket.getSoTimeout();
    try {
      socket.setSoTimeout(1);
      socket.getInputStream().read();
      return true;
    } catch (SocketTimeoutException e) {
      socket.setSoTimeout(timeout);
      return false;
    } catch (IOException e) {
      return true;
    }
  }

  private static final class StaleConnectionException extends IOException {
    private static final long serialVersionUID = 1L;

    StaleConnectionException() {
      super("The server closed the connection before the request was written");
    }
  }
}
