// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.node.diagnostics.DiagnosticsService.grant;
import static io.selvedge.node.diagnostics.DiagnosticsService.isCloud;
import static io.selvedge.node.diagnostics.DiagnosticsService.name;

import io.selvedge.explain.ExplainContext;
import io.selvedge.explain.Explainer;
import io.selvedge.explain.Explanation.Reached;
import io.selvedge.explain.IsolatedPair;
import io.selvedge.model.Subject;
import io.selvedge.node.diagnostics.DiagnosticsService.Problem;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.StatusRegistry.Decided;
import io.selvedge.node.status.SteadyClock;
import io.selvedge.plan.Connectors;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Explains the path between two nodes by combining the reports of both nodes, the records and a live echo test. Thread-safe.
 */
record PairDiagnostics(
        StatusRegistry board, RemoteNodeClient others, Pings pings, NodeNameResolver meant) {
    /**
     * The short timeout for an echo request that will almost certainly be lost.
     */
    private static final Duration HOPELESS = Duration.ofMillis(100);

    /**
     * Explains both directions of the path between two nodes, in the format of {@code explain.schema.json}.
     */
    Map<String, @Nullable Object> explain(
            Decided decided, String from, String to, QueryDeadline glance) {
        var one = meant.node(decided, from);
        var other = meant.node(decided, to);
        if (one.equals(other)) {
            throw new Problem(
                    400, "%s and %s are on the same node, so their traffic needs no tunnel".formatted(from, to));
        }
        var there = way(decided, one, other);
        var back = way(decided, other, one);
        var looked = pings.look(decided, one, other);
        var told =
                List.of(
                        account(decided, one, other, there, glance),
                        account(decided, other, one, back, glance));
        var self = decided.plan().self();
        // Wait only briefly for the echo if there is no tunnel or if the node that would send it is
        // unresponsive.
        if (told.stream().anyMatch(PathExplanation::lacksTunnel)
                || (told.getFirst().problem() != null
                        && !other.equals(self)
                        && glance.awaited().isEmpty())) {
            looked.completeOnTimeout(
                            Optional.empty(),
                            Math.min(HOPELESS.toNanos(), glance.nanosLeft()),
                            TimeUnit.NANOSECONDS)
                    .join();
        }
        var apart =
                isCloud(decided, self)
                        ? IsolatedPair.of(decided.view(), one, other)
                        : Optional.<Reached>empty();
        var known = PathExplanation.knowing(told, apart);
        var echo = glance.await("the echo reply", looked);
        var ways =
                echo.map(passes -> PathExplanation.now(known, passes))
                        .orElseGet(() -> known.stream().map(PathExplanation::unconfirmed).toList());
        if (echo.flatMap(passes -> passes).orElse(false)) {
            ways =
                    List.of(
                            toPod(decided, ways.getFirst(), one, to, glance),
                            toPod(decided, ways.getLast(), other, from, glance));
        }
        var body = new LinkedHashMap<String, @Nullable Object>();
        body.put("from", name(decided, one));
        body.put("to", name(decided, other));
        body.put("subjects", List.of(one.toString(), other.toString()));
        body.put("broken", PathExplanation.broken(ways));
        body.put("paths", ways.stream().map(PathExplanation::fields).toList());
        body.put("pending", glance.awaited());
        return body;
    }

    /**
     * Waits for one node's explanation. If that node provides none, a cloud node derives the explanation from the records.
     */
    private static PathExplanation account(
            Decided decided,
            Subject from,
            Subject to,
            CompletionStage<PathExplanation> asked,
            QueryDeadline glance) {
        var name = name(decided, from);
        var told =
                glance.await(name, asked)
                        .orElseGet(() ->
                                new PathExplanation(
                                        name,
                                        name(decided, to),
                                        List.of(),
                                        name + " has not responded yet"));
        return told.problem() != null && isCloud(decided, decided.plan().self())
                ? new PathExplanation(
                        name,
                        told.to(),
                        Explainer.byRecords(decided.view(), from, to),
                        told.problem())
                : told;
    }

    /**
     * Also pings the destination pod if the user named one, because that pod may be unresponsive although its node's probe pod responds.
     */
    private PathExplanation toPod(
            Decided decided,
            PathExplanation way,
            Subject from,
            String named,
            QueryDeadline glance) {
        var pod = Explainer.address(named);
        if (pod == null || decided.view().nodeAt(pod) != null) {
            return way;
        }
        return glance.await(named, pings.look(decided, from, pod))
                .map(answers -> answers.orElse(true) ? way : way.without(pod))
                .orElseGet(way::unconfirmed);
    }

    private CompletionStage<PathExplanation> way(Decided decided, Subject from, Subject to) {
        var self = decided.plan().self();
        if (from.equals(self)) {
            return CompletableFuture.completedStage(own(decided, to.toString()));
        }
        var begin = name(decided, from);
        var end = name(decided, to);
        var far = grant(decided, to);
        // An edge node knows the other cloud nodes only as destinations behind its connector, so
        // query the path to the connector.
        var asked =
                grant(decided, from).isEdge()
                                && !far.isEdge()
                                && !far.isConnector()
                                && isCloud(decided, self)
                        ? Connectors.leadingTo(from, decided.view()).stream().findFirst().orElse(to)
                        : to;
        Function<String, PathExplanation> silent =
                why -> new PathExplanation(begin, end, List.of(), begin + " " + why);
        return !to.equals(self) && !isCloud(decided, self)
                ? CompletableFuture.completedStage(
                        silent.apply("only accepts this query from cloud nodes: run the command" + " on a cloud node"))
                : others.ask(
                        decided,
                        from,
                        new PeerRequest.Path(asked.toString()),
                        told -> PathExplanation.of(begin, end, told),
                        silent);
    }

    PathExplanation own(Decided decided, String to) {
        var now =
                new ExplainContext(
                        decided.view(),
                        decided.plan(),
                        board.paths().peers(),
                        board.tunnels().health(),
                        board.faults().standing(),
                        SteadyClock.nowMillis());
        return PathExplanation.of(Explainer.explain(now, to));
    }
}
