// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.driver.PortTester;
import io.selvedge.explain.ConnectivityExplainer;
import io.selvedge.json.Json;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Checks;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Explain;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Ping;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Queries;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Resolve;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Service;
import io.selvedge.node.diagnostics.PeerDiagnosticsRequest.Check;
import io.selvedge.node.diagnostics.PeerDiagnosticsRequest.Echo;
import io.selvedge.node.diagnostics.PeerDiagnosticsRequest.Endpoints;
import io.selvedge.node.diagnostics.PeerDiagnosticsRequest.FlightRecord;
import io.selvedge.node.diagnostics.PeerDiagnosticsRequest.Lookup;
import io.selvedge.node.diagnostics.PeerDiagnosticsRequest.Path;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.NodeStatusRegistry.ViewAndPlan;
import io.selvedge.node.status.RolloutReport;
import io.selvedge.paths.PeerPath;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Answers diagnostic queries that need information from several nodes, such as {@code why-not},
 * {@code doctor} and {@code ping}, by querying each node involved.
 *
 * <p>Thread-safe. Calls block for at most a few seconds.
 */
public final class DiagnosticsService {

  private final NodeStatusRegistry statusRegistry;
  private final RemoteNodeClient remoteNodes;
  private final PingService pings;
  private final NodeStatisticsCollector statistics;
  private final NodePairDiagnostics pairs;
  private final PodConnectionDiagnostics connections;
  private final HealthInputsCollector health;
  private final NodeQueryRouter queryRouter;
  private final SupportBundleTransfer bundles = new SupportBundleTransfer();

  /**
   * Creates the diagnostics service for the local node.
   *
   * @param absenceReason returns the reason why the named node is not currently part of the fabric,
   *     or empty if no reason is known
   * @param problems returns a problem for each part of the desired state that the authority did not
   *     accept
   * @param kubelets returns whether Kubernetes reaches each node, by name; empty without Kubernetes
   */
  public DiagnosticsService(
      NodeStatusRegistry statusRegistry,
      QueryTransport remoteNodes,
      EchoSender echoSender,
      PortTester portTester,
      Function<String, Optional<String>> absenceReason,
      Supplier<List<Problem>> problems,
      Supplier<Map<String, Boolean>> kubelets) {
    var nodeResolver = new NodeNameResolver(absenceReason);
    this.statusRegistry = statusRegistry;
    this.statistics = new NodeStatisticsCollector(statusRegistry);
    this.remoteNodes = new RemoteNodeClient(statusRegistry, remoteNodes);
    this.health =
        new HealthInputsCollector(statusRegistry, this.remoteNodes, statistics, problems, kubelets);
    this.queryRouter = new NodeQueryRouter(statusRegistry, this.remoteNodes, nodeResolver);
    this.pings = new PingService(this.remoteNodes, echoSender, portTester, nodeResolver);
    this.pairs = new NodePairDiagnostics(statusRegistry, this.remoteNodes, pings, nodeResolver);
    this.connections =
        new PodConnectionDiagnostics(statusRegistry, this.remoteNodes, nodeResolver, pairs);
  }

  /** Sets the task that sends the audit log's current inputs as a request for the health. */
  public void setAuditReader(Runnable reader) {
    health.setAuditReader(reader);
  }

  public NodeStatisticsCollector statistics() {
    return statistics;
  }

  /** The transport for queries to other nodes, which answer them with {@link #answerRemote}. */
  @FunctionalInterface
  public interface QueryTransport {
    /**
     * Sends a query to one node.
     *
     * @param node the node's fabric address
     * @return the response; fails on timeout, or with an {@link IllegalStateException} if the query
     *     could not be sent
     */
    CompletionStage<String> query(IpAddress node, String query, Duration timeout);
  }

  /**
   * Sends ICMP echo requests from a pod's network, like {@link io.selvedge.driver.ip.PodPinger}.
   */
  @FunctionalInterface
  public interface EchoSender {
    List<Double> echo(@Nullable IpAddress source, IpAddress to, int count, int timeoutMillis)
        throws IOException;
  }

  /**
   * Answers a request URI from the node's socket with JSON, or returns null if it is not a
   * diagnostic request.
   */
  public @Nullable String answer(String uri) {
    // Bundles contain logs and settings, so only the node's socket serves them, and not the
    // API.
    if (uri.startsWith("/v1/bundle?")
        && PeerDiagnosticsRequest.parse(uri) instanceof PeerDiagnosticsRequest.Bundle bundle) {
      try {
        return Json.write(
            ApiResponse.ok(
                queryRouter.queryNode(
                    state(),
                    bundle.node(),
                    bundle,
                    SupportBundleTransfer.Part.class,
                    () -> bundles.answer(bundle, statusRegistry.supportBundle()))));
      } catch (QueryException problem) {
        return Json.write(ApiResponse.problem(problem.status(), problem.getMessage()));
      }
    }
    DiagnosticsRequest request;
    try {
      request = DiagnosticsRequest.parse(RequestUri.parse(uri));
    } catch (IllegalArgumentException invalid) {
      return Json.write(ApiResponse.problem(400, invalid.getMessage()));
    }
    return request == null ? null : Json.write(answer(request));
  }

  /** Answers a request, and may block while other nodes are queried. */
  public ApiResponse answer(DiagnosticsRequest request) {
    try {
      var state = state();
      var pods = new PodNameResolver(statusRegistry, state);
      Object body =
          switch (request) {
            case Explain(var from, var to, var within) ->
                connections.explain(state, from, to, new QueryDeadline(within));
            case Checks each -> checks(state, each);
            case DiagnosticsRequest.Health each -> health.evaluate(state, each);

            case DiagnosticsRequest.Statistics() -> statistics.all(state.view());
            case DiagnosticsRequest.RefreshStatistics(var node) -> statistics.refresh(node);
            case DiagnosticsRequest.Pods() -> pods.list();
            case DiagnosticsRequest.ServiceImports() ->
                ServiceImportDiagnostics.list(statusRegistry.serviceState().inputs());
            case Service(var name, var from) -> queryRouter.service(state, name, from);
            case Resolve(var name, var type, var from) ->
                queryRouter.resolve(state, new Lookup(name, type), from);
            case Queries(var from) ->
                new DnsDiagnostics(statusRegistry, state.view()).queries(from);
            case Ping(var from, var to, var count) ->
                pings.ping(state, pods.nodeOf(from), pods.addressOf(to), count);
          };
      return ApiResponse.ok(body);
    } catch (QueryException problem) {
      return ApiResponse.problem(problem.status(), problem.getMessage());
    }
  }

  /**
   * Answers a query that another node sent through {@link QueryTransport}. Returns an empty string
   * if the sender is not allowed to send that query. May block while waiting for echo replies.
   */
  public String answerRemote(IpAddress sender, String query) {
    var state = statusRegistry.viewAndPlan();
    var senderNode = state == null ? null : state.view().nodeAt(sender);
    if (state == null || senderNode == null) {
      return "";
    }
    // An edge may query only its own tunnel to this node, and the connections of its own pods.
    // Its other queries are not even parsed.
    boolean allowed =
        isCloud(state, senderNode)
            || query.equals(new FlightRecord().line())
            || query.equals(new Path(senderNode.toString()).line())
            || (query.startsWith(PeerDiagnosticsRequest.Policy.PREFIX)
                && PeerDiagnosticsRequest.parse(query)
                    instanceof PeerDiagnosticsRequest.Policy policy
                && policy.concerns(grant(state, senderNode)));
    var request = allowed ? PeerDiagnosticsRequest.parse(query) : null;
    if (request == null) {
      return "";
    }
    try {
      return answerRemote(state, senderNode, request);
    } catch (QueryException failed) {
      return Json.write(Map.of("error", String.valueOf(failed.getMessage())));
    }
  }

  private String answerRemote(
      ViewAndPlan state, RecordSubjectId senderNode, PeerDiagnosticsRequest request) {
    var self = state.self();
    return switch (request) {
      case Path(var to) ->
          to.equals(self.toString()) ? "" : Json.write(pairs.explainLocally(state, to));
      case Check(var revision) ->
          Json.write(NodeObservation.local(statusRegistry, state, revision).shortened());
      case FlightRecord() ->
          TunnelFlightRecordWriter.answer(
              statusRegistry.flightRecorder().of(name(state, senderNode)));
      case Endpoints endpoints -> Json.write(queryRouter.serviceLocally(state, endpoints));
      case Lookup lookup -> Json.write(queryRouter.resolveLocally(state, lookup));
      case PeerDiagnosticsRequest.Bundle bundle ->
          Json.write(bundles.answer(bundle, statusRegistry.supportBundle()));
      case Echo echo -> Json.write(pings.echo(state, echo));
      case PeerDiagnosticsRequest.Connect connect -> Json.write(pings.connect(state, connect));
      case PeerDiagnosticsRequest.Policy policy ->
          Json.write(new LocalPolicyExplainer(state, statusRegistry.policyState()).explain(policy));
    };
  }

  /**
   * Fetches the events that a peer has recorded for its tunnel to this node (its flight record).
   * The result fails if the peer is unreachable.
   */
  public CompletionStage<String> fetchFlightRecord(String peer) {
    var state = statusRegistry.viewAndPlan();
    var path = statusRegistry.paths().peers().get(peer);
    var node = state == null ? null : ConnectivityExplainer.find(state.view(), peer);
    return state == null || node == null || path == null || path.state() != PeerPath.State.UP
        ? CompletableFuture.failedStage(new IllegalStateException("no path to " + peer + " is up"))
        : remoteNodes
            .transport()
            .query(
                grant(state, node).fabricAddress(),
                new FlightRecord().line(),
                Duration.ofSeconds(4));
  }

  private FabricHealth checks(ViewAndPlan state, Checks request) {
    var only = request.node();
    var selected =
        (only == null ? List.<NodeGrant>of() : select(state, visibleNodes(state), only))
            .stream().map(NodeGrant::name).collect(Collectors.toSet());
    var named = new HashSet<>(selected);
    Stream.of(Objects.toString(request.query(), "").split(",", -1))
        .limit(HealthInputsCollector.MAX_QUERIED_EDGES)
        .forEach(named::add);
    // A node could never recover if the operator read its own verdict back.
    var rollout = request.query() == null ? statusRegistry.rollout() : RolloutReport.NONE;
    var result = health.check(state, new QueryDeadline(request.within()), named, rollout);
    return selected.isEmpty() ? result : result.only(selected);
  }

  /** Returns the node with the given name, or else the nodes of the site with that name. */
  private List<NodeGrant> select(
      ViewAndPlan state, Collection<RecordSubjectId> visible, String name) {
    var site =
        visible.stream()
            .map(node -> grant(state, node))
            .filter(node -> node.site().equals(name))
            .toList();
    if (!site.isEmpty() && ConnectivityExplainer.find(state.view(), name) == null) {
      return site;
    }
    var node = queryRouter.nodeResolver().node(state, name);
    if (!visible.contains(node)) {
      throw new QueryException(
          403, "an edge can check only itself: run the command on a cloud node");
    }
    return List.of(grant(state, node));
  }

  /** Returns all nodes on a cloud node, and otherwise only the local node. */
  static Collection<RecordSubjectId> visibleNodes(ViewAndPlan state) {
    var self = state.self();
    return isCloud(state, self) ? state.view().grants().keySet() : List.of(self);
  }

  private ViewAndPlan state() {
    var state = statusRegistry.viewAndPlan();
    if (state == null || state.ownGrant() == null) {
      var grantFault = statusRegistry.problems().faults().get(NodeStatusRegistry.GRANT_FAULT);
      throw new QueryException(
          503,
          grantFault == null
              ? "this node has not received the fabric's configuration yet: try" + " again shortly"
              : grantFault);
    }
    return state;
  }

  static boolean isCloud(ViewAndPlan state, RecordSubjectId node) {
    var grant = state.view().nodeGrant(node);
    return grant != null && grant.roles().contains(NodeRole.CLOUD);
  }

  static String name(ViewAndPlan state, RecordSubjectId node) {
    return grant(state, node).name();
  }

  static NodeGrant grant(ViewAndPlan state, RecordSubjectId node) {
    return Objects.requireNonNull(state.view().nodeGrant(node));
  }
}
