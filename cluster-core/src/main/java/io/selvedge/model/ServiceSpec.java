// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A Service of Kubernetes with its endpoints, as the API last said them; whether a pod still
 * exists, and at what address, is for its node to say in {@link LocalPods}. One with many endpoints
 * travels in parts, which are alike but for these.
 *
 * @param clusterIps at most one of each family; none for a headless service
 * @param affinitySeconds how long a client stays with the pod it was given; 0 is not at all
 * @param more null for {@link Options#PLAIN}, as journals always had it
 */
public record ServiceSpec(
        String namespace,
        String name,
        List<IpAddress> clusterIps,
        SortedSet<Port> ports,
        int affinitySeconds,
        Distribution distribution,
        SortedSet<Pod> pods,
        @Nullable Options more)
        implements Payload {

    public ServiceSpec {
        clusterIps = List.copyOf(clusterIps);
        ports = Collections.unmodifiableSortedSet(new TreeSet<>(ports));
        pods = Collections.unmodifiableSortedSet(new TreeSet<>(pods));
        more = Options.PLAIN.equals(more) ? null : more;
        if (affinitySeconds < 0) {
            throw new IllegalArgumentException("an affinity lasts 0 seconds or more");
        }
    }

    /** The last word on a service: nothing is reached by it. */
    public static ServiceSpec gone(String namespace, String name) {
        return new ServiceSpec(
                namespace,
                name,
                List.of(),
                new TreeSet<>(),
                0,
                Distribution.EVEN,
                new TreeSet<>(),
                null);
    }

    /** As {@code namespace/name}. */
    public String id() {
        return namespace + "/" + name;
    }

    public Options options() {
        return more == null ? Options.PLAIN : more;
    }

    public ServiceSpec withPods(Collection<Pod> others) {
        return new ServiceSpec(
                namespace,
                name,
                clusterIps,
                ports,
                affinitySeconds,
                distribution,
                new TreeSet<>(others),
                more);
    }

    public ServiceSpec reachedBy(List<IpAddress> addresses, SortedSet<Port> by) {
        return new ServiceSpec(
                namespace, name, addresses, by, affinitySeconds, distribution, pods, more);
    }

    @Override
    public RecordType type() {
        return RecordType.SERVICE_SPEC;
    }

    /** Journals have it so. */
    @Override
    public String toString() {
        return "ServiceSpec[namespace=%s, name=%s, clusterIps=%s, ports=%s, affinitySeconds=%d, distribution=%s, pods=%s%s]"
                .formatted(
                        namespace,
                        name,
                        clusterIps,
                        ports,
                        affinitySeconds,
                        distribution,
                        pods,
                        field("more", more));
    }

    private static String field(String name, @Nullable Object value) {
        return value == null ? "" : ", " + name + "=" + value;
    }

    /** How connections are spread over pods. */
    public enum Distribution {
        /** To the nearest, by {@link Options#nearness}. */
        NEAREST,
        /** To all alike, or as their hints say (KEP-3015). */
        EVEN;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** What a client and a pod have in common. */
    public enum Nearness {
        NODE,
        SITE,
        ZONE,
        REGION,
        ALL;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * What not every service says.
     *
     * @param selector the labels of its pods; none where somebody else says which they are
     * @param nearness the steps by which pods are looked for; none for all five
     * @param internalLocal whether the ClusterIP leads to pods of the client's node alone
     * @param externalLocal the same of a NodePort, for clients outside the cluster
     * @param unreadyServe {@code publishNotReadyAddresses}
     * @param externalName empty unless it is but another name
     * @param global whether it has names in the zone {@code global}, too
     */
    public record Options(
            SortedMap<String, String> selector,
            List<Nearness> nearness,
            boolean internalLocal,
            boolean externalLocal,
            boolean unreadyServe,
            String externalName,
            boolean global) {
        public static final Options PLAIN =
                new Options(new TreeMap<>(), List.of(), false, false, false, "", false);

        public Options {
            selector = Collections.unmodifiableSortedMap(new TreeMap<>(selector));
            nearness = List.copyOf(nearness);
        }
    }

    /**
     * A port of the service.
     *
     * @param protocol {@code TCP}, {@code UDP} or {@code SCTP}
     * @param nodePort 0 when nodes do not listen for it
     */
    public record Port(String name, String protocol, int port, int targetPort, int nodePort)
            implements Comparable<Port> {
        private static final Comparator<Port> ORDER =
                Comparator.comparingInt(Port::port)
                        .thenComparing(Port::protocol)
                        .thenComparing(Port::name)
                        .thenComparingInt(Port::targetPort)
                        .thenComparingInt(Port::nodePort);

        @Override
        public int compareTo(Port other) {
            return ORDER.compare(this, other);
        }
    }

    /** Whether a pod takes connections (KEP-1672). */
    public enum Condition {
        READY,
        /** It is ending, and serves while no other does. */
        DRAINING,
        UNREADY
    }

    /**
     * One address of a pod that belongs to the service, or of whatever else answers for it. Their
     * order tells all apart that differ, so that sets of them are equal only where they say the
     * same.
     *
     * @param node null for what runs on no node of the fabric
     * @param name empty for what is no pod
     * @param address null where its node is to say it
     * @param more null for {@link Traits#PLAIN}, as journals always had it
     */
    public record Pod(
            @Nullable Subject node, String name, @Nullable IpAddress address, @Nullable Traits more)
            implements Comparable<Pod> {
        private static final Comparator<Pod> ORDER =
                Comparator.comparing(
                                Pod::node,
                                Comparator.nullsFirst(Comparator.<Subject>naturalOrder()))
                        .thenComparing(Pod::name)
                        .thenComparing(
                                Pod::address,
                                Comparator.nullsFirst(Comparator.<IpAddress>naturalOrder()));

        public Pod {
            more = Traits.PLAIN.equals(more) ? null : more;
        }

        public Traits traits() {
            return more == null ? Traits.PLAIN : more;
        }

        public Pod on(@Nullable Subject other) {
            return new Pod(other, name, address, more);
        }

        /** The port on which it answers for one of the service; 0 where it does not. */
        public int target(Port port) {
            return traits().targets().getOrDefault(port.name(), port.targetPort());
        }

        @Override
        public int compareTo(Pod other) {
            int order = ORDER.compare(this, other);
            return order != 0 || Objects.equals(more, other.more)
                    ? order
                    : traits().toString().compareTo(other.traits().toString());
        }

        @Override
        public String toString() {
            return "Pod[node=%s, name=%s%s%s]"
                    .formatted(node, name, field("address", address), field("more", more));
        }
    }

    /**
     * What an EndpointSlice says of a pod; texts are empty where it says nothing.
     *
     * @param forNodes the names of the nodes that it is hinted for
     * @param targets by the names of the service's ports, those on which it differs from others
     */
    public record Traits(
            Condition condition,
            String zone,
            String hostname,
            List<String> forNodes,
            List<String> forZones,
            SortedMap<String, Integer> targets) {
        public static final Traits PLAIN =
                new Traits(
                        Condition.READY,
                        "",
                        "",
                        List.of(),
                        List.of(),
                        Collections.emptySortedMap());

        public Traits {
            forNodes = List.copyOf(forNodes);
            forZones = List.copyOf(forZones);
            targets =
                    targets.isEmpty()
                            ? Collections.emptySortedMap()
                            : Collections.unmodifiableSortedMap(new TreeMap<>(targets));
        }

        public Traits in(Condition other) {
            return new Traits(other, zone, hostname, forNodes, forZones, targets);
        }

        public Traits hinted(List<String> nodes, List<String> zones) {
            return new Traits(condition, zone, hostname, nodes, zones, targets);
        }

        public Traits listening(SortedMap<String, Integer> on) {
            return new Traits(condition, zone, hostname, forNodes, forZones, on);
        }
    }
}
