// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.ConnectorEndpointActions;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PeerIkeSas;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.paths.sa.SaReconciler;
import io.selvedge.plan.ConnectorChoice;
import io.selvedge.plan.ConnectorEndpoint;
import io.selvedge.plan.ConnectorEndpoint.Transport;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Runs a {@link ConnectorEndpointStateMachine} for each connector to which a node initiates its
 * tunnel. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class ConnectorEndpointSelector {
  private final ProbeReplyLog log;
  private final Map<String, ConnectorEndpointStateMachine> machines = new TreeMap<>();
  private final Set<String> planned = new TreeSet<>();
  private final Map<ConnectorEndpoint, String> serverNames = new HashMap<>();
  private final Set<String> suspended = new HashSet<>();
  private Set<Transport> transports = EnumSet.range(Transport.UDP, Transport.TLS);
  private boolean isTrialEstablished;
  private boolean lacksTransport;

  ConnectorEndpointSelector(ProbeReplyLog log) {
    this.log = log;
  }

  /**
   * Sets the state before the first step.
   *
   * @param allowed the transports to use, unless a connector offers none of them
   * @param remembered the result of {@link #remembered} in an earlier process
   */
  public void start(Set<Transport> allowed, Map<String, List<ConnectorEndpoint>> remembered) {
    transports = allowed;
    remembered.forEach(
        (name, known) -> machines.put(name, new ConnectorEndpointStateMachine(log, known)));
  }

  /**
   * Returns the choices for the plans before the first step, with the arguments of {@link #start}.
   * They keep the connections that an earlier process has loaded.
   */
  public static Map<String, ConnectorChoice> initialChoices(
      Set<Transport> allowed, Map<String, List<ConnectorEndpoint>> remembered) {
    var choices = new TreeMap<String, ConnectorChoice>();
    remembered.forEach((name, known) ->
        known.stream()
            .filter(each -> allowed.contains(each.transport()))
            .findFirst()
            .ifPresent(last -> choices.put(name, new ConnectorChoice(last, null, List.of()))));
    return choices;
  }

  ConnectorEndpointActions step(
      NodeNetworkPlan plan,
      IkeSaAndRouteSnapshot observed,
      Set<IpAddress> unresponsive,
      long now,
      List<IkeDaemonAction> actions) {
    var probes = new ArrayList<IkeEndpoint>();
    var lookups = new TreeMap<String, List<String>>();
    IpAddress trialAddress = null;
    lacksTransport = false;
    planned.clear();
    suspended.clear();
    serverNames.clear();
    var connectors =
        plan.peersOf(PeerTunnelPlan.IkeDaemon.RELAY)
            .filter(peer -> peer.alternates().endpoints() != null)
            .toList();
    connectors.forEach(peer -> planned.add(peer.name()));
    for (var peer : connectors) {
      var endpoints = Objects.requireNonNull(peer.alternates().endpoints());
      var machine =
          machines.computeIfAbsent(
              peer.name(), _ -> new ConnectorEndpointStateMachine(log, List.of()));
      var allowed =
          endpoints.candidates().stream()
              .filter(each -> transports.contains(each.transport()))
              .toList();
      lacksTransport |= allowed.isEmpty();
      var inputs =
          new ConnectorEndpointStateMachine.Inputs(
              peer,
              allowed.isEmpty()
                  ? endpoints.candidates().stream()
                      .filter(each -> !each.transport().isStream())
                      .toList()
                  : allowed,
              observed,
              unresponsive.contains(peer.address()),
              plan.isForwarding(),
              active().allMatch(each -> each.choice().trial() == null)
                  && connectors.stream().allMatch(each -> each.trial() == null));
      if (machine.step(inputs, now, probes)) {
        lookups.put(peer.name(), endpoints.hosts());
      }
      if (!endpoints.hosts().isEmpty()) {
        machine.active().forEach(each -> serverNames.put(each, endpoints.hosts().getFirst()));
      }
      if (machine.isPaused(now) || !endpoints.current().equals(machine.choice().current())) {
        suspended.add(peer.name());
      }
      if (machine.isPaused(now)) {
        observed
            .with(peer)
            .forEach(
                sa -> actions.add(SaReconciler.terminate(peer.daemon(), sa, "no endpoint works")));
      }
      var trial = peer.trial();
      if (trial != null && !PeerIkeSas.with(trial, observed).planned().isEmpty()) {
        trialAddress = trial.address();
        machine.onTrialEstablished();
      }
    }
    isTrialEstablished = trialAddress != null;
    var choices = new TreeMap<String, ConnectorChoice>();
    machines.forEach((name, machine) -> {
      if (!planned.contains(name)) {
        machine.suspend();
      }
      choices.put(name, machine.choice());
    });
    return new ConnectorEndpointActions(choices, probes, lookups, trialAddress);
  }

  private Stream<ConnectorEndpointStateMachine> active() {
    return planned.stream().map(machines::get).filter(Objects::nonNull);
  }

  void onIkeProbeReply(IkeEndpoint endpoint, long now) {
    active().forEach(each -> each.onIkeProbeReply(endpoint, now));
  }

  /** Records a reply from the {@link ConnectorEndpointActions#trialAddress}. */
  public void onTrialReply() {
    if (isTrialEstablished) {
      active().forEach(ConnectorEndpointStateMachine::onTrialReply);
    }
  }

  /** Records the result of one of the {@link ConnectorEndpointActions#lookups}. */
  public void onResolved(String connector, List<ConnectorChoice.Address> addresses) {
    Objects.requireNonNull(machines.get(connector)).onResolved(addresses);
  }

  /** Returns whether the node must not initiate the tunnel to a peer now. */
  boolean isSuspended(PeerTunnelPlan peer) {
    return suspended.contains(peer.name());
  }

  /** Returns whether a connector offers none of the allowed transports. */
  public boolean lacksTransport() {
    return lacksTransport;
  }

  boolean isSettled() {
    return active().allMatch(ConnectorEndpointStateMachine::isSettled);
  }

  /** Returns the endpoints to which the node agent must forward, by their loopback endpoints. */
  Map<IkeEndpoint, ConnectorEndpoint> forwards() {
    var forwards = new HashMap<IkeEndpoint, ConnectorEndpoint>();
    active()
        .flatMap(ConnectorEndpointStateMachine::active)
        .filter(ConnectorEndpoint::isForwarded)
        .forEach(each -> forwards.put(ConnectorEndpointStateMachine.tunnelOf(each), each));
    return forwards;
  }

  Map<ConnectorEndpoint, String> serverNames() {
    return Map.copyOf(serverNames);
  }

  /** Returns the endpoints that have worked, most recent first, by connector name. */
  public Map<String, List<ConnectorEndpoint>> remembered() {
    var all = new TreeMap<String, List<ConnectorEndpoint>>();
    machines.forEach((name, machine) -> all.put(name, List.copyOf(machine.remembered())));
    return all;
  }

  /** Returns how each endpoint of a connector has failed, or nothing while its tunnel works. */
  public Map<String, Map<ConnectorEndpoint, String>> failures(long now) {
    var all = new TreeMap<String, Map<ConnectorEndpoint, String>>();
    planned.forEach(
        name -> all.put(name, Objects.requireNonNull(machines.get(name)).failures(now)));
    return all;
  }
}
