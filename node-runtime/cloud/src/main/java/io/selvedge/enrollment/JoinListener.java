// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import io.selvedge.disk.FolderLock;
import io.selvedge.join.JoinClient;
import io.selvedge.join.JoinRefused;
import io.selvedge.join.JoinRequest;
import io.selvedge.membership.TlsContexts;
import io.selvedge.ratelimit.FloodLimits;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * An HTTPS server, on a dedicated port, for join requests from hosts that have an invitation or a token. Requests are never logged, because they contain secrets. Only the reasons for rejections are logged.
 */
public final class JoinListener implements AutoCloseable {
    private static final int OK = 200;
    private static final int WRONG = 400;
    private static final int REFUSED = 403;
    private static final int NOT_FOUND = 404;
    private static final int TOO_MANY = 429;
    private static final int UNAVAILABLE = 503;

    /**
     * The timeout for receiving a request. It is short, because a slow client occupies a connection.
     */
    private static final Duration REQUEST = Duration.ofSeconds(20);

    private final FolderLock right;
    private final HttpsServer server;
    private final ExecutorService threads;
    private final Registrar registrar;
    private final TokenAdmission tokens;
    private final RefusalLog refusals;
    private final AuthFailureLimiter guesses = new AuthFailureLimiter();
    private final InstantSource clock;

    private JoinListener(
            FolderLock right,
            HttpsServer server,
            NodeEnrolment enrolment,
            TokenAdmission tokens,
            InstantSource clock) {
        this.right = right;
        this.server = server;
        this.threads = Executors.newVirtualThreadPerTaskExecutor();
        this.registrar = new Registrar(enrolment, clock);
        this.tokens = tokens;
        this.refusals = new RefusalLog(enrolment.authority());
        this.clock = clock;
    }

    /**
     * Starts the server. Returns null if another process is already serving join requests.
     * @param tls the TLS context, whose certificate must have the key that invitations pin
     */
    public static @Nullable JoinListener open(
            InetSocketAddress address,
            SSLContext tls,
            NodeEnrolment enrolment,
            TokenAdmission tokens,
            InstantSource clock)
            throws IOException {
        // The JDK reads these properties only once, when the process creates its first HTTP server.
        System.setProperty(
                "jdk.httpserver.maxConnections",
                String.valueOf(FloodLimits.MAX_ENROLL_CONNECTIONS));
        System.setProperty("sun.net.httpserver.maxReqTime", String.valueOf(REQUEST.toSeconds()));
        var right = enrolment.authority().invitations().take();
        if (right == null) {
            return null;
        }
        try {
            var server = HttpsServer.create(address, 0);
            server.setHttpsConfigurator(
                    new HttpsConfigurator(tls) {
                        @Override
                        public void configure(HttpsParameters parameters) {
                            parameters.setSSLParameters(TlsContexts.newestAlone());
                        }
                    });
            var listener = new JoinListener(right, server, enrolment, tokens, clock);
            server.setExecutor(listener.threads);
            server.createContext("/", listener::answer);
            server.start();
            return listener;
        } catch (IOException taken) {
            right.close();
            throw new IOException(
                    "cannot listen on port %d (%s); choose another port"
                            .formatted(address.getPort(), taken.getMessage()),
                    taken);
        }
    }

    public int port() {
        return server.getAddress().getPort();
    }

    @Override
    public void close() throws IOException {
        server.stop(1);
        threads.shutdownNow();
        right.close();
    }

    private record Reply(int status, String text) {}

    private void answer(HttpExchange exchange) throws IOException {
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
        if (guesses.areTooMany(from, clock.instant())) {
            return new Reply(TOO_MANY, "too many failed requests from this address; try again in a minute");
        }
        byte[] body = exchange.getRequestBody().readNBytes(JoinRequest.SIZE_MAX + 1);
        try {
            if (body.length > JoinRequest.SIZE_MAX) {
                throw new IllegalArgumentException("the request is too large");
            }
            var request = JoinRequest.parse(new String(body, StandardCharsets.UTF_8));
            return reply(exchange, request, from);
        } catch (IllegalArgumentException wrong) {
            guesses.add(from, clock.instant());
            return new Reply(WRONG, "invalid join request: " + wrong.getMessage());

        } catch (IOException mayPass) {
            return new Reply(UNAVAILABLE, String.valueOf(mayPass.getMessage()));
        }
    }

    private Reply reply(HttpExchange exchange, JoinRequest request, InetAddress from)
            throws IOException {
        try {
            registrar.requireCa(exchange.getRequestHeaders().getFirst(JoinClient.CA));
            return switch (exchange.getRequestURI().getPath()) {
                case JoinClient.JOIN -> new Reply(OK, registrar.admit(request).text());
                case JoinClient.BY_TOKEN ->
                        new Reply(OK, registrar.admit(request, tokens.of(request)).text());
                case JoinClient.JOINED -> {
                    registrar.close(request);
                    yield new Reply(OK, "");
                }
                default -> new Reply(NOT_FOUND, "not found");
            };
        } catch (JoinRefused refused) {
            var reason = String.valueOf(refused.getMessage());
            guesses.add(from, clock.instant());
            refusals.add(clock.instant(), from, request.node(), reason);
            return new Reply(REFUSED, reason);
        }
    }
}
