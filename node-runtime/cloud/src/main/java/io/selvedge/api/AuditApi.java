// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import com.fasterxml.jackson.databind.JsonNode;
import io.selvedge.actors.audit.AuditTrail;
import io.selvedge.actors.audit.AuditTrail.Found;
import io.selvedge.actors.audit.AuditUnavailable;
import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.actors.audit.FabricTopology;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.model.DidYouMean;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Checks;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Convergence;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Explain;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Ping;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Resolve;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Service;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Handles the API requests described in {@code openapi.json}, independently of the transport (HTTPS or the node's local socket).
 * <p>Thread-safe. Calls may block on the database.
 */
public final class AuditApi {
    private static final int LIMIT = 1_000;

    /**
     * The tolerance for clock skew: a client that requests the current time may be this far ahead of the server.
     */
    private static final Duration SKEW = Duration.ofMinutes(1);

    private final AuditTrail trail;
    private final InstantSource clock;
    private final Supplier<LiveStatus> present;
    private final Function<DiagnosticsRequest, String> inquiry;

    /**
     * @param present asked on many threads, as the next
     * @param inquiry answers a diagnostic request with JSON; may block while nodes are queried
     */
    public AuditApi(
            AuditTrail trail,
            InstantSource clock,
            Supplier<LiveStatus> present,
            Function<DiagnosticsRequest, String> inquiry) {
        this.trail = trail;
        this.clock = clock;
        this.present = present;
        this.inquiry = inquiry;
    }

    /**
     * Returns the contents of {@code openapi.json}, the OpenAPI description of this API.
     */
    static byte[] description() {
        try (var in = AuditApi.class.getResourceAsStream("openapi.json")) {
            return Objects.requireNonNull(in, "openapi.json is missing from the jar").readAllBytes();
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /**
     * Handles a single-line request from the node's local socket, such as {@code GET /v1/status}.
     * @return one JSON document with the {@code status} and {@code body} of the equivalent HTTP response
     */
    public String line(String line) {
        var answer =
                line.startsWith("GET ")
                        ? get(line.substring("GET ".length()))
                        : Answer.problem(Answer.WRONG, "invalid request: expected a line such as GET /v1/openapi.json");
        return "{\"status\":%d,\"body\":%s}"
                .formatted(answer.status(), ApiJson.text(answer.body()));
    }

    /**
     * Handles a GET request for the given path and query string.
     */
    Answer get(String target) {
        try {
            var asked = RequestUri.parse(target);
            return switch (asked.path()) {
                case "/v1/history" -> history(asked);
                case "/v1/status" ->
                        standing(
                                asked,
                                status ->
                                        ApiJson.status(
                                                status,
                                                asked.text("at") == null
                                                        ? present.get()
                                                        : LiveStatus.UNKNOWN));
                case "/v1/topology" ->
                        standing(asked, status -> ApiJson.of(FabricTopology.of(status)));
                case "/v1/checks" -> inquire(new Checks(timeout(asked.allow("within"))));
                case "/v1/convergence" ->
                        inquire(new Convergence(asked.allow("change").optional("change")));
                case "/v1/explain" -> {
                    var from = asked.allow("from", "to", "within").required("from");
                    yield inquire(new Explain(from, asked.required("to"), timeout(asked)));
                }
                case "/v1/service" -> {
                    var name = asked.allow("name", "from").required("name");
                    yield inquire(new Service(name, asked.optional("from")));
                }
                case "/v1/resolve" -> {
                    var name = asked.allow("name", "type", "from").required("name");
                    yield inquire(
                            new Resolve(name, asked.required("type"), asked.optional("from")));
                }
                case "/v1/ping" -> {
                    var from = asked.allow("from", "to", "count").required("from");
                    var to = asked.required("to");
                    int count = DiagnosticsRequest.parseCount(asked.required("count"));
                    yield inquire(new Ping(from, to, count));
                }
                case "/v1/openapi.json" -> {
                    asked.allow();
                    yield Answer.ok(ApiJson.parse(description()));
                }
                default ->
                        Answer.problem(
                                Answer.NOT_FOUND,
                                "unknown path %s; see /v1/openapi.json".formatted(asked.path()));
            };
        } catch (IllegalArgumentException wrong) {
            return Answer.problem(Answer.WRONG, String.valueOf(wrong.getMessage()));
        } catch (AuditUnavailable unavailable) {
            return Answer.problem(Answer.UNAVAILABLE, String.valueOf(unavailable.getMessage()));
        }
    }

    private Answer inquire(DiagnosticsRequest request) {
        return Answer.parse(inquiry.apply(request));
    }

    private static @Nullable Duration timeout(RequestUri uri) {
        return DiagnosticsRequest.parseTimeout(uri.optional("within"));
    }

    private Answer standing(RequestUri asked, Function<FabricStatus, JsonNode> view) {
        asked.allow("at");
        var at = asked.instant("at");
        var now = clock.instant();
        if (at == null) {
            return Answer.ok(view.apply(trail.status(now)));
        }
        var status = trail.statusAt(at);
        var outside = at.isAfter(now.plus(SKEW)) || status.hasNothing() ? outside(at, now) : null;
        return outside == null
                ? Answer.ok(view.apply(status))
                : Answer.problem(Answer.NOT_FOUND, outside);
    }

    /**
     * Returns an error message if the given time is outside the recorded history, or null if it is inside.
     */
    private @Nullable String outside(Instant at, Instant now) {
        var beginning = trail.beginning();
        if (beginning == null) {
            return "there is no history yet: the journal is empty";
        }
        return at.isBefore(beginning) || at.isAfter(now)
                ? "%s is outside the recorded history, which spans %s to %s (now)"
                        .formatted(at, beginning, now)
                : null;
    }

    private Answer history(RequestUri asked) {
        asked.allow("name", "kind", "since", "until", "after", "limit", "notes");
        var query =
                new AuditTrail.Query(
                        kind(asked.text("kind")),
                        asked.required("name"),
                        asked.instant("since"),
                        asked.instant("until"),
                        asked.number("after", 0),
                        Math.clamp(asked.number("limit", LIMIT), 0, Integer.MAX_VALUE),
                        asked.choice("notes", true));
        return switch (trail.history(query)) {
            case Found.Entries(var entries) -> Answer.ok(ApiJson.history(entries));
            case Found.Unknown(var name, var near) -> unknown(query.kind(), name, near);
            case Found.Ambiguous(var name, var kinds) ->
                    Answer.problem(
                            Answer.WRONG,
                            "the name '%s' is ambiguous (matches %s): specify the kind"
                                    .formatted(
                                            name,
                                            kinds.stream()
                                                    .map(ApiJson::kind)
                                                    .collect(Collectors.joining(" and "))));
        };
    }

    private Answer unknown(@Nullable EntityKind kind, String name, List<String> near) {
        if ((kind == null || kind == EntityKind.NODE) && present.get().seen().containsKey(name)) {
            return Answer.problem(
                    Answer.UNAVAILABLE,
                    ("node %s is running, but the authority has not read its history" + " yet: retry in a few seconds")
                            .formatted(name));
        }
        var what = kind == null ? "nothing" : "no " + ApiJson.kind(kind);
        var hint = near.isEmpty() ? "" : "; " + DidYouMean.question(near);
        var ends = name.replace("|", " and ");
        var problem =
                ApiJson.problem(
                        ends.equals(name)
                                ? "%s is named '%s'%s".formatted(what, name, hint)
                                : ("the history has no tunnel between %s: run" + " 'selvedge why-not %s' to find out why")
                                        .formatted(ends, name.replace('|', ' ')));
        near.forEach(problem.putArray("near")::add);
        return new Answer(Answer.NOT_FOUND, problem);
    }

    private static @Nullable EntityKind kind(@Nullable String text) {
        if (text == null) {
            return null;
        }
        return Stream.of(EntityKind.values())
                .filter(kind -> ApiJson.kind(kind).equals(text))
                .findFirst()
                .orElseThrow(() ->
                        new IllegalArgumentException(
                                ("unknown kind '%s': use node, tunnel, service," + " community or cluster")
                                        .formatted(text)));
    }
}
