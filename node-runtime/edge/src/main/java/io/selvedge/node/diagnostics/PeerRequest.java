// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.explain.ConnectivityExplainer;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.plan.policy.PortSpan;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request from one node to another for the receiver's local state. A request is transmitted as a
 * line of words, which must stay compatible with the previous release.
 */
sealed interface PeerRequest {
    /** Requests the receiver's explanation of its path to the node with the given subject. */
    record Path(String to) implements PeerRequest {}

    /** Requests the receiver's health, and whether its records match the given digest. */
    record Check(String revision) implements PeerRequest {}

    /** Requests the events that the receiver has recorded for its tunnel to the sender. */
    record FlightRecord() implements PeerRequest {}

    /** Requests the endpoints that the receiver selects for a Service ({@code namespace/name}). */
    record Endpoints(String service) implements PeerRequest {}

    /** Requests the receiver's resolution of a DNS name. */
    record Lookup(String name, String type) implements PeerRequest {}

    /** Requests that the receiver send 1 to 99 echo requests to an address. */
    record Echo(IpAddress to, int count) implements PeerRequest {}

    /** Requests that the receiver test a TCP or UDP port of a pod in another cluster. */
    record Connect(IpAddress to, boolean tcp, int port) implements PeerRequest {}

    /**
     * Requests the receiver's network policy decision for a connection of one of its pods.
     *
     * @param port one port, or null for all ports
     */
    record Policy(Direction direction, IpAddress client, IpAddress server, @Nullable PortSpan port)
            implements PeerRequest {
        static final String PREFIX = "policy ";

        /** Returns the address of the pod whose policies apply. */
        IpAddress pod() {
            return direction == Direction.EGRESS ? client : server;
        }

        /** Returns the address of the other end. */
        IpAddress peer() {
            return direction == Direction.EGRESS ? server : client;
        }

        /** Returns whether the other end is on the given node, which may then send this request. */
        boolean concerns(NodeGrant node) {
            return node.fabricAddress().equals(peer())
                    || node.podCidrs().stream().anyMatch(cidr -> cidr.contains(peer()));
        }

        private static @Nullable Policy parse(String direction, String client, String server) {
            try {
                var target = ConnectionTarget.parse(server);
                int port = target.port().isEmpty() ? 0 : Integer.parseInt(target.port());
                return new Policy(
                        Direction.valueOf(direction),
                        IpAddress.parse(client),
                        IpAddress.parse(target.server()),
                        port == 0 ? null : new PortSpan(target.protocol(), port, port));
            } catch (IllegalArgumentException malformed) {
                return null;
            }
        }
    }

    /** Returns the line that is transmitted. */
    default String line() {
        return switch (this) {
            case Path(var to) -> "way " + to;
            case Check(var revision) -> "check " + revision;
            case FlightRecord() -> "flight";
            case Endpoints(var service) -> "service " + service;
            case Lookup(var name, var type) -> "resolve " + name + " " + type;
            case Echo(var to, var count) -> "echo " + to + " " + count;
            case Connect(var to, var tcp, var port) -> (tcp ? "tcp " : "udp ") + to + " " + port;
            case Policy(var direction, var client, var server, var port) ->
                    Policy.PREFIX
                            + "%s %s %s"
                                    .formatted(
                                            direction,
                                            client,
                                            port == null ? server : "[" + server + "]:" + port);
        };
    }

    /** Parses an untrusted line from another node, and returns null if the line is malformed. */
    static @Nullable PeerRequest parse(String line) {
        // No request has more than four words, so the rest of a longer line is not split.
        var words = List.of(line.split(" ", 5));
        var last = words.getLast();
        return switch (words.getFirst() + "/" + (words.size() - 1)) {
            case "way/1" -> new Path(last);
            case "check/1" -> new Check(last);
            case "flight/0" -> new FlightRecord();
            case "service/1" -> new Endpoints(last);
            case "resolve/2" -> new Lookup(words.get(1), last);
            case "policy/3" -> Policy.parse(words.get(1), words.get(2), last);
            case "tcp/2", "udp/2" -> {
                var to = ConnectivityExplainer.address(words.get(1));
                yield to != null
                                && last.matches("[1-9]\\d{0,4}")
                                && Integer.parseInt(last) <= 65_535
                        ? new Connect(to, words.getFirst().equals("tcp"), Integer.parseInt(last))
                        : null;
            }
            case "echo/2" -> {
                var to = ConnectivityExplainer.address(words.get(1));
                yield to != null && last.matches("[1-9]\\d?")
                        ? new Echo(to, Integer.parseInt(last))
                        : null;
            }
            default -> null;
        };
    }
}
