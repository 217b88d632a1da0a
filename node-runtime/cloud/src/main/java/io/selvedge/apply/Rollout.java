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
 * Puts a change among the manifests of an authority, and waits until it wants that and all nodes
 * concerned carry it. What the authority refuses is taken back.
 */
public final class Rollout {
    private static final Duration LOOK = Duration.ofMillis(500);

    /** So many looks in a row have to find all well: the first may have come before the news. */
    private static final int LOOKS = 2;

    private static final int NAMED_MAX = 10;

    private final RolloutObserver onlooker;
    private final Duration patience;
    private final Duration look;
    private final PrintWriter progress;
    private String said = "";

    /**
     * @param patience zero waits for nobody
     * @param progress told whom it waits for, whenever that changes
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
     * What came of it.
     *
     * @param change names what is wanted since
     * @param problems what the authority finds wrong since
     */
    public record Outcome(String change, String says, List<String> problems) {
        public Outcome {
            problems = List.copyOf(problems);
        }
    }

    /** Does it; a {@link CommandException} says who refuses it, or lags behind. */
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
                    wanted, "the manifests are in place, and nobody was waited for", List.of());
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
                        + (nodes == 0 ? "" : "; all %d nodes concerned carry it".formatted(nodes)),
                problems);
    }

    /** Gives what the authority finds wrong that it did not before. */
    private List<String> awaitAuthority(
            ProposedChange draft, String wanted, Set<String> known, long deadline)
            throws IOException, InterruptedException {
        progress("waiting for the authority to take it");
        while (true) {
            var status = ask(onlooker::status);
            var news = new ArrayList<>(status.texts("problems"));
            news.removeIf(known::contains);
            if (status.text("wanted").equals(wanted)) {
                return news;
            }
            if (news.stream().anyMatch(draft::isBlamed)) {
                draft.undo();
                throw new CommandException(
                        ExitCode.REFUSED,
                        "the authority refuses this, and it was taken back: "
                                + String.join("; ", news));
            }
            if (System.nanoTime() > deadline) {
                throw new CommandException(
                        ExitCode.FAILED,
                        "the manifests are in place, but the authority does not go by them after %d s%s; see: selvedge status"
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
                        "%d of %d nodes carry it"
                                .formatted(concerned.size() - behind.size(), concerned.size());
                if (System.nanoTime() > deadline) {
                    awaited.keep(concerned, behind.keySet());
                    throw new CommandException(
                            ExitCode.FAILED,
                            "the authority wants it, but after %d s only %s; behind are %s; see: selvedge convergence %s"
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

    /** Who does not carry what is believed, and why. */
    private static SortedMap<String, String> behind(SortedSet<String> concerned, JsonView checks) {
        var behind = new TreeMap<String, String>();
        concerned.forEach(node -> behind.put(node, "nobody tells"));
        for (var node : checks.objects("nodes")) {
            behind.computeIfPresent(node.text("node"), (_, _) -> fault(node));
        }
        return behind;
    }

    /** Null when there is none. */
    private static @Nullable String fault(JsonView node) {
        var problem = node.text("problem");
        if (!problem.isEmpty()) {
            return problem;
        }
        if (!node.text("current").equals("true")) {
            return "has yet to do it";
        }
        return node.text("health").equals("carries") ? null : node.text("health");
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

    private interface Question {
        JsonView ask() throws IOException;
    }

    /** Whoever does not answer now may be busy with the change. */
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
