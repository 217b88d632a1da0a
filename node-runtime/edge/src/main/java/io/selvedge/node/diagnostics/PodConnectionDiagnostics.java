// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.node.diagnostics.DiagnosticsService.grant;
import static io.selvedge.node.diagnostics.DiagnosticsService.isCloud;
import static io.selvedge.node.diagnostics.DiagnosticsService.name;

import io.selvedge.explain.ConnectivityExplainer;
import io.selvedge.explain.PortSpan;
import io.selvedge.model.CloudNetwork;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.Subject;
import io.selvedge.model.TransportProtocol;
import io.selvedge.node.diagnostics.ConnectionEndLocator.Located;
import io.selvedge.node.diagnostics.DiagnosticsService.QueryException;
import io.selvedge.node.diagnostics.PolicyCheck.Outcome;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.StatusRegistry.ViewAndPlan;
import io.selvedge.plan.ConnectorRanker;
import io.selvedge.plan.policy.PolicyConnection.End;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Explains a connection: the path between the nodes of its ends, and the decision of the network
 * policies at each end. Each decision comes from the node that enforces it. Thread-safe.
 */
record PodConnectionDiagnostics(
        StatusRegistry statusRegistry,
        RemoteNodeClient remoteNodes,
        NodeNameResolver nodeResolver,
        NodePairDiagnostics pairs) {
    /** A check that was started, with the result to report if its node responds too late. */
    private record PendingCheck(
            Direction direction,
            String node,
            CompletionStage<PolicyCheck> result,
            PolicyCheck late) {}

    /** Returns the explanation in the format of {@code explain.schema.json}. */
    Map<String, @Nullable Object> explain(
            ViewAndPlan state, String from, String to, QueryDeadline deadline) {
        var target = parse(to);
        if (!parse(from).port().isEmpty()) {
            throw new QueryException(
                    400, "the client %s has a port: give only the server's port".formatted(from));
        }
        boolean allPorts = target.port().isEmpty();
        boolean named =
                ConnectionEndLocator.isPodName(state, from)
                        || ConnectionEndLocator.isPodName(state, target.server());
        var snapshot = statusRegistry.policyState().policies().snapshot();
        if (allPorts
                && !named
                && (snapshot == null
                        || snapshot.policies().isEmpty()
                        || (ConnectivityExplainer.address(from) == null
                                && ConnectivityExplainer.address(to) == null))) {
            return pairs.explain(state, from, to, deadline);
        }
        var local = new LocalPolicyExplainer(state, statusRegistry.policyState());
        var locator =
                new ConnectionEndLocator(statusRegistry, state, nodeResolver, local.resolver());
        var client = locator.locate(from);
        var server = locator.locate(target.server());
        if (allPorts && named) {
            throw new QueryException(
                    400,
                    "the server's port is missing: add --port, as in --port 80 or --port 53/udp");
        }
        var addresses = addresses(client, server);
        if (allPorts && (addresses.isEmpty() || (client.pod() == null && server.pod() == null))) {
            return pairs.explain(state, from, to, deadline);
        }
        if (addresses.isEmpty()) {
            throw new QueryException(
                    400,
                    "%s and %s have no known addresses of the same IP family: give the addresses of two pods"
                            .formatted(client.name(), server.name()));
        }
        var port = allPorts ? null : port(target, server);
        var pending = new ArrayList<PendingCheck>();
        for (var direction : List.of(Direction.EGRESS, Direction.INGRESS)) {
            var own = direction == Direction.EGRESS ? client : server;
            if (own.pod() != null) {
                var request =
                        new PeerRequest.Policy(
                                direction, addresses.getFirst(), addresses.getLast(), port);
                var expected =
                        local.evaluate(
                                request,
                                own.node(),
                                new End(client.pod(), request.client()),
                                new End(server.pod(), request.server()));
                pending.add(start(state, local, locator.cloud(), own, request, expected));
            }
        }
        var body =
                new LinkedHashMap<String, @Nullable Object>(
                        path(
                                state,
                                pathEnd(state, local, client, addresses.getFirst()),
                                pathEnd(state, local, server, addresses.getLast()),
                                List.of(client, server),
                                deadline));
        var verdict = Outcome.ALLOWED;
        var checks = new ArrayList<Map<String, @Nullable Object>>();
        for (var each : pending) {
            var check = deadline.await(each.node(), each.result()).orElse(each.late());
            checks.add(check.fields(each.direction(), each.node()));
            if (check.state().blocks()) {
                verdict = Outcome.DENIED;
                body.putIfAbsent("broken", brokenLink(client, server, check));
            } else if (check.state() != Outcome.UNENFORCED
                    && check.state().compareTo(verdict) > 0) {
                verdict = check.state();
            }
        }
        var policy = new LinkedHashMap<String, Object>();
        policy.put("client", client.name());
        policy.put("server", server.name());
        policy.put("port", Objects.toString(port, ""));
        policy.put("verdict", verdict.toString());
        policy.put("checks", checks);
        body.put("policy", policy);
        body.put("pending", deadline.pending());
        return body;
    }

    private static ConnectionTarget parse(String text) {
        try {
            return ConnectionTarget.parse(text);
        } catch (IllegalArgumentException invalid) {
            throw new QueryException(400, String.valueOf(invalid.getMessage()));
        }
    }

    /** Returns an address of the client and of the server in one IP family, or an empty list. */
    private static List<IpAddress> addresses(Located client, Located server) {
        for (var source : client.addresses()) {
            for (var destination : server.addresses()) {
                if (source.isV6() == destination.isV6()) {
                    return List.of(source, destination);
                }
            }
        }
        return List.of();
    }

    private static PortSpan port(ConnectionTarget target, Located server) {
        if (!target.hasNamedPort()) {
            int number = Integer.parseInt(target.port());
            return new PortSpan(
                    Objects.requireNonNullElse(target.protocol(), TransportProtocol.TCP),
                    number,
                    number);
        }
        return Optional.ofNullable(server.pod()).map(pod -> pod.ports()).orElse(List.of()).stream()
                .filter(port -> port.name().equals(target.port()))
                .filter(port -> target.protocol() == null || target.protocol() == port.protocol())
                .map(port -> new PortSpan(port.protocol(), port.port(), port.port()))
                .findFirst()
                .orElseThrow(() ->
                        new QueryException(
                                404,
                                "%s has no known container port named '%s'%s: give the port's number"
                                        .formatted(
                                                server.name(),
                                                target.port(),
                                                target.protocol() == null
                                                        ? ""
                                                        : " for " + target.protocol())));
    }

    /** Starts the check of one end. */
    private PendingCheck start(
            ViewAndPlan state,
            LocalPolicyExplainer local,
            CloudNetwork cloud,
            Located end,
            PeerRequest.Policy request,
            PolicyCheck expected) {
        var node = end.node();
        var self = state.plan().self();
        var name = node == null ? "a cloud node" : name(state, node);
        PolicyCheck result;
        if (node == null
                ? cloud.cni() != CloudNetwork.Cni.SELVEDGE
                : cloud.usesForeignCni(grant(state, node))) {
            result = foreignCheck(cloud.cni(), end, expected);
        } else if (self.equals(node)) {
            result = local.explain(request);
        } else if (node == null
                || !(isCloud(state, self) || request.concerns(grant(state, self)))) {
            result =
                    expected.asExpected(
                            Outcome.UNKNOWN,
                            "this node cannot query the pod's node about this connection",
                            "run the command on a cloud node");
        } else {
            return new PendingCheck(
                    request.direction(),
                    name,
                    query(state, node, request, expected),
                    expected.asExpected(Outcome.UNKNOWN, name + " has not responded yet", ""));
        }
        return new PendingCheck(
                request.direction(), name, CompletableFuture.completedStage(result), result);
    }

    private static PolicyCheck foreignCheck(
            CloudNetwork.Cni cni, Located end, PolicyCheck expected) {
        if (cni == CloudNetwork.Cni.FLANNEL) {
            return expected.asExpected(
                    Outcome.UNENFORCED,
                    "the pod uses Flannel, which enforces no network policies",
                    expected.state() == Outcome.ALLOWED ? "" : PolicyFindings.FLANNEL_FIX);
        }
        var reason = "Calico, not Selvedge, enforces the policies of this pod";
        return expected.ageSeconds() == null || end.pod() == null || end.pod().labels() == null
                ? new PolicyCheck(Outcome.UNENFORCED, reason, "")
                : expected.withMessage(
                        "%s (expected result: %s)".formatted(expected.message(), reason));
    }

    /**
     * Queries the node of a pod. An earlier version ignores the query, and is recognized by its
     * reply to a query that every version supports.
     */
    private CompletionStage<PolicyCheck> query(
            ViewAndPlan state, Subject node, PeerRequest.Policy request, PolicyCheck expected) {
        var name = name(state, node);
        var unanswered =
                remoteNodes.query(
                        state,
                        node,
                        new PeerRequest.Path(state.plan().self().toString()),
                        _ ->
                                expected.asExpected(
                                        Outcome.UNKNOWN,
                                        name
                                                + " responds only to other queries, so it probably runs an"
                                                + " older version that does not enforce network policies",
                                        "upgrade " + name),
                        reason ->
                                expected.asExpected(
                                        Outcome.UNKNOWN,
                                        name + " " + reason,
                                        "run the command on " + name));
        return remoteNodes
                .<CompletionStage<PolicyCheck>>query(
                        state,
                        node,
                        request,
                        reply -> CompletableFuture.completedStage(PolicyCheck.of(reply)),
                        _ -> unanswered)
                .thenCompose(result -> result);
    }

    /**
     * Returns the text by which {@link NodePairDiagnostics} finds an end, or null outside the
     * fabric. An address is pinged, so a pod that policies may isolate is replaced by its node.
     */
    private @Nullable String pathEnd(
            ViewAndPlan state, LocalPolicyExplainer local, Located end, IpAddress address) {
        var pod = end.pod();
        if (end.node() != null) {
            return pod == null || local.mayDropPings(pod)
                    ? end.node().toString()
                    : address.toString();
        }
        if (pod != null) {
            return ConnectorRanker.forReaching(state.plan().self(), state.view()).stream()
                    .findFirst()
                    .map(Subject::toString)
                    .orElse(null);
        }
        return nodeResolver.remote(state, address.toString()) == null ? null : address.toString();
    }

    private Map<String, @Nullable Object> path(
            ViewAndPlan state,
            @Nullable String from,
            @Nullable String to,
            List<Located> ends,
            QueryDeadline deadline) {
        if (from != null && to != null) {
            var node = ConnectivityExplainer.find(state.view(), from);
            if (node == null || !node.equals(ConnectivityExplainer.find(state.view(), to))) {
                return pairs.explain(state, from, to, deadline);
            }
        }
        var names =
                ends.stream()
                        .map(end -> end.node() == null ? end.name() : name(state, end.node()))
                        .toList();
        return NodePairDiagnostics.body(
                names,
                names,
                List.of(
                        new PathExplanation(names.getFirst(), names.getLast(), List.of(), null),
                        new PathExplanation(names.getLast(), names.getFirst(), List.of(), null)),
                deadline);
    }

    private static Map<String, Object> brokenLink(
            Located client, Located server, PolicyCheck check) {
        var link = new LinkedHashMap<String, Object>();
        link.put("from", client.name());
        link.put("to", server.name());
        link.put("link", "policy");
        link.put("state", "failed");
        link.put("message", check.message());
        link.put("records", List.of());
        link.put("fix", check.fix());
        return link;
    }
}
