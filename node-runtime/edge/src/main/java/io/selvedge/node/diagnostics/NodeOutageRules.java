// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.model.Problem.UNKNOWN_CAUSE;
import static io.selvedge.node.diagnostics.HealthModelInputs.Trait.EDGE;

import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.FabricHealthAssessment.Cause;
import io.selvedge.node.diagnostics.HealthModelInputs.Trait;
import io.selvedge.node.diagnostics.NodeHealth.State;
import io.selvedge.node.diagnostics.NodeLivenessResolver.Contact;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The rules of {@link HealthModel} for the nodes that have no valid observation. */
record NodeOutageRules(FabricHealthAssessment fabric) {

  /** Adds the nodes without a valid observation. The outages of a site are one problem. */
  void addLostNodes(Predicate<String> selected, @Nullable Cause commonCause) {
    var outages = new LinkedHashMap<List<Object>, List<String>>();
    for (var node : fabric.nodes.values()) {
      var name = node.name();
      var contact = Objects.requireNonNull(fabric.contacts.get(name));
      if (contact == Contact.CONNECTED
          || fabric.mainCause.containsKey(name)
          || !selected.test(name)) {
        continue;
      }
      fabric.states.put(
          name,
          switch (contact) {
            case OFFLINE -> State.OFFLINE;
            case THROUGH_PEER -> State.DEGRADED;
            case UNRESPONSIVE, CONNECTED -> State.UNKNOWN;
          });
      if (contact == Contact.OFFLINE && node.is(Trait.SPARE)) {
        takeRejection(name);
        fabric.hide(name, new Cause(Problem.warning("the spare is switched off"))).nodes.add(name);
      } else if (node.is(Trait.NOT_JOINED) && !mayBeOffline(node)) {
        var reason = takeRejection(name).withCode(FabricProblem.NOT_JOINED);
        fabric.hide(name, fabric.blame(name, reason)).namesNodes = true;
      } else if (commonCause != null && !node.is(Trait.NOT_JOINED)) {
        fabric.hide(name, commonCause).affected.add(name);
      } else if (contact == Contact.UNRESPONSIVE) {
        fabric.hide(name, fabric.blame(name, silence(name)));
      } else {
        var key = List.<Object>of(node.is(EDGE) ? node.site() : "/" + name, contact);
        outages.computeIfAbsent(key, _ -> new ArrayList<>()).add(name);
      }
      if (node.is(Trait.NOT_JOINED) && mayBeOffline(node)) {
        takeRejection(name);
      }
    }
    var edgesBySite = new HashMap<String, Integer>();
    fabric.nodes.values().stream()
        .filter(node -> node.is(EDGE))
        .filter(node -> !node.is(Trait.SPARE) || fabric.state(node.name()) != State.OFFLINE)
        .forEach(node -> edgesBySite.merge(node.site(), 1, Integer::sum));
    for (var lost : outages.values()) {
      var site = fabric.node(lost.getFirst()).site();
      var cause =
          fabric.cause(outage(lost, site, lost.size() == edgesBySite.getOrDefault(site, 0)));
      cause.namesNodes = true;
      cause.nodes.addAll(lost);
      lost.forEach(name -> fabric.hide(name, cause));
    }
  }

  /** Warns of the edges that a change of addresses or the removal of a connector would strand. */
  void warnOfStrandedEdges() {
    var changedAt = fabric.inputs.connectors().since();
    warn(
        edge ->
            fabric.state(edge) == State.OFFLINE
                && fabric.inputs.outages().getOrDefault(edge, Instant.MAX).isBefore(changedAt),
        "the connectors' addresses have changed since %s went offline, so removing the previous"
            + " ones strands the site",
        "keep a previous address reachable, or run 'selvedge try-connector' at the site");
    var draining =
        fabric.connectors.stream().filter(each -> fabric.is(each, Trait.DRAINING)).toList();
    warn(
        edge ->
            fabric.reachesPeer(edge, draining::contains)
                && fabric.connectors.stream()
                    .filter(each -> !draining.contains(each))
                    .map(each -> fabric.tunnelState(edge, each))
                    .noneMatch(NodeObservation.TunnelState::passesTraffic),
        "removing the draining connector would strand %s, which reaches no other",
        "wait until the site reaches another connector, or open its firewall");
  }

  private void warn(Predicate<String> selected, String message, String fix) {
    var edges =
        fabric.nodes.keySet().stream()
            .filter(each -> fabric.is(each, EDGE))
            .filter(selected)
            .toList();
    if (!edges.isEmpty()) {
      var warning =
          Problem.warning(message.replace("%s", FabricHealthAssessment.listed(edges)), fix);
      fabric.cause(warning.withCode("stranded").withSubject("fabric")).namesNodes = true;
    }
  }

  private static boolean mayBeOffline(HealthModelInputs.Node node) {
    return node.is(Trait.KUBELET_UNREACHABLE) || node.is(Trait.EXPECTED_OFFLINE);
  }

  /** Removes and returns the authority's explanation of why a node has not joined. */
  private Problem takeRejection(String node) {
    var own = fabric.rejectionsBySubject.getOrDefault("nodes/" + node, List.of()).stream();
    var reason =
        own.filter(each -> each.code().equals(FabricProblem.NOT_JOINED) || each.isError())
            .findFirst();
    reason.ifPresent(fabric.rejections::remove);
    return reason.orElse(
        Problem.error(
            "node %s has not joined".formatted(node),
            "run 'selvedge get enrollments' on a cloud node"));
  }

  private Problem silence(String node) {
    var failed = fabric.inputs.observations().get(node);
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
    boolean isEdge = fabric.is(first, EDGE);
    var subject =
        !isEdge || lost.equals(List.of(site))
            ? "node " + first
            : "%ssite %s (%s)"
                .formatted(wholeSite ? "" : "part of ", site, FabricHealthAssessment.listed(lost));
    Problem problem;
    if (fabric.contacts.get(first) == Contact.THROUGH_PEER) {
      problem =
          Problem.error(
                  subject
                      + " answered its peers' last probes, but reaches no connector"
                      + UNKNOWN_CAUSE,
                  "run 'selvedge doctor' on " + first)
              .withCode(FabricProblem.DISCONNECTED);
    } else if (lost.stream().allMatch(node -> fabric.is(node, Trait.EXPECTED_OFFLINE))) {
      problem =
          Problem.warning(subject + " is offline as expected")
              .withCode(FabricProblem.EXPECTED_OFFLINE);
    } else {
      var fix =
          isEdge && !fabric.is(first, Trait.KUBELET_REACHABLE)
              ? "check its power and its connection to the connectors"
              : "check that its host and agent are running, and that it reaches the connectors";
      var declared = fabric.inputs.connectors().declared();
      if (isEdge
          && !declared.isEmpty()
          && declared.stream().allMatch(each -> each.matches(".*:.*|[0-9.]+"))) {
        fix += "; changing the connectors' addresses now would strand it";
      }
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
    return mayBeOffline(fabric.node(edge))
        || (!fabric.is(edge, Trait.KUBELET_REACHABLE)
            && fabric.inputs.outages().containsKey(edge)
            && fabric.observed.keySet().stream().anyMatch(node -> fabric.is(node, EDGE)));
  }

  /** Returns the problem that explains why the cloud reaches no edge at all, or else null. */
  @Nullable Cause causeOfAllOutages() {
    var known = fabric.causeOnAllConnectors();
    var edges = fabric.nodes.values().stream().filter(node -> node.is(EDGE)).toList();
    if (known != null
        || edges.stream().anyMatch(edge -> fabric.contacts.get(edge.name()) == Contact.CONNECTED)
        || fabric.connectors.stream()
            .anyMatch(node -> fabric.reachesPeer(node, peer -> fabric.is(peer, EDGE)))) {
      return known;
    }
    var unusual = EnumSet.of(Trait.SPARE, Trait.EXPECTED_OFFLINE, Trait.NOT_JOINED);
    var sites =
        edges.stream()
            .filter(edge -> Collections.disjoint(edge.traits(), unusual))
            .filter(edge -> !fabric.mainCause.containsKey(edge.name()))
            .filter(edge -> fabric.contacts.get(edge.name()) != Contact.UNRESPONSIVE)
            .map(HealthModelInputs.Node::site);
    if (sites.distinct().count() < 2) {
      return null;
    }
    var problem =
        Problem.error(
            "no site reaches a connector" + UNKNOWN_CAUSE,
            "check the public addresses of the connectors, and the firewall in front of them");
    var cause = fabric.cause(problem.withCode(FabricProblem.DISCONNECTED).withSubject("fabric"));
    cause.namesNodes = true;
    return cause;
  }
}
