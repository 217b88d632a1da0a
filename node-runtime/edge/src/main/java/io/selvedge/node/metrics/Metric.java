// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.metrics;

import java.util.List;
import java.util.Locale;

/**
 * The families of metrics, in the order in which a node tells them. A constant's name is the
 * family's, and docs/metrics.md lists them with these words.
 */
enum Metric {
    HEALTH(Type.GAUGE, "1 for the word that the node's status has, 0 for the others", "health"),
    FAULT(Type.GAUGE, "1 for each part of the node that something is wrong with", "part"),
    UPTIME_SECONDS(Type.GAUGE, "For how long each plane has run; 0 while it does not", "plane"),

    TUNNELS(Type.GAUGE, "Tunnels, by whether they stand", "state"),
    TUNNELS_BY_PATH(Type.GAUGE, "Tunnels, by the way that their packets take", "path"),
    TUNNELS_BY_HEALTH(Type.GAUGE, "Tunnels, by what probes say of them", "health"),
    TUNNEL_CARRIES(Type.GAUGE, "1 while pods' packets pass to a peer and back, else 0", "peer"),
    TUNNEL_PROVEN_TIMESTAMP_SECONDS(
            Type.GAUGE, "When a probe last came back from a peer; absent if never", "peer"),
    UPLINK(
            Type.GAUGE,
            "1 for each uplink that the settings name, with its state",
            "device",
            "state"),
    UPLINK_USED_BYTES(Type.GAUGE, "What a metered uplink has carried this month", "device"),
    UPLINK_BUDGET_BYTES(Type.GAUGE, "What a metered uplink may carry in a month", "device"),
    PROBES_TOTAL(
            Type.COUNTER, "Probes: of paths, and of health as pods' packets go", "of", "result"),

    FILTER_DROPPED_PACKETS_TOTAL(
            Type.COUNTER, "Packets that the filter dropped, by reason", "reason"),
    FILTER_DROPPED_BYTES_TOTAL(
            Type.COUNTER, "Bytes of the packets that the filter dropped, by reason", "reason"),
    FILTER_STRANGERS_PACKETS_TOTAL(
            Type.COUNTER,
            "Packets dropped as their ends may not talk to each other, by who these were",
            "from",
            "to"),
    OPERATIONS_TOTAL(
            Type.COUNTER, "What was added to the machine and taken from it, by driver", "driver"),

    RECORDS(Type.GAUGE, "Records that the node holds"),
    RECORDS_BYTES(Type.GAUGE, "Bytes of the records that the node holds"),
    GOSSIP_IN_SYNC(Type.GAUGE, "1 while its neighbours hold the same records, else 0"),
    GOSSIP_CLOUD_HEARD(Type.GAUGE, "1 on a cloud node, and while one is heard of; else 0"),
    GOSSIP_DATAGRAMS_TOTAL(Type.COUNTER, "Datagrams of gossip", "direction"),
    GOSSIP_BYTES_TOTAL(Type.COUNTER, "Bytes of the datagrams of gossip", "direction"),
    REFUSALS_TOTAL(Type.COUNTER, "What arrived by gossip and was not taken in", "reason"),

    DNS_RESPONSES_TOTAL(
            Type.COUNTER,
            "Responses of the name server, by where they came from",
            "origin",
            "rcode"),
    DNS_SHED_TOTAL(
            Type.COUNTER,
            "What the name server did not answer, or not properly, by reason",
            "reason"),
    DNS_UPSTREAM(
            Type.GAUGE,
            "1 for the state that an upstream is in, 0 for the others",
            "upstream",
            "state"),
    QUEUE_LENGTH(Type.GAUGE, "What waits in a queue", "queue"),
    QUEUE_SHED_TOTAL(Type.COUNTER, "What found no room in a queue, or lost it", "queue"),
    OUTBOX_OLDEST_TIMESTAMP_SECONDS(
            Type.GAUGE, "Since when the oldest report waits to be acknowledged; absent if none"),

    CHANGE_TO_KERNEL_SECONDS(Type.HISTOGRAM, "From news to a machine that holds what they lead to"),
    CHANGE_TO_CARRIES_SECONDS(
            Type.HISTOGRAM, "From news that came while the node carried until it does again"),

    CERTIFICATE_ISSUED_TIMESTAMP_SECONDS(
            Type.GAUGE, "When a certificate of the cluster plane was issued", "certificate"),
    CERTIFICATE_EXPIRES_TIMESTAMP_SECONDS(
            Type.GAUGE,
            "When a certificate of the cluster plane expires; no tunnel ends with it",
            "certificate");

    private final Type type;
    private final String help;

    @SuppressWarnings("ImmutableEnumChecker") // List.of makes none that changes
    private final List<String> labels;

    /** How samples are to be read. */
    enum Type {
        COUNTER,
        GAUGE,
        HISTOGRAM;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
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

    /** The name of the family. */
    @Override
    public String toString() {
        return "selvedge_" + name().toLowerCase(Locale.ROOT);
    }
}
