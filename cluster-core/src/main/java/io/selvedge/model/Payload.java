// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** What a record says. Every case is immutable, and its collections are sorted. */
public sealed interface Payload
        permits Payload.FabricSettings,
                Payload.NodeGrant,
                Payload.Community,
                Payload.Endpoint,
                Payload.Observation,
                Payload.Revocation,
                Payload.TrustBundle,
                Payload.Roster,
                ServiceSpec,
                LocalPods,
                PeerLatencies,
                ActiveConnectors,
                NatMapping {
    RecordType type();

    /**
     * The fabric as a whole, by the authority; exactly one.
     *
     * @param connectors the connectors, with the public addresses by which edges first reach them
     * @param mtu of pods and tunnels, in bytes
     * @param lanKey what older nodes seal announcements on a LAN with: {@value #LAN_KEY_SIZE}
     *     bytes. No authority makes one any more, for a record is read by all, in backups too
     */
    record FabricSettings(
            String cluster,
            SortedSet<Cidr> clusterCidrs,
            SortedSet<Cidr> serviceCidrs,
            Cidr fabricCidr,
            SortedMap<Subject, List<IpAddress>> connectors,
            int mtu,
            Bytes lanKey,
            CloudNetwork cloud,
            ConnectorPorts ports)
            implements Payload {
        public static final int LAN_KEY_SIZE = 32;

        public FabricSettings {
            if (lanKey.size() != 0 && lanKey.size() != LAN_KEY_SIZE) {
                throw new IllegalArgumentException(
                        "a LAN key has %d bytes or none, not %d"
                                .formatted(LAN_KEY_SIZE, lanKey.size()));
            }
            clusterCidrs = sorted(clusterCidrs);
            serviceCidrs = sorted(serviceCidrs);
            var copy = new TreeMap<Subject, List<IpAddress>>();
            connectors.forEach((node, addresses) -> copy.put(node, List.copyOf(addresses)));
            connectors = Collections.unmodifiableSortedMap(copy);
        }

        /** The settings of a fabric whose connectors have the usual ports. */
        public FabricSettings(
                String cluster,
                SortedSet<Cidr> clusterCidrs,
                SortedSet<Cidr> serviceCidrs,
                Cidr fabricCidr,
                SortedMap<Subject, List<IpAddress>> connectors,
                int mtu,
                Bytes lanKey,
                CloudNetwork cloud) {
            this(
                    cluster,
                    clusterCidrs,
                    serviceCidrs,
                    fabricCidr,
                    connectors,
                    mtu,
                    lanKey,
                    cloud,
                    ConnectorPorts.USUAL);
        }

        /** The settings of a fabric without such a key, whose cloud has nothing but connectors. */
        public FabricSettings(
                String cluster,
                SortedSet<Cidr> clusterCidrs,
                SortedSet<Cidr> serviceCidrs,
                Cidr fabricCidr,
                SortedMap<Subject, List<IpAddress>> connectors,
                int mtu) {
            this(
                    cluster,
                    clusterCidrs,
                    serviceCidrs,
                    fabricCidr,
                    connectors,
                    mtu,
                    Bytes.EMPTY,
                    CloudNetwork.NONE);
        }

        /** Whether one connector can take over from another. */
        public boolean hasStandby() {
            return connectors.size() > 1;
        }

        /** Whether pods of the cluster, or its nodes, have IPv6 addresses. */
        public boolean hasV6() {
            return fabricCidr.isV6() || clusterCidrs.stream().anyMatch(Cidr::isV6);
        }

        /** Says where it is, not what: a key has no place in a log. */
        @Override
        public String toString() {
            return "FabricSettings[%s, %s, %s, %s, connectors %s, mtu %d]"
                    .formatted(cluster, clusterCidrs, serviceCidrs, fabricCidr, connectors, mtu);
        }

        @Override
        public RecordType type() {
            return RecordType.FABRIC_SETTINGS;
        }
    }

    /**
     * That a node belongs to the fabric, and as what. The subject of the record is the node.
     *
     * @param site the node's only source of a site; never observed
     * @param publicAddresses underlay addresses that an operator annotated as reachable by anybody
     * @param communities the names of the Communities that the node may be a member of
     * @param backbone nodes of other sites to which this one keeps a tunnel for control alone, so
     *     that sites without a common Community still hear each other; their grants name this node
     * @param possession the proof that the holder of both keys lets the writer grant them; empty
     *     without one
     * @param publicPort the UDP port of its public addresses that leads to its port 4500; 0 for
     *     IKE's own
     */
    record NodeGrant(
            String name,
            SortedSet<Role> roles,
            String site,
            String zone,
            String region,
            IpAddress fabricAddress,
            SortedSet<Cidr> podCidrs,
            List<IpAddress> publicAddresses,
            SortedSet<String> communities,
            SortedSet<Subject> backbone,
            RecordKey recordKey,
            IkeKey ikeKey,
            Bytes possession,
            CloudAccess access,
            int publicPort)
            implements Payload {
        public static final int POSSESSION_SIZE_MAX = 256;

        public NodeGrant {
            roles = sorted(roles);
            podCidrs = sorted(podCidrs);
            publicAddresses = List.copyOf(publicAddresses);
            communities = sorted(communities);
            backbone = sorted(backbone);
        }

        /** A grant without a proof of possession. */
        public NodeGrant(
                String name,
                SortedSet<Role> roles,
                String site,
                String zone,
                String region,
                IpAddress fabricAddress,
                SortedSet<Cidr> podCidrs,
                List<IpAddress> publicAddresses,
                SortedSet<String> communities,
                SortedSet<Subject> backbone,
                RecordKey recordKey,
                IkeKey ikeKey) {
            this(
                    name,
                    roles,
                    site,
                    zone,
                    region,
                    fabricAddress,
                    podCidrs,
                    publicAddresses,
                    communities,
                    backbone,
                    recordKey,
                    ikeKey,
                    Bytes.EMPTY,
                    CloudAccess.PODS,
                    0);
        }

        public boolean isEdge() {
            return roles.contains(Role.EDGE);
        }

        /**
         * Whether one of the two is an edge that is closed to the cloud, and the other is there.
         */
        public boolean isClosedTo(NodeGrant other) {
            return isEdge() != other.isEdge() && (access.denied() || other.access.denied());
        }

        /** Whether the authority lives on it: neither on edges nor on cloud agents. */
        public boolean hasAuthority() {
            return roles.contains(Role.CLOUD) || (isConnector() && !roles.contains(Role.AGENT));
        }

        /** Whether it speaks for many, and so may say more than one node has to. */
        public boolean isHub() {
            return hasAuthority() || isConnector();
        }

        /** Whether it is an edge that relays within its Communities when no connector is left. */
        public boolean isRelay() {
            return isEdge() && roles.contains(Role.RELAY);
        }

        public boolean isConnector() {
            return roles.contains(Role.CONNECTOR);
        }

        @Override
        public RecordType type() {
            return RecordType.NODE_GRANT;
        }
    }

    /** Who may talk to whom: every pair of its members. The subject's uid is the name. */
    record Community(String name, SortedSet<Subject> members) implements Payload {
        public Community {
            members = sorted(members);
        }

        @Override
        public RecordType type() {
            return RecordType.COMMUNITY;
        }
    }

    /**
     * Where a node's IKE daemon listens, by the node itself.
     *
     * @param addresses underlay addresses of the node, at most {@value #MAX_ADDRESSES}
     * @param port the IKE port; 500 also means 4500 for NAT traversal (RFC 7296)
     */
    record Endpoint(List<IpAddress> addresses, int port, String backend, long incarnation)
            implements Payload {
        public static final int MAX_ADDRESSES = 8;

        public Endpoint {
            addresses = List.copyOf(addresses);
            if (addresses.size() > MAX_ADDRESSES) {
                throw new IllegalArgumentException(
                        "an endpoint has at most %d addresses, not %d"
                                .formatted(MAX_ADDRESSES, addresses.size()));
            }
        }

        @Override
        public RecordType type() {
            return RecordType.ENDPOINT;
        }
    }

    /** From where a connector sees a node come: its address after any NAT. */
    record Observation(IpAddress address, int port, boolean behindNat) implements Payload {
        @Override
        public RecordType type() {
            return RecordType.OBSERVATION;
        }
    }

    /**
     * A record key that nobody may trust again. Absorbing: it never expires, nothing undoes it.
     *
     * @param holder null unless a node ended with it
     */
    record Revocation(RecordKey revoked, String reason, @Nullable Holder holder)
            implements Payload {
        private static final Pattern OF_NODE =
                Pattern.compile("node ([^\\s/]+) is no longer wanted");

        /** Who had the key, and the address that is never another's. */
        public record Holder(Subject node, IpAddress fabricAddress) {}

        public Revocation(RecordKey revoked, String reason) {
            this(revoked, reason, null);
        }

        /**
         * Of a node that ends. Its grant dies, so this is what is left of its name and address for
         * an authority that lost all it knew.
         */
        public static Revocation ofNode(RecordKey key, String name, @Nullable Holder holder) {
            return new Revocation(key, "node %s is no longer wanted".formatted(name), holder);
        }

        /** Journals have this text, so one without a holder reads as it always did. */
        @Override
        public String toString() {
            return "Revocation[revoked=%s, reason=%s%s]"
                    .formatted(revoked, reason, holder == null ? "" : ", holder=" + holder);
        }

        /** The name of the node that ended, if one did. */
        public Optional<String> node() {
            var said = OF_NODE.matcher(reason);
            return said.matches() ? Optional.of(said.group(1)) : Optional.empty();
        }

        @Override
        public RecordType type() {
            return RecordType.REVOCATION;
        }
    }

    /**
     * Whom the fabric trusts, by the offline root; exactly one counts. The authorities are in the
     * order of their keys, at most {@value #MAX_AUTHORITIES}, and none is listed twice.
     */
    record TrustBundle(List<Authority> authorities) implements Payload {
        public static final int MAX_AUTHORITIES = 64;

        /** A key that may publish, and how far its word reaches. */
        public record Authority(RecordKey key, AuthorityConstraints limits) {}

        public TrustBundle {
            authorities =
                    authorities.stream().sorted(Comparator.comparing(Authority::key)).toList();
            if (authorities.size() > MAX_AUTHORITIES) {
                throw new IllegalArgumentException(
                        "a trust bundle lists at most %d authorities, not %d"
                                .formatted(MAX_AUTHORITIES, authorities.size()));
            }
            if (authorities.stream().map(Authority::key).distinct().count() < authorities.size()) {
                throw new IllegalArgumentException("a trust bundle lists an authority once");
            }
        }

        @Override
        public RecordType type() {
            return RecordType.TRUST_BUNDLE;
        }
    }

    /**
     * Which of an authority's records in a scope are alive, in slices: whatever it published there
     * up to this publication and no slice lists is dead.
     *
     * @param live hashes of (type, subject), {@value #HASH_SIZE} bytes each, at most {@value
     *     #MAX_LIVE} in a slice
     */
    record Roster(long publication, int slice, int slices, SortedSet<Bytes> live)
            implements Payload {
        public static final int HASH_SIZE = 16;
        public static final int MAX_LIVE = 500;

        public Roster {
            live = sorted(live);
            if (publication < 1) {
                throw new IllegalArgumentException("a publication counts from one");
            }
            if (slice < 0 || slice >= slices) {
                throw new IllegalArgumentException(
                        "slice %d of %d does not exist".formatted(slice, slices));
            }
            if (live.size() > MAX_LIVE) {
                throw new IllegalArgumentException(
                        "a slice of a roster lists at most %d records, not %d"
                                .formatted(MAX_LIVE, live.size()));
            }
            if (live.stream().anyMatch(hash -> hash.size() != HASH_SIZE)) {
                throw new IllegalArgumentException("a hash has " + HASH_SIZE + " bytes");
            }
        }

        @Override
        public RecordType type() {
            return RecordType.ROSTER;
        }
    }

    private static <T> SortedSet<T> sorted(Collection<T> values) {
        return Collections.unmodifiableSortedSet(new TreeSet<>(values));
    }
}
