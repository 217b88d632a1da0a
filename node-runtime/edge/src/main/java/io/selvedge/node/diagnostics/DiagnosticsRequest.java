// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.model.IpAddress;
import org.jspecify.annotations.Nullable;

/**
 * A diagnostic request from an operator or a controller, received on the node's socket or through
 * the HTTP API. Other nodes cannot send these requests; they send a {@link PeerDiagnosticsRequest}.
 */
public sealed interface DiagnosticsRequest {
  int MAX_TIMEOUT_MILLIS = 9_999;
  int MAX_PING_COUNT = 20;

  /**
   * Explains the path between two nodes or pods, in both directions, and the decisions of the
   * network policies.
   *
   * @param to a {@link ConnectivityQueryDestination}
   * @param within the milliseconds after which a partial answer is returned; null to wait for all
   *     nodes
   */
  record Explain(String from, String to, @Nullable Integer within) implements DiagnosticsRequest {
    public Explain {
      RequestUri.requireRange("within", within == null ? 0 : within, 0, MAX_TIMEOUT_MILLIS);
    }
  }

  /**
   * Checks the health of all nodes.
   *
   * @param within the milliseconds after which a partial answer is returned; null to wait for all
   *     nodes
   * @param node the name of the only node or site to report; null for all
   * @param query the comma-separated names of edges to query even in a large fabric. Only the
   *     operator sets it, and gets a result without the rollout.
   */
  record Checks(@Nullable Integer within, @Nullable String node, @Nullable String query)
      implements DiagnosticsRequest {
    public Checks(@Nullable Integer within) {
      this(within, null, null);
    }

    public Checks {
      RequestUri.requireRange("within", within == null ? 0 : within, 0, MAX_TIMEOUT_MILLIS);
    }
  }

  /**
   * Evaluates the health of the fabric from the audit log. Only the authority on the same node can
   * send this request.
   *
   * @param recorded the audit log's inputs; if it has no observations, the previous ones are used
   */
  record Health(HealthModelInputs recorded, Time time) implements DiagnosticsRequest {
    /** The time that the inputs describe. */
    public enum Time {
      PAST,
      PRESENT,
      /** The present, after a query of the few nodes that can add to the audit log's inputs. */
      REFRESHED
    }
  }

  /** Lists the last known statistics of all nodes, and renews them in the background. */
  record Statistics() implements DiagnosticsRequest {}

  /** Renews the statistics of the node with a fabric address in the background. */
  record RefreshStatistics(IpAddress node) implements DiagnosticsRequest {}

  /** Lists the pods that this node knows, without querying other nodes. */
  record Pods() implements DiagnosticsRequest {}

  /** Lists the ServiceImports that this node computes, without querying other nodes. */
  record ServiceImports() implements DiagnosticsRequest {}

  /**
   * Shows the endpoints that a node selects for a Service.
   *
   * @param from a node or a pod; null for this node
   */
  record Service(String name, @Nullable String from) implements DiagnosticsRequest {}

  /**
   * Shows how a node resolves a DNS name.
   *
   * @param from a node or a pod; null for this node
   */
  record Resolve(String name, String type, @Nullable String from) implements DiagnosticsRequest {}

  /** Lists this node's DNS query log, starting at the entry with the given number. */
  record Queries(long from) implements DiagnosticsRequest {}

  /** Sends echo requests from the pod network of one node to another node or pod. */
  record Ping(String from, String to, int count) implements DiagnosticsRequest {
    public Ping {
      RequestUri.requireRange("count", count, 1, MAX_PING_COUNT);
    }
  }

  /**
   * Returns the request with the given URI, or null if the path is unknown.
   *
   * @throws IllegalArgumentException if a parameter is invalid
   */
  static @Nullable DiagnosticsRequest parse(RequestUri uri) {
    return uri.toRequest(DiagnosticsRequest.class);
  }

  default RequestUri uri() {
    return RequestUri.of((Record) this);
  }
}
