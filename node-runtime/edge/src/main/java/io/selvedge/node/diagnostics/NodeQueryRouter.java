// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.node.diagnostics.DiagnosticsService.name;

import io.selvedge.dns.message.DomainName;
import io.selvedge.node.diagnostics.PeerDiagnosticsRequest.Endpoints;
import io.selvedge.node.diagnostics.PeerDiagnosticsRequest.Lookup;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.NodeStatusRegistry.ViewAndPlan;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs service and DNS diagnostic queries on the node that the user selects, which is either the
 * local node or a remote node. Thread-safe.
 */
record NodeQueryRouter(
    NodeStatusRegistry statusRegistry,
    RemoteNodeClient remoteNodes,
    NodeNameResolver nodeResolver) {
  /**
   * Returns the endpoints that the local node, or the node of {@code from}, selects for a Service.
   */
  ServiceEndpointsReply service(ViewAndPlan state, String text, @Nullable String from) {
    var request =
        new Endpoints(ServiceDiagnostics.findService(statusRegistry.serviceState(), text));
    var reply =
        queryNode(
            state,
            from,
            request,
            ServiceEndpointsReply.class,
            () -> serviceLocally(state, request));
    var known = statusRegistry.serviceState().services().get(request.service());
    return known == null
        ? reply
        : ServiceDiagnostics.withUnknownEndpoints(reply, known.spec(), state.view());
  }

  ServiceEndpointsReply serviceLocally(ViewAndPlan state, Endpoints request) {
    return ServiceDiagnostics.local(
        statusRegistry, state.view(), name(state, state.self()), request.service());
  }

  /** Resolves a name on the local node, or on the node of {@code from}. */
  DnsResolveReply resolve(ViewAndPlan state, Lookup request, @Nullable String from) {
    var _ = DnsDiagnostics.searchQuestions(request.name(), request.type(), DomainName.ROOT);
    return queryNode(
        state, from, request, DnsResolveReply.class, () -> resolveLocally(state, request));
  }

  DnsResolveReply resolveLocally(ViewAndPlan state, Lookup request) {
    return new DnsDiagnostics(statusRegistry, state.view())
        .resolve(name(state, state.self()), request.name(), request.type());
  }

  /**
   * Runs a query on the local node, or on the node that {@code from} names directly or through one
   * of its pods.
   */
  <R> R queryNode(
      ViewAndPlan state,
      @Nullable String from,
      PeerDiagnosticsRequest request,
      Class<R> type,
      Supplier<R> local) {
    var self = state.self();
    var node =
        from == null
            ? self
            : nodeResolver.node(state, new PodNameResolver(statusRegistry, state).nodeOf(from));
    if (node.equals(self)) {
      return local.get();
    }
    if (!DiagnosticsService.isCloud(state, self)) {
      throw new QueryException(
          403,
          name(state, node)
              + " only accepts this query from cloud nodes: run the command on a cloud"
              + " node, or on that node itself");
    }
    return remoteNodes.await(
        state, node, request, type, "; the command still works on that node's own host");
  }
}
