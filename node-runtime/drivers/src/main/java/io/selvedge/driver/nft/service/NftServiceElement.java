// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.plan.service.ServiceFrontend;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * An element of a set or map in the Service table, in the kernel's binary encoding. Each field of a
 * concatenation is padded to whole 32-bit words.
 *
 * @param data the value of a map entry, or the last key of a range in {@link
 *     NftServiceSet#SOURCES}; empty for an element of another set
 */
record NftServiceElement(NftServiceSet set, boolean v6, Bytes key, Bytes data) {
    /**
     * The maximum number of backends per Service frontend, which is also the spacing of backend
     * indexes in the nftables map. A frontend with n backends uses the indexes from {@code n *
     * MAX_BACKENDS}. The rule that picks one of n backends at random therefore finds entries only
     * for frontends with exactly n backends, and can be shared by all of them.
     */
    static final int MAX_BACKENDS = 10_000;

    /**
     * The offset of the backend indexes for clients outside the cluster, which may get other
     * backends at an external address than the node's own clients.
     */
    static final int EXTERNAL_INDEXES = 1_000_000_000;

    /** A property of an address and port in {@link NftServiceSet#FLAGS}. */
    enum Flag {
        /** The address is an external address. */
        EXTERNAL(1),
        /** Connections from outside the cluster have no backend. */
        EXTERNAL_REJECTED(2),
        /** Connections from the node and its pods are served. */
        FROM_NODE(3),
        /** Connections from the node and its pods have no backend. */
        FROM_NODE_REJECTED(4),
        /**
         * Only the clients in {@link NftServiceSet#SOURCES} may connect to the external address, or
         * only the local cluster may connect to the host-network endpoint.
         */
        RESTRICTED(5),
        OTHER_PROXY(6);

        final int number;

        Flag(int number) {
            this.number = number;
        }
    }

    /** Passes all set elements of a frontend to a consumer. */
    static void of(ServiceFrontend frontend, Consumer<NftServiceElement> consumer) {
        var entry = frontend.entry();
        boolean v6 = entry.address().isV6();
        if (entry.kind() == ServiceFrontend.Kind.NODE_PORT_EXTERNAL) {
            consumer.accept(
                    new NftServiceElement(
                            NftServiceSet.LOCAL_PORTS,
                            v6,
                            bytes(port(fields(), entry)),
                            Bytes.EMPTY));
            return; // No backend elements are needed, because external clients use those of the
            // NodePort's frontend for tunnel traffic.
        }
        if (entry.kind() == ServiceFrontend.Kind.NODE_PORT) {
            consumer.accept(
                    new NftServiceElement(
                            NftServiceSet.NODE_PORTS,
                            v6,
                            bytes(port(fields(), entry)),
                            Bytes.EMPTY));
        }
        for (var flag : flags(frontend)) {
            consumer.accept(
                    new NftServiceElement(
                            NftServiceSet.FLAGS,
                            v6,
                            bytes(number(frontendKey(entry), flag.number)),
                            Bytes.EMPTY));
        }
        for (var range : Objects.requireNonNullElse(frontend.sources(), List.<Cidr>of())) {
            consumer.accept(
                    new NftServiceElement(
                            NftServiceSet.SOURCES,
                            v6,
                            bytes(frontendKey(entry).put(range.base().bytes().toArray())),
                            bytes(frontendKey(entry).put(lastAddress(range)))));
        }
        int backendCount = backendCount(frontend);
        int firstIndex =
                backendCount * MAX_BACKENDS
                        + (entry.kind() == ServiceFrontend.Kind.EXTERNAL ? EXTERNAL_INDEXES : 0);
        for (int i = 0; i < backendCount; i++) {
            var backend = frontend.backends().get(i);
            consumer.accept(
                    new NftServiceElement(
                            NftServiceSet.of(entry.protocol()),
                            v6,
                            bytes(
                                    number(
                                            address(entry).putInt(entry.port() << Short.SIZE),
                                            firstIndex + i)),
                            bytes(
                                    fields().put(backend.address().bytes().toArray())
                                            .putInt(backend.port() << Short.SIZE))));
        }
        if (frontend.affinitySeconds() > 0
                && entry.kind() != ServiceFrontend.Kind.NODE_PORT_FROM_TUNNEL
                && entry.kind() != ServiceFrontend.Kind.EXTERNAL_FROM_NODE) {
            consumer.accept(
                    new NftServiceElement(
                            NftServiceSet.AFFINITY,
                            v6,
                            bytes(number(frontendKey(entry), frontend.affinitySeconds())),
                            Bytes.EMPTY));
        }
        for (var pod : frontend.hairpins()) {
            var address = pod.bytes().toArray();
            consumer.accept(
                    new NftServiceElement(
                            NftServiceSet.HAIRPINS,
                            v6,
                            bytes(frontendKey(entry).put(address).put(address)),
                            Bytes.EMPTY));
        }
    }

    private static List<Flag> flags(ServiceFrontend frontend) {
        boolean rejected = frontend.backends().isEmpty();
        var flags =
                switch (frontend.entry().kind()) {
                    case EXTERNAL ->
                            rejected
                                    ? List.of(Flag.EXTERNAL, Flag.EXTERNAL_REJECTED)
                                    : List.of(Flag.EXTERNAL);
                    case EXTERNAL_FROM_NODE ->
                            rejected
                                    ? List.of(Flag.FROM_NODE, Flag.FROM_NODE_REJECTED)
                                    : List.of(Flag.FROM_NODE);
                    case OTHER_PROXY -> List.of(Flag.OTHER_PROXY);
                    default -> List.<Flag>of();
                };
        return frontend.sources() == null
                ? flags
                : Stream.concat(flags.stream(), Stream.of(Flag.RESTRICTED)).toList();
    }

    private static byte[] lastAddress(Cidr range) {
        var address = range.base().bytes().toArray();
        for (int bit = range.length(); bit < range.base().bits(); bit++) {
            address[bit / Byte.SIZE] |= (byte) (0x80 >> (bit % Byte.SIZE));
        }
        return address;
    }

    /**
     * Returns the number of a frontend's backends that receive connections, which is at most {@link
     * #MAX_BACKENDS}.
     */
    static int backendCount(ServiceFrontend frontend) {
        return Math.min(frontend.backends().size(), MAX_BACKENDS);
    }

    /** Returns this element without its map value, for detecting duplicate keys within a set. */
    NftServiceElement keyOnly() {
        return new NftServiceElement(set, v6, key, Bytes.EMPTY);
    }

    private static ByteBuffer frontendKey(ServiceFrontend.MatchKey entry) {
        return port(address(entry), entry);
    }

    /**
     * Encodes the address of a frontend. NodePorts use a placeholder address: all zeros, or all
     * ones for the variant with node-local backends only.
     */
    private static ByteBuffer address(ServiceFrontend.MatchKey entry) {
        var address = entry.address().bytes().toArray();
        switch (entry.kind()) {
            case CLUSTER_IP, HOST_PORT, EXTERNAL, EXTERNAL_FROM_NODE, OTHER_PROXY -> {}
            case NODE_PORT -> Arrays.fill(address, (byte) 0);
            case NODE_PORT_FROM_TUNNEL, NODE_PORT_EXTERNAL -> Arrays.fill(address, (byte) -1);
        }
        return fields().put(address);
    }

    private static ByteBuffer port(ByteBuffer fields, ServiceFrontend.MatchKey entry) {
        return fields.putInt(entry.protocol().number() << 24).putInt(entry.port() << Short.SIZE);
    }

    private static ByteBuffer number(ByteBuffer fields, int number) {
        return fields.order(ByteOrder.nativeOrder()).putInt(number);
    }

    private static ByteBuffer fields() {
        return ByteBuffer.allocate(64);
    }

    private static Bytes bytes(ByteBuffer fields) {
        var written = new byte[fields.position()];
        fields.get(0, written);
        return Bytes.of(written);
    }
}
