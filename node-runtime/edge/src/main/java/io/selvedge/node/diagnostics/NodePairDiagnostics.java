// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.node.diagnostics.DiagnosticsService.grant;
import static io.selvedge.node.diagnostics.DiagnosticsService.isCloud;
import static io.selvedge.node.diagnostics.DiagnosticsService.name;

import io.selvedge.explain.ConnectivityExplainer;
import io.selvedge.explain.ConnectivityExplainerInputs;
import io.selvedge.explain.ConnectivityExplanation.CheckOutcome;
import io.selvedge.explain.ConnectivityExplanation.CheckResult;
import io.selvedge.explain.ConnectivityExplanation.Requirement;
import io.selvedge.explain.DeniedTrafficExplainer;
import io.selvedge.explain.RemoteClusterDestination;
import io.selvedge.explain.RemoteConnectivityExplainer;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.TransportProtocol;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.NodeStatusRegistry.ViewAndPlan;
import io.selvedge.plan.ConnectorRanker;
import io.selvedge.plan.policy.PolicyPortEquivalenceClass;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Explains the path between two nodes by combining the reports of both nodes, the records and a
 * live echo test. Thread-safe.
 */
record NodePairDiagnostics(
    NodeStatusRegistry statusRegistry,
    RemoteNodeClient remoteNodes,
    PingService pings,
    NodeNameResolver nodeResolver) {
  /**
   * The ping timeout that is used when no reply is expected, because the tunnel is missing or the
   * sending node is unresponsive.
   */
  private static final Duration SHORT_ECHO_TIMEOUT = Duration.ofMillis(100);

  /**
   * Explains both directions of the path between two nodes.
   *
   * @param port the port to test if the destination is in another cluster, or null
   */
  ConnectivityExplanationReply explain(
      ViewAndPlan state,
      String from,
      String to,
      @Nullable PolicyPortEquivalenceClass port,
      QueryDeadline deadline) {
    var source = nodeResolver.remote(state, from);
    var destination = nodeResolver.remote(state, to);
    if (source != null && destination != null) {
      throw new QueryException(
          400,
          "neither %s nor %s is in this cluster: run the command in the cluster of one of them"
              .formatted(from, to));
    }
    if (source != null) {
      return explainRemote(state, nodeResolver.node(state, to), source, true, port, deadline);
    }
    if (destination != null) {
      return explainRemote(
          state, nodeResolver.node(state, from), destination, false, port, deadline);
    }
    var one = nodeResolver.node(state, from);
    var other = nodeResolver.node(state, to);
    if (one.equals(other)) {
      throw new QueryException(
          400,
          "%s and %s are on the same node, so their traffic needs no tunnel".formatted(from, to));
    }
    var forward = queryDirection(state, one, other);
    var reverse = queryDirection(state, other, one);
    var echoResult = pings.check(state, one, other);
    var reported =
        List.of(
            awaitExplanation(state, one, other, forward, deadline),
            awaitExplanation(state, other, one, reverse, deadline));
    var self = state.self();
    // Wait only briefly for the echo if there is no tunnel or if the node that would send it is
    // unresponsive.
    if (reported.stream().anyMatch(PathExplanation::lacksTunnel)
        || (reported.getFirst().problem() != null
            && !other.equals(self)
            && deadline.pending().isEmpty())) {
      echoResult
          .completeOnTimeout(
              Optional.empty(),
              Math.min(SHORT_ECHO_TIMEOUT.toNanos(), deadline.nanosLeft()),
              TimeUnit.NANOSECONDS)
          .join();
    }
    var isolation =
        isCloud(state, self)
            ? DeniedTrafficExplainer.of(state.view(), one, other)
            : Optional.<CheckResult>empty();
    var known = PathExplanation.withIsolation(reported, isolation);
    var echo = deadline.await("the echo reply", echoResult);
    var directions =
        echo.map(passes -> PathExplanation.withEchoResult(known, passes))
            .orElseGet(() -> known.stream().map(PathExplanation::unconfirmed).toList());
    if (echo.flatMap(passes -> passes).orElse(false)) {
      directions =
          List.of(
              checkPod(state, directions.getFirst(), one, to, deadline),
              checkPod(state, directions.getLast(), other, from, deadline));
    }
    return body(
        List.of(name(state, one), name(state, other)),
        List.of(one.toString(), other.toString()),
        directions,
        deadline);
  }

  /**
   * Explains the path between a node and pods in another cluster. The nodes of that cluster cannot
   * be queried, so only an echo reply verifies their part of the path.
   *
   * @param inbound whether the user named the remote pods first
   */
  private ConnectivityExplanationReply explainRemote(
      ViewAndPlan state,
      RecordSubjectId node,
      RemoteClusterDestination target,
      boolean inbound,
      @Nullable PolicyPortEquivalenceClass port,
      QueryDeadline deadline) {
    var name = name(state, node);
    var outbound = queryRemotePath(state, node, target, deadline);
    var links = new ArrayList<>(outbound.links());
    var returning = new ArrayList<CheckResult>();
    if (outbound.problem() == null
        && links.stream().noneMatch(link -> link.state() == CheckOutcome.FAILED)) {
      // The policies of a remote client may drop pings, but never those to its node's probe
      // pod.
      var pinged =
          inbound && port != null
              ? new RemoteClusterDestination(target.text(), target.cluster(), target.member(), null)
              : target;
      var echo =
          port == null || inbound || target.address() == null
              ? checkRemoteEcho(state, node, pinged, deadline)
              : checkRemotePort(state, node, target.cluster(), target.address(), port, deadline);
      links.add(echo);
      if (echo.state() == CheckOutcome.OK) {
        returning.add(
            new CheckResult(
                Requirement.PROBES, CheckOutcome.OK, "the reply arrived", List.of(), ""));
      }
    }
    var directions =
        List.of(
            new PathExplanation(name, target.name(), links, outbound.problem()),
            new PathExplanation(target.name(), name, returning, null));
    var names = List.of(name, target.name());
    var subjects = List.of(node.toString(), target.name());
    return inbound
        ? body(names.reversed(), subjects.reversed(), directions.reversed(), deadline)
        : body(names, subjects, directions, deadline);
  }

  /** Returns the node's own explanation, unless the records already show a failure. */
  private PathExplanation queryRemotePath(
      ViewAndPlan state,
      RecordSubjectId node,
      RemoteClusterDestination target,
      QueryDeadline deadline) {
    var self = state.self();
    if (node.equals(self)) {
      return explainLocally(state, target.text());
    }
    var name = name(state, node);
    if (!isCloud(state, self)) {
      return new PathExplanation(
          name,
          target.name(),
          List.of(),
          name + " only accepts this query from cloud nodes: run the command on a cloud node");
    }
    var records = RemoteConnectivityExplainer.checkRecords(state.view(), node, target);
    if (records.getLast().state() == CheckOutcome.FAILED) {
      return new PathExplanation(name, target.name(), records, null);
    }
    Function<String, PathExplanation> noResponse =
        reason -> new PathExplanation(name, target.name(), records, name + " " + reason);
    var reply =
        remoteNodes.query(
            state,
            node,
            new PeerDiagnosticsRequest.Path(target.text()),
            PathExplanation.class,
            reported -> new PathExplanation(name, target.name(), reported.links(), null),
            noResponse);
    return deadline.await(name, reply).orElseGet(() -> noResponse.apply("has not responded yet"));
  }

  private CheckResult checkRemoteEcho(
      ViewAndPlan state,
      RecordSubjectId node,
      RemoteClusterDestination target,
      QueryDeadline deadline) {
    var address = target.echoAddress(state.view().clusterSet(), grant(state, node).podCidrs());
    if (address == null) {
      return new CheckResult(
          Requirement.PROBES,
          CheckOutcome.UNKNOWN,
          "no ping was sent between the pods",
          List.of(),
          "to test the whole path, name a node with pods and the address of a remote pod");
    }
    var answered =
        deadline
            .await("the echo reply", pings.check(state, node, address))
            .flatMap(result -> result);
    if (answered.isEmpty()) {
      return new CheckResult(
          Requirement.PROBES,
          CheckOutcome.UNKNOWN,
          "the ping to %s has no result yet".formatted(address),
          List.of(),
          "");
    }
    return answered.get()
        ? new CheckResult(
            Requirement.PROBES, CheckOutcome.OK, address + " answers pings", List.of(), "")
        : new CheckResult(
            Requirement.PROBES,
            CheckOutcome.FAILED,
            address + " does not answer pings",
            List.of(),
            "%s; use --port if the network policies of cluster %s drop pings"
                .formatted(hostCheckFix(state, node), target.cluster()));
  }

  /** Tests a port instead of ping, because the other cluster's policies may allow only the port. */
  private CheckResult checkRemotePort(
      ViewAndPlan state,
      RecordSubjectId node,
      String cluster,
      IpAddress address,
      PolicyPortEquivalenceClass port,
      QueryDeadline deadline) {
    boolean tcp = port.protocol() == TransportProtocol.TCP;
    var result =
        tcp || port.protocol() == TransportProtocol.UDP
            ? deadline
                .await(
                    "the port test",
                    pings.test(
                        state,
                        node,
                        new PeerDiagnosticsRequest.Connect(address, tcp, port.first())))
                .flatMap(each -> each)
                .orElse(null)
            : null;
    var tested = "port %s of %s".formatted(port, address);
    if (result == null) {
      return new CheckResult(
          Requirement.PROBES, CheckOutcome.UNKNOWN, tested + " was not tested", List.of(), "");
    }
    var sources = grant(state, node).podCidrs();
    return switch (result) {
      case ANSWERED ->
          new CheckResult(Requirement.PROBES, CheckOutcome.OK, tested + " answers", List.of(), "");
      case REFUSED ->
          new CheckResult(
              Requirement.PROBES,
              CheckOutcome.FAILED,
              tested + " refuses connections",
              List.of(),
              "check that the pod listens on that port");
      // A UDP server need not answer an arbitrary datagram.
      case NO_REPLY ->
          new CheckResult(
              Requirement.PROBES,
              tcp ? CheckOutcome.FAILED : CheckOutcome.UNKNOWN,
              "%s does not answer a test from the pod network of %s"
                  .formatted(tested, name(state, node)),
              List.of(),
              "check that the pod is running, and that the network policies of cluster %s allow all of %s, in the form in which that cluster sees it; %s"
                  .formatted(cluster, sources, hostCheckFix(state, node)));
    };
  }

  /** Returns the advice for a blocked path. The host checks find only outbound blocks. */
  private static String hostCheckFix(ViewAndPlan state, RecordSubjectId node) {
    return "run 'selvedge doctor' in both clusters; if it finds nothing, look for a firewall on %s and on the remote node that drops packets to or from the other cluster"
        .formatted(name(state, node));
  }

  ConnectivityExplanationReply body(
      List<String> names,
      List<String> subjects,
      List<PathExplanation> directions,
      QueryDeadline deadline) {
    return new ConnectivityExplanationReply(
        names.getFirst(),
        names.getLast(),
        subjects,
        PathExplanation.broken(directions),
        directions,
        deadline.pending(),
        null,
        null,
        CommunitySelectorExplainer.explain(statusRegistry.intent(), names));
  }

  /**
   * Waits for the source node's explanation of its path to the destination. If the source node does
   * not respond and this is a cloud node, the explanation is derived from the records instead.
   */
  private static PathExplanation awaitExplanation(
      ViewAndPlan state,
      RecordSubjectId from,
      RecordSubjectId to,
      CompletionStage<PathExplanation> pending,
      QueryDeadline deadline) {
    var name = name(state, from);
    var reported =
        deadline
            .await(name, pending)
            .orElseGet(() ->
                new PathExplanation(
                    name, name(state, to), List.of(), name + " has not responded yet"));
    return reported.problem() != null && isCloud(state, state.self())
        ? new PathExplanation(
            name,
            reported.to(),
            ConnectivityExplainer.checkRecords(state.view(), from, to),
            reported.problem())
        : reported;
  }

  /**
   * Also pings the destination pod if the user named one, because that pod may be unresponsive
   * although its node's probe pod responds.
   */
  private PathExplanation checkPod(
      ViewAndPlan state,
      PathExplanation direction,
      RecordSubjectId from,
      String named,
      QueryDeadline deadline) {
    var pod = ConnectivityExplainer.address(named);
    if (pod == null || state.view().nodeAt(pod) != null) {
      return direction;
    }
    return deadline
        .await(named, pings.check(state, from, pod))
        .map(answers -> answers.orElse(true) ? direction : direction.withUnresponsivePod(pod))
        .orElseGet(direction::unconfirmed);
  }

  private CompletionStage<PathExplanation> queryDirection(
      ViewAndPlan state, RecordSubjectId from, RecordSubjectId to) {
    var self = state.self();
    if (from.equals(self)) {
      return CompletableFuture.completedStage(explainLocally(state, to.toString()));
    }
    var fromName = name(state, from);
    var toName = name(state, to);
    var destination = grant(state, to);
    // An edge node knows the other cloud nodes only as destinations behind its connector, so
    // query the path to the connector.
    var target =
        grant(state, from).isEdge()
                && !destination.isEdge()
                && !destination.isConnector()
                && isCloud(state, self)
            ? ConnectorRanker.forReaching(from, state.view()).stream().findFirst().orElse(to)
            : to;
    Function<String, PathExplanation> noResponse =
        reason -> new PathExplanation(fromName, toName, List.of(), fromName + " " + reason);
    return !to.equals(self) && !isCloud(state, self)
        ? CompletableFuture.completedStage(
            noResponse.apply(
                "only accepts this query from cloud nodes: run the command" + " on a cloud node"))
        : remoteNodes.query(
            state,
            from,
            new PeerDiagnosticsRequest.Path(target.toString()),
            PathExplanation.class,
            reported -> new PathExplanation(fromName, toName, reported.links(), null),
            noResponse);
  }

  PathExplanation explainLocally(ViewAndPlan before, String to) {
    var state = pings.connectPeer(before, to);
    var now =
        new ConnectivityExplainerInputs(
            state.view(),
            state.plan(),
            statusRegistry.paths().peers(),
            statusRegistry.tunnels().health(),
            statusRegistry.problems().faults(),
            MonotonicClock.nowMillis());
    var remote = state.ownGrant() == null ? null : RemoteClusterDestination.parse(state.view(), to);
    return PathExplanation.of(
        remote == null
            ? ConnectivityExplainer.explain(now, to)
            : RemoteConnectivityExplainer.explain(now, statusRegistry.clusters().paths(), remote));
  }
}
