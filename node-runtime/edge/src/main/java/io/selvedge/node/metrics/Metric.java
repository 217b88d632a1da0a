// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.metrics;

import io.selvedge.model.EnumNames;
import java.util.List;
import java.util.Locale;

/**
 * The Prometheus metric families of a node, in the order in which they are exposed. The metric name
 * is derived from the constant's name. {@code docs/reference/metrics.md} is generated from it.
 */
enum Metric {
  READY(Type.GAUGE, "1 if the node itself is healthy, regardless of its peers, otherwise 0"),
  FAULT(Type.GAUGE, "1 for each component of the node that currently has a fault", "part"),
  UPTIME_SECONDS(
      Type.GAUGE,
      "Uptime of the JVM, the node agent and the Akka cluster member; 0 if not running",
      "plane"),
  PROBLEM(
      Type.GAUGE,
      "1 for each problem that doctor lists, except rejected objects; only on the node that reads"
          + " the manifests",
      "code",
      "subject",
      "severity"),
  NODE_UNHEALTHY(
      Type.GAUGE,
      "1 for each node that is not healthy; only on the node that reads the manifests",
      "peer",
      "health"),

  TUNNELS(Type.GAUGE, "Number of tunnels, by state", "state"),
  TUNNELS_BY_PATH(Type.GAUGE, "Number of tunnels, by the path that their packets take", "path"),
  TUNNELS_BY_HEALTH(Type.GAUGE, "Number of tunnels, by health probe result", "health"),
  TUNNEL_UP(Type.GAUGE, "1 if pod traffic reaches the peer and returns, otherwise 0", "peer"),
  TUNNEL_POST_QUANTUM(
      Type.GAUGE,
      "1 if the tunnel to the peer has a post-quantum key exchange, otherwise 0; absent without a"
          + " tunnel",
      "peer"),
  TUNNEL_LAST_PROBE_SUCCESS_TIMESTAMP_SECONDS(
      Type.GAUGE,
      "Time of the last successful probe of the peer; absent if there was none",
      "peer"),
  TUNNEL_ROUND_TRIP_SECONDS(
      Type.GAUGE,
      "Smoothed round-trip time of the probes of the peer; absent before the first reply",
      "peer"),
  TUNNEL_LOSS_RATIO(
      Type.GAUGE,
      "Share of the recent probes of the peer that got no reply, without outages",
      "peer"),

  UPLINK(Type.GAUGE, "1 for each configured uplink, labeled with its state", "device", "state"),
  TRAFFIC_BYTES(
      Type.GAUGE,
      "Bytes that `pods` and `selvedge` itself have sent and received through tunnels since the"
          + " installation, with estimated headers; a power loss loses up to 30 minutes",
      "source"),
  UPLINK_USED_BYTES(
      Type.GAUGE,
      "Bytes transferred over a metered uplink in the current monthly period",
      "device"),
  UPLINK_BUDGET_BYTES(Type.GAUGE, "Monthly data budget of a metered uplink, in bytes", "device"),
  UPLINK_RATE_BYTES(Type.GAUGE, "Bytes per second to which the active uplink is shaped, or 0"),
  PROBES_TOTAL(
      Type.COUNTER,
      "Number of path probes and pod-to-pod health probes, by result",
      "kind",
      "result"),

  ESP_DROPPED_PACKETS_TOTAL(
      Type.COUNTER,
      "Number of packets dropped by kernel ESP or the ESP plugin, by reason",
      "reason"),
  FILTER_DROPPED_PACKETS_TOTAL(
      Type.COUNTER, "Number of packets dropped by the firewall, by reason", "reason"),
  FILTER_DROPPED_BYTES_TOTAL(Type.COUNTER, "Bytes dropped by the firewall, by reason", "reason"),
  FILTER_DENIED_PACKETS_TOTAL(
      Type.COUNTER,
      "Number of packets dropped because the source may not talk to the destination",
      "from",
      "to"),
  CONNTRACK_ENTRIES(Type.GAUGE, "Number of entries in the host's connection tracking table"),
  CONNTRACK_ENTRIES_LIMIT(Type.GAUGE, "Size of the host's connection tracking table"),
  HEAP_LIVE_BYTES(
      Type.GAUGE, "Size of the Java heap's live objects at the last full collection, in bytes"),
  HEAP_LIMIT_BYTES(Type.GAUGE, "Maximum size of the Java heap, in bytes"),
  CAPACITY_USED_RATIO(
      Type.GAUGE, "Share of the node's capacity for nodes or tunnels that is in use", "resource"),
  POD_ADDRESSES(
      Type.GAUGE,
      "Number of used and free pod addresses, in the IP family that has the fewest free",
      "state"),
  OPERATIONS_TOTAL(
      Type.COUNTER, "Number of resources added to or removed from the host, by driver", "driver"),

  RECORDS(Type.GAUGE, "Number of records stored on the node"),
  RECORDS_BYTES(Type.GAUGE, "Total size of the records stored on the node, in bytes"),
  GOSSIP_IN_SYNC(
      Type.GAUGE, "1 if the node has the same records as its gossip neighbors, otherwise 0"),
  CLOUD_REACHABLE(
      Type.GAUGE, "1 on a cloud node or if a cloud node was recently reachable, otherwise 0"),
  GOSSIP_DATAGRAMS_TOTAL(Type.COUNTER, "Number of gossip datagrams sent and received", "direction"),
  GOSSIP_BYTES_TOTAL(Type.COUNTER, "Bytes of gossip datagrams sent and received", "direction"),
  GOSSIP_REJECTED_TOTAL(
      Type.COUNTER,
      "Number of gossip messages and records that were rejected, by reason",
      "reason"),

  CLUSTER_REACHABLE(
      Type.GAUGE,
      "1 if the node has a path to a remote cluster that it should reach, otherwise 0",
      "remote_cluster"),
  CLUSTER_EDGES(
      Type.GAUGE,
      "Edges of a remote cluster that share a Community with this edge, by path",
      "remote_cluster",
      "path"),
  CLUSTER_PATH(
      Type.GAUGE,
      "Path to a remote cluster: 1 for the current path, 0 for the other paths",
      "remote_cluster",
      "path"),
  CLUSTER_DATA_AGE_SECONDS(
      Type.GAUGE,
      "Time since contact with a remote cluster was lost; 0 while it is reachable, and absent if it"
          + " was never reached",
      "remote_cluster"),
  CLUSTER_UNTRUSTED(
      Type.GAUGE,
      "1 for each cluster of the cluster set that the node does not trust, labeled with the reason",
      "remote_cluster",
      "reason"),
  CLUSTER_IMPORTED_SERVICES(
      Type.GAUGE,
      "Number of Services that the node imports from a remote cluster",
      "remote_cluster"),
  CLUSTER_EXPORTED_SERVICES(
      Type.GAUGE,
      "Number of Services that the node exports; only on the connectors of a cluster set"),
  CLUSTER_REJECTED_TOTAL(
      Type.COUNTER,
      "Number of gossip messages and records from a remote cluster that a connector rejected, by"
          + " reason",
      "remote_cluster",
      "reason"),
  CLUSTER_TRANSLATED_PACKETS_TOTAL(
      Type.COUNTER,
      "Number of overlay packets that a connector converted to local addresses (in) or to exposed"
          + " addresses (out)",
      "direction"),
  INTENT_UNCONFIRMED_OBJECTS(
      Type.GAUGE,
      "Number of Kubernetes objects whose deletion or change needs confirmation; only on"
          + " nodes that read the manifests"),
  INTENT_UNREADABLE(
      Type.GAUGE,
      "1 if the manifest directory or the Kubernetes API cannot be read, otherwise 0; only"
          + " on nodes that read the manifests"),
  BACKUP_LAST_SUCCESS_TIMESTAMP_SECONDS(
      Type.GAUGE,
      "Time of the last successful backup of the authority, or 0 if there was none; only on nodes"
          + " that read the manifests"),

  DNS_RESPONSES_TOTAL(
      Type.COUNTER,
      "Number of DNS responses, by the source of the answer and the response code",
      "origin",
      "rcode"),
  DNS_SHED_TOTAL(
      Type.COUNTER,
      "Number of DNS queries that were dropped or not fully answered, by reason",
      "reason"),
  DNS_GAP_SECONDS(
      Type.GAUGE,
      "Time for which the node did not serve DNS after its previous agent crashed; 0 after a"
          + " clean stop"),
  DNS_UPSTREAM(
      Type.GAUGE,
      "State of an upstream DNS server: 1 for the current state, 0 for the" + " other states",
      "upstream",
      "state"),
  QUEUE_LENGTH(Type.GAUGE, "Number of items waiting in a queue", "queue"),
  QUEUE_SHED_TOTAL(Type.COUNTER, "Number of items that a queue rejected or evicted", "queue"),
  OUTBOX_OLDEST_TIMESTAMP_SECONDS(
      Type.GAUGE, "Creation time of the oldest unacknowledged report; absent if there is none"),

  CHANGE_TO_KERNEL_SECONDS(
      Type.HISTOGRAM, "Time from receiving a change until it is applied to the kernel"),
  CONVERGENCE_DURATION_SECONDS(
      Type.HISTOGRAM,
      "Time from receiving a change on a healthy node until the node is healthy again"),

  POLICY_ENFORCING(Type.GAUGE, "1 if the node enforces its current network policies, otherwise 0"),
  POLICY_PUBLISHED_TIMESTAMP_SECONDS(
      Type.GAUGE,
      "Time at which the authority published the node's network policies; absent if it has none"),
  POLICY_ISOLATED_PODS(Type.GAUGE, "Number of local pods that a network policy selects"),
  POLICY_CLOSED_PODS(
      Type.GAUGE,
      "Number of local pods that have no connectivity until their network policies are applied"),
  POLICY_DENIED_PACKETS_TOTAL(
      Type.COUNTER, "Number of packets dropped by network policies, by reason", "reason"),
  POLICY_ERRORS_TOTAL(Type.COUNTER, "Number of failed attempts to apply the network policies"),
  POLICY_CHANGE_TO_KERNEL_SECONDS(
      Type.HISTOGRAM,
      "Time from receiving a change of policies or pods until the kernel enforces it"),

  CERTIFICATE_ISSUED_TIMESTAMP_SECONDS(
      Type.GAUGE, "Time at which a certificate for the Akka cluster was issued", "certificate"),
  CERTIFICATE_EXPIRES_TIMESTAMP_SECONDS(
      Type.GAUGE,
      "Expiry time of a certificate for the Akka cluster; tunnels are not"
          + " affected by its expiry",
      "certificate");

  private final Type type;
  private final String help;

  @SuppressWarnings("ImmutableEnumChecker") // List.of returns an immutable list
  private final List<String> labels;

  /** The Prometheus metric type. */
  enum Type {
    COUNTER,
    GAUGE,
    HISTOGRAM;

    @Override
    public String toString() {
      return EnumNames.lower(this);
    }
  }

  Metric(Type type, String help, String... labels) {
    this.type = type;
    this.help = help;
    this.labels = List.of(labels);
  }

  Type type() {
    return type;
  }

  String help() {
    return help;
  }

  List<String> labels() {
    return labels;
  }

  /** Returns the name of the metric family. */
  @Override
  public String toString() {
    return "selvedge_" + name().toLowerCase(Locale.ROOT);
  }
}
