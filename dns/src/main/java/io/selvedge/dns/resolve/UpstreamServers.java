// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.DomainName;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the upstream DNS servers and their health. Must be used only on the responder's thread.
 */
public final class UpstreamServers {
    private static final int FAILURE_THRESHOLD = 2;
    private static final long DOWN_MILLIS = 30_000;
    private static final long LOOP_MILLIS = 60_000;

    private final Map<DomainName, List<InetSocketAddress>> forwards;
    private final ResolverIo io;
    private final Map<InetSocketAddress, Upstream> known = new HashMap<>();
    private List<InetSocketAddress> hostServers = List.of();

    /** The states of an upstream DNS server, from best to worst. */
    public enum State {
        UP,
        /** The server has failed repeatedly and is queried only after the others. */
        DOWN,
        /** The server forwards this node's queries back to this node, so it is not queried. */
        LOOPS;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** The state of one upstream DNS server. */
    final class Upstream {
        private final InetSocketAddress address;
        private int failures;
        private long failedAt;
        private long loopsUntil = Long.MIN_VALUE;
        private long probeDue = Long.MIN_VALUE;
        private @Nullable DomainName loopProbe;

        private Upstream(InetSocketAddress address) {
            this.address = address;
        }

        InetSocketAddress address() {
            return address;
        }

        State state() {
            long now = io.millis();
            return now < loopsUntil
                    ? State.LOOPS
                    : failures >= FAILURE_THRESHOLD && now < failedAt + DOWN_MILLIS
                            ? State.DOWN
                            : State.UP;
        }

        void answered() {
            failures = 0;
        }

        void failed() {
            failures = Math.min(FAILURE_THRESHOLD, failures + 1);
            failedAt = io.millis();
        }

        /**
         * Returns a unique random name for detecting a forwarding loop, or null if the server was
         * checked within the last minute.
         */
        @Nullable DomainName loopProbe(DomainName queryName) {
            if (io.millis() < probeDue) {
                return null;
            }
            probeDue = io.millis() + LOOP_MILLIS;
            loopProbe =
                    zoneOf(queryName)
                            .prepend(List.of("selvedge-loop-" + Long.toHexString(io.random())));
            return loopProbe;
        }
    }

    UpstreamServers(Map<DomainName, List<InetSocketAddress>> forwards, ResolverIo io) {
        this.forwards = forwards;
        this.io = io;
    }

    /** Sets the default upstream servers, which come from the host's resolv.conf. */
    public void hostServers(List<InetSocketAddress> servers) {
        hostServers = List.copyOf(servers);
        known.keySet().retainAll(all());
    }

    /**
     * Returns the usable upstream servers for a name in their configured order, except that servers
     * that are down come last.
     */
    List<Upstream> of(DomainName name) {
        return configuredFor(name).stream()
                .map(this::upstream)
                .filter(each -> each.state() != State.LOOPS)
                .sorted(Comparator.comparing(Upstream::state))
                .toList();
    }

    /** Returns the addresses of the upstream servers that are configured for a name. */
    public List<InetSocketAddress> configuredFor(DomainName name) {
        return forwards.getOrDefault(zoneOf(name), hostServers);
    }

    /** Returns whether the name is in a zone that has its own upstream servers. */
    boolean hasZoneForward(DomainName name) {
        return !zoneOf(name).equals(DomainName.ROOT);
    }

    /**
     * Returns whether the name is one of this node's loop-detection names. If so, the server to
     * which it was sent is marked as looping.
     */
    boolean detectLoop(DomainName name) {
        for (var each : known.values()) {
            if (name.equals(each.loopProbe)) {
                each.loopsUntil = io.millis() + LOOP_MILLIS;
                return true;
            }
        }
        return false;
    }

    public Map<InetSocketAddress, State> states() {
        var states = new LinkedHashMap<InetSocketAddress, State>();
        all().forEach(each -> states.put(each, upstream(each).state()));
        return states;
    }

    private List<InetSocketAddress> all() {
        return Stream.concat(Stream.of(configuredFor(DomainName.ROOT)), forwards.values().stream())
                .flatMap(List::stream)
                .toList();
    }

    private Upstream upstream(InetSocketAddress address) {
        return known.computeIfAbsent(address, Upstream::new);
    }

    private DomainName zoneOf(DomainName name) {
        return forwards.keySet().stream()
                .filter(name::isIn)
                .max(Comparator.comparingInt(zone -> zone.labels().size()))
                .orElse(DomainName.ROOT);
    }
}
