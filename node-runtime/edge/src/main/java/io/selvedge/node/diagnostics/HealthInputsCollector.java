// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.explain.NodeConfigDigest;
import io.selvedge.model.Backoff;
import io.selvedge.model.Intent;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.diagnostics.HealthModelInputs.Trait;
import io.selvedge.node.diagnostics.NodeObservation.Source;
import io.selvedge.node.status.LocalNodeHealth;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.NodeStatusRegistry.ViewAndPlan;
import io.selvedge.node.status.RolloutReport;
import io.selvedge.paths.PathHealth;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Collects the inputs of {@link HealthModel} for the present: the audit log's observations, and the
 * replies to queries, which are newer and more detailed. Thread-safe.
 */
final class HealthInputsCollector {

  /** The most edges that one health check queries. Each needs four TLS connections. */
  static final int MAX_QUERIED_EDGES = 256;

  /** The time that a node waits at least before it reports a change. */
  private static final long MIN_REPORT_DELAY_MILLIS = 3_000;

  /** The time for which a healthy reply is valid although the audit log does not confirm it. */
  private static final long UNCONFIRMED_REPLY_MILLIS = 30_000;

  /** The time for which any other reply is valid. The periodic checks are more frequent. */
  private static final long REPLY_MILLIS = 900_000;

  /** The pauses between the queries of a node whose problem only a query can show. */
  private static final Backoff RECHECKS =
      Backoff.between(Duration.ofSeconds(5), Duration.ofMinutes(5));

  private final NodeStatusRegistry status;
  private final RemoteNodeClient remoteNodes;
  private final NodeStatisticsCollector statistics;
  private final Supplier<List<Problem>> rejections;
  private final Supplier<Map<String, Boolean>> kubelets;
  private final Map<String, Reply> replies = new ConcurrentHashMap<>();
  private volatile HealthModelInputs recorded = HealthModelInputs.NONE;
  private volatile Runnable auditReader = () -> {};

  /** A reply, with what the audit log had for its node at that time. */
  private record Reply(
      NodeObservation observed, @Nullable NodeObservation recorded, long millis, Backoff recheck) {

    boolean isValid() {
      boolean confirmed = recorded != null && isConfirmedBy(recorded);
      return age() < (confirmed || needsRecheck() ? REPLY_MILLIS : UNCONFIRMED_REPLY_MILLIS);
    }

    private boolean isConfirmedBy(NodeObservation other) {
      return observed.health() == other.health() && observed.tunnels().equals(other.tunnels());
    }

    /** Returns whether the reply has a problem whose end the audit log would not show. */
    boolean needsRecheck() {
      var policy = observed.measured().networkPolicy();
      boolean isRecorded = recorded != null && observed.health() == recorded.health();
      return !observed.current()
          || (policy != null && policy.state().equals("waiting"))
          || (observed.health() != PathHealth.HEALTHY && !isRecorded)
          || observed.problems().stream()
              .anyMatch(each -> each.code().equals(LocalNodeHealth.EDGES_FAULT));
    }

    long age() {
      return MonotonicClock.nowMillis() - millis;
    }

    /** Returns null if the audit log has something newer than this reply. */
    @Nullable Reply after(@Nullable NodeObservation latest) {
      boolean isNewest = Objects.equals(latest, recorded) || age() < MIN_REPORT_DELAY_MILLIS;
      return isNewest ? new Reply(observed, latest, millis, recheck) : null;
    }

    boolean hasFailed() {
      return observed.source() == Source.NO_RESPONSE;
    }
  }

  HealthInputsCollector(
      NodeStatusRegistry status,
      RemoteNodeClient remoteNodes,
      NodeStatisticsCollector statistics,
      Supplier<List<Problem>> rejections,
      Supplier<Map<String, Boolean>> kubelets) {
    this.status = status;
    this.remoteNodes = remoteNodes;
    this.statistics = statistics;
    this.rejections = rejections;
    this.kubelets = kubelets;
  }

  /** Evaluates the audit log's observations. Only a refresh queries other nodes. */
  FabricHealth evaluate(ViewAndPlan state, DiagnosticsRequest.Health request) {
    var inputs = request.recorded();
    if (request.time() == DiagnosticsRequest.Health.Time.PAST) {
      return HealthModel.evaluate(inputs.withLabels(status.intent()));
    }
    if (!inputs.observations().isEmpty()) {
      recorded = inputs;
      for (var name : replies.keySet()) {
        replies.computeIfPresent(name, (_, reply) -> reply.after(inputs.observations().get(name)));
      }
    }
    if (request.time() == DiagnosticsRequest.Health.Time.PRESENT) {
      return evaluate(state, Map.of(), status.rollout());
    }
    var peers = peersOfDisconnectedEdges();
    var edges = limit(state, node -> needsRefresh(node) || isUnverified(node, peers));
    var deadline = new QueryDeadline(DiagnosticsRequest.MAX_TIMEOUT_MILLIS);
    var health =
        query(
            state,
            deadline,
            node -> node.isConnectorOrAuthority() || edges.contains(node),
            status.rollout());
    status.publish(health.summary());
    return health;
  }

  /** A node is queried once for the fix of a recorded fault, and repeatedly for other problems. */
  private boolean needsRefresh(NodeGrant node) {
    var reply = replies.get(node.name());
    return reply == null
        ? hasFault(node)
        : reply.needsRecheck() && reply.age() > reply.recheck().pause().toMillis();
  }

  /** Returns the nodes whose reports may be the only sign that another edge is running. */
  private Set<String> peersOfDisconnectedEdges() {
    var last = status.fabricHealth();
    var disconnected = new HashMap<>(last.unhealthy());
    disconnected.values().removeIf(state -> !state.equals("degraded"));
    last.responding().forEach(disconnected::remove);
    return disconnected.keySet().stream()
        .flatMap(node -> Stream.ofNullable(recorded.observations().get(node)))
        .flatMap(observed -> observed.tunnels().keySet().stream())
        .collect(Collectors.toSet());
  }

  /**
   * The last report of a peer remains if its agent stops, so only a query shows that it is valid.
   */
  private boolean isUnverified(NodeGrant node, Set<String> peers) {
    var reply = replies.get(node.name());
    return peers.contains(node.name())
        && !status.fabricHealth().isOffline(node.name())
        && (reply == null || reply.age() > RECHECKS.max().toMillis());
  }

  private static Set<NodeGrant> limit(ViewAndPlan state, Predicate<NodeGrant> selected) {
    var nodes = state.view().nodeGrants().filter(selected);
    return nodes.limit(MAX_QUERIED_EDGES).collect(Collectors.toSet());
  }

  /** Sets the task that passes the audit log's current inputs to {@link #evaluate}. */
  void setAuditReader(Runnable reader) {
    auditReader = reader;
  }

  private boolean hasFault(NodeGrant node) {
    var observed = recorded.observations().get(node.name());
    return observed != null
        && observed.health() != PathHealth.HEALTHY
        && !status.fabricHealth().isOffline(node.name());
  }

  /** Queries all nodes. A large fabric queries only the named edges, and those with a fault. */
  FabricHealth check(
      ViewAndPlan state, QueryDeadline deadline, Set<String> named, RolloutReport rollout) {
    var view = state.view();
    boolean large = view.grants().size() - view.cloudGrants().size() > MAX_QUERIED_EDGES;
    if (large) {
      auditReader.run();
    }
    var faulty = limit(state, this::hasFault);
    return query(
        state,
        deadline,
        node -> !large || !node.isEdge() || named.contains(node.name()) || faulty.contains(node),
        rollout);
  }

  private FabricHealth query(
      ViewAndPlan state,
      QueryDeadline deadline,
      Predicate<NodeGrant> selected,
      RolloutReport rollout) {

    var queried =
        DiagnosticsService.visibleNodes(state).stream()
            .filter(node -> !node.equals(state.self()))
            .filter(node -> selected.test(DiagnosticsService.grant(state, node)))
            .toList();
    var answers = new HashMap<String, NodeObservation>();
    remoteNodes
        .queryAll(state, queried, deadline, node -> query(state, node))
        .forEach(each -> answers.put(each.getKey(), each.getValue()));
    deadline
        .pending()
        .forEach(name -> answers.put(name, pending(recorded.observations().get(name))));
    return evaluate(state, answers, rollout);
  }

  private static NodeObservation pending(@Nullable NodeObservation before) {
    return before != null && before.hasFirewallFault()
        ? before
        : NodeObservation.noResponse("has not responded yet").completedWith(before);
  }

  private NodeObservation store(NodeGrant grant, NodeObservation answer) {
    var node = grant.name();
    var before = recorded.observations().get(node);
    if (answer.source() == Source.NO_RESPONSE && before != null && before.hasFirewallFault()) {
      // A stateful firewall blocks queries, but passes the datagrams on the port of the reports.
      var _ = statistics.refresh(grant.fabricAddress());
      answer = before;
    }
    var complete = answer.completedWith(before);
    var kept = answer.source() == Source.QUERY ? complete.from(Source.RECORD) : complete;
    replies.compute(
        node,
        (_, last) -> {
          var recheck = last != null && last.needsRecheck() ? last.recheck().doubled() : RECHECKS;
          return new Reply(kept, before, MonotonicClock.nowMillis(), recheck);
        });
    return complete;
  }

  private CompletionStage<Map.Entry<String, NodeObservation>> query(
      ViewAndPlan state, RecordSubjectId node) {
    var grant = DiagnosticsService.grant(state, node);
    var request = new PeerDiagnosticsRequest.Check(NodeConfigDigest.of(state.view(), node));
    return remoteNodes
        .query(
            state,
            node,
            request,
            NodeObservation.class,
            NodeObservation::sanitized,
            NodeObservation::noResponse)
        .thenApply(reply -> Map.entry(grant.name(), store(grant, reply)));
  }

  private FabricHealth evaluate(
      ViewAndPlan state, Map<String, NodeObservation> answers, RolloutReport rollout) {
    var known = recorded;
    var view = state.view();
    var observations = new HashMap<>(known.observations());
    replies.forEach((name, reply) -> {
      if (reply.isValid()) {
        observations.put(name, reply.observed());
      }
    });
    observations.putAll(answers);
    for (var node : view.nodeGrants().toList()) {
      var fault = statistics.firewallOf(node.fabricAddress());
      var observed = observations.get(node.name());
      // Only the reply to a query has measurements, and its problems are whole.
      if (fault != null
          && fault.isError()
          && observed != null
          && observed.measured().equals(NodeObservation.Measurements.NONE)) {
        var whole = LocalNodeHealth.withCodePrefix(fault.withCode(LocalNodeHealth.FIREWALL));
        observations.put(node.name(), observed.withWhole(whole));
      }
    }
    observations.put(
        DiagnosticsService.name(state, state.self()),
        NodeObservation.local(status, state, NodeConfigDigest.of(view, state.self())));

    var clusters = RemoteClusterReport.ofFabric(status);
    var problems = new ArrayList<Problem>();
    clusters.forEach(cluster -> cluster.toProblem().ifPresent(problems::add));
    problems.addAll(PolicyEnforcementGaps.of(status, view, observations));
    var rejected = rejections.get();
    var inputs =
        new HealthModelInputs(
            nodes(state, rejected),
            observations,
            known.outages(),
            known.versions(),
            problems,
            rejected,
            rollout,
            known.connectors());

    var communities = new LinkedHashMap<String, List<String>>();
    for (var name : view.communities().keySet()) {
      var members =
          view.members(name).stream().flatMap(node -> Stream.ofNullable(view.nodeGrant(node)));
      communities.put(name, members.map(NodeGrant::name).toList());
    }
    var health = HealthModel.evaluate(inputs.withLabels(status.intent()));
    for (var node : health.nodes()) {
      // The failed query of an unreachable node must not hide its return.
      if (node.state() != NodeHealth.State.UNKNOWN) {
        replies.computeIfPresent(node.node(), (_, reply) -> reply.hasFailed() ? null : reply);
      }
    }
    return health.with(clusters, communities);
  }

  /** Returns the nodes that have joined, and the declared nodes that should join. */
  private List<HealthModelInputs.Node> nodes(ViewAndPlan state, List<Problem> rejected) {
    var reachable = kubelets.get();
    var nodes = new TreeMap<String, HealthModelInputs.Node>();
    for (var subject : DiagnosticsService.visibleNodes(state)) {
      var grant = DiagnosticsService.grant(state, subject);
      nodes.put(
          grant.name(),
          HealthModelInputs.Node.of(grant.name(), grant.site(), TextFormatting.of(grant.roles())));
    }
    var intent = status.intent();
    var awaited =
        rejected.stream()
            .filter(each -> each.code().equals(FabricProblem.NOT_JOINED))
            .map(Problem::subject)
            .collect(Collectors.toSet());
    for (var declared : intent == null ? List.<Intent.NodeIntent>of() : intent.nodes().values()) {
      var name = declared.name();
      var node =
          HealthModelInputs.Node.of(name, declared.site(), TextFormatting.of(declared.roles()));
      boolean needsAgent =
          reachable.containsKey(name) && (node.is(Trait.EDGE) || node.is(Trait.CONNECTOR));
      if (needsAgent || awaited.contains("nodes/" + name)) {
        nodes.putIfAbsent(name, node.with(Trait.NOT_JOINED, true));
      }
    }
    reachable.forEach((name, isReachable) ->
        nodes.computeIfPresent(
            name,
            (_, node) ->
                node.with(
                    isReachable ? Trait.KUBELET_REACHABLE : Trait.KUBELET_UNREACHABLE, true)));
    return List.copyOf(nodes.values());
  }
}
