// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.IpAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One address and port of a service on one node, and where new connections to it go.
 *
 * @param service as {@code namespace/name}
 * @param backends sorted; with none, connections are refused
 * @param lingering others to which UDP flows that stand may go on
 * @param affinitySeconds how long a client stays with its backend; 0 is not at all
 * @param hairpins the addresses of backends that are pods of this node, and so may be their own
 *     clients
 */
public record Frontend(
        String service,
        Entry entry,
        List<Backend> backends,
        List<Backend> lingering,
        int affinitySeconds,
        List<IpAddress> hairpins) {
    public Frontend {
        backends = List.copyOf(backends);
        lingering = List.copyOf(lingering);
        hairpins = List.copyOf(hairpins);
    }

    /** By which way connections come. */
    public enum Kind {
        CLUSTER_IP,
        /** At any address of the node. */
        NODE_PORT,
        /** The same out of a tunnel, which leads into no other: to this node's own alone. */
        NODE_PORT_OF_PEERS,
        /** The same from outside the cluster, where the traffic policy is {@code Local}. */
        NODE_PORT_OF_STRANGERS,
        /** At the node's gateway, out of a tunnel, for what listens in its host's network. */
        HOST_PORT
    }

    /** A transport that services have. */
    public enum Protocol {
        TCP(6),
        UDP(17),
        SCTP(132);

        private final int number;

        Protocol(int number) {
            this.number = number;
        }

        /** As IANA has it. */
        public int number() {
            return number;
        }

        /** Null for one that only newer versions know. */
        public static @Nullable Protocol named(String name) {
            return switch (name) {
                case "TCP" -> TCP;
                case "UDP" -> UDP;
                case "SCTP" -> SCTP;
                default -> null;
            };
        }
    }

    /**
     * What a connection is told by.
     *
     * @param address of a NodePort, the node's gateway of that family
     */
    public record Entry(Kind kind, IpAddress address, Protocol protocol, int port) {}

    /** Where a connection is sent. */
    public record Backend(IpAddress address, int port) implements Comparable<Backend> {
        @Override
        public int compareTo(Backend other) {
            int byAddress = address.compareTo(other.address);
            return byAddress != 0 ? byAddress : Integer.compare(port, other.port);
        }

        @Override
        public String toString() {
            return (address.isV6() ? "[" + address + "]" : address) + ":" + port;
        }
    }
}
