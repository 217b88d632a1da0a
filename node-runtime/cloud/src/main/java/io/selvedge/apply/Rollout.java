// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.JsonView;
import io.selvedge.intent.manifest.IntentHash;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Writes a change to the authority's manifests, and waits until the authority has accepted it and all affected nodes have applied it. Rolls the change back if the authority rejects it.
 */
public final class Rollout {
    private static final Duration LOOK = Duration.ofMillis(500);

    /**
     * The number of consecutive polls that must find all nodes up to date. The first poll may run before the nodes have received the change.
     */
    private static final int LOOKS = 2;

    private static final int NAMED_MAX = 10;

    private final RolloutObserver onlooker;
    private final Duration patience;
    private final Duration look;
    private final PrintWriter progress;
    private String said = "";

    /**
     * Creates a rollout.
     * @param patience the longest time to wait; zero means do not wait
     * @param progress receives a line whenever the progress changes
     */
    public Rollout(RolloutObserver onlooker, Duration patience, PrintWriter progress) {
        this(onlooker, patience, progress, LOOK);
    }

    Rollout(RolloutObserver onlooker, Duration patience, PrintWriter progress, Duration look) {
        this.onlooker = onlooker;
        this.patience = patience;
        this.progress = progress;
        this.look = look;
    }

    /**
     * The result of a rollout.
     * @param change the ID of the new desired state
     * @param problems the new problems that the authority reports after the change
     */
    public record Outcome(String change, String says, List<String> problems) {
        public Outcome {
            problems = List.copyOf(problems);
        }
    }

    /**
     * Writes the change and blocks until the affected nodes have applied it.
     * @throws CommandException if the change is rejected or the timeout expires
     */
    public Outcome make(ProposedChange draft) throws IOException, InterruptedException {
        var wanted = IntentHash.of(draft.wanted().good());

        var forecast = draft.forecast();
        Set<String> known =
                patience.isPositive() ? Set.copyOf(onlooker.status().texts("problems")) : Set.of();
        var awaited = new PendingNodes(draft.place().folders().awaited());
        var concerned =
                forecast.concerned().isEmpty() && draft.edits().isEmpty()
                        ? awaited.nodes()
                        : forecast.concerned();
        concerned.retainAll(
                draft.place().registered().without(draft.wanted().intent()).nodes().keySet());
        var behindBefore = awaited.nodes();
        awaited.keep(concerned, concerned);
        draft.make();
        if (!patience.isPositive()) {
            return new Outcome(
                    wanted, "the manifests were written; did not wait for nodes to apply them", List.of());
        }
        long deadline = System.nanoTime() + patience.toNanos();
        List<String> problems;
        try {
            problems = awaitAuthority(draft, wanted, known, deadline);
        } catch (CommandException failed) {
            if (failed.code() == ExitCode.REFUSED) {
                awaited.keep(concerned, behindBefore);
            }
            throw failed;
        }
        awaitNodes(concerned, awaited, wanted, deadline);
        int nodes = concerned.size();
        return new Outcome(
                wanted,
                forecast.sums()
                        + (nodes == 0 ? "" : "; applied on all %d affected nodes".formatted(nodes)),
                problems);
    }

    /**
     * Waits until the authority has accepted the change, and returns the problems that it did not report before.
     */
    private List<String> awaitAuthority(
            ProposedChange draft, String wanted, Set<String> known, long deadline)
            throws IOException, InterruptedException {
        progress("waiting for the authority to accept the change");
        while (true) {
            var status = ask(onlooker::status);
            var news = new ArrayList<>(status.texts("problems"));
            news.removeIf(known::contains);
            if (status.text("desired").equals(wanted)) {
                return news;
            }
            if (news.stream().anyMatch(draft::isBlamed)) {
                draft.undo();
                throw new CommandException(
                        ExitCode.REFUSED,
                        "the authority rejected the change, so it was rolled back: " + String.join("; ", news));
            }
            if (System.nanoTime() > deadline) {
                throw new CommandException(
                        ExitCode.FAILED,
                        ("the manifests were written, but the authority has not" + " accepted them after %d s%s; for details, run: selvedge" + " status")
                                .formatted(
                                        patience.toSeconds(),
                                        news.isEmpty() ? "" : ": " + String.join("; ", news)));
            }
            Thread.sleep(look);
        }
    }

    private void awaitNodes(
            SortedSet<String> concerned, PendingNodes awaited, String wanted, long deadline)
            throws IOException, InterruptedException {
        int well = 0;
        while (!concerned.isEmpty()) {
            var behind = behind(concerned, ask(onlooker::checks));
            well = behind.isEmpty() ? well + 1 : 0;
            if (well == LOOKS) {
                awaited.keep(concerned, Set.of());
                return;
            }
            if (!behind.isEmpty()) {
                var done =
                        "%d of %d nodes have applied the change"
                                .formatted(concerned.size() - behind.size(), concerned.size());
                if (System.nanoTime() > deadline) {
                    awaited.keep(concerned, behind.keySet());
                    throw new CommandException(
                            ExitCode.FAILED,
                            ("the authority accepted the change, but after %d s only" + " %s; pending: %s; for details, run: selvedge" + " convergence %s")
                                    .formatted(
                                            patience.toSeconds(),
                                            done,
                                            listed(behind, true),
                                            wanted));
                }
                progress(done + "; waiting for " + listed(behind, false));
            }
            Thread.sleep(look);
        }
    }

    /**
     * Returns the affected nodes that are out of date or unhealthy, each with the reason.
     */
    private static SortedMap<String, String> behind(SortedSet<String> concerned, JsonView checks) {
        var behind = new TreeMap<String, String>();
        concerned.forEach(node -> behind.put(node, "no status reported"));
        for (var node : checks.objects("nodes")) {
            behind.computeIfPresent(node.text("node"), (_, _) -> fault(node));
        }
        return behind;
    }

    /**
     * Returns the reason why a node is not ready, or null if it is up to date and healthy.
     */
    private static @Nullable String fault(JsonView node) {
        var problem = node.text("problem");
        if (!problem.isEmpty()) {
            return problem;
        }
        if (!node.text("current").equals("true")) {
            return "not applied yet";
        }
        return node.text("health").equals("healthy") ? null : node.text("health");
    }

    private static String listed(SortedMap<String, String> behind, boolean why) {
        var names =
                behind.entrySet().stream()
                        .limit(NAMED_MAX)
                        .map(each ->
                                why
                                        ? "%s (%s)".formatted(each.getKey(), each.getValue())
                                        : each.getKey())
                        .collect(Collectors.joining(", "));
        int more = behind.size() - NAMED_MAX;
        return more > 0 ? "%s and %d more".formatted(names, more) : names;
    }

/**
     * A query to the cloud node.
     */
    private interface Question {
        JsonView ask() throws IOException;
    }

    /**
     * Runs a query and returns an empty response if it fails, because the node may just be busy applying the change.
     */
    private static JsonView ask(Question question) {
        try {
            return question.ask();
        } catch (IOException | CommandException nobody) {
            return new JsonView(Map.of());
        }
    }

    private void progress(String says) {
        if (!says.equals(said)) {
            progress.println(says);
            progress.flush();
            said = says;
        }
    }
}
