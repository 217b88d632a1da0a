// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import akka.actor.ActorSystem;
import akka.http.javadsl.ConnectionContext;
import akka.http.javadsl.Http;
import akka.http.javadsl.ServerBinding;
import akka.http.javadsl.model.ContentTypes;
import akka.http.javadsl.model.HttpMethods;
import akka.http.javadsl.model.HttpRequest;
import akka.http.javadsl.model.HttpResponse;
import akka.http.javadsl.model.headers.TlsSessionInfo;
import akka.japi.function.Function;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.selvedge.failure.FailureReporter;
import io.selvedge.json.Json;
import io.selvedge.membership.AkkaClusterComponent;
import io.selvedge.membership.TlsContexts;
import io.selvedge.model.IpAddress;
import io.selvedge.node.diagnostics.ApiResponse;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLPeerUnverifiedException;

/**
 * Serves the authority API over HTTPS on a cloud node's fabric address. Client and server both
 * authenticate with a certificate issued by the fabric's CA. The server runs as a component of the
 * Akka cluster and stops with its actor system.
 */
public final class AuthorityHttpsServer implements AkkaClusterComponent {
  private final FailureReporter failure =
      new FailureReporter("api", "stop the process that uses the port");
  private static final Duration RETRY_DELAY = Duration.ofSeconds(5);
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(1);

  /** Runs each request on its own virtual thread, because a request may block on the database. */
  private static final Executor REQUEST_EXECUTOR =
      task -> Thread.ofVirtual().name("authority-api").start(task);

  private static final String MANAGEMENT_PREFIX = "/management/";

  private final AuthorityApiHandler api;
  private final ManagementRoutes management;
  private final IpAddress address;
  private final int port;
  private final Supplier<SSLContext> tls;
  private final Predicate<X509Certificate> isAuthorized;

  /**
   * Supplies the routes of Akka Management, which shares the port and the access check of the
   * authority API.
   */
  @FunctionalInterface
  public interface ManagementRoutes {
    Function<HttpRequest, CompletionStage<HttpResponse>> routes(ActorSystem system);
  }

  /**
   * Creates the server without binding the port.
   *
   * @param tls supplies a TLS context that presents this node's certificate and trusts only the
   *     fabric's CA
   * @param isAuthorized decides whether a client certificate gives access to the whole API; called
   *     from multiple threads
   */
  public AuthorityHttpsServer(
      AuthorityApiHandler api,
      ManagementRoutes management,
      IpAddress address,
      int port,
      Supplier<SSLContext> tls,
      Predicate<X509Certificate> isAuthorized) {
    this.api = api;
    this.management = management;
    this.address = address;
    this.port = port;
    this.tls = tls;
    this.isAuthorized = isAuthorized;
  }

  @Override
  public Config settings() {
    return ConfigFactory.parseResources(AuthorityHttpsServer.class, "api.conf");
  }

  @Override
  public void startOn(akka.actor.typed.ActorSystem<?> system) {
    bind(system.classicSystem())
        .whenComplete((binding, failed) -> {
          if (failed == null) {
            failure.clear();
          } else {
            failure.retrying("the authority API cannot listen on port " + port, failed);
            var _ =
                system
                    .scheduler()
                    .scheduleOnce(RETRY_DELAY, () -> startOn(system), system.executionContext());
          }
        });
  }

  CompletionStage<ServerBinding> bind(ActorSystem system) {
    return Http.get(system)
        .newServerAt(address.toString(), port)
        .enableHttps(ConnectionContext.httpsServer(() -> TlsContexts.server(tls.get(), system)))
        .bind((HttpRequest request) -> answer(system, request))
        .thenApply(binding -> binding.addToCoordinatedShutdown(SHUTDOWN_TIMEOUT, system));
  }

  private CompletionStage<HttpResponse> answer(ActorSystem system, HttpRequest request)
      throws Exception {
    if (request.getUri().path().startsWith(MANAGEMENT_PREFIX) && isAllowed(request)) {
      return management.routes(system).apply(request);
    }
    var _ = request.discardEntityBytes(system);
    return CompletableFuture.supplyAsync(() -> response(request), REQUEST_EXECUTOR);
  }

  private HttpResponse response(HttpRequest request) {
    var answer =
        !isAllowed(request)
            ? ApiResponse.problem(
                403,
                "access denied: only cloud nodes may use this API;"
                    + " use the enrollment credentials of a cloud node")
            : !request.method().equals(HttpMethods.GET)
                ? ApiResponse.problem(405, "this API is read-only: use GET")
                : api.get(target(request));
    return HttpResponse.create()
        .withStatus(answer.status())
        .withEntity(ContentTypes.APPLICATION_JSON, Json.write(answer.body()));
  }

  private boolean isAllowed(HttpRequest request) {
    return request
        .getHeader(TlsSessionInfo.class)
        .map(TlsSessionInfo::getSession)
        .map(session -> {
          try {
            return session.getPeerCertificates()[0] instanceof X509Certificate certificate
                && isAuthorized.test(certificate);
          } catch (SSLPeerUnverifiedException unverified) {
            return false;
          }
        })
        .orElse(false);
  }

  private static String target(HttpRequest request) {
    var uri = request.getUri();
    return uri.path() + uri.rawQueryString().map(query -> "?" + query).orElse("");
  }
}
