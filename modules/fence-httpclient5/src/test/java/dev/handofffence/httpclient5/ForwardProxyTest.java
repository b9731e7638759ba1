package dev.handofffence.httpclient5;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.hc.client5.http.classic.methods.HttpGet;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.HttpResponse;
import org.junit.jupiter.api.Test;

/** A request to a proxy must have an absolute URI (RFC 9112 section 3.2.2). */
class ForwardProxyTest {

  @Test
  void onlyAProxy_getsAnAbsoluteUri() throws IOException {
    List<String> targets = new CopyOnWriteArrayList<>();
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          targets.add(exchange.getRequestURI().toString());
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    server.start();
    HttpHost host = new HttpHost(server.getAddress().getAddress(), server.getAddress().getPort());
    try (var proxied = SendChecks.build(HttpClients.custom().setProxy(host));
        var direct = SendChecks.build(HttpClients.custom())) {
      proxied.execute(new HttpGet("http://bank.example/transfers?id=1"), HttpResponse::getCode);
      direct.execute(host, new HttpGet("/transfers?id=1"), HttpResponse::getCode);
    } finally {
      server.stop(0);
    }

    assertThat(targets).containsExactly("http://bank.example/transfers?id=1", "/transfers?id=1");
  }
}
