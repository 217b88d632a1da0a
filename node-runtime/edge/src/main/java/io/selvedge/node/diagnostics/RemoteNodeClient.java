// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.json.Json;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.diagnostics.DiagnosticsService.QueryTransport;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.NodeStatusRegistry.ViewAndPlan;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PeerPath;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Sends diagnostic queries to one node or to all nodes, and explains why a node did not respond.
 * Thread-safe.
 */
record RemoteNodeClient(NodeStatusRegistry statusRegistry, QueryTransport transport) {
  /**
   * The base timeout for a query. It allows for Akka's Artery transport to reconnect, which takes
   * up to a second.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** The longest time that is added to the timeout for a slow link. */
  private static final long MAX_EXTRA_MILLIS = 20_000;

  /** The time that is added for a node that this node does not probe. */
  private static final long UNKNOWN_LINK_MILLIS = 3_000;

  /** The maximum number of nodes that are queried concurrently. */
  private static final int MAX_CONCURRENT = 64;

  /** Queries nodes and returns the responses that arrive before the deadline. */
  <T> List<T> queryAll(
      ViewAndPlan state,
      Collection<RecordSubjectId> all,
      QueryDeadline deadline,
      Function<RecordSubjectId, CompletionStage<T>> request) {
    var self = state.self();
    // An unresponsive node occupies one permit until it times out, and delays no other node.
    var permits = new Semaphore(MAX_CONCURRENT);
    var answers = new LinkedHashMap<RecordSubjectId, CompletionStage<T>>();
    for (var node : all) {
      if (node.equals(self) || lacksTunnel(state, node)) {
        answers.put(node, request.apply(node));
      } else if (deadline.acquire(permits)) {
        answers.put(node, request.apply(node).whenComplete((_, _) -> permits.release()));
      } else {
        answers.put(node, new CompletableFuture<>());
      }
    }
    var results = new ArrayList<T>();
    answers.forEach((node, answer) ->
        deadline.await(DiagnosticsService.name(state, node), answer).ifPresent(results::add));
    return results;
  }

  /**
   * Returns whether no connector has a tunnel to a node, including a newly planned peer that has no
   * path status yet. Such a node is not queried, because Akka would keep retrying the connection
   * for a long time.
   */
  private boolean lacksTunnel(ViewAndPlan state, RecordSubjectId node) {
    var name = DiagnosticsService.name(state, node);
    var paths = statusRegistry.paths().peers();
    var path = paths.get(name);
    boolean isUnassigned = path == null && state.plan().assignment().unassigned().containsKey(node);
    if (state.plan().isForwarding()) {
      boolean usesOtherConnector =
          state.view().connectorsOf(node).stream().anyMatch(each -> !each.equals(state.self()));
      if (usesOtherConnector && !statusRegistry.fabricHealth().isOffline(name)) {
        return false;
      }
      if (isUnassigned) {
        return true;
      }
    }
    return path == null
        ? !paths.isEmpty() && state.plan().peers().containsKey(node)
        : path.state() != PeerPath.State.UP;
  }

  /**
   * Queries one node.
   *
   * @param onNoResponse converts the reason for a missing response into a result
   */
  <R, T> CompletionStage<T> query(
      ViewAndPlan state,
      RecordSubjectId node,
      PeerDiagnosticsRequest request,
      Class<R> type,
      Function<R, T> answer,
      Function<String, T> onNoResponse) {
    var grant = DiagnosticsService.grant(state, node);
    if (lacksTunnel(state, node)) {
      return CompletableFuture.completedStage(
          onNoResponse.apply("cannot be queried: no tunnel to it is up"));
    }
    var health = statusRegistry.tunnels().health().get(grant.name());
    boolean healthy = health != null && health.health() == PathHealth.HEALTHY;
    var timeout =
        request instanceof PeerDiagnosticsRequest.Echo
                || request instanceof PeerDiagnosticsRequest.Connect
            ? TIMEOUT.multipliedBy(4)
            : healthy ? TIMEOUT.multipliedBy(2) : TIMEOUT;
    // A query may have to reconnect, and its segments may be lost.
    long slowLink =
        health == null
            ? UNKNOWN_LINK_MILLIS
            : Math.min(2 * statusRegistry.quality(grant.name()).exchangeMillis(), MAX_EXTRA_MILLIS);
    return transport
        .query(grant.fabricAddress(), request.line(), timeout.plusMillis(slowLink))
        .thenApply(Json::parseUntrusted)
        .thenApply(reply ->
            reply.get("error") instanceof String error
                ? onNoResponse.apply("reports: " + error)
                : answer.apply(Json.fromTree(reply, type)))
        .exceptionally(failure ->
            onNoResponse.apply(
                failure.getCause() instanceof IllegalStateException notSent
                    ? "cannot be queried: " + notSent.getMessage()
                    : healthy
                        ? "is not responding, although its pods answered the last probe"
                        : "is not responding"));
  }

  /**
   * Queries one node and waits for its reply.
   *
   * @param hint follows the reason for a missing reply in the message of the {@link QueryException}
   */
  <R> R await(
      ViewAndPlan state,
      RecordSubjectId node,
      PeerDiagnosticsRequest request,
      Class<R> type,
      String hint) {
    return this.<R, Supplier<R>>query(
            state,
            node,
            request,
            type,
            reply -> () -> reply,
            reason ->
                () -> {
                  throw new QueryException(
                      503, DiagnosticsService.name(state, node) + " " + reason + hint);
                })
        .toCompletableFuture()
        .join()
        .get();
  }
}
