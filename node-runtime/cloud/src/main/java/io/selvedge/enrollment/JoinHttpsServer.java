// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import io.selvedge.api.JdkHttpServerLimits;
import io.selvedge.disk.DirectoryLock;
import io.selvedge.join.JoinClient;
import io.selvedge.join.JoinRejectedException;
import io.selvedge.join.JoinRequest;
import io.selvedge.membership.TlsContexts;
import io.selvedge.model.IpAddress;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.TlsIdentity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * An HTTPS server, on a dedicated port, for join requests from hosts that have an invitation or a
 * token. Requests are never logged, because they contain secrets. Only the reasons for rejections
 * are logged.
 */
public final class JoinHttpsServer implements AutoCloseable {
  private static final int OK = 200;
  private static final int BAD_REQUEST = 400;
  private static final int FORBIDDEN = 403;
  private static final int NOT_FOUND = 404;
  private static final int TOO_MANY_REQUESTS = 429;
  private static final int UNAVAILABLE = 503;

  private final DirectoryLock lock;
  private final HttpsServer server;
  private final ExecutorService threads;
  private final JoinRequestHandler registrar;
  private final ClusterSetJoinRegistrar clusters;
  private final ServiceAccountJoinValidator tokens;
  private final JoinRejectionLog rejections;
  private final AuthFailureLimiter failureLimiter = new AuthFailureLimiter();
  private final InstantSource clock;

  private JoinHttpsServer(
      DirectoryLock lock,
      HttpsServer server,
      NodeEnrollmentAdmin enrollment,
      ServiceAccountJoinValidator tokens,
      InstantSource clock) {
    this.lock = lock;
    this.server = server;
    this.threads = Executors.newVirtualThreadPerTaskExecutor();
    this.registrar = new JoinRequestHandler(enrollment, clock);
    this.clusters = new ClusterSetJoinRegistrar(enrollment, clock);
    this.tokens = tokens;
    this.rejections = new JoinRejectionLog(enrollment.authority());
    this.clock = clock;
  }

  /**
   * Starts the server. Returns null if another process holds the lock of {@link
   * InvitationStore#isServed}.
   */
  public static @Nullable JoinHttpsServer open(
      InetSocketAddress address,
      NodeEnrollmentAdmin enrollment,
      ServiceAccountJoinValidator tokens,
      InstantSource clock)
      throws IOException {
    JdkHttpServerLimits.apply();
    var tls = TlsContexts.of(identity(enrollment.authority(), clock.instant()));
    var lock = enrollment.authority().invitations().tryLock();
    if (lock == null) {
      return null;
    }
    try {
      var server = HttpsServer.create(address, 0);
      server.setHttpsConfigurator(
          new HttpsConfigurator(tls) {
            @Override
            public void configure(HttpsParameters parameters) {
              parameters.setSSLParameters(TlsContexts.tls13Only());
            }
          });
      var listener = new JoinHttpsServer(lock, server, enrollment, tokens, clock);
      server.setExecutor(listener.threads);
      server.createContext("/", listener::handle);
      server.start();
      return listener;
    } catch (IOException bindFailure) {
      lock.close();
      throw new IOException(
          "cannot listen on port %d (%s); stop the program that uses it, or change authority.tokens.port"
              .formatted(address.getPort(), bindFailure.getMessage()),
          bindFailure);
    }
  }

  /** Clients check only the key. The certificate names no node, so no node accepts it. */
  private static TlsIdentity identity(AuthorityDirectory authority, Instant now)
      throws IOException {
    var keys = authority.joinServerKey();
    var issuer = authority.issuer();
    var subject =
        new CertificateAuthority.CertificateSubject(
            authority.fabric(), "join", IpAddress.parse("0.0.0.0"));
    var certificate = issuer.issue(subject, keys.ikeKey(), now, new SecureRandom());
    return new TlsIdentity(keys.privateKey(), certificate, issuer.certificate());
  }

  public int port() {
    return server.getAddress().getPort();
  }

  @Override
  public void close() throws IOException {
    server.stop(1);
    threads.shutdownNow();
    lock.close();
  }

  private record Reply(int status, String text) {}

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      var reply = reply(exchange);
      byte[] body = reply.text().getBytes(StandardCharsets.UTF_8);
      exchange.getResponseHeaders().set("Content-Type", "text/plain; charset=utf-8");
      exchange.sendResponseHeaders(reply.status(), body.length);
      exchange.getResponseBody().write(body);
    }
  }

  private Reply reply(HttpExchange exchange) throws IOException {
    var from = exchange.getRemoteAddress().getAddress();
    if (failureLimiter.isBlocked(from, clock.instant())) {
      return new Reply(
          TOO_MANY_REQUESTS, "too many failed requests from this address; try again in a minute");
    }
    var path = exchange.getRequestURI().getPath();
    boolean isCluster =
        path.equals(JoinClient.CLUSTER_JOIN) || path.equals(JoinClient.CLUSTER_JOINED);
    int sizeMax = isCluster ? ClusterSetJoinRequest.SIZE_MAX : JoinRequest.SIZE_MAX;
    byte[] body = exchange.getRequestBody().readNBytes(sizeMax + 1);
    try {
      if (body.length > sizeMax) {
        throw new IllegalArgumentException("the request is too large");
      }
      var text = new String(body, StandardCharsets.UTF_8);
      return isCluster
          ? reply(path, ClusterSetJoinRequest.parse(text), from)
          : reply(exchange, JoinRequest.parse(text), from);
    } catch (IllegalArgumentException invalid) {
      failureLimiter.recordFailure(from, clock.instant());
      return new Reply(BAD_REQUEST, "invalid join request: " + invalid.getMessage());

    } catch (IOException temporary) {
      return new Reply(UNAVAILABLE, String.valueOf(temporary.getMessage()));
    }
  }

  private Reply reply(HttpExchange exchange, JoinRequest request, InetAddress from)
      throws IOException {
    try {
      registrar.requireCa(exchange.getRequestHeaders().getFirst(JoinClient.CA_HEADER));
      return switch (exchange.getRequestURI().getPath()) {
        case JoinClient.JOIN -> new Reply(OK, registrar.admit(request).text());
        case JoinClient.BY_TOKEN ->
            new Reply(
                OK, registrar.admit(request, tokens.verify(request, registrar.enrollment)).text());
        case JoinClient.JOINED -> {
          registrar.confirmJoined(request);
          yield new Reply(OK, "");
        }
        default -> new Reply(NOT_FOUND, "not found");
      };
    } catch (JoinRejectedException rejected) {
      return reject(from, request.node(), rejected);
    }
  }

  private Reply reply(String path, ClusterSetJoinRequest request, InetAddress from)
      throws IOException {
    try {
      if (path.equals(JoinClient.CLUSTER_JOIN)) {
        return new Reply(OK, clusters.admit(request));
      }
      clusters.confirmJoined(request);
      return new Reply(OK, "");
    } catch (JoinRejectedException rejected) {
      return reject(from, "cluster " + request.cluster(), rejected);
    }
  }

  private Reply reject(InetAddress from, String name, JoinRejectedException rejected) {
    var reason = String.valueOf(rejected.getMessage());
    failureLimiter.recordFailure(from, clock.instant());
    rejections.add(clock.instant(), from, name, reason);
    return new Reply(FORBIDDEN, reason);
  }
}
