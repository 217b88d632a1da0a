// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.model.Subject;
import io.selvedge.node.diagnostics.DiagnosticsService.Others;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.StatusRegistry.Decided;
import io.selvedge.paths.Health;
import io.selvedge.paths.PeerPath;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/**
 * Sends diagnostic queries to one node or to all nodes, and explains why a node did not respond. Thread-safe.
 */
record RemoteNodeClient(StatusRegistry board, Others way) {
    /**
     * The base timeout for a query. It allows for Akka's Artery transport to reconnect, which takes up to a second.
     */
    private static final Duration PATIENCE = Duration.ofSeconds(2);

    /**
     * The maximum number of nodes that are queried concurrently.
     */
    private static final int WINDOW = 64;

    /**
     * Queries all nodes and returns the responses that arrive before the deadline. On an edge node, only the local node is queried.
     */
    <T> List<T> each(
            Decided decided, QueryDeadline glance, Function<Subject, CompletionStage<T>> question) {
        var self = decided.plan().self();
        var all =
                DiagnosticsService.isCloud(decided, self)
                        ? List.copyOf(decided.view().grants().keySet())
                        : List.of(self);
        // An unresponsive node occupies one permit until it times out, and delays no other node.
        var places = new Semaphore(WINDOW);
        var answers = new LinkedHashMap<Subject, CompletionStage<T>>();
        for (var node : all) {
            if (node.equals(self) || lacksTunnel(decided, node)) {
                answers.put(node, question.apply(node));
            } else if (glance.acquire(places)) {
                answers.put(node, question.apply(node).whenComplete((_, _) -> places.release()));
            } else {
                answers.put(node, new CompletableFuture<>());
            }
        }
        var came = new ArrayList<T>();
        answers.forEach((node, answer) ->
                glance.await(DiagnosticsService.name(decided, node), answer).ifPresent(came::add));
        return came;
    }

    /**
     * Returns whether no tunnel to a node is up. The paths lag behind a plan with many new peers, and querying an unreachable node would make Akka retry the connection for a long time.
     */
    private boolean lacksTunnel(Decided decided, Subject node) {
        var paths = board.paths().peers();
        var path = paths.get(DiagnosticsService.name(decided, node));
        return path == null
                ? !paths.isEmpty() && decided.plan().peers().containsKey(node)
                : path.state() != PeerPath.State.UP;
    }

    /**
     * Queries one node.
     * @param silent converts the reason for a missing response into a result
     */
    <T> CompletionStage<T> ask(
            Decided decided,
            Subject node,
            PeerRequest question,
            Function<UntrustedReply, T> answer,
            Function<String, T> silent) {
        var grant = DiagnosticsService.grant(decided, node);
        if (lacksTunnel(decided, node)) {
            return CompletableFuture.completedStage(
                    silent.apply("cannot be queried: no tunnel to it is up"));
        }
        var health = board.tunnels().health().get(grant.name());
        boolean carries = health != null && health.health() == Health.CARRIES;
        var patience =
                question instanceof PeerRequest.Echo
                        ? PATIENCE.multipliedBy(4)
                        : carries ? PATIENCE.multipliedBy(2) : PATIENCE;
        return way.ask(grant.fabricAddress(), question.line(), patience)
                .thenApply(UntrustedReply::parse)
                .thenApply(answer)
                .exceptionally(why ->
                        silent.apply(
                                why.getCause() instanceof IllegalStateException unasked
                                        ? "cannot be queried: " + unasked.getMessage()
                                        : carries
                                                ? "is not responding, although its pods answered the" + " last probe: it is overloaded, has just lost its" + " connection, or its agent is not running"
                                                : "is not responding: it is powered off, overloaded" + " or unreachable from this node"));
    }
}
