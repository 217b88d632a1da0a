// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.selvedge.kube.status.StatusCondition.Status;
import io.selvedge.kube.status.StatusCondition.TunnelCount;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.Digests;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.CommunityIntent;
import io.selvedge.model.NodeRole;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.diagnostics.FabricProblem;
import io.selvedge.node.diagnostics.HealthModelInputs;
import io.selvedge.node.diagnostics.NodeHealth;
import io.selvedge.node.status.RolloutReport;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the status conditions of Kubernetes objects from the intent and the fabric's health,
 * without side effects.
 *
 * @param locations the locations of all existing objects, such as {@code nodes/edge1}
 * @param poll the fabric's health; null if the nodes could not be polled
 * @param reports the results in the poll, by node name
 */
record KubeStatusConditionCalculator(
    IntentWithErrors desired,
    Set<String> locations,
    @Nullable FabricHealth poll,
    Map<String, NodeHealth> reports,
    RolloutReport rollout) {
  static final String ROLLOUT_STOPPED = "RolloutStopped";
  static final String AGENT_FAILED = "AgentFailed";

  /** The reason for an offline edge that Kubernetes still considers reachable. */
  static final String DISCONNECTED = "NodesDisconnected";

  private static final int MAX_LISTED_NAMES = 5;
  private static final int MAX_LISTED_CAUSES = 3;

  /**
   * The name that represents all connectors of a Community when its tunnels are counted. Connectors
   * are treated as one member, because each node needs only one tunnel to the group.
   */
  private static final String CONNECTORS = "the connectors";

  private static final StatusCondition ROLLING_OUT =
      new StatusCondition(
          Status.UNKNOWN,
          "RollingOut",
          "the canaries or the authority have not confirmed this generation yet; run 'selvedge"
              + " rollout'");

  private static final StatusCondition NOT_POLLED =
      new StatusCondition(
          Status.UNKNOWN, "NotPolled", "the nodes cannot be polled for their health at the moment");

  KubeStatusConditionCalculator(
      IntentWithErrors desired,
      Set<String> locations,
      @Nullable FabricHealth poll,
      RolloutReport rollout) {
    this(desired, locations, poll, poll == null ? Map.of() : poll.nodesByName(), rollout);
  }

  /** Two endpoints that should be able to reach each other, ordered by name. */
  private record ExpectedReachablePair(String low, String high)
      implements Comparable<ExpectedReachablePair> {
    static ExpectedReachablePair of(String one, String other) {
      return one.compareTo(other) < 0
          ? new ExpectedReachablePair(one, other)
          : new ExpectedReachablePair(other, one);
    }

    @Override
    public int compareTo(ExpectedReachablePair other) {
      int byLow = low.compareTo(other.low);
      return byLow != 0 ? byLow : high.compareTo(other.high);
    }

    @Override
    public String toString() {
      return low + " and " + high;
    }
  }

  /**
   * Returns the conditions of an object. Returns none if the intent does not reflect the object's
   * current content yet, or if Selvedge writes no status for its kind.
   */
  SortedMap<ConditionType, StatusCondition> of(ObservedKubeObject object) {
    var conditions = new TreeMap<ConditionType, StatusCondition>();
    if (!desired.reflects(object)) {
      return conditions;
    }
    switch (object.kind()) {
      case FABRIC -> {
        conditions.put(
            ConditionType.CONFIRMATION_REQUIRED,
            new AcceptedConditionBuilder(desired).confirmationRequired());
        conditions.put(ConditionType.ACCEPTED, accepted(object));
        conditions.put(ConditionType.HEALTHY, poll == null ? NOT_POLLED : fabric(poll));
      }
      case COMMUNITY -> {
        conditions.put(ConditionType.ACCEPTED, accepted(object));
        conditions.put(ConditionType.HEALTHY, community(object.name()));
        conditions.compute(
            ConditionType.LABELS_PROTECTED, (_, _) -> unprotectedLabels(object.name()));
      }
      case NODE -> {
        // Set the Accepted condition on a Node only while it has an error, because other
        // tools treat extra Node conditions as problems.
        var accepted = accepted(object);
        if (accepted.status() == Status.FALSE) {
          conditions.put(ConditionType.ACCEPTED, accepted);
        }
        conditions.put(ConditionType.HEALTHY, poll == null ? NOT_POLLED : node(object.name()));
      }
      case CLUSTER, GLOBAL_SERVICE -> conditions.put(ConditionType.ACCEPTED, accepted(object));
      default -> {}
    }
    if (!object.isNode() && !conditions.isEmpty()) {
      var ready = ready(object);
      conditions.put(ConditionType.READY, ready);
      if (ready.status() == Status.FALSE) {
        conditions.put(
            ConditionType.STALLED,
            new StatusCondition(Status.TRUE, ready.reason(), ready.message()));
      }
    }
    return conditions;
  }

  /** A valid Fabric is ready once the operator has verified the pods of the same generation. */
  private StatusCondition ready(ObservedKubeObject object) {
    var valid = new AcceptedConditionBuilder(desired).ready(object);
    if (valid.status() != Status.TRUE || !object.hasWorkloads()) {
      return valid;
    }
    if (!rollout.fabricUid().equals(object.uid()) || rollout.generation() != object.generation()) {
      // A restarted operator needs a few seconds to repeat its result.
      var stored = object.conditions().get(ConditionType.READY);
      return stored != null && stored.generation() == object.generation()
          ? stored.value()
          : ROLLING_OUT;
    }
    if (rollout.isStopped()) {
      return new StatusCondition(Status.FALSE, ROLLOUT_STOPPED, rollout.summary());
    }
    return rollout.verified() ? valid : ROLLING_OUT;
  }

  private StatusCondition accepted(ObservedKubeObject object) {
    return new AcceptedConditionBuilder(desired).of(object, locations);
  }

  private static StatusCondition fabric(FabricHealth poll) {
    var offline = poll.nodes().stream().filter(NodeHealth::isOffline).map(NodeHealth::node);
    return health(poll.problems(), offline.toList(), null);
  }

  /** Formats the errors among some problems, or the offline nodes if there is no error. */
  private static StatusCondition health(
      List<FabricProblem> problems, List<String> offline, @Nullable TunnelCount tunnels) {
    var errors =
        problems.stream()
            .filter(FabricProblem::isError)
            .sorted(Comparator.comparing(FabricProblem::isInconclusive))
            .toList();
    if (errors.isEmpty()) {
      return offline.isEmpty()
          ? new StatusCondition(Status.TRUE, "TunnelsHealthy", "all tunnels are healthy", tunnels)
          : new StatusCondition(
              Status.TRUE,
              "NodesOffline",
              "all reachable nodes are healthy; offline: " + abbreviate(offline),
              tunnels);
    }
    var first = errors.getFirst();
    var messages = errors.stream().limit(MAX_LISTED_CAUSES).map(FabricProblem::message);
    int more = errors.size() - MAX_LISTED_CAUSES;
    var message =
        messages.collect(Collectors.joining("\n"))
            + (more > 0 ? "\nand %d more".formatted(more) : "")
            + "; run 'selvedge doctor' for details";
    return new StatusCondition(
        first.isInconclusive() ? Status.UNKNOWN : Status.FALSE,
        reason(first),
        AcceptedConditionBuilder.truncate(message),
        tunnels);
  }

  private static String reason(FabricProblem problem) {
    if (problem.isInconclusive()) {
      return "NodeUnresponsive";
    }
    return switch (problem.code()) {
      case FabricProblem.NOT_JOINED -> "NotJoined";
      case FabricProblem.ROLLOUT_STOPPED -> ROLLOUT_STOPPED;
      case FabricProblem.AGENT_FAILED -> AGENT_FAILED;
      case FabricProblem.SITE_OFFLINE, FabricProblem.NODE_OFFLINE, FabricProblem.DISCONNECTED ->
          DISCONNECTED;
      default -> problem.tunnels().isEmpty() ? "NodeFault" : "TunnelsDegraded";
    };
  }

  private StatusCondition node(String name) {
    var node = reports.get(name);
    if (node == null || node.traits().contains(HealthModelInputs.Trait.NOT_JOINED)) {
      return notJoined(List.of(name), null);
    }
    if (node.isBroken() && rollout.failures().containsKey(name)) {
      return new StatusCondition(Status.FALSE, AGENT_FAILED, node.cause());
    }
    return switch (node.state()) {
      case OFFLINE -> new StatusCondition(Status.UNKNOWN, "Offline", "the node is offline");
      case UNKNOWN -> new StatusCondition(Status.UNKNOWN, "NodeUnresponsive", node.cause());
      case DOWN -> new StatusCondition(Status.FALSE, "TunnelsDown", node.cause());
      case DEGRADED ->
          new StatusCondition(
              Status.FALSE,
              node.failedPeers().isEmpty() ? "NodeFault" : "TunnelsDegraded",
              node.cause());
      case HEALTHY -> new StatusCondition(Status.TRUE, "TunnelsHealthy", "the node is healthy");
    };
  }

  private StatusCondition community(String name) {
    var intent = desired.intent();
    var community = intent == null ? null : intent.communities().get(name);
    if (poll == null) {
      return NOT_POLLED;
    }
    return intent == null || community == null
        ? new StatusCondition(
            Status.FALSE, "NotAccepted", "the Community was not accepted and has no effect")
        : community.selection().splitBy().isEmpty()
            ? community(community, intent, poll)
            : split(name, intent, poll);
  }

  /** Returns the Communities into which a label splits a Community. */
  private static Collection<CommunityIntent> parts(String name, Intent intent) {
    return PersistentSortedMap.withPrefix(
            PersistentSortedMap.copyOf(intent.communities()), name + "=")
        .values();
  }

  /** Returns the health of the worst part of a split Community, with the tunnels of all parts. */
  private StatusCondition split(String name, Intent intent, FabricHealth poll) {
    var worst =
        new StatusCondition(
            parts(name, intent).isEmpty() ? Status.FALSE : Status.TRUE,
            "NoTunnels",
            "no tunnels are needed: no two selected edges have the same value of the label");
    var severity = List.of(Status.TRUE, Status.UNKNOWN, Status.FALSE);
    int planned = 0;
    int healthy = 0;
    for (var part : parts(name, intent)) {
      var condition = community(part, intent, poll);
      var tunnels = condition.tunnels();
      if (tunnels != null && tunnels.planned() > 0) {
        if (planned == 0
            || severity.indexOf(condition.status()) > severity.indexOf(worst.status())) {
          worst = condition;
        }
        planned += tunnels.planned();
        healthy += tunnels.healthy();
      }
    }
    return new StatusCondition(
        worst.status(), worst.reason(), worst.message(), new TunnelCount(planned, healthy));
  }

  /** Returns a warning whose text, and so its Event, changes with the members, or null. */
  private @Nullable StatusCondition unprotectedLabels(String name) {
    var intent = desired.intent();
    var community = intent == null ? null : intent.communities().get(name);
    if (intent == null || community == null || community.selection().warning().isEmpty()) {
      return null;
    }
    var members =
        Stream.concat(Stream.of(community), parts(name, intent).stream())
            .map(CommunityIntent::members)
            .toList();
    return new StatusCondition(
        Status.FALSE,
        "NodesCanSetLabels",
        "%s. It now has %d members (checksum %s); 'selvedge history' shows who joined"
            .formatted(
                community.selection().warning(),
                members.stream().mapToInt(Set::size).sum(),
                Digests.shortHex(members.toString())));
  }

  private StatusCondition community(CommunityIntent desired, Intent intent, FabricHealth poll) {
    var members = new TreeSet<String>();
    desired.members().forEach(each -> members.add(each.substring(each.indexOf('.') + 1)));
    var connectors = intent.fabric().connectors().keySet();
    var endpoints = new TreeSet<String>();
    members.forEach(each -> endpoints.add(connectors.contains(each) ? CONNECTORS : each));
    if (endpoints.size() < 2 && intent.clusterSet().communities().containsKey(desired.name())) {
      return new StatusCondition(
          Status.TRUE,
          "Shared",
          "no tunnels are needed within this cluster; the Cluster objects show the tunnels to other"
              + " clusters",
          new TunnelCount(0, 0));
    }
    if (endpoints.size() < 2) {
      return new StatusCondition(
          Status.FALSE,
          "NoTunnels",
          "no tunnels are needed: the Community has fewer than two members",
          new TunnelCount(0, 0));
    }

    var unreachable = new TreeSet<ExpectedReachablePair>();
    Stream.concat(members.stream(), connectors.stream())
        .forEach(node -> {
          var report = reports.get(node);
          var endpoint = connectors.contains(node) ? CONNECTORS : node;
          for (var peer :
              report != null && endpoints.contains(endpoint)
                  ? report.failedPeers()
                  : List.<String>of()) {
            var other = connectors.contains(peer) ? CONNECTORS : peer;
            if (endpoints.contains(other) && !other.equals(endpoint)) {
              unreachable.add(ExpectedReachablePair.of(endpoint, other));
            }
          }
        });
    unreachable.addAll(unreachableViaConnector(endpoints, intent));
    var reporting = new TreeSet<String>();
    for (var endpoint : endpoints) {
      var report = reports.get(endpoint);
      if (endpoint.equals(CONNECTORS)
          || (report != null && report.responded() && report.current())) {
        reporting.add(endpoint);
      }
    }
    long reportedDown =
        unreachable.stream()
            .filter(pair -> reporting.contains(pair.low()) && reporting.contains(pair.high()))
            .count();
    var tunnels =
        new TunnelCount(
            pairs(endpoints.size()), pairs(reporting.size()) - Math.toIntExact(reportedDown));

    var missingMembers = new TreeSet<>(members);
    missingMembers.removeAll(reports.keySet());
    if (!missingMembers.isEmpty()) {
      return notJoined(missingMembers, tunnels);
    }
    // The fault of a member matters only if it breaks a tunnel that the Community needs.
    var broken = new HashSet<String>();
    unreachable.forEach(pair -> broken.addAll(List.of(pair.low(), pair.high())));
    var unresponsive = new TreeSet<>(endpoints);
    unresponsive.removeAll(reporting);
    Predicate<String> isBroken = node -> broken.contains(node) || connectors.contains(node);
    var problems =
        poll.problems().stream()
            .filter(problem ->
                unresponsive.stream().anyMatch(problem::concerns)
                    || (!broken.isEmpty()
                        && problem.tunnels().stream()
                            .anyMatch(each -> Stream.of(each.split(":")).allMatch(isBroken))))
            .toList();
    var result = health(problems, List.copyOf(unresponsive), tunnels);
    var known = new TreeSet<>(poll.communities().getOrDefault(desired.name(), List.of()));
    members.removeIf(name ->
        Objects.requireNonNull(reports.get(name))
            .traits()
            .contains(HealthModelInputs.Trait.NOT_JOINED));
    if (result.status() == Status.TRUE && !known.equals(members)) {
      return new StatusCondition(
          Status.UNKNOWN,
          "NotPropagated",
          "the Community has not been propagated to the nodes yet",
          new TunnelCount(tunnels.planned(), 0));
    }
    return result;
  }

  private static int pairs(int endpoints) {
    return endpoints * (endpoints - 1) / 2;
  }

  private static StatusCondition notJoined(
      Collection<String> nodes, @Nullable TunnelCount tunnels) {
    return new StatusCondition(
        Status.FALSE,
        "NotJoined",
        "no host has joined as %s; run 'selvedge doctor' to see the next step"
            .formatted(abbreviate(nodes)),
        tunnels);
  }

  private static String abbreviate(Collection<?> names) {
    return TextFormatting.abbreviate(names, MAX_LISTED_NAMES);
  }

  /**
   * Returns the pairs of cloud node and edge that cannot communicate because one of the two cannot
   * reach a connector. This applies if the cloud uses Flannel or Calico: cloud nodes then have no
   * tunnels to edges, and their traffic passes through the connector.
   */
  private List<ExpectedReachablePair> unreachableViaConnector(
      Set<String> endpoints, Intent intent) {
    var cloud = intent.fabric().cloud();
    if (cloud == null || cloud.cni() == Cni.SELVEDGE) {
      return List.of();
    }
    Predicate<String> lostConnector =
        endpoint ->
            Stream.ofNullable(reports.get(endpoint))
                .anyMatch(report ->
                    !Collections.disjoint(
                        report.failedPeers(), intent.fabric().connectors().keySet()));
    var members =
        endpoints.stream()
            .flatMap(endpoint -> Stream.ofNullable(intent.nodes().get(endpoint)))
            .toList();
    return members.stream()
        .filter(node -> !node.roles().contains(NodeRole.EDGE))
        .flatMap(node ->
            members.stream()
                .filter(edge ->
                    edge.roles().contains(NodeRole.EDGE)
                        && (lostConnector.test(node.name()) || lostConnector.test(edge.name())))
                .map(edge -> ExpectedReachablePair.of(node.name(), edge.name())))
        .toList();
  }
}
