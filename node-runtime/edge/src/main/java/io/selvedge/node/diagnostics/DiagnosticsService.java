// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.explain.Explainer;
import io.selvedge.explain.GrantDigest;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Role;
import io.selvedge.model.Subject;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Checks;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Convergence;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Explain;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Ping;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Queries;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Resolve;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Service;
import io.selvedge.node.diagnostics.PeerRequest.Applied;
import io.selvedge.node.diagnostics.PeerRequest.Check;
import io.selvedge.node.diagnostics.PeerRequest.Echo;
import io.selvedge.node.diagnostics.PeerRequest.Endpoints;
import io.selvedge.node.diagnostics.PeerRequest.FlightRecord;
import io.selvedge.node.diagnostics.PeerRequest.Lookup;
import io.selvedge.node.diagnostics.PeerRequest.Path;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.StatusRegistry.Decided;
import io.selvedge.paths.PeerPath;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers diagnostic queries that need information from several nodes, such as {@code explain}, {@code doctor} and {@code ping}, by querying each node involved.
 * <p>Responses have the form {@code {"status": .., "body": ..}} with HTTP status codes. Thread-safe. Calls block for at most a few seconds.
 */
public final class DiagnosticsService {
    private final StatusRegistry board;
    private final RemoteNodeClient others;
    private final Pings pings;
    private final ChangeLog changes;
    private final PairDiagnostics pairs;
    private final Supplier<List<String>> problems;
    private final NodeQueryRouter viewpoints;

    /**
     * Creates the service for the local node.
     * @param absent see {@link NodeAuthority#absent}
     * @param problems see {@link NodeAuthority#problems}
     */
    public DiagnosticsService(
            StatusRegistry board,
            ChangeLog changes,
            Others others,
            Pods pods,
            Function<String, Optional<String>> absent,
            Supplier<List<String>> problems) {
        this.problems = problems;
        var meant = new NodeNameResolver(absent);
        this.board = board;
        this.changes = changes;
        this.others = new RemoteNodeClient(board, others);
        this.viewpoints = new NodeQueryRouter(board, this.others, meant);
        this.pings = new Pings(this.others, pods, meant);
        this.pairs = new PairDiagnostics(board, this.others, pings, meant);
    }

    /**
     * The transport for queries to other nodes, which answer them with {@link #tell}.
     */
    @FunctionalInterface
    public interface Others {
        /**
         * Sends a query to one node.
         * @param node the node's fabric address
         * @return the response; fails on timeout, or with an {@link IllegalStateException} if the query could not be sent
         */
        CompletionStage<String> ask(IpAddress node, String question, Duration patience);
    }

    /**
     * Sends ICMP echo requests from a pod's network, like {@link io.selvedge.driver.ip.PodEcho}.
     */
    @FunctionalInterface
    public interface Pods {
        List<Double> echo(@Nullable IpAddress source, IpAddress to, int count) throws IOException;
    }

    /**
     * Thrown when a diagnostic query fails. Has an HTTP status code and a message for the user.
     */
    static final class Problem extends RuntimeException {
        private static final long serialVersionUID = 1;
        private final int status;

        Problem(int status, String says) {
            super(says);
            this.status = status;
        }
    }

    /** Answers the words of a line on the node's socket; null if they are no diagnostic request. */
    public @Nullable String answer(List<String> words) {
        DiagnosticsRequest request;
        try {
            request = DiagnosticsRequest.parse(words);
        } catch (IllegalArgumentException invalid) {
            return answer(400, Map.of("problem", String.valueOf(invalid.getMessage())));
        }
        return request == null ? null : answer(request);
    }

    /** Answers a request with a JSON document, and may block while other nodes are queried. */
    public String answer(DiagnosticsRequest request) {
        try {
            var decided = decided();
            var body =
                    switch (request) {
                        case Explain(var from, var to, var within) ->
                                pairs.explain(decided, from, to, new QueryDeadline(within));
                        case Checks(var within) -> checks(decided, new QueryDeadline(within));
                        case Convergence(var change) -> convergence(decided, change);
                        case Service(var name, var from) -> viewpoints.service(decided, name, from);
                        case Resolve(var name, var type, var from) ->
                                viewpoints.resolve(decided, name, type, from);
                        case Queries(var from) ->
                                new DnsDiagnostics(board, decided.view()).queries(from);
                        case Ping(var from, var to, var count) ->
                                pings.ping(decided, from, to, count);
                    };
            return answer(200, body);
        } catch (Problem problem) {
            return answer(problem.status, Map.of("problem", String.valueOf(problem.getMessage())));
        }
    }

    /**
     * Answers a query that another node sent through {@link Others}. Returns an empty string if the sender is not allowed to send that query. May block while waiting for echo replies.
     */
    public String tell(IpAddress asker, String question) {
        var decided = board.decided();
        var who = decided == null ? null : decided.view().nodeAt(asker);
        if (decided == null || who == null) {
            return "";
        }
        var request = PeerRequest.parse(question);
        // An edge may query only its own tunnel to this node.
        if (request == null
                || !(isCloud(decided, who)
                        || request instanceof FlightRecord
                        || request.equals(new Path(who.toString())))) {
            return "";
        }
        var self = decided.plan().self();
        return switch (request) {
            case Path(var to) ->
                    to.equals(self.toString()) ? "" : json(pairs.own(decided, to).fields());
            case Check(var revision) ->
                    json(
                            NodeCheckResult.own(name(decided, self), board, decided, revision)
                                    .fields());
            case Applied() -> json(ApplyTimes.own(board).fields(System.nanoTime()));
            case FlightRecord() ->
                    FlightRecordWriter.answer(board.flights().of(name(decided, who)));
            case Endpoints(var service) ->
                    json(ServiceDiagnostics.own(board, decided.view(), service));
            case Lookup(var name, var type) -> json(viewpoints.resolved(decided, name, type));
            case Echo echo -> json(pings.echo(decided, echo));
        };
    }

    /**
     * Fetches a peer's flight record of its tunnel to this node. The result fails if the peer is unreachable.
     */
    public CompletionStage<String> flight(String peer) {
        var decided = board.decided();
        var path = board.paths().peers().get(peer);
        var node = decided == null ? null : Explainer.find(decided.view(), peer);
        return decided == null || node == null || path == null || path.state() != PeerPath.State.UP
                ? CompletableFuture.failedStage(
                        new IllegalStateException("no path to " + peer + " is up"))
                : others.way()
                        .ask(
                                grant(decided, node).fabricAddress(),
                                new FlightRecord().line(),
                                Duration.ofSeconds(4));
    }

    /**
     * Collects the check results of all nodes, in the format of {@code checks.schema.json}.
     */
    private Map<String, @Nullable Object> checks(Decided decided, QueryDeadline glance) {
        var body = new LinkedHashMap<String, @Nullable Object>();
        body.put(
                "nodes",
                others.each(decided, glance, node -> check(decided, node)).stream()
                        .sorted(Comparator.comparing(NodeCheckResult::node))
                        .map(NodeCheckResult::fields)
                        .toList());
        var view = decided.view();
        var communities = new LinkedHashMap<String, List<String>>();
        for (var community : view.communities().keySet()) {
            communities.put(
                    community,
                    view.members(community).stream().map(node -> name(decided, node)).toList());
        }
        body.put("communities", communities);
        body.put("problems", problems.get());
        body.put("pending", glance.awaited());
        return body;
    }

    /**
     * Builds the convergence report for the given change, or for all changes if it is null, in the format of {@code convergence.schema.json}.
     */
    private Map<String, @Nullable Object> convergence(Decided decided, @Nullable String change) {
        if (change != null) {
            index(changes.changes(), change);
        }
        var nodes =
                others.each(
                        decided,
                        new QueryDeadline(null),
                        node ->
                                check(decided, node)
                                        .thenCombine(
                                                landed(decided, node),
                                                (checked, landed) ->
                                                        new ConvergenceReport.Asked(
                                                                node,
                                                                grant(decided, node).site(),
                                                                checked,
                                                                landed)));
        long nanos = System.nanoTime();
        var time = Instant.now();
        var seen = board.tunnels().provenAt(time, nanos / 1_000_000);
        var known = changes.changes();
        var uptake =
                new ConvergenceReport(
                        decided().view(),
                        known,
                        nodes,
                        new ConvergenceReport.Moment(time, nanos, seen));
        return change == null ? uptake.ofAll() : uptake.of(index(known, change));
    }

    private static int index(List<ChangeLog.Change> known, String change) {
        int index = ChangeLog.find(known, change);
        if (index < 0) {
            throw new Problem(404, ChangeLog.without(known, change));
        }
        return index;
    }

    private CompletionStage<ApplyTimes> landed(Decided decided, Subject node) {
        return node.equals(decided.plan().self())
                ? CompletableFuture.completedStage(ApplyTimes.own(board))
                : others.ask(
                        decided,
                        node,
                        new Applied(),
                        told -> ApplyTimes.of(told, System.nanoTime()),
                        _ -> ApplyTimes.UNTOLD);
    }

    private CompletionStage<NodeCheckResult> check(Decided decided, Subject node) {
        var name = name(decided, node);
        var revision = GrantDigest.of(decided.view(), node);
        return node.equals(decided.plan().self())
                ? CompletableFuture.completedStage(
                        NodeCheckResult.own(name, board, decided, revision))
                : others.ask(
                        decided,
                        node,
                        new Check(revision),
                        told -> NodeCheckResult.of(name, told),
                        why -> NodeCheckResult.silent(name, name + " " + why));
    }

    private Decided decided() {
        var decided = board.decided();
        if (decided == null || decided.view().grant(decided.plan().self()) == null) {
            var ended = board.faults().standing().get(StatusRegistry.GRANT);
            throw new Problem(
                    503,
                    ended == null ? "this node has not received the fabric's configuration yet: try" + " again shortly" : ended);
        }
        return decided;
    }

    static boolean isCloud(Decided decided, Subject node) {
        var grant = decided.view().grant(node);
        return grant != null && grant.payload().roles().contains(Role.CLOUD);
    }

    static String name(Decided decided, Subject node) {
        return grant(decided, node).name();
    }

    static NodeGrant grant(Decided decided, Subject node) {
        return Objects.requireNonNull(decided.view().grant(node)).payload();
    }

    private static String answer(int status, Map<String, ? extends @Nullable Object> body) {
        var answer = new LinkedHashMap<String, Object>();
        answer.put("status", status);
        answer.put("body", body);
        return json(answer);
    }

    static String json(Map<String, ? extends @Nullable Object> fields) {
        try {
            return JSON.std.with(JSON.Feature.WRITE_NULL_PROPERTIES).asString(fields);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }
}
