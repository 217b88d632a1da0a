// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.node.diagnostics.DiagnosticsService.grant;
import static io.selvedge.node.diagnostics.DiagnosticsService.isCloud;
import static io.selvedge.node.diagnostics.DiagnosticsService.name;

import io.selvedge.explain.ConnectivityExplainer;
import io.selvedge.explain.ConnectivityExplanation.CheckOutcome;
import io.selvedge.explain.ConnectivityExplanation.Requirement;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.TransportProtocol;
import io.selvedge.node.diagnostics.ConnectionEndpointResolver.LocatedEnd;
import io.selvedge.node.diagnostics.ConnectivityExplanationReply.Backends;
import io.selvedge.node.diagnostics.ConnectivityExplanationReply.ConnectionEndDecision;
import io.selvedge.node.diagnostics.ConnectivityExplanationReply.FailedCheck;
import io.selvedge.node.diagnostics.ConnectivityExplanationReply.PolicyDecision;
import io.selvedge.node.diagnostics.PolicyCheckResult.Outcome;
import io.selvedge.node.diagnostics.ServiceEndpointsReply.PortEndpoints;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.NodeStatusRegistry.ViewAndPlan;
import io.selvedge.plan.ConnectorRanker;
import io.selvedge.plan.policy.PolicyEvaluatedFlow.End;
import io.selvedge.plan.policy.PolicyPortEquivalenceClass;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Explains a connection: the path between the nodes of its ends, and the decision of the network
 * policies at each end. Each decision comes from the node that enforces it. Thread-safe.
 */
record PodConnectionDiagnostics(
    NodeStatusRegistry statusRegistry,
    RemoteNodeClient remoteNodes,
    NodeNameResolver nodeResolver,
    NodePairDiagnostics pairs) {
  /**
   * The number of backends of a Service about which their nodes are queried. One node may receive
   * two queries for each backend, and it drops those above eight concurrent queries.
   */
  private static final int MAX_BACKENDS = 3;

  /** The query about one end of a connection, with the result that the local node expects. */
  private record ConnectionEndQuery(
      LocatedEnd end,
      PeerDiagnosticsRequest.Policy request,
      PolicyCheckResult expected,
      String note) {}

  /**
   * A connection between two ends.
   *
   * @param sender the end at which the path to the server starts
   * @param addresses the address of the sender and of the server
   * @param port null for all ports
   */
  private record Connection(
      LocatedEnd client,
      LocatedEnd sender,
      LocatedEnd server,
      List<IpAddress> addresses,
      @Nullable PolicyPortEquivalenceClass port,
      List<ConnectionEndQuery> queries) {
    boolean isExpectedToFail() {
      return queries.stream().anyMatch(query -> query.expected().state().blocks());
    }
  }

  /** A check that was started, with the result to report if its node responds too late. */
  private record PendingCheck(
      Direction direction,
      String node,
      CompletionStage<PolicyCheckResult> result,
      PolicyCheckResult late) {}

  ConnectivityExplanationReply explain(
      ViewAndPlan state, String from, String to, QueryDeadline deadline) {
    var pods = new PodNameResolver(statusRegistry, state);
    var given = parse(to);
    var target =
        new ConnectivityQueryDestination(
            pods.complete(given.server()), given.port(), given.protocol());
    return explain(state, pods.complete(from), target, deadline);
  }

  private ConnectivityExplanationReply explain(
      ViewAndPlan state, String from, ConnectivityQueryDestination target, QueryDeadline deadline) {
    var to = target.toString();
    if (!parse(from).port().isEmpty()) {
      throw new QueryException(
          400, "the client %s has a port: give only the server's port".formatted(from));
    }
    boolean allPorts = target.port().isEmpty();
    boolean named =
        ConnectionEndpointResolver.isPodName(state, from)
            || ConnectionEndpointResolver.isPodName(state, target.server());
    var snapshot = statusRegistry.policyState().policies().snapshot();
    if (allPorts
        && !named
        && !ConnectionEndpointResolver.isServiceAddress(state, target.server())
        && (snapshot == null
            || snapshot.policies().isEmpty()
            || (ConnectivityExplainer.address(from) == null
                && ConnectivityExplainer.address(to) == null))) {
      return pairs.explain(state, from, to, null, deadline);
    }
    var local = new LocalPolicyExplainer(state, statusRegistry.policyState());
    var locator =
        new ConnectionEndpointResolver(statusRegistry, state, nodeResolver, local.resolver());
    var client = locator.client(from);
    var service = ServiceBackendResolver.find(locator, client, target);
    if (service != null) {
      return explainService(state, local, locator, client, service, deadline);
    }
    var server = locator.locate(target.server());
    boolean sameFamily = !new ConnectionPolicyQuery(client, server, null, "").addresses().isEmpty();
    if (allPorts && !named && (!sameFamily || (client.pod() == null && server.pod() == null))) {
      return pairs.explain(state, from, to, null, deadline);
    }
    if (!sameFamily) {
      throw new QueryException(
          400,
          "%s and %s have no known addresses of the same IP family: give the addresses of two pods"
              .formatted(client.name(), server.name()));
    }
    var connection =
        connection(local, locator, client, server, allPorts ? null : port(target, server), null);
    var pending = start(state, local, locator, connection);
    var path = path(state, local, connection, deadline);
    return withPolicy(path, decide(connection, pending, deadline), null, deadline);
  }

  /**
   * Explains the connections to the backends of a Service, and the path to the first backend. The
   * backends that policies probably deny are checked first.
   */
  private ConnectivityExplanationReply explainService(
      ViewAndPlan state,
      LocalPolicyExplainer local,
      ConnectionEndpointResolver locator,
      LocatedEnd client,
      ServiceBackendResolver service,
      QueryDeadline deadline) {
    var nodePort = service.nodePort();
    var usable =
        service.usable(
            choices(
                state,
                nodePort == null ? client.node() : nodePort.server().node(),
                service.name(),
                deadline));
    var connections =
        usable.stream()
            .map(each ->
                connection(local, locator, client, each.server(), each.port(), service.nodePort()))
            .sorted(Comparator.comparing(each -> !each.isExpectedToFail()))
            .limit(MAX_BACKENDS)
            .toList();
    var pending = connections.stream().map(each -> start(state, local, locator, each)).toList();
    // The path is checked while the nodes respond, so that their timeouts do not add up.
    var path = path(state, local, connections.getFirst(), deadline);
    var results = new ArrayList<PolicyDecision>();
    for (int index = 0; index < connections.size(); index++) {
      results.add(decide(connections.get(index), pending.get(index), deadline));
    }
    var worst = Collections.max(results, Comparator.comparing(PolicyDecision::verdict));
    return withPolicy(
        path,
        worst,
        new Backends(service.name(), service.port().toString(), usable.size(), results),
        deadline);
  }

  /** Returns the endpoints that a node selects for a Service, or none if it cannot be queried. */
  private List<PortEndpoints> choices(
      ViewAndPlan state, @Nullable RecordSubjectId node, String service, QueryDeadline deadline) {
    var self = state.self();
    if (self.equals(node)) {
      return ServiceDiagnostics.local(statusRegistry, state.view(), name(state, self), service)
          .ports();
    }
    return node == null || !isCloud(state, self)
        ? List.of()
        : deadline
            .await(
                name(state, node),
                remoteNodes.query(
                    state,
                    node,
                    new PeerDiagnosticsRequest.Endpoints(service),
                    ServiceEndpointsReply.class,
                    ServiceEndpointsReply::ports,
                    _ -> List.<PortEndpoints>of()))
            .orElse(List.of());
  }

  private static Connection connection(
      LocalPolicyExplainer local,
      ConnectionEndpointResolver locator,
      LocatedEnd client,
      LocatedEnd server,
      @Nullable PolicyPortEquivalenceClass port,
      @Nullable ConnectionPolicyQuery nodePort) {
    var queries = new ArrayList<ConnectionEndQuery>();
    for (var direction : List.of(Direction.EGRESS, Direction.INGRESS)) {
      var own = direction == Direction.EGRESS ? client : server;
      if (own.pod() != null) {
        var flow =
            direction == Direction.EGRESS
                ? ConnectionPolicyQuery.egress(locator, client, server, port, nodePort)
                : ConnectionPolicyQuery.ingress(locator, client, server, port, nodePort);
        var addresses = flow.addresses();
        var request =
            new PeerDiagnosticsRequest.Policy(
                direction, addresses.getFirst(), addresses.getLast(), flow.port());
        var expected =
            local.evaluate(
                request,
                own.node(),
                new End(flow.client().pod(), request.client()),
                new End(flow.server().pod(), request.server()));
        queries.add(new ConnectionEndQuery(own, request, expected, flow.note()));
      }
    }
    // The tunnel that matters for a NodePort leads from its node to the backend.
    var entry = nodePort == null ? null : nodePort.server().node();
    var sender = entry == null ? client : locator.host(entry);
    return new Connection(
        client,
        sender,
        server,
        new ConnectionPolicyQuery(sender, server, port, "").addresses(),
        port,
        queries);
  }

  /** Waits for the checks of a connection and combines them. */
  private static PolicyDecision decide(
      Connection connection, List<PendingCheck> pending, QueryDeadline deadline) {
    var verdict = Outcome.ALLOWED;
    var checks = new ArrayList<ConnectionEndDecision>();
    for (int index = 0; index < pending.size(); index++) {
      var each = pending.get(index);
      var check =
          deadline
              .await(each.node(), each.result())
              .orElse(each.late())
              .withNote(connection.queries().get(index).note());
      checks.add(check.at(each.direction(), each.node()));
      if (check.state().blocks()) {
        verdict = Outcome.DENIED;
      } else if (check.state() != Outcome.UNENFORCED && check.state().compareTo(verdict) > 0) {
        verdict = check.state();
      }
    }
    return new PolicyDecision(
        connection.client().name(),
        connection.server().name(),
        Objects.toString(connection.port(), ""),
        verdict,
        checks);
  }

  private static ConnectivityExplanationReply withPolicy(
      ConnectivityExplanationReply path,
      PolicyDecision policy,
      @Nullable Backends service,
      QueryDeadline deadline) {
    var broken = path.broken();
    for (var check : policy.checks()) {
      if (broken == null && check.state().blocks()) {
        broken =
            new FailedCheck(
                policy.client(),
                policy.server(),
                Requirement.POLICY,
                CheckOutcome.FAILED,
                check.message(),
                List.of(),
                check.fix());
      }
    }
    return new ConnectivityExplanationReply(
        path.from(),
        path.to(),
        path.subjects(),
        broken,
        path.paths(),
        deadline.pending(),
        policy,
        service,
        path.selections());
  }

  private static ConnectivityQueryDestination parse(String text) {
    try {
      return ConnectivityQueryDestination.parse(text);
    } catch (IllegalArgumentException invalid) {
      throw new QueryException(400, String.valueOf(invalid.getMessage()));
    }
  }

  private static PolicyPortEquivalenceClass port(
      ConnectivityQueryDestination target, LocatedEnd server) {
    if (!target.hasNamedPort()) {
      int number = Integer.parseInt(target.port());
      return new PolicyPortEquivalenceClass(
          Objects.requireNonNullElse(target.protocol(), TransportProtocol.TCP), number, number);
    }
    return Optional.ofNullable(server.pod()).map(pod -> pod.ports()).orElse(List.of()).stream()
        .filter(port -> port.name().equals(target.port()))
        .filter(port -> target.protocol() == null || target.protocol() == port.protocol())
        .map(port -> new PolicyPortEquivalenceClass(port.protocol(), port.port(), port.port()))
        .findFirst()
        .orElseThrow(() ->
            new QueryException(
                404,
                "%s has no known container port named '%s'%s: give the port's number"
                    .formatted(
                        server.name(),
                        target.port(),
                        target.protocol() == null ? "" : " for " + target.protocol())));
  }

  private List<PendingCheck> start(
      ViewAndPlan state,
      LocalPolicyExplainer local,
      ConnectionEndpointResolver locator,
      Connection connection) {
    return connection.queries().stream().map(each -> start(state, local, locator, each)).toList();
  }

  /** Starts the check of one end. */
  private PendingCheck start(
      ViewAndPlan state,
      LocalPolicyExplainer local,
      ConnectionEndpointResolver locator,
      ConnectionEndQuery query) {
    var end = query.end();
    var request = query.request();
    var expected = query.expected();
    var node = end.node();
    var self = state.self();
    var name = node == null ? "a cloud node" : name(state, node);
    PolicyCheckResult result;
    if (locator.usesForeignCni(end)) {
      result = foreignCheck(locator.cloud().cni(), end, expected);
    } else if (self.equals(node)) {
      result = local.explain(request);
    } else if (node == null || !(isCloud(state, self) || request.concerns(grant(state, self)))) {
      result =
          expected.asExpected(
              Outcome.UNKNOWN,
              "this node cannot query the pod's node about this connection",
              "run the command on a cloud node");
    } else {
      return new PendingCheck(
          request.direction(),
          name,
          remoteNodes.query(
              state,
              node,
              request,
              PolicyCheckResult.class,
              reply -> reply,
              reason ->
                  expected.asExpected(
                      Outcome.UNKNOWN, name + " " + reason, "run the command on " + name)),
          expected.asExpected(Outcome.UNKNOWN, name + " has not responded yet", ""));
    }
    return new PendingCheck(
        request.direction(), name, CompletableFuture.completedStage(result), result);
  }

  private static PolicyCheckResult foreignCheck(
      CloudPodNetworkSettings.Cni cni, LocatedEnd end, PolicyCheckResult expected) {
    if (cni == CloudPodNetworkSettings.Cni.FLANNEL) {
      return expected.asExpected(
          Outcome.UNENFORCED,
          "the pod uses Flannel, which enforces no network policies",
          expected.state() == Outcome.ALLOWED ? "" : PolicyEnforcementGaps.FLANNEL_FIX);
    }
    var reason = "Calico, not Selvedge, enforces the policies of this pod";
    // Unknown labels are evaluated restrictively, so they leave only a denial uncertain.
    boolean labelsKnown = end.pod() != null && end.pod().labels() != null;
    return expected.state() == Outcome.ALLOWED || (labelsKnown && expected.ageSeconds() != null)
        ? expected.withMessage("%s (expected result: %s)".formatted(expected.message(), reason))
        : new PolicyCheckResult(
            Outcome.UNKNOWN,
            reason + ", and this node does not know the pod's labels or policies",
            "run the command on the cloud node that reads the manifests");
  }

  /**
   * Returns the text by which {@link NodePairDiagnostics} finds an end, or null outside the fabric.
   * An address is pinged, so a pod that policies may isolate is replaced by its node.
   */
  private @Nullable String pathEnd(
      ViewAndPlan state, LocalPolicyExplainer local, LocatedEnd end, IpAddress address) {
    var pod = end.pod();
    if (end.node() != null) {
      return pod == null || local.mayDropPings(pod) ? end.node().toString() : address.toString();
    }
    if (pod != null) {
      return ConnectorRanker.forReaching(state.self(), state.view()).stream()
          .findFirst()
          .map(RecordSubjectId::toString)
          .orElse(null);
    }
    return nodeResolver.remote(state, address.toString()) == null ? null : address.toString();
  }

  private ConnectivityExplanationReply path(
      ViewAndPlan state,
      LocalPolicyExplainer local,
      Connection connection,
      QueryDeadline deadline) {
    var from = pathEnd(state, local, connection.sender(), connection.addresses().getFirst());
    var to = pathEnd(state, local, connection.server(), connection.addresses().getLast());
    if (from != null && to != null) {
      var node = ConnectivityExplainer.find(state.view(), from);
      if (node == null || !node.equals(ConnectivityExplainer.find(state.view(), to))) {
        return pairs.explain(state, from, to, connection.port(), deadline);
      }
    }
    var names =
        Stream.of(connection.client(), connection.server())
            .map(end -> end.node() == null ? end.name() : name(state, end.node()))
            .toList();
    return pairs.body(
        names,
        names,
        List.of(
            new PathExplanation(names.getFirst(), names.getLast(), List.of(), null),
            new PathExplanation(names.getLast(), names.getFirst(), List.of(), null)),
        deadline);
  }
}
