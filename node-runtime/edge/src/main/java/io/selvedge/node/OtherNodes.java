// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import io.selvedge.model.Subject;
import io.selvedge.node.Inquiry.Others;
import io.selvedge.node.status.StatusBoard;
import io.selvedge.node.status.StatusBoard.Decided;
import io.selvedge.paths.Health;
import io.selvedge.paths.PeerPath;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/** Asks nodes one or all, and has a word for those that do not answer. Thread-safe. */
record OtherNodes(StatusBoard board, Others way) {
    /** Artery connects anew within a second. */
    private static final Duration PATIENCE = Duration.ofSeconds(2);

    /** Nodes that are asked side by side. */
    private static final int WINDOW = 64;

    /** Waits for what is asked about all nodes; an edge has none to tell of but itself. */
    <T> List<T> each(Decided decided, Function<Subject, CompletionStage<T>> question) {
        var self = decided.plan().self();
        var all =
                Inquiry.isCloud(decided, self)
                        ? List.copyOf(decided.view().grants().keySet())
                        : List.of(self);
        // Who is silent holds one place for as long as that takes, and nobody else up.
        var places = new Semaphore(WINDOW);
        var answers = new ArrayList<CompletableFuture<T>>();
        for (var node : all) {
            places.acquireUninterruptibly();
            var answer = question.apply(node).toCompletableFuture();
            answers.add(answer.whenComplete((_, _) -> places.release()));
        }
        return answers.stream().map(CompletableFuture::join).toList();
    }

    /**
     * Asks one.
     *
     * @param silent makes an answer of why there is none
     */
    <T> CompletionStage<T> ask(
            Decided decided,
            Subject node,
            String question,
            Function<Told, T> answer,
            Function<String, T> silent) {
        var grant = Inquiry.grant(decided, node);
        var path = board.paths().peers().get(grant.name());
        // Paths lag behind a plan with many new peers; each that is asked in vain is dialled for
        // long.
        if (path == null
                ? !board.paths().peers().isEmpty() && decided.plan().peers().containsKey(node)
                : path.state() != PeerPath.State.UP) {
            return CompletableFuture.completedStage(
                    silent.apply("cannot be asked: no tunnel leads there from here"));
        }
        var health = board.tunnels().health().get(grant.name());
        boolean carries = health != null && health.health() == Health.CARRIES;
        var patience =
                question.startsWith(Inquiry.ECHO)
                        ? PATIENCE.multipliedBy(4)
                        : carries ? PATIENCE.multipliedBy(2) : PATIENCE;
        return way.ask(grant.fabricAddress(), question, patience)
                .thenApply(Told::parse)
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
