// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.model.Problem.UNKNOWN_CAUSE;
import static io.selvedge.node.diagnostics.HealthInputs.Trait.CONNECTOR;
import static io.selvedge.node.diagnostics.HealthInputs.Trait.EDGE;

import io.selvedge.model.Problem;
import io.selvedge.model.Texts;
import io.selvedge.node.diagnostics.HealthInputs.Trait;
import io.selvedge.node.diagnostics.NodeContacts.Contact;
import io.selvedge.node.diagnostics.NodeHealth.State;
import io.selvedge.node.diagnostics.NodeObservation.TunnelState;
import io.selvedge.node.status.LocalNodeHealth;
import io.selvedge.paths.PathHealth;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns the observations of the nodes and the desired state into problems, and into the health of
 * the nodes, the sites and the fabric. It is a pure function, and the only place that decides this.
 *
 * <p>Each symptom, such as a failed tunnel or an unresponsive node, belongs to exactly one problem.
 * The steps of {@link #evaluate} go from the most certain cause to the least certain one, and each
 * takes the symptoms that its causes explain. A node that falsely reports its peers blames only
 * itself.
 */
public final class HealthModel {

  private static final int MAX_LISTED_NODES = 3;
  private static final int MAX_DETAILS = 12;

  /** A problem while its nodes and consequences are collected. */
  private static final class Cause {
    private final Problem problem;
    private final SortedSet<String> nodes = new TreeSet<>();
    private final SortedSet<String> affected = new TreeSet<>();
    private final SortedSet<String> tunnels = new TreeSet<>();
    private final Set<String> details;
    private boolean namesNodes;

    Cause(Problem problem) {
      this.problem = problem;
      this.details = new LinkedHashSet<>(problem.details());
    }

    String message() {
      return (namesNodes ? "" : listed(nodes) + ": ") + problem.message();
    }
  }

  private final HealthInputs inputs;
  private final SortedMap<String, HealthInputs.Node> nodes = new TreeMap<>();
  private final Map<String, Contact> contacts = new HashMap<>();
  private final List<String> connectors = new ArrayList<>();

  /** The valid observations. */
  private final SortedMap<String, NodeObservation> observed = new TreeMap<>();

  /** The worse state of the two ends of each tunnel, by the names of both nodes in either order. */
  private final Map<String, Map<String, TunnelState>> tunnels = new HashMap<>();

  /** The peers to which each node has an unhealthy tunnel that no cause explains yet. */
  private final SortedMap<String, SortedSet<String>> unexplained = new TreeMap<>();

  /**
   * Each node's description of a failed or relayed tunnel, by the names of the node and its peer.
   */
  private final Map<List<String>, Problem> evidence = new HashMap<>();

  private final Map<Problem, Cause> causes = new LinkedHashMap<>();

  /** The first error of each node, or the problem that hides the node. */
  private final Map<String, Cause> mainCause = new HashMap<>();

  /** The problem of each node that explains the failures of its tunnels. */
  private final Map<String, Cause> trafficCause = new HashMap<>();

  private final Map<String, State> states = new HashMap<>();
  private final Set<Problem> rejections;
  private final Map<String, List<Problem>> rejectionsBySubject;

  private HealthModel(HealthInputs inputs) {
    this.inputs = inputs;
    this.rejections = new LinkedHashSet<>(inputs.rejections());
    this.rejectionsBySubject = rejections.stream().collect(Collectors.groupingBy(Problem::subject));
    inputs.nodes().forEach(node -> nodes.put(node.name(), node));
    var found = new NodeContacts(inputs, nodes);
    for (var node : nodes.keySet()) {
      contacts.put(node, found.of(node));
      if (is(node, CONNECTOR)) {
        connectors.add(node);
      }
      if (contacts.get(node) == Contact.CONNECTED) {
        observed.put(node, inputs.observations().get(node));
      }
    }
    observed.forEach((node, observation) -> {
      found
          .tunnels(node)
          .forEach((peer, state) -> {
            addTunnelEnd(node, peer, state);
            addTunnelEnd(peer, node, state);
          });
      for (var problem : observation.problems()) {
        if (NodeObservation.describesTunnel(problem)) {
          evidence.put(List.of(node, problem.subject().replace("nodes/", "")), problem);
        }
      }
    });
  }

  public static FabricHealth evaluate(HealthInputs inputs) {
    var model = new HealthModel(inputs);
    inputs.problems().forEach(problem -> model.cause(problem).namesNodes = true);
    model.observed.forEach(model::addOwnProblems);
    model.addLostNodes(node -> !model.is(node, EDGE), null);
    model.addLostNodes(node -> model.is(node, EDGE), model.causeOfAllOutages());
    model.explainTunnels();
    model.blameNodesWithoutWorkingTunnel();
    model.groupRemainingTunnels();
    model.observed.forEach(model::addSymptoms);
    model.groupRelayedTunnels();
    return model.result();
  }

  private void addTunnelEnd(String node, String peer, TunnelState state) {

    tunnels
        .computeIfAbsent(node, _ -> new HashMap<>())
        .merge(peer, state, BinaryOperator.minBy(Comparator.naturalOrder()));
    if (state != TunnelState.HEALTHY) {
      unexplained.computeIfAbsent(node, _ -> new TreeSet<>()).add(peer);
    }
  }

  /** Adds what a node has found on itself. The same problem on several nodes is one problem. */
  private void addOwnProblems(String node, NodeObservation observation) {
    var byFix = new HashMap<String, Cause>();
    for (var problem : observation.problems()) {
      boolean repeatsFabricProblem =
          inputs.problems().stream().anyMatch(each -> each.message().equals(problem.message()));
      if (isSymptom(problem) || repeatsFabricProblem) {
        continue;
      }
      // Errors that one command repairs have one cause.
      var cause = problem.isError() ? byFix.get(problem.fix()) : null;
      if (cause == null) {
        cause = blame(node, problem);
      } else {
        cause.details.add(node + ": " + problem.message());
      }
      if (problem.isError()) {
        var own = observation.health();
        states.put(node, own == PathHealth.HEALTHY ? State.DEGRADED : State.valueOf(own.name()));
        mainCause.putIfAbsent(node, cause);
        if (!problem.fix().isEmpty()) {
          byFix.put(problem.fix(), cause);
        }
      }
      boolean hasNoTraffic =
          observation.health() == PathHealth.DOWN || observation.health() == PathHealth.UNKNOWN;
      if (hasNoTraffic || LocalNodeHealth.stopsTraffic(problem)) {
        trafficCause.computeIfAbsent(node, _ -> mainCause.get(node));
      }
    }
  }

  /** Returns whether another problem may be the cause of a node's problem. */
  private static boolean isSymptom(Problem problem) {
    return NodeObservation.describesTunnel(problem)
        || problem.code().equals(LocalNodeHealth.ISOLATED)
        || problem.code().equals(LocalNodeHealth.EDGES_FAULT)
        || isUnexplained(problem);
  }

  private static boolean isUnexplained(Problem fault) {
    return fault.isError()
        && fault.message().endsWith(UNKNOWN_CAUSE)
        && !LocalNodeHealth.stopsTraffic(fault)
        && !NodeObservation.describesTunnel(fault)
        && !fault.code().equals(LocalNodeHealth.ISOLATED);
  }

  /** Adds the nodes without a valid observation. The outages of a site are one problem. */
  private void addLostNodes(Predicate<String> selected, @Nullable Cause commonCause) {
    var outages = new LinkedHashMap<List<Object>, List<String>>();
    for (var node : nodes.values()) {
      var name = node.name();
      var contact = Objects.requireNonNull(contacts.get(name));
      if (contact == Contact.CONNECTED || !selected.test(name)) {
        continue;
      }
      states.put(
          name,
          switch (contact) {
            case OFFLINE -> State.OFFLINE;
            case THROUGH_PEER -> State.DEGRADED;
            case UNRESPONSIVE, CONNECTED -> State.UNKNOWN;
          });
      if (contact == Contact.OFFLINE && node.is(Trait.SPARE)) {
        takeRejection(name);
        hide(name, new Cause(Problem.warning("the spare is switched off"))).nodes.add(name);
      } else if (node.is(Trait.NOT_JOINED) && !mayBeOffline(node)) {
        var reason = takeRejection(name).withCode(FabricProblem.NOT_JOINED);
        hide(name, blame(name, reason)).namesNodes = true;
      } else if (commonCause != null && !node.is(Trait.NOT_JOINED)) {
        hide(name, commonCause).affected.add(name);
      } else if (contact == Contact.UNRESPONSIVE) {
        hide(name, blame(name, silence(name)));
      } else {
        var key = List.<Object>of(node.is(EDGE) ? node.site() : "/" + name, contact);
        outages.computeIfAbsent(key, _ -> new ArrayList<>()).add(name);
      }
      if (node.is(Trait.NOT_JOINED) && mayBeOffline(node)) {
        takeRejection(name);
      }
    }
    var edgesBySite = new HashMap<String, Integer>();
    nodes.values().stream()
        .filter(node -> node.is(EDGE))
        .filter(node -> !node.is(Trait.SPARE) || state(node.name()) != State.OFFLINE)
        .forEach(node -> edgesBySite.merge(node.site(), 1, Integer::sum));
    for (var lost : outages.values()) {
      var site = node(lost.getFirst()).site();
      var cause = cause(outage(lost, site, lost.size() == edgesBySite.getOrDefault(site, 0)));
      cause.namesNodes = true;
      cause.nodes.addAll(lost);
      lost.forEach(name -> hide(name, cause));
    }
  }

  private static boolean mayBeOffline(HealthInputs.Node node) {
    return node.is(Trait.KUBELET_UNREACHABLE) || node.is(Trait.EXPECTED_OFFLINE);
  }

  /** Removes and returns the authority's explanation of why a node has not joined. */
  private Problem takeRejection(String node) {
    var own = rejectionsBySubject.getOrDefault("nodes/" + node, List.of()).stream();
    var reason =
        own.filter(each -> each.code().equals(FabricProblem.NOT_JOINED) || each.isError())
            .findFirst();
    reason.ifPresent(rejections::remove);
    return reason.orElse(
        Problem.error(
            "node %s has not joined".formatted(node),
            "run 'selvedge get enrollments' on a cloud node"));
  }

  private Problem silence(String node) {
    var failed = inputs.observations().get(node);
    var reason =
        failed != null && failed.source() == NodeObservation.Source.NO_RESPONSE
            ? failed.problems().getFirst().message()
            : "has not reported its health";
    return Problem.error("the node " + reason, "check that its agent is running")
        .withCode(FabricProblem.UNRESPONSIVE);
  }

  /** Describes nodes of one site that the cloud does not reach. */
  private Problem outage(List<String> lost, String site, boolean wholeSite) {
    var first = lost.getFirst();
    boolean isEdge = is(first, EDGE);
    var subject =
        !isEdge || lost.equals(List.of(site))
            ? "node " + first
            : "%ssite %s (%s)".formatted(wholeSite ? "" : "part of ", site, listed(lost));
    Problem problem;
    if (contacts.get(first) == Contact.THROUGH_PEER) {
      problem =
          Problem.error(
                  subject
                      + " answered its peers' last probes, but reaches no connector"
                      + UNKNOWN_CAUSE,
                  "run 'selvedge doctor' on " + first)
              .withCode(FabricProblem.DISCONNECTED);
    } else if (lost.stream().allMatch(node -> is(node, Trait.EXPECTED_OFFLINE))) {
      problem =
          Problem.warning(subject + " is offline, as expected")
              .withCode(FabricProblem.EXPECTED_OFFLINE);
    } else {
      var fix =
          isEdge && !is(first, Trait.KUBELET_REACHABLE)
              ? "check its power and its connection to the connectors"
              : "check that its host and agent are running, and that it reaches the connectors";
      problem =
          Problem.error(subject + " is offline", fix)
              .withSeverity(
                  isEdge && lost.stream().allMatch(this::isOrdinaryOutage)
                      ? Problem.Severity.WARNING
                      : Problem.Severity.ERROR)
              .withCode(
                  isEdge && wholeSite ? FabricProblem.SITE_OFFLINE : FabricProblem.NODE_OFFLINE)
              .withDetails("no connector and no peer reaches it" + UNKNOWN_CAUSE);
    }
    return isEdge ? problem.withSubject("sites/" + site) : problem.aboutNode(first);
  }

  /**
   * Returns whether an offline edge has probably lost its power or its uplink, which happens all
   * the time in a large fleet. Otherwise, the fabric itself may be broken.
   */
  private boolean isOrdinaryOutage(String edge) {
    return mayBeOffline(node(edge))
        || (!is(edge, Trait.KUBELET_REACHABLE)
            && inputs.outages().containsKey(edge)
            && observed.keySet().stream().anyMatch(node -> is(node, EDGE)));
  }

  /** Returns the problem that explains why the cloud reaches no edge at all, or else null. */
  private @Nullable Cause causeOfAllOutages() {
    var known = causeOnAllConnectors();
    var edges = nodes.values().stream().filter(node -> node.is(EDGE)).toList();
    if (known != null
        || edges.stream().anyMatch(edge -> contacts.get(edge.name()) == Contact.CONNECTED)
        || connectors.stream().anyMatch(node -> reachesPeer(node, peer -> is(peer, EDGE)))) {
      return known;
    }
    var unusual = EnumSet.of(Trait.SPARE, Trait.EXPECTED_OFFLINE, Trait.NOT_JOINED);
    var sites =
        edges.stream()
            .filter(edge -> Collections.disjoint(edge.traits(), unusual))
            .filter(edge -> contacts.get(edge.name()) != Contact.UNRESPONSIVE)
            .map(HealthInputs.Node::site);
    if (sites.distinct().count() < 2) {
      return null;
    }
    var problem =
        Problem.error(
            "no site reaches a connector" + UNKNOWN_CAUSE,
            "check the public addresses of the connectors, and the firewall in front of them");
    var cause = cause(problem.withCode(FabricProblem.DISCONNECTED).withSubject("fabric"));
    cause.namesNodes = true;
    return cause;
  }

  /** Returns the problem of a connector if each has one and none reaches an edge, or else null. */
  private @Nullable Cause causeOnAllConnectors() {
    boolean allFailed =
        connectors.stream()
            .allMatch(node ->
                trafficCause.containsKey(node)
                    && !reachesPeer(node, peer -> is(peer, EDGE))
                    && (observed.containsKey(node) || contacts.get(node) == Contact.OFFLINE));
    return allFailed && !connectors.isEmpty() ? trafficCause.get(connectors.getFirst()) : null;
  }

  private boolean reachesPeer(String node, Predicate<String> selected) {
    return tunnelsOf(node).entrySet().stream()
        .anyMatch(each -> each.getValue().passesTraffic() && selected.test(each.getKey()));
  }

  /** Gives each failed tunnel to a known problem of its nodes, or of the relay between them. */
  private void explainTunnels() {
    var relayCause =
        connectors.stream()
            .map(trafficCause::get)
            .filter(cause -> cause != null && cause.problem.message().contains("relayed traffic"))
            .findFirst()
            .orElse(causeOnAllConnectors());
    // An offline node comes first, because a fault on its peer may not affect this tunnel.
    for (var contact :
        List.of(Contact.OFFLINE, Contact.CONNECTED, Contact.THROUGH_PEER, Contact.UNRESPONSIVE)) {
      for (var node : List.copyOf(unexplained.keySet())) {
        var cause = trafficCause.get(node);
        if (cause != null && contacts.get(node) == contact) {
          assign(node, _ -> true, cause);
        }
      }
    }
    for (var node : List.copyOf(unexplained.keySet())) {
      if (relayCause != null && is(node, EDGE)) {
        assign(node, peer -> is(peer, EDGE), relayCause);
      }
    }
  }

  /** Blames the connectors that reach none of their edges, and then such other nodes. */
  private void blameNodesWithoutWorkingTunnel() {
    for (var connector : connectors) {
      if (failedPeers(connector).size() > 1 && !reachesPeer(connector, peer -> is(peer, EDGE))) {
        blameForTunnels(connector, describeTunnels(connector, failedPeers(connector)));
      }
    }
    explainTunnels();
    for (var node : byFailures(unexplained)) {
      var isolation = problem(node, LocalNodeHealth.ISOLATED);
      var peers = failedPeers(node);
      if (isolation != null && peers.stream().anyMatch(peer -> !is(peer, EDGE))) {
        blameForTunnels(
            node, isolation.withDefaultFix("check the uplink and the firewall of the site"));
      } else if (observed.containsKey(node) && peers.size() > 1 && !reachesPeer(node, _ -> true)) {
        blameForTunnels(node, describeTunnels(node, peers));
      }
    }
  }

  private void blameForTunnels(String node, Problem problem) {
    var cause = blame(node, problem);
    cause.namesNodes = problem.code().equals(NodeObservation.TUNNEL);
    states.put(node, reachesPeer(node, _ -> true) ? State.DEGRADED : State.DOWN);
    assign(node, _ -> true, hide(node, cause));
  }

  /** Adds one problem for the failed tunnels that share a node, which is not blamed for them. */
  private void groupRemainingTunnels() {
    for (var node : byFailures(unexplained)) {
      var peers = failedPeers(node);
      if (!peers.isEmpty()) {
        var cause = cause(describeTunnels(node, peers));
        cause.namesNodes = true;
        assign(node, peers::contains, cause);
      }
    }
    for (var node : List.copyOf(unexplained.keySet())) {
      var waiting = Problem.error("some tunnels have no probe results yet", "wait a few seconds");
      var cause = cause(waiting.withCode(LocalNodeHealth.STARTING));
      cause.namesNodes = true;
      assign(node, _ -> true, cause);
    }
  }

  private Problem describeTunnels(String node, List<String> peers) {
    var peer = peers.getFirst();
    var subject =
        peers.size() == 1
            ? "the tunnel between %s and %s is %s"
                .formatted(node, peer, tunnelState(node, peer).isDown() ? "down" : "degraded")
            : "the tunnels between %s and %s fail".formatted(node, listed(peers));
    // A known cause is better than a symptom, and an edge knows more than its connector.
    var evidence =
        Stream.of(node, peer)
            .sorted(Comparator.comparing(end -> is(end, CONNECTOR)))
            .flatMap(end -> Stream.ofNullable(evidence(end, end.equals(node) ? peer : node)))
            .min(Comparator.comparing(each -> each.message().endsWith(UNKNOWN_CAUSE)))
            .filter(each -> peers.size() == 1 || !each.message().endsWith(UNKNOWN_CAUSE));
    return evidence
        .map(each -> each.withPrefix(subject + ": "))
        .orElse(Problem.symptom(subject))
        .withDefaultFix(whyNot(node, peer))
        .withSeverity(Problem.Severity.ERROR)
        .withCode(NodeObservation.TUNNEL)
        .withSubject(
            peers.size() == 1 ? "tunnels/" + FabricProblem.tunnel(node, peer) : "nodes/" + node);
  }

  private static String whyNot(String node, String peer) {
    return "run 'selvedge why-not %s %s'".formatted(node, peer);
  }

  /** Adds the symptoms that are a problem of the node only if nothing else explains them. */
  private void addSymptoms(String node, NodeObservation observation) {
    var noEdges = problem(node, LocalNodeHealth.EDGES_FAULT);
    if (noEdges != null) {
      var explanation =
          causes.values().stream()
              .filter(each -> each.problem.isError())
              .filter(each ->
                  !each.tunnels.isEmpty() || each.nodes.stream().anyMatch(this::blocksRelay))
              .findFirst();
      if (explanation.isPresent()) {
        explanation.get().affected.add(node);
      } else {
        states.putIfAbsent(node, State.DEGRADED);
        mainCause.putIfAbsent(node, blame(node, noEdges));
      }
    }
    for (var fault : observation.problems()) {
      if (isUnexplained(fault) && !fault.equals(noEdges)) {
        var cause = mainCause.get(node);
        if (cause == null) {
          states.put(node, State.DEGRADED);
          mainCause.put(node, blame(node, fault));
        } else {
          cause.details.add(node + ": " + fault.message());
        }
      }
    }
    if (!observation.current() && !mainCause.containsKey(node)) {
      var outdated =
          Problem.error("the latest records are not applied yet", "wait a few seconds")
              .withCode(FabricProblem.OUTDATED);
      blame(node, outdated);
    }
  }

  private boolean blocksRelay(String node) {
    return is(node, CONNECTOR) && trafficCause.containsKey(node);
  }

  /** Adds one warning for the tunnels that share a node, and have fallen back to the relay. */
  private void groupRelayedTunnels() {
    evidence.forEach((ends, problem) -> {
      var node = ends.getFirst();
      var peer = ends.getLast();
      if (problem.code().equals(NodeObservation.RELAYED)
          && tunnelState(node, peer) == TunnelState.HEALTHY) {
        unexplained.computeIfAbsent(node, _ -> new TreeSet<>()).add(peer);
        unexplained.computeIfAbsent(peer, _ -> new TreeSet<>()).add(node);
      }
    });
    for (var node : List.copyOf(unexplained.keySet())) {
      var cause = trafficCause.get(node);
      if (cause != null) {
        assign(node, _ -> true, cause);
      }
    }
    for (var node : byFailures(unexplained)) {
      var peers = unexplained.get(node);
      if (peers != null) {
        var peer = peers.getFirst();
        var found = Objects.requireNonNullElse(evidence(node, peer), evidence(peer, node));
        var message = "traffic between %s and %s falls back to the relay";
        var warning = Problem.warning(message.formatted(node, listed(peers)), found.fix());
        var cause = cause(warning.withCode(NodeObservation.RELAYED).aboutNode(node));
        cause.namesNodes = true;
        assign(node, _ -> true, cause);
      }
    }
  }

  /** Counts the unexplained tunnels from a node to some peers as consequences of a cause. */
  private void assign(String node, Predicate<String> selected, Cause cause) {
    var peers = unexplained.getOrDefault(node, Collections.emptySortedSet());
    for (var peer : peers.stream().filter(selected).toList()) {
      cause.tunnels.add(FabricProblem.tunnel(node, peer));
      for (var ends : List.of(List.of(node, peer), List.of(peer, node))) {
        var from = ends.getFirst();
        var to = ends.getLast();
        cause.affected.add(from);
        unexplained.computeIfPresent(
            from, (_, all) -> all.remove(to) && all.isEmpty() ? null : all);
        // With a known cause, the symptoms would only mislead.
        var symptom = evidence(from, to);
        if (symptom != null && NodeObservation.describesTunnel(cause.problem)) {
          cause.details.add("from %s to %s: %s".formatted(from, to, symptom.message()));
        }
      }
    }
  }

  /** Returns the peers whose tunnels are unexplained, and are known not to be healthy. */
  private List<String> failedPeers(String node) {
    return unexplained.getOrDefault(node, Collections.emptySortedSet()).stream()
        .filter(peer -> tunnelState(node, peer) != TunnelState.UNKNOWN)
        .toList();
  }

  private static List<String> byFailures(SortedMap<String, SortedSet<String>> peers) {
    return peers.entrySet().stream()
        .sorted(Comparator.comparing(each -> -each.getValue().size()))
        .map(Map.Entry::getKey)
        .toList();
  }

  private Cause cause(Problem problem) {
    return causes.computeIfAbsent(problem, Cause::new);
  }

  private Cause blame(String node, Problem problem) {
    var cause = cause(problem.withSubject(""));
    cause.nodes.add(node);
    return cause;
  }

  /** Makes a cause explain the state and the tunnels of a node. */
  private Cause hide(String node, Cause cause) {
    mainCause.put(node, cause);
    trafficCause.put(node, cause);
    return cause;
  }

  private FabricHealth result() {
    var problems =
        causes.values().stream()
            .map(this::finish)
            .sorted(Comparator.comparing(FabricProblem::severity))
            .toList();
    var errors = problems.stream().filter(FabricProblem::isError).toList();
    var state = errors.isEmpty() ? State.HEALTHY : State.DEGRADED;
    if (state == State.DEGRADED && errors.stream().allMatch(FabricProblem::isInconclusive)) {
      state = State.UNKNOWN;
    }
    var bySite = new TreeMap<String, List<String>>();
    nodes
        .values()
        .forEach(
            node -> bySite.computeIfAbsent(node.site(), _ -> new ArrayList<>()).add(node.name()));
    return new FabricHealth(
        state,
        nodes.keySet().stream().map(this::health).toList(),
        bySite.entrySet().stream().map(each -> site(each.getKey(), each.getValue())).toList(),
        problems,
        List.copyOf(rejections),
        List.of(),
        Map.of());
  }

  private FabricProblem finish(Cause cause) {
    var problem = cause.problem;
    cause.affected.removeAll(cause.nodes);
    var details = new ArrayList<>(cause.details.stream().limit(MAX_DETAILS).toList());
    if (!cause.affected.isEmpty()) {
      details.add("affected nodes: " + Texts.abbreviate(cause.affected, MAX_DETAILS));
    }
    boolean hasSubject = !problem.subject().isEmpty() || cause.nodes.isEmpty();
    return new FabricProblem(
        problem.code(),
        problem.severity(),
        hasSubject ? problem.subject() : "nodes/" + cause.nodes.getFirst(),
        cause.message(),
        problem.fix(),
        details,
        List.copyOf(cause.nodes),
        List.copyOf(cause.affected),
        List.copyOf(cause.tunnels),
        cause.nodes.stream()
            .filter(node -> state(node) == State.OFFLINE)
            .flatMap(node -> Stream.ofNullable(inputs.outages().get(node)))
            .min(Comparator.naturalOrder())
            .orElse(null));
  }

  private NodeHealth health(String node) {
    var observation = observed.get(node);
    var cause = state(node) == State.HEALTHY ? null : mainCause.get(node);
    var peers =
        tunnelsOf(node).keySet().stream()
            .filter(peer -> observation != null && !isOutage(peer))
            .sorted()
            .toList();
    return new NodeHealth(
        node,
        state(node),
        cause == null ? "" : cause.nodes.contains(node) ? cause.problem.message() : cause.message(),
        observation != null,
        observation != null && observation.current(),
        List.copyOf(node(node).traits()),
        peers.size(),
        peers.stream().filter(peer -> tunnelState(node, peer) != TunnelState.HEALTHY).toList(),
        observation == null ? NodeObservation.Measurements.NONE : observation.measured());
  }

  private FabricHealth.Site site(String name, List<String> members) {
    var all = members.stream().map(this::state).toList();
    int absent =
        Collections.frequency(all, State.OFFLINE) + Collections.frequency(all, State.UNKNOWN);
    var health = Set.copyOf(all).size() == 1 ? all.getFirst() : State.DEGRADED;
    return new FabricHealth.Site(name, health, members.size() - absent, members);
  }

  /** Returns whether a node is offline for reasons of its own. */
  private boolean isOutage(String node) {
    var cause = mainCause.get(node);
    return state(node) == State.OFFLINE && cause != null && cause.nodes.contains(node);
  }

  private State state(String node) {
    return states.getOrDefault(node, State.HEALTHY);
  }

  private Map<String, TunnelState> tunnelsOf(String node) {
    return tunnels.getOrDefault(node, Map.of());
  }

  private TunnelState tunnelState(String node, String peer) {
    return tunnelsOf(node).getOrDefault(peer, TunnelState.UNKNOWN);
  }

  private @Nullable Problem evidence(String node, String peer) {
    return evidence.get(List.of(node, peer));
  }

  private @Nullable Problem problem(String node, String code) {
    return Stream.ofNullable(observed.get(node))
        .flatMap(observation -> observation.problems().stream())
        .filter(each -> each.code().equals(code))
        .findFirst()
        .orElse(null);
  }

  private HealthInputs.Node node(String name) {
    return Objects.requireNonNull(nodes.get(name));
  }

  private boolean is(String name, Trait trait) {
    return nodes.containsKey(name) && node(name).is(trait);
  }

  private static String listed(Collection<String> names) {
    return Texts.abbreviate(names, MAX_LISTED_NODES);
  }
}
