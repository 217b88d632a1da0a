// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.driver.PortTester;
import io.selvedge.explain.ConnectivityExplainer;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.diagnostics.PeerDiagnosticsRequest.Echo;
import io.selvedge.node.status.NodeStatusRegistry.ViewAndPlan;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PathRttLossEstimator;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs pings from the pod network of one node to a pod of another node, delegating to the source
 * node if it is remote. Thread-safe.
 */
final class PingService {

  /** The least timeout of a port test, which allows for one SYN retransmission (RFC 6298). */
  private static final int PORT_TIMEOUT_MILLIS = 1_500;

  /** The maximum number of pings with which a check confirms that its first ping was lost. */
  private static final int MAX_REPEATS = 10;

  /** The time to wait for an unused peer. It is shorter than the timeout of a query. */
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

  private final RemoteNodeClient remoteNodes;
  private final DiagnosticsService.EchoSender pods;
  private final PortTester ports;
  private final NodeNameResolver nodeResolver;

  /**
   * The running connectivity checks. Identical concurrent requests share one check, because a node
   * only handles a few queries at a time.
   */
  private final Map<ReachabilityCheckKey, CompletableFuture<Optional<Boolean>>> runningChecks =
      new HashMap<>();

  private record ReachabilityCheckKey(RecordSubjectId from, IpAddress target) {}

  /** The reply to an {@link Echo}. A negative time means a lost request. */
  record EchoReply(List<Double> milliseconds) {}

  /** The reply to a {@link PeerDiagnosticsRequest.Connect}. */
  record PortTestReply(PortTester.Result result) {}

  PingService(
      RemoteNodeClient remoteNodes,
      DiagnosticsService.EchoSender pods,
      PortTester ports,
      NodeNameResolver nodeResolver) {
    this.remoteNodes = remoteNodes;
    this.pods = pods;
    this.ports = ports;
    this.nodeResolver = nodeResolver;
  }

  /** Runs a ping. */
  PingReply ping(ViewAndPlan state, String from, String to, int count) {
    var one = nodeResolver.node(state, from);
    var other = nodeResolver.node(state, to);
    var self = state.self();
    if (!one.equals(self) && !DiagnosticsService.isCloud(state, self)) {
      throw new QueryException(
          403,
          ("%s only accepts ping requests from cloud nodes: run the" + " command on a cloud node")
              .formatted(DiagnosticsService.name(state, one)));
    }
    var named = ConnectivityExplainer.address(to);
    var target = named == null ? target(state, one, other) : named;
    return new PingReply(
        DiagnosticsService.name(state, one),
        DiagnosticsService.name(state, other),
        target,
        sendPings(state, one, new Echo(target, count)));
  }

  /**
   * Checks whether packets currently pass between two nodes. The result is empty if the check
   * cannot be run.
   */
  CompletableFuture<Optional<Boolean>> check(
      ViewAndPlan state, RecordSubjectId one, RecordSubjectId other) {

    var self = state.self();
    var from = other.equals(self) ? other : one;
    return check(state, from, target(state, from, from.equals(one) ? other : one));
  }

  /**
   * Checks whether an address answers pings from the pod network of the given node. The result is
   * empty if the check cannot be run.
   */
  synchronized CompletableFuture<Optional<Boolean>> check(
      ViewAndPlan state, RecordSubjectId from, IpAddress target) {
    runningChecks.values().removeIf(CompletableFuture::isDone);
    Executor executor = work -> Thread.ofVirtual().name("look").start(work);
    return runningChecks
        .computeIfAbsent(
            new ReachabilityCheckKey(from, target),
            _ -> CompletableFuture.supplyAsync(() -> runCheck(state, from, target), executor))
        .copy();
  }

  private Optional<Boolean> runCheck(ViewAndPlan state, RecordSubjectId from, IpAddress target) {
    var self = state.self();
    if (!from.equals(self) && !DiagnosticsService.isCloud(state, self)) {
      return Optional.empty();
    }
    int attempts =
        Math.max(
            quality(state, target).attempts(),
            remoteNodes.statusRegistry().quality(DiagnosticsService.name(state, from)).attempts());
    for (var count : List.of(1, Math.clamp(attempts, 2, MAX_REPEATS))) {
      try {
        if (sendPings(state, from, new Echo(target, count)).stream().anyMatch(each -> each >= 0)) {
          return Optional.of(true);
        }
      } catch (QueryException notSent) {
        return Optional.empty();
      }
    }
    return Optional.of(false);
  }

  /** Sends echo requests from the local node. */
  EchoReply echo(ViewAndPlan state, Echo request) {
    var own = DiagnosticsService.grant(state, state.self());
    var address = request.to();
    if (ConnectivityExplainer.find(state.view(), address.toString()) == null
        && !address.isWithin(state.view().cloud().pods())
        && !address.isWithin(state.view().clusterSet().remoteCidrs())) {
      throw new QueryException(
          503,
          ("%s does not know a node or pod with the address %s: the two"
                  + " nodes share no Community")
              .formatted(own.name(), address));
    }
    connectPeer(state, address.toString());
    try {
      return new EchoReply(
          pods.echo(
              source(state, address),
              address,
              request.count(),
              quality(state, address).timeoutMillis()));
    } catch (IOException failed) {
      throw new QueryException(
          503, own.name() + " failed to send the pings: " + failed.getMessage());
    }
  }

  /** Connects a target that is an unused peer, waits briefly for it, and returns the new state. */
  ViewAndPlan connectPeer(ViewAndPlan state, String target) {
    var node = ConnectivityExplainer.find(state.view(), target);
    var peer = node == null ? null : state.plan().onDemand().peers().get(node);
    if (node == null || peer == null) {
      return state;
    }
    var status = remoteNodes.statusRegistry();
    var name = DiagnosticsService.name(state, node);
    Supplier<PathHealth> health =
        () -> {
          var known = status.tunnels().health().get(name);
          return known == null ? PathHealth.UNKNOWN : known.health();
        };
    long end =
        System.nanoTime() + (health.get() == PathHealth.UNKNOWN ? CONNECT_TIMEOUT.toNanos() : 0);
    status.connect(peer.pods().first().gateway());
    while (health.get() != PathHealth.HEALTHY && System.nanoTime() - end < 0) {
      LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
    }
    return Objects.requireNonNullElse(status.viewAndPlan(), state);
  }

  /** Returns the address of the host from which to test, or null to test from the probe pod. */
  private static @Nullable IpAddress source(ViewAndPlan state, IpAddress to) {
    var own = DiagnosticsService.grant(state, state.self());
    return own.podCidrs().isEmpty() || state.view().cloud().usesForeignCni(own)
        ? Cidr.gatewayFor(to, own.podCidrs()).orElse(own.fabricAddress())
        : null;
  }

  /** Tests a port from the pod network of a node. The result is empty if the test cannot be run. */
  CompletionStage<Optional<PortTester.Result>> test(
      ViewAndPlan state, RecordSubjectId from, PeerDiagnosticsRequest.Connect request) {
    return from.equals(state.self())
        ? CompletableFuture.supplyAsync(
                () -> Optional.of(connect(state, request).result()),
                work -> Thread.ofVirtual().name("port-test").start(work))
            .exceptionally(_ -> Optional.empty())
        : remoteNodes.query(
            state,
            from,
            request,
            PortTestReply.class,
            reply -> Optional.of(reply.result()),
            _ -> Optional.empty());
  }

  /** Tests a port of another cluster from the local node. */
  PortTestReply connect(ViewAndPlan state, PeerDiagnosticsRequest.Connect request) {
    var to = request.to();
    if (!to.isWithin(state.view().clusterSet().remoteCidrs())) {
      throw new QueryException(503, to + " is not in another cluster");
    }
    var path = quality(state, to);
    int timeout =
        (int)
            Math.min(PathRttLossEstimator.MAX_MILLIS, PORT_TIMEOUT_MILLIS + path.exchangeMillis());
    try {
      return new PortTestReply(
          ports.test(source(state, to), to, request.tcp(), request.port(), timeout));
    } catch (IOException failed) {
      throw new QueryException(503, String.valueOf(failed.getMessage()));
    }
  }

  /** Returns the quality of the path to the node that has an address, or else to the connector. */
  private PathQuality quality(ViewAndPlan state, IpAddress address) {
    var status = remoteNodes.statusRegistry();
    var node = ConnectivityExplainer.find(state.view(), address.toString());
    return node == null ? status.link() : status.quality(DiagnosticsService.name(state, node));
  }

  private List<Double> sendPings(ViewAndPlan state, RecordSubjectId from, Echo request) {
    var reply =
        from.equals(state.self())
            ? echo(state, request)
            : remoteNodes.await(state, from, request, EchoReply.class, "");
    return reply.milliseconds();
  }

  /**
   * Returns the address of the destination node's probe pod, or its fabric address if no probe
   * address is usable.
   */
  private static IpAddress target(ViewAndPlan state, RecordSubjectId from, RecordSubjectId to) {
    var destination = DiagnosticsService.grant(state, to);
    var sourceCidrs = DiagnosticsService.grant(state, from).podCidrs();
    return state.view().cloud().probeAddresses(destination).stream()
        .filter(probe -> sourceCidrs.stream().anyMatch(probe::hasFamilyOf))
        .findFirst()
        .orElse(destination.fabricAddress());
  }
}
