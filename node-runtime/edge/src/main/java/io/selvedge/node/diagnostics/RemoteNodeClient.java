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

/** Asks nodes one or all, and has a word for those that do not answer. Thread-safe. */
record RemoteNodeClient(StatusRegistry board, Others way) {
    /** Artery connects anew within a second. */
    private static final Duration PATIENCE = Duration.ofSeconds(2);

    /** Nodes that are asked side by side. */
    private static final int WINDOW = 64;

    /**
     * Waits for what is asked about all nodes, and gives what came; an edge has none to tell of but
     * itself.
     */
    <T> List<T> each(
            Decided decided, QueryDeadline glance, Function<Subject, CompletionStage<T>> question) {
        var self = decided.plan().self();
        var all =
                DiagnosticsService.isCloud(decided, self)
                        ? List.copyOf(decided.view().grants().keySet())
                        : List.of(self);
        // Who is silent holds one place for as long as that takes, and nobody else up.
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
     * Paths lag behind a plan with many new peers; each that is asked in vain is dialled for long.
     */
    private boolean lacksTunnel(Decided decided, Subject node) {
        var paths = board.paths().peers();
        var path = paths.get(DiagnosticsService.name(decided, node));
        return path == null
                ? !paths.isEmpty() && decided.plan().peers().containsKey(node)
                : path.state() != PeerPath.State.UP;
    }

    /**
     * Asks one.
     *
     * @param silent makes an answer of why there is none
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
                    silent.apply("cannot be asked: no tunnel leads there from here"));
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
                                        ? "cannot be asked: " + unasked.getMessage()
                                        : carries
                                                ? "does not answer, though its pods did when last probed: it is busy, was cut off just now, or its JVM does not run"
                                                : "does not answer: it is off, busy, or cut off from here"));
    }
}
