package dev.handofffence.httpclient5;

import dev.handofffence.testing.SelfSignedServer;
import java.io.IOException;
import java.time.Duration;
import okhttp3.Credentials;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;
import org.apache.hc.client5.http.auth.UsernamePasswordCredentials;
import org.apache.hc.client5.http.config.RequestConfig;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.core5.http.impl.io.HttpRequestExecutor;
import org.apache.hc.core5.http.io.support.ClassicRequestBuilder;
import org.apache.hc.core5.io.CloseMode;
import org.apache.hc.core5.util.Timeout;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpMethod;
import org.springframework.http.client.HttpComponentsClientHttpRequestFactory;
import org.springframework.web.client.RestClient;

/** The clients that the guide recommends. Each has credentials with which to answer a challenge. */
enum Client {
  OKHTTP,
  /** Installed twice, and with redirects turned on again. */
  OKHTTP_RECONFIGURED,
  HTTPCLIENT,
  /** Built twice by an SDK, which also sets a request executor of its own. */
  HTTPCLIENT_OF_AN_SDK,
  REST_CLIENT,
  /** An interceptor makes Spring buffer the body, which HttpClient can then repeat. */
  REST_CLIENT_WITH_INTERCEPTOR;

  interface Caller {
    /** Returns the status. An empty body is left out, if the client allows that. */
    int call(String method, String url, String body) throws IOException;
  }

  /**
   * Creates a client.
   *
   * @param afterConnecting runs before the check of each request
   */
  Caller create(Duration readTimeout, Runnable afterConnecting) {
    return create(readTimeout, afterConnecting, null);
  }

  Caller create(
      Duration readTimeout, Runnable afterConnecting, @Nullable SelfSignedServer trusted) {
    return switch (this) {
      case OKHTTP, OKHTTP_RECONFIGURED -> okHttp(readTimeout, afterConnecting, trusted);
      case HTTPCLIENT, HTTPCLIENT_OF_AN_SDK ->
          plain(httpClient(readTimeout, afterConnecting, trusted));
      case REST_CLIENT, REST_CLIENT_WITH_INTERCEPTOR ->
          spring(httpClient(readTimeout, afterConnecting, trusted));
    };
  }

  private Caller okHttp(
      Duration readTimeout, Runnable afterConnecting, @Nullable SelfSignedServer trusted) {
    var builder =
        new OkHttpClient.Builder()
            .readTimeout(readTimeout)
            .authenticator((route, response) ->
                response
                    .request()
                    .newBuilder()
                    .header("Authorization", Credentials.basic("shop", "secret"))
                    .build())
            .addNetworkInterceptor(chain -> {
              afterConnecting.run();
              return chain.proceed(chain.request());
            });
    if (trusted != null) {
      builder.sslSocketFactory(trusted.tls().getSocketFactory(), trusted.trust());
    }
    dev.handofffence.okhttp.SendChecks.install(builder);
    if (this == OKHTTP_RECONFIGURED) {
      dev.handofffence.okhttp.SendChecks.install(builder).followRedirects(true);
    }
    OkHttpClient client = builder.build();
    return (method, url, body) -> {
      RequestBody content = method.equals("POST") ? RequestBody.create(body, null) : null;
      var request = new Request.Builder().url(url).method(method, content);
      if (!body.isEmpty()) {
        request.header("Expect", "100-continue");
      }
      try (Response response = client.newCall(request.build()).execute()) {
        return response.code();
      }
    };
  }

  private CloseableHttpClient httpClient(
      Duration readTimeout, Runnable afterConnecting, @Nullable SelfSignedServer trusted) {
    var config =
        RequestConfig.custom()
            .setResponseTimeout(Timeout.of(readTimeout))
            .setExpectContinueEnabled(true);
    var builder =
        (this == HTTPCLIENT_OF_AN_SDK ? SendChecks.builder() : HttpClients.custom())
            .setDefaultRequestConfig(config.build())
            .setDefaultCredentialsProvider(
                (scope, context) -> new UsernamePasswordCredentials("shop", "secret".toCharArray()))
            .addRequestInterceptorLast((request, entity, context) -> afterConnecting.run());
    if (trusted != null) {
      builder.setConnectionManager(
          PoolingHttpClientConnectionManagerBuilder.create()
              .setTlsSocketStrategy(new DefaultClientTlsStrategy(trusted.tls()))
              .build());
    }
    if (this != HTTPCLIENT_OF_AN_SDK) {
      return SendChecks.build(builder);
    }
    builder.build().close(CloseMode.IMMEDIATE);
    return builder.setRequestExecutor(new HttpRequestExecutor()).build();
  }

  private static Caller plain(CloseableHttpClient client) {
    return (method, url, body) -> {
      var request = ClassicRequestBuilder.create(method).setUri(url);
      if (!body.isEmpty()) {
        request.setEntity(body);
      }
      return client.execute(request.build(), response -> response.getCode());
    };
  }

  private Caller spring(CloseableHttpClient client) {
    var builder =
        RestClient.builder().requestFactory(new HttpComponentsClientHttpRequestFactory(client));
    if (this == REST_CLIENT_WITH_INTERCEPTOR) {
      builder.requestInterceptor((request, body, next) -> next.execute(request, body));
    }
    RestClient rest = builder.build();
    return (method, url, body) -> {
      var request = rest.method(HttpMethod.valueOf(method)).uri(url);
      if (!body.isEmpty()) {
        request.body(body);
      }
      return request.exchangeForRequiredValue((sent, response) -> response.getStatusCode().value());
    };
  }
}
