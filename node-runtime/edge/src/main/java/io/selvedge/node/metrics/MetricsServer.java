// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.metrics;

import static io.selvedge.model.EnumNames.lower;

import io.selvedge.node.status.DnsServerState;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.paths.Health;
import io.selvedge.paths.PeerHealth;
import io.selvedge.socket.LineServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers what monitoring asks by HTTP: {@code /metrics}, {@code /healthz} (whether the process
 * lives), {@code /readyz} (whether the node carries, and answers names). Answers nothing else, and
 * changes nothing, so that all who have a shell on the machine may ask. Thread-safe.
 */
public final class MetricsServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MetricsServer.class);
    private static final String WORDS = "text/plain; charset=utf-8";

    /** Reasons that are told; how many more there are is said. */
    private static final int REASONS_MAX = 20;

    private final StatusRegistry board;
    private final Supplier<SortedMap<String, Duration>> hung;
    private final Supplier<NodeMetrics> source;
    private @Nullable NodeMetrics metrics;
    private @Nullable LineServer server;

    /**
     * @param hung the parts that give no sign of life, and for how long
     * @param source asked once, by the first who wants metrics: most edges never are
     */
    public MetricsServer(
            StatusRegistry board,
            Supplier<SortedMap<String, Duration>> hung,
            Supplier<NodeMetrics> source) {
        this.board = board;
        this.hung = hung;
        this.source = source;
    }

    /** Answers at a port of 127.0.0.1, too, or at none if it is 0, or taken. */
    public synchronized void listen(int port) {
        if (port == 0) {
            return;
        }
        try {
            server = LineServer.open(port, LineServer.Answers.of(this::answer));
        } catch (IOException taken) {
            LOG.error("selvedge.node.metrics.port: {}", taken.getMessage());
        }
    }

    /** Whether a line begins a request of HTTP. */
    public static boolean isRequest(String line) {
        return line.endsWith(" HTTP/1.1") || line.endsWith(" HTTP/1.0");
    }

    /** The answer to a request that begins so. */
    public String answer(String line) {
        var words = line.split(" ", -1);
        if (words.length != 3 || !words[0].equals("GET")) {
            return answer("405 Method Not Allowed\r\nAllow: GET", WORDS, "ask by GET\n");
        }
        return switch (words[1].replaceFirst("\\?.*", "")) {
            case "/metrics" -> answer("200 OK", Exposition.CONTENT_TYPE, metrics());
            case "/healthz" -> answer(hung.get());
            case "/readyz" -> answer(board.health());
            default -> answer("404 Not Found", WORDS, "there are /metrics, /healthz and /readyz\n");
        };
    }

    /** All metrics, without a head. */
    public String metrics() {
        return made().text();
    }

    private synchronized NodeMetrics made() {
        var known = metrics;
        if (known == null) {
            known = source.get();
            metrics = known;
        }
        return known;
    }

    private static String answer(SortedMap<String, Duration> silent) {
        return silent.isEmpty()
                ? answer("200 OK", WORDS, "lives\n")
                : unavailable("no sign of life from " + silent.keySet() + "\n");
    }

    private String answer(Health health) {
        if (health == Health.CARRIES && board.naming() instanceof DnsServerState.Starting) {
            return unavailable("carries, and answers no names yet\n");
        }
        var word = lower(health);
        return health == Health.CARRIES
                ? answer("200 OK", WORDS, word + "\n")
                : unavailable(word + "\n" + String.join("", reasons()));
    }

    private List<String> reasons() {
        var reasons = new ArrayList<String>();
        var machine = board.machine();
        if (machine.plan() == null) {
            reasons.add("the machine was not brought to a plan yet\n");
        } else if (!machine.clean()) {
            reasons.add("the machine holds but a part of its plan\n");
        }
        board.faults().standing().forEach((part, words) -> reasons.add(part + ": " + words + "\n"));
        board.tunnels().health().values().stream()
                .filter(tunnel -> tunnel.health() != Health.CARRIES)
                .map(MetricsServer::reason)
                .forEach(reasons::add);
        int more = reasons.size() - REASONS_MAX;
        if (more > 0) {
            reasons.subList(REASONS_MAX, reasons.size()).clear();
            reasons.add("and %d more\n".formatted(more));
        }
        return reasons;
    }

    private static String reason(PeerHealth tunnel) {
        var fault = tunnel.fault();
        return "tunnel to %s: %s%s\n"
                .formatted(
                        tunnel.peer(),
                        lower(tunnel.health()),
                        fault == null ? "" : ", " + fault.words());
    }

    @Override
    public synchronized void close() {
        if (server != null) {
            server.close();
        }
    }

    private static String unavailable(String why) {
        return answer("503 Service Unavailable", WORDS, why);
    }

    private static String answer(String status, String type, String body) {
        return "HTTP/1.1 %s\r\nContent-Type: %s\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s"
                .formatted(status, type, body.getBytes(StandardCharsets.UTF_8).length, body);
    }
}
