// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.dns.message.DomainName;
import io.selvedge.explain.Explainer;
import io.selvedge.node.diagnostics.DiagnosticsService.Problem;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.StatusRegistry.Decided;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs service and DNS diagnostic queries on the node that the user selects, which is either the local node or a remote node. Thread-safe.
 */
record NodeQueryRouter(StatusRegistry board, RemoteNodeClient others, NodeNameResolver meant) {
    /**
     * Returns a node's endpoint selection for a service, in the format of {@code service.schema.json}. The local node is used unless {@code from} names another node or a pod.
     */
    Map<String, @Nullable Object> service(Decided decided, String text, @Nullable String from) {
        var service = ServiceDiagnostics.meant(board.serving().services(), text);
        var body = new LinkedHashMap<String, @Nullable Object>();
        body.put("service", service);
        body.putAll(
                account(
                        decided,
                        from,
                        new PeerRequest.Endpoints(service),
                        () -> ServiceDiagnostics.own(board, decided.view(), service),
                        ServiceDiagnostics::of));
        return body;
    }

    /**
     * Resolves a name on a node, in the format of {@code resolve.schema.json}. The local node is used unless {@code from} names another node or a pod.
     */
    Map<String, @Nullable Object> resolve(
            Decided decided, String name, String type, @Nullable String from) {
        var _ = DnsDiagnostics.tried(name, type, DomainName.ROOT);
        return account(
                decided,
                from,
                new PeerRequest.Lookup(name, type),
                () -> new DnsDiagnostics(board, decided.view()).resolve(name, type),
                DnsDiagnostics::of);
    }

    Map<String, @Nullable Object> resolved(Decided decided, String name, String type) {
        try {
            return new DnsDiagnostics(board, decided.view()).resolve(name, type);
        } catch (Problem problem) {
            return Map.of("problem", String.valueOf(problem.getMessage()));
        }
    }

    /**
     * Runs a query on the local node, or on the node that {@code from} names directly or through one of its pods. The result includes that node's name.
     */
    private Map<String, @Nullable Object> account(
            Decided decided,
            @Nullable String from,
            PeerRequest question,
            Supplier<Map<String, @Nullable Object>> own,
            Function<UntrustedReply, Map<String, @Nullable Object>> told) {
        var self = decided.plan().self();
        var ofPod =
                from == null || Explainer.find(decided.view(), from) != null
                        ? null
                        : ServiceDiagnostics.nodeOf(board.serving().services(), from);
        var node =
                from == null
                        ? self
                        : ofPod != null && decided.view().grant(ofPod) != null
                                ? ofPod
                                : meant.node(decided, from);
        var name = DiagnosticsService.name(decided, node);
        if (!node.equals(self) && !DiagnosticsService.isCloud(decided, self)) {
            throw new Problem(403, name + " only accepts this query from cloud nodes: run the command on a cloud" + " node, or on that node itself");
        }
        var body = new LinkedHashMap<String, @Nullable Object>();
        body.put("from", name);
        body.putAll(
                node.equals(self)
                        ? own.get()
                        : others.ask(
                                        decided,
                                        node,
                                        question,
                                        told,
                                        why ->
                                                Map.<String, @Nullable Object>of(
                                                        "problem",
                                                        why + "; the command still works on that node's own host"))
                                .toCompletableFuture()
                                .join());
        if (body.get("problem") instanceof String why) {
            throw new Problem(503, name + " " + why);
        }
        return body;
    }
}
