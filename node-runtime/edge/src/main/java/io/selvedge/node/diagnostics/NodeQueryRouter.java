// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.dns.message.DomainName;
import io.selvedge.node.diagnostics.DiagnosticsService.QueryException;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.StatusRegistry.ViewAndPlan;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs service and DNS diagnostic queries on the node that the user selects, which is either the
 * local node or a remote node. Thread-safe.
 */
record NodeQueryRouter(
        StatusRegistry statusRegistry,
        RemoteNodeClient remoteNodes,
        NodeNameResolver nodeResolver) {
    /**
     * Returns a node's endpoint selection for a service, in the format of {@code
     * service.schema.json}. The local node is used unless {@code from} names another node or a pod.
     */
    Map<String, @Nullable Object> service(ViewAndPlan state, String text, @Nullable String from) {
        var service = ServiceDiagnostics.findService(statusRegistry.serviceState(), text);
        var body = new LinkedHashMap<String, @Nullable Object>();
        body.put("service", service);
        body.putAll(
                queryNode(
                        state,
                        from,
                        new PeerRequest.Endpoints(service),
                        () -> ServiceDiagnostics.local(statusRegistry, state.view(), service),
                        ServiceDiagnostics::of));
        return body;
    }

    /**
     * Resolves a name on a node, in the format of {@code resolve.schema.json}. The local node is
     * used unless {@code from} names another node or a pod.
     */
    Map<String, @Nullable Object> resolve(
            ViewAndPlan state, String name, String type, @Nullable String from) {
        var _ = DnsDiagnostics.searchQuestions(name, type, DomainName.ROOT);
        return queryNode(
                state,
                from,
                new PeerRequest.Lookup(name, type),
                () -> new DnsDiagnostics(statusRegistry, state.view()).resolve(name, type),
                DnsDiagnostics::of);
    }

    Map<String, @Nullable Object> resolveLocally(ViewAndPlan state, String name, String type) {
        try {
            return new DnsDiagnostics(statusRegistry, state.view()).resolve(name, type);
        } catch (QueryException problem) {
            return Map.of("problem", String.valueOf(problem.getMessage()));
        }
    }

    /**
     * Runs a query on the local node, or on the node that {@code from} names directly or through
     * one of its pods. The result includes that node's name.
     */
    private Map<String, @Nullable Object> queryNode(
            ViewAndPlan state,
            @Nullable String from,
            PeerRequest query,
            Supplier<Map<String, @Nullable Object>> local,
            Function<UntrustedReply, Map<String, @Nullable Object>> parser) {
        var self = state.plan().self();
        var pods = new PodDirectory(statusRegistry, state);
        var node = from == null ? self : nodeResolver.node(state, pods.nodeOf(from));
        var name = DiagnosticsService.name(state, node);
        if (!node.equals(self) && !DiagnosticsService.isCloud(state, self)) {
            throw new QueryException(
                    403,
                    name
                            + " only accepts this query from cloud nodes: run the command on a cloud"
                            + " node, or on that node itself");
        }
        var body = new LinkedHashMap<String, @Nullable Object>();
        body.put("from", name);
        body.putAll(
                node.equals(self)
                        ? local.get()
                        : remoteNodes
                                .query(
                                        state,
                                        node,
                                        query,
                                        parser,
                                        reason ->
                                                Map.<String, @Nullable Object>of(
                                                        "problem",
                                                        reason
                                                                + "; the command still works on that node's own host"))
                                .toCompletableFuture()
                                .join());
        if (body.get("problem") instanceof String reason) {
            throw new QueryException(503, name + " " + reason);
        }
        return body;
    }
}
