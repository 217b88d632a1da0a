// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import io.selvedge.json.Json;
import io.selvedge.node.diagnostics.QueryException;
import io.selvedge.node.diagnostics.RequestUri;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the console's HTTP requests: checks their origin and session, and serves the files, the
 * API and the event stream. Thread-safe.
 */
final class ConsoleHandler implements HttpHandler {
  private static final Logger LOG = LoggerFactory.getLogger(ConsoleHandler.class);

  static final int MAX_STREAMS = 16;
  private static final int MAX_REQUESTS = 32;

  /** The minimum time between two events of a stream. */
  private static final Duration EVENT_INTERVAL = Duration.ofSeconds(1);

  private static final Duration TICK_INTERVAL = Duration.ofSeconds(5);
  private static final Duration STREAM_POLL_INTERVAL = Duration.ofMillis(100);
  private static final int MIN_COMPRESSED_BYTES = 16 * 1024;
  private static final int OK = 200;
  private static final int NO_CONTENT = 204;
  private static final int SEE_OTHER = 303;
  private static final int INTERNAL_ERROR = 500;
  private static final String COOKIE = "selvedge-console=";

  /**
   * Matches the accepted Host headers, which rules out DNS rebinding. Any port is accepted, because
   * a forwarded port may differ from the listener's port.
   */
  private static final Pattern HOST =
      Pattern.compile("(?:127\\.0\\.0\\.1|localhost|\\[::1])(?::\\d{1,5})?");

  private static final Pattern API_PATH = Pattern.compile("/api/([\\w-]+)/([a-z-]+)");

  private static final Map<String, String> SECURITY_HEADERS =
      Map.of(
          "Content-Security-Policy",
          "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:;"
              + " connect-src 'self'; base-uri 'none'; form-action 'none';"
              + " frame-ancestors 'none'",
          "X-Content-Type-Options",
          "nosniff",
          "X-Frame-Options",
          "DENY",
          "Referrer-Policy",
          "no-referrer",
          "Cross-Origin-Opener-Policy",
          "same-origin",
          "Cross-Origin-Resource-Policy",
          "same-origin",
          "Cache-Control",
          "no-store");

  private final ConsoleSessions sessions;
  private final ConsoleApi api;
  private final InstantSource clock;
  private final Semaphore streams = new Semaphore(MAX_STREAMS);
  private final Semaphore requests = new Semaphore(MAX_REQUESTS);

  ConsoleHandler(ConsoleSessions sessions, ConsoleApi api, InstantSource clock) {
    this.sessions = sessions;
    this.api = api;
    this.clock = clock;
  }

  @Override
  public void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      SECURITY_HEADERS.forEach(exchange.getResponseHeaders()::set);
      try {
        route(exchange);
      } catch (QueryException rejected) {
        sendProblem(exchange, rejected.status(), rejected.getMessage());
      } catch (IllegalArgumentException invalid) {
        sendProblem(exchange, 400, invalid.getMessage());
      } catch (RuntimeException failed) {
        LOG.warn("failed to answer a console request", failed);
        sendProblem(exchange, INTERNAL_ERROR, "the request failed: see the node's log");
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void route(HttpExchange exchange) throws IOException, InterruptedException {
    var hosts = headers(exchange, "Host");
    if (hosts.size() > 1) { // RFC 9112, section 3.2. Newer JDKs already reject such a request.
      throw new QueryException(400, "the request has more than one Host header");
    }
    if (hosts.isEmpty()
        || !HOST.matcher(hosts.getFirst()).matches()
        || !headers(exchange, "Origin").stream().allMatch(("http://" + hosts.getFirst())::equals)) {
      throw new QueryException(
          403,
          "the console accepts only requests from its own page: open it at 127.0.0.1 or"
              + " localhost, with the link from 'selvedge console'");
    }
    if (!exchange.getRequestMethod().equals("GET")) {
      exchange.getResponseHeaders().set("Allow", "GET");
      throw new QueryException(405, "the console is read-only: use GET");
    }
    var path = Objects.toString(exchange.getRequestURI().getRawPath(), "");
    var query = "?" + Objects.toString(exchange.getRequestURI().getRawQuery(), "");
    if (path.equals("/login")) {
      login(exchange, RequestUri.parse(path + query));
    } else if (path.equals("/logout")) {
      sessions.logout(RequestUri.parse(path + query).required("token"));
      exchange.sendResponseHeaders(NO_CONTENT, -1);
    } else if (path.startsWith("/api/")) {
      answer(exchange, path, query);
    } else if (ConsoleStaticAssets.find(path)
        instanceof ConsoleStaticAssets.Content(var type, var text)) {
      send(exchange, OK, type, text.getBytes(UTF_8));
    } else {
      throw new QueryException(404, "the console has no such file");
    }
  }

  private void login(HttpExchange exchange, RequestUri request) throws IOException {
    var session = sessions.login(request.parameters().getOrDefault("token", ""));
    var headers = exchange.getResponseHeaders();
    if (session != null) {
      headers.set(
          "Set-Cookie",
          "%s%s; Path=/api/%s/; Max-Age=%d; HttpOnly; SameSite=Strict"
              .formatted(
                  COOKIE,
                  session.cookie(),
                  session.key(),
                  ConsoleSessions.SESSION_LIFETIME.toSeconds()));
    }
    headers.set("Location", session == null ? "/?login=expired" : "/?session=" + session.key());
    exchange.sendResponseHeaders(SEE_OTHER, -1);
  }

  private void answer(HttpExchange exchange, String path, String query)
      throws IOException, InterruptedException {
    // A page on another loopback port is the same site for cookies, but another origin.
    if (!List.of("same-origin", "none").containsAll(headers(exchange, "Sec-Fetch-Site"))) {
      throw new QueryException(403, "other pages may not use the console's API");
    }
    var match = API_PATH.matcher(path);
    if (!match.matches() || !isAuthenticated(exchange, match.group(1))) {
      throw new QueryException(
          401, "the session is missing or has expired: run 'selvedge console' for a new link");
    }
    boolean isStream = match.group(2).equals("events");
    var permits = isStream ? streams : requests;
    if (!permits.tryAcquire()) {
      throw new QueryException(
          429, "the console has too many viewers: close other tabs, or try again later");
    }
    try {
      if (isStream) {
        stream(exchange, match.group(1));
      } else {
        sendJson(exchange, OK, api.get(RequestUri.parse(match.group(2) + query)));
      }
    } finally {
      permits.release();
    }
  }

  private boolean isAuthenticated(HttpExchange exchange, String key) {
    return headers(exchange, "Cookie").stream()
        .flatMap(header -> Stream.of(header.split(";", -1)))
        .map(String::strip)
        .filter(cookie -> cookie.startsWith(COOKIE))
        // A client may quote the value (RFC 6265).
        .map(cookie -> cookie.substring(COOKIE.length()).replace("\"", ""))
        .anyMatch(cookie -> sessions.authenticate(key, cookie));
  }

  /** Sends server-sent events until the session expires or the viewer disconnects. */
  private void stream(HttpExchange exchange, String key) throws IOException, InterruptedException {
    exchange.getResponseHeaders().set("Content-Type", "text/event-stream");
    exchange.sendResponseHeaders(OK, 0);
    var out = exchange.getResponseBody();
    long sentVersion = -1;
    long sentAt = System.nanoTime();
    while (isAuthenticated(exchange, key)) {
      var state = api.live().get();
      boolean changed = state.version() != sentVersion;
      if (changed || System.nanoTime() - sentAt >= TICK_INTERVAL.toNanos()) {
        sendEvent(
            out,
            changed ? "change" : "tick",
            new ConsoleReplies.StateVersionEvent(clock.instant(), state.asOf(), state.version()));
        sentVersion = state.version();
        sentAt = System.nanoTime();
        Thread.sleep(EVENT_INTERVAL);
      } else {
        Thread.sleep(STREAM_POLL_INTERVAL);
      }
    }
    sendEvent(out, "expired", Map.of());
  }

  private static void sendEvent(OutputStream out, String name, Object data) throws IOException {
    var json = Json.write(data);
    out.write(("event: " + name + "\ndata: " + json + "\n\n").getBytes(UTF_8));
    out.flush();
  }

  private static void sendProblem(HttpExchange exchange, int status, @Nullable String message)
      throws IOException {
    if (exchange.getRequestMethod().equals("HEAD")) {
      exchange.sendResponseHeaders(status, -1);
    } else {
      sendJson(exchange, status, Collections.singletonMap("problem", message));
    }
  }

  private static void sendJson(HttpExchange exchange, int status, Object body) throws IOException {
    send(exchange, status, "application/json", Json.write(body).getBytes(UTF_8));
  }

  private static void send(HttpExchange exchange, int status, String type, byte[] content)
      throws IOException {
    var body = content;
    if (content.length >= MIN_COMPRESSED_BYTES
        && headers(exchange, "Accept-Encoding").stream()
            .anyMatch(encodings -> encodings.contains("gzip"))) {
      var buffer = new ByteArrayOutputStream();
      try (var gzip = new GZIPOutputStream(buffer)) {
        gzip.write(content);
      }
      body = buffer.toByteArray();
      exchange.getResponseHeaders().set("Content-Encoding", "gzip");
    }
    exchange.getResponseHeaders().set("Content-Type", type);
    exchange.sendResponseHeaders(status, body.length);
    exchange.getResponseBody().write(body);
  }

  private static List<String> headers(HttpExchange exchange, String name) {
    return exchange.getRequestHeaders().getOrDefault(name, List.of());
  }
}
