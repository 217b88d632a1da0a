// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.service;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordType;
import io.selvedge.model.Scope;
import io.selvedge.model.ServiceParts;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.Subject;
import io.selvedge.model.Version;
import io.selvedge.wire.MalformedRecord;
import io.selvedge.wire.RecordCodec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of all services that a node trusts. To save memory, each service is stored encoded and is decoded on access. An update copies only the affected shards, and comparing two snapshots examines only the shards that differ.
 */
public final class Services {
    public static final Services NONE =
            new Services(Collections.nCopies(Scope.OfService.SHELVES.size(), List.of()));

    private static final long ANY = -1;

    /**
     * The maximum number of nodes to search for in an encoded record. Searching for more would cost as much as planning the service.
     */
    private static final int SOUGHT_MAX = 16;

    /**
     * The service shards. Each is sorted by name, so that the parts of a service are adjacent.
     */
    private final List<List<Part>> shelves;

    private Services(List<List<Part>> shelves) {
        this.shelves = shelves;
    }

    /**
     * A trusted service with the pods from all its parts.
     * @param version increases whenever the version of any part increases
     */
    public record Believed(ServiceSpec spec, Version version) {}

    /**
     * One encoded part of a service, with bit masks for fast searches.
     * @param nodes one hashed bit for each node that runs one of its pods; many nodes share a bit
     * @param addresses a Bloom filter of the addresses that its DNS names resolve to
     */
    private record Part(
            String name, Bytes payload, long epoch, long sequence, long nodes, long addresses) {
        ServiceSpec spec() {
            try {
                return (ServiceSpec)
                        Objects.requireNonNull(
                                RecordCodec.payload(RecordType.SERVICE_SPEC, payload));
            } catch (MalformedRecord never) {
                throw new IllegalStateException("failed to decode a locally encoded service", never);
            }
        }

        /**
         * Searches the encoded payload for an address without decoding it. This is needed because a Bloom filter of many addresses matches almost any address.
         */
        boolean mentions(IpAddress address) {
            return holds(address.bytes().toArray());
        }

        boolean mayName(Collection<Subject> some) {
            return nodes == ANY
                    || some.stream()
                            .anyMatch(node ->
                                    holds(node.toString().getBytes(StandardCharsets.UTF_8)));
        }

        private boolean holds(byte[] bytes) {
            return new String(payload.toArray(), StandardCharsets.ISO_8859_1)
                    .contains(new String(bytes, StandardCharsets.ISO_8859_1));
        }

        boolean isFirst() {
            return name.indexOf('#') < 0;
        }
    }

    /**
     * Builds an updated snapshot from changes to service parts. Not thread-safe.
     */
    public final class Change {
        private final Map<Integer, List<Part>> changed = new HashMap<>();

        private Change() {}

        /**
         * Adds or replaces a service part. A null spec or a tombstone removes the part.
         */
        public Change put(String part, @Nullable ServiceSpec spec, Version version) {
            var shelf =
                    changed.computeIfAbsent(
                            Scope.OfService.shelf(part),
                            number -> new ArrayList<>(shelves.get(number)));
            int at = from(shelf, part);
            if (at < shelf.size() && shelf.get(at).name().equals(part)) {
                shelf.remove(at);
            }
            if (spec != null && !spec.equals(ServiceSpec.gone(spec.namespace(), spec.name()))) {
                // A pod without a node may be on any node.
                long nodes =
                        spec.pods().stream().anyMatch(pod -> pod.node() == null)
                                ? ANY
                                : bits(
                                        spec.pods().stream()
                                                .map(ServiceSpec.Pod::node)
                                                .filter(Objects::nonNull)
                                                .toList());
                shelf.add(
                        at,
                        new Part(
                                part,
                                RecordCodec.payload(spec),
                                version.epoch(),
                                version.sequence(),
                                nodes,
                                addressBits(spec)));
            }
            return this;
        }

        public Services done() {
            var next = new ArrayList<>(shelves);
            changed.forEach((number, shelf) -> next.set(number, List.copyOf(shelf)));
            return new Services(List.copyOf(next));
        }
    }

    public Change change() {
        return new Change();
    }

    /**
     * Returns the service with the given {@code namespace/name}, or null if it does not exist or its first part has not arrived yet.
     */
    public @Nullable Believed get(String service) {
        var shelf = shelves.get(Scope.OfService.shelf(service));
        int at = from(shelf, service);
        if (at == shelf.size()
                || !shelf.get(at).name().equals(service)
                || !shelf.get(at).isFirst()) {
            return null;
        }
        var first = shelf.get(at);
        var spec = first.spec();
        long sequence = first.sequence();
        var others = new TreeSet<ServiceSpec.Pod>();
        for (at++; at < shelf.size() && shelf.get(at).name().startsWith(service + "#"); at++) {
            others.addAll(shelf.get(at).spec().pods());
            sequence += shelf.get(at).sequence();
        }
        return new Believed(
                others.isEmpty()
                        ? spec
                        : spec.withPods(
                                Stream.concat(spec.pods().stream(), others.stream()).toList()),
                new Version(first.epoch(), sequence & Long.MAX_VALUE));
    }

    /**
     * Returns the {@code namespace/name} of every service, in a deterministic order.
     */
    public Stream<String> names() {
        return shelves.stream().flatMap(List::stream).filter(Part::isFirst).map(Part::name);
    }

    public boolean isEmpty() {
        return shelves.stream().allMatch(List::isEmpty);
    }

    /**
     * Returns the services that have a pod on one of the given nodes. May include false positives.
     */
    public Set<String> perhapsOn(Collection<Subject> nodes) {
        long bits = bits(nodes);
        var names = new HashSet<String>();
        for (var shelf : bits == 0 ? List.<List<Part>>of() : shelves) {
            for (var part : shelf) {
                if ((part.nodes() & bits) != 0
                        && (nodes.size() > SOUGHT_MAX || part.mayName(nodes))) {
                    names.add(ServiceParts.serviceOf(part.name()));
                }
            }
        }
        return names;
    }

    /**
     * Returns the services that have this ClusterIP, or are headless and have a pod with this address. May include false positives.
     */
    public SortedSet<String> perhapsAt(IpAddress address) {
        long bits = addressBits(address);
        var names = new TreeSet<String>();
        for (var shelf : shelves) {
            for (var part : shelf) {
                if ((part.addresses() & bits) == bits && part.mentions(address)) {
                    names.add(ServiceParts.serviceOf(part.name()));
                }
            }
        }
        return names;
    }

    /**
     * Returns whether the namespace contains at least one service.
     */
    public boolean hasNamespace(String namespace) {
        var prefix = namespace + "/";
        for (var shelf : shelves) {
            int at = from(shelf, prefix);
            if (at < shelf.size() && shelf.get(at).name().startsWith(prefix)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the services that were added, removed or modified since an earlier snapshot.
     */
    @SuppressWarnings("ReferenceEquality") // identical objects need no comparison
    public Set<String> changedSince(Services before) {
        var names = new HashSet<String>();
        for (int number = 0; number < shelves.size(); number++) {
            var now = shelves.get(number);
            var then = before.shelves.get(number);
            for (int i = 0, j = 0; now != then && (i < now.size() || j < then.size()); ) {
                int order =
                        i == now.size()
                                ? 1
                                : j == then.size()
                                        ? -1
                                        : now.get(i) == then.get(j)
                                                ? 0
                                                : now.get(i).name().compareTo(then.get(j).name());
                if (order != 0 || (now.get(i) != then.get(j) && !now.get(i).equals(then.get(j)))) {
                    names.add(
                            ServiceParts.serviceOf((order > 0 ? then.get(j) : now.get(i)).name()));
                }
                i += order <= 0 ? 1 : 0;
                j += order >= 0 ? 1 : 0;
            }
        }
        return names;
    }

    /**
     * Returns the index of the first part whose name is not less than the given name.
     */
    private static int from(List<Part> shelf, String name) {
        int at =
                Collections.binarySearch(
                        shelf,
                        new Part(name, Bytes.EMPTY, 0, 0, 0, 0),
                        Comparator.comparing(Part::name));
        return at < 0 ? -at - 1 : at;
    }

    private static long bits(Collection<Subject> nodes) {
        long bits = 0;
        for (var node : nodes) {
            bits |= 1L << (node.uid().hashCode() & (Long.SIZE - 1));
        }
        return bits;
    }

    private static long addressBits(ServiceSpec spec) {
        var addresses =
                spec.clusterIps().isEmpty()
                        ? spec.pods().stream()
                                .map(ServiceSpec.Pod::address)
                                .filter(Objects::nonNull)
                                .toList()
                        : spec.clusterIps();
        return addresses.stream()
                .mapToLong(Services::addressBits)
                .reduce(0, (some, more) -> some | more);
    }

    /**
     * Returns the Bloom filter mask of an address, with up to four of 64 bits set.
     */
    private static long addressBits(IpAddress address) {
        long hash = 0;
        for (byte each : address.bytes().toArray()) {
            hash = (hash + each) * 0x9e3779b97f4a7c15L;
            hash ^= hash >>> 32;
        }
        return 1L << hash | 1L << (hash >>> 6) | 1L << (hash >>> 12) | 1L << (hash >>> 18);
    }
}
