// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.List;
import java.util.stream.IntStream;

/** Who keeps a record: nodes subscribe to scopes, and digests are per scope. */
public sealed interface Scope extends Comparable<Scope> {
    /** Trust, settings and revocations: every node. */
    record Fabric() implements Scope {
        @Override
        public String toString() {
            return "fabric";
        }
    }

    /** The nodes of one site. */
    record Site(String name) implements Scope {
        @Override
        public String toString() {
            return "site:" + name;
        }
    }

    /** The members of one Community, by its name. */
    record OfCommunity(String name) implements Scope {
        @Override
        public String toString() {
            return "community:" + name;
        }
    }

    /**
     * One of the {@link #SHELVES} that all nodes keep services on. Before edges served any, each
     * service had a scope of its own, by {@code namespace/name}: such ones remain on cloud nodes.
     */
    record OfService(String name) implements Scope {
        /** Enough that a change digests little, and few enough to be announced in one datagram. */
        public static final List<OfService> SHELVES =
                IntStream.range(0, 32).mapToObj(shelf -> new OfService("#" + shelf)).toList();

        /**
         * The number of the shelf of a service, by {@code namespace/name}, and of all its parts.
         */
        public static int shelf(String service) {
            return Math.floorMod(ServiceParts.serviceOf(service).hashCode(), SHELVES.size());
        }

        public static OfService of(String service) {
            return SHELVES.get(shelf(service));
        }

        @Override
        public String toString() {
            return "service:" + name;
        }
    }

    /** One node and those that may talk to it. */
    record OfNode(Subject node) implements Scope {
        @Override
        public String toString() {
            return "node:" + node;
        }
    }

    default boolean isShelf() {
        return this instanceof OfService && OfService.SHELVES.contains(this);
    }

    static Scope parse(String text) {
        int colon = text.indexOf(':');
        String kind = colon < 0 ? text : text.substring(0, colon);
        String rest = text.substring(colon + 1);
        return switch (kind) {
            case "fabric" -> new Fabric();
            case "site" -> new Site(rest);
            case "community" -> new OfCommunity(rest);
            case "service" -> new OfService(rest);
            case "node" -> new OfNode(Subject.parse(rest));
            default -> throw new IllegalArgumentException("'" + text + "' is not a scope");
        };
    }

    /**
     * In the order of their texts, which are not made for the kinds that there are thousands of.
     */
    @Override
    default int compareTo(Scope other) {
        if (this instanceof OfNode(var one)
                && other instanceof OfNode(var another)
                && one.cluster().equals(another.cluster())) {
            return one.uid().compareTo(another.uid());
        }
        if (this instanceof OfService(var one) && other instanceof OfService(var another)) {
            return one.compareTo(another);
        }
        return toString().compareTo(other.toString());
    }
}
