// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** What Selvedge keeps in its own nftables table. */
public sealed interface FilterResource extends Resource {

    /**
     * The chains and rules, which change only with a version, a setting, or the holders of the
     * authority.
     *
     * @param tunnelDevices where decrypted packets come from and packets to encrypt go to
     * @param localDevices where own pods and own addresses live: own device, CNI bridge
     * @param controlPort UDP port of the gossip, between fabric addresses
     * @param gatewayPort UDP port of the reports, between fabric addresses
     * @param clusterPort TCP port of the Akka cluster, between fabric addresses
     * @param apiPort TCP port of the authority's API, between fabric addresses; 0 where none is
     *     open
     * @param oneWay whether answers to what it relays may go by another connector
     * @param within holds all that is protected, so that other packets are soon let pass; empty
     *     where that is not known
     * @param unpaced on a hub, the fabric addresses whose TCP keeps no pace: its own, and those
     *     that hold the authority; empty on other nodes, which pace nobody
     */
    record Skeleton(
            SortedSet<String> tunnelDevices,
            SortedSet<String> localDevices,
            int controlPort,
            int gatewayPort,
            int clusterPort,
            int apiPort,
            boolean oneWay,
            SortedSet<Cidr> within,
            SortedSet<IpAddress> unpaced)
            implements FilterResource {
        public Skeleton {
            unpaced = Collections.unmodifiableSortedSet(new TreeSet<>(unpaced));
            within = Collections.unmodifiableSortedSet(new TreeSet<>(within));
            tunnelDevices = Collections.unmodifiableSortedSet(new TreeSet<>(tunnelDevices));
            localDevices = Collections.unmodifiableSortedSet(new TreeSet<>(localDevices));
        }

        public boolean isHub() {
            return !unpaced.isEmpty();
        }

        @Override
        public String key() {
            return "skeleton tunnel %s local %s control %d gateway %d cluster %d api %d"
                            .formatted(
                                    String.join(",", tunnelDevices),
                                    String.join(",", localDevices),
                                    controlPort,
                                    gatewayPort,
                                    clusterPort,
                                    apiPort)
                    + (oneWay ? " one-way" : "")
                    + within.stream().map(prefix -> " " + prefix).collect(Collectors.joining())
                    + (isHub() ? " unpaced " + unpaced : "");
        }
    }

    /** Packets from one prefix to another may flow. One direction; a pair of nodes has both. */
    record Pair(Cidr source, Cidr destination) implements FilterResource {
        public Pair {
            if (source.isV6() != destination.isV6()) {
                throw new IllegalArgumentException(
                        "no packet goes from " + source + " to " + destination);
            }
        }

        @Override
        public String key() {
            return key(source.toString(), destination.toString());
        }

        /** The other direction. */
        Pair back() {
            return new Pair(/* source= */ destination, /* destination= */ source);
        }

        /** The key of a pair whose prefixes have these texts. */
        static String key(String source, String destination) {
            return "pair " + source + " " + destination;
        }
    }

    /** A pod CIDR of this very node. */
    record OwnPods(Cidr cidr) implements FilterResource {
        @Override
        public String key() {
            return "own " + cidr;
        }
    }

    /** A cluster CIDR: nothing to or from it passes but pairs, and never outside a tunnel. */
    record Cluster(Cidr cidr) implements FilterResource {
        @Override
        public String key() {
            return "cluster " + cidr;
        }
    }

    /** The prefix of the fabric addresses: control, cluster port and ICMP echo pass within it. */
    record Fabric(Cidr cidr) implements FilterResource {
        @Override
        public String key() {
            return "fabric " + cidr;
        }
    }

    /**
     * A prefix of the host's own network that lies in one of the fabric's: the host may talk to it,
     * outside of any tunnel.
     */
    record Underlay(Cidr cidr) implements FilterResource {
        @Override
        public String key() {
            return "underlay " + cidr;
        }
    }

    /** Such a prefix in which no node has pods, so that own pods may talk to it, too. */
    record Lan(Cidr cidr) implements FilterResource {
        @Override
        public String key() {
            return "lan " + cidr;
        }
    }

    /** Pods of the cloud that another CNI attaches: they may talk with each {@link OpenEdge}. */
    record CloudPods(Cidr cidr) implements FilterResource {
        @Override
        public String key() {
            return "cloud " + cidr;
        }
    }

    /** A pod CIDR of an edge that is not closed to the cloud. */
    record OpenEdge(Cidr cidr) implements FilterResource {
        @Override
        public String key() {
            return "open " + cidr;
        }
    }

    /** A service CIDR: a packet to it that nothing translated is dropped. */
    record Services(Cidr cidr) implements FilterResource {
        @Override
        public String key() {
            return "services " + cidr;
        }
    }
}
