// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.apply.ManifestRolloutObserver.DesiredStateStatus;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.file.IoSupplier;
import io.selvedge.intent.manifest.IntentHash;
import io.selvedge.model.Problem;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.diagnostics.NodeHealth;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes a change to the authority's manifests, and waits until the authority has accepted it and
 * all affected nodes have applied it. Rolls the change back if the authority rejects it.
 */
public final class ManifestRollout {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  /**
   * The number of consecutive polls in which all nodes must be up to date before a rollout is
   * complete. One poll is not enough, because a node that has not received the change yet may still
   * report that it is up to date.
   */
  private static final int REQUIRED_GOOD_POLLS = 2;

  private static final int MAX_LISTED_NODES = 10;

  private final ManifestRolloutObserver observer;
  private final Duration timeout;
  private final Duration pollInterval;
  private final PrintWriter progress;
  private String lastProgress = "";

  /**
   * Creates a rollout.
   *
   * @param timeout the longest time to wait; zero means do not wait
   * @param progress receives a line whenever the progress changes
   */
  public ManifestRollout(ManifestRolloutObserver observer, Duration timeout, PrintWriter progress) {
    this(observer, timeout, progress, POLL_INTERVAL);
  }

  ManifestRollout(
      ManifestRolloutObserver observer,
      Duration timeout,
      PrintWriter progress,
      Duration pollInterval) {
    this.observer = observer;
    this.timeout = timeout;
    this.progress = progress;
    this.pollInterval = pollInterval;
  }

  /**
   * The result of a rollout.
   *
   * @param problems the new problems that the authority reports after the change
   */
  public record Outcome(String message, List<String> problems) {
    public Outcome {
      problems = List.copyOf(problems);
    }
  }

  /**
   * Writes the change and blocks until the affected nodes have applied it.
   *
   * @throws CommandException if the change is rejected or the timeout expires
   */
  public Outcome apply(ProposedManifestChange proposal) throws IOException, InterruptedException {
    var changeId = IntentHash.of(proposal.desired().good());

    var forecast = proposal.forecast();
    Set<Problem> known =
        timeout.isPositive() ? Set.copyOf(observer.status().rejections()) : Set.of();
    var pendingNodes =
        new PendingManifestRolloutNodes(proposal.location().directories().pendingNodes());
    var affected =
        forecast.affectedNodes().isEmpty() && proposal.edits().isEmpty()
            ? pendingNodes.nodes()
            : forecast.affectedNodes();
    affected.retainAll(
        proposal
            .location()
            .registered()
            .withoutRevoked(proposal.desired().intent())
            .nodes()
            .keySet());
    var pendingBefore = pendingNodes.nodes();
    pendingNodes.update(affected, affected);
    proposal.write();
    if (!timeout.isPositive()) {
      return new Outcome(
          "the manifests were written; did not wait for nodes to apply them", List.of());
    }
    long deadline = System.nanoTime() + timeout.toNanos();
    List<String> problems;
    try {
      problems = awaitAuthority(proposal, changeId, known, deadline);
    } catch (CommandException failed) {
      if (failed.code() == ExitCode.REFUSED) {
        pendingNodes.update(affected, pendingBefore);
      }
      throw failed;
    }
    awaitNodes(affected, pendingNodes, deadline);
    int nodes = affected.size();
    return new Outcome(
        forecast.summary()
            + (nodes == 0
                ? ""
                : nodes == 1
                    ? "; applied on the affected node"
                    : "; applied on all %d affected nodes".formatted(nodes)),
        problems);
  }

  /**
   * Waits until the authority has accepted the change, and returns the problems that it did not
   * report before.
   */
  private List<String> awaitAuthority(
      ProposedManifestChange proposal, String changeId, Set<Problem> known, long deadline)
      throws IOException, InterruptedException {
    progress("waiting for the authority to accept the change");
    while (true) {
      var status = ask(observer::status, new DesiredStateStatus("", List.of()));
      var newProblems = new ArrayList<>(status.rejections());
      newProblems.removeIf(known::contains);
      if (status.desired().equals(changeId)) {
        return TextFormatting.of(newProblems);
      }
      if (newProblems.stream().anyMatch(proposal::isCauseOf)) {
        proposal.undo();
        throw new CommandException(
            ExitCode.REFUSED,
            "the authority rejected the change, so it was rolled back: "
                + Problem.join(newProblems));
      }
      if (System.nanoTime() > deadline) {
        throw new CommandException(
            ExitCode.FAILED,
            ("the manifests were written, but the authority has not"
                    + " accepted them after %d s%s; for details, run: selvedge"
                    + " status")
                .formatted(
                    timeout.toSeconds(),
                    newProblems.isEmpty()
                        ? ", or it runs another release, whose change IDs" + " differ"
                        : ": " + Problem.join(newProblems)));
      }
      Thread.sleep(pollInterval);
    }
  }

  private void awaitNodes(
      SortedSet<String> affected, PendingManifestRolloutNodes pendingNodes, long deadline)
      throws IOException, InterruptedException {
    int goodPolls = 0;
    while (!affected.isEmpty()) {
      var lagging = lagging(affected, ask(() -> observer.checks().nodes(), List.of()));
      goodPolls = lagging.isEmpty() ? goodPolls + 1 : 0;
      if (goodPolls == REQUIRED_GOOD_POLLS) {
        pendingNodes.update(affected, Set.of());
        return;
      }
      if (!lagging.isEmpty()) {
        var done =
            "%d of %d nodes have applied the change"
                .formatted(affected.size() - lagging.size(), affected.size());
        if (System.nanoTime() > deadline) {
          pendingNodes.update(affected, lagging.keySet());
          throw new CommandException(
              ExitCode.FAILED,
              ("the authority accepted the change, but after %d s only"
                      + " %s; pending: %s; for details, run: selvedge doctor")
                  .formatted(timeout.toSeconds(), done, listed(lagging, true)));
        }
        progress(done + "; waiting for " + listed(lagging, false));
      }
      Thread.sleep(pollInterval);
    }
  }

  /** Returns the affected nodes that are out of date or unhealthy, each with the reason. */
  private static SortedMap<String, String> lagging(
      SortedSet<String> affected, List<NodeHealth> checks) {
    var lagging = new TreeMap<String, String>();
    affected.forEach(node -> lagging.put(node, "no status reported"));
    for (var node : checks) {
      lagging.computeIfPresent(node.node(), (_, _) -> pendingReason(node));
    }
    return lagging;
  }

  /** Returns the reason why a node is not ready, or null if it is up to date and healthy. */
  private static @Nullable String pendingReason(NodeHealth node) {
    if (node.isIdleSpare()) {
      return null;
    }
    if (!node.current()) {
      return node.responded() ? "not applied yet" : node.cause();
    }
    if (node.state() != NodeHealth.State.HEALTHY) {
      return node.state().toString();
    }
    return node.passes() ? null : "not all tunnels are healthy";
  }

  private static String listed(SortedMap<String, String> lagging, boolean withReasons) {
    var names =
        lagging.entrySet().stream()
            .map(each ->
                withReasons ? "%s (%s)".formatted(each.getKey(), each.getValue()) : each.getKey())
            .toList();
    return TextFormatting.abbreviate(names, MAX_LISTED_NODES);
  }

  /**
   * Queries the cloud node, and returns the fallback if the query fails. The caller then continues
   * to poll, because the node may only be busy applying the change.
   */
  private static <R> R ask(IoSupplier<R> query, R fallback) {
    try {
      return query.get();
    } catch (IOException | CommandException unreachable) {
      return fallback;
    }
  }

  private void progress(String message) {
    if (!message.equals(lastProgress)) {
      progress.println(message);
      progress.flush();
      lastProgress = message;
    }
  }
}
