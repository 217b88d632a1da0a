// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.memory;

import io.selvedge.model.Cidr;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeSa;
import io.selvedge.plan.IpsecResource.Connection;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A fake IKE daemon that negotiates by calling the peer's daemon object directly.
 * <p>As with the real daemon, each end must have loaded its own key and a connection to the other end, and the CHILD_SA covers the intersection of both ends' traffic selectors. The handshake is instantaneous. The daemon outlives the backends that use it.
 */
public final class MemoryIkeDaemon {
    private static final IpAddress UNKNOWN = IpAddress.parse("0.0.0.0");
    private static final int NAT_T_PORT = 4500;

    private final String node;
    private final MemoryIkeNetwork network;
    private final InstantSource clock;
    private final TreeSet<IkeKey> keys = new TreeSet<>();
    private final LinkedHashMap<String, Connection> connections = new LinkedHashMap<>();
    private final TreeSet<String> foreign = new TreeSet<>();
    private final TreeMap<Long, Sa> associations = new TreeMap<>();
    private final List<Runnable> listeners = new ArrayList<>();
    private long lastId;

    MemoryIkeDaemon(String node, MemoryIkeNetwork network, InstantSource clock) {
        this.node = node;
        this.network = network;
        this.clock = clock;
    }

    /**
     * One end of an IKE SA. The peer's daemon has a separate instance for the other end.
     */
    private static final class Sa {
        private final long id;
        private final Connection connection;
        private final boolean initiator;
        private @Nullable Instant established;
        private @Nullable Sa peer;

        /**
         * The id of the second (transit) CHILD_SA, or 0 if there is no such CHILD_SA.
         */
        private long transit;

        private SortedSet<Cidr> local = Collections.emptySortedSet();
        private SortedSet<Cidr> remote = Collections.emptySortedSet();

        Sa(long id, Connection connection, boolean initiator) {
            this.id = id;
            this.connection = connection;
            this.initiator = initiator;
        }

        boolean carries() {
            return !local.isEmpty() && !remote.isEmpty();
        }
    }

    Set<IkeKey> keys() {
        return keys;
    }

    Map<String, Connection> connections() {
        return connections;
    }

    public List<String> foreignConnections() {
        return List.copyOf(foreign);
    }

    /**
     * Loads a connection that Selvedge does not manage.
     */
    public void loadForeign(String name) {
        foreign.add(name);
    }

    /**
     * Simulates a restart of the daemon process. All state is lost, and the peers are not notified.
     */
    public void restart() {
        keys.clear();
        connections.clear();
        foreign.clear();
        associations.values().forEach(MemoryIkeDaemon::orphan);
        associations.clear();
        changed();
    }

    void onChange(Runnable listener) {
        listeners.add(listener);
    }

    private void changed() {
        List.copyOf(listeners).forEach(Runnable::run);
    }

    List<IkeSa> associations() {
        return associations.values().stream().map(this::view).toList();
    }

    /**
     * Initiates an IKE SA for the connection unless a usable or connecting IKE SA exists. An established IKE SA whose CHILD_SA does not cover all selectors of the connection is replaced.
     */
    void initiate(Connection connection) {
        for (var sa : List.copyOf(associations.values())) {
            if (sa.connection.name().equals(connection.name())) {
                if (connection.accepts(sa.local, sa.remote) || sa.established == null) {
                    return;
                }
                terminate(sa.id);
            }
        }
        if (!connection.remoteAddresses().isEmpty()) {
            var sa = new Sa(++lastId, connection, true);
            associations.put(sa.id, sa);
            attempt(sa);
        }
    }

    void widen(Connection connection) {
        renew(sa -> sa.connection.equals(connection) && sa.transit == 0);
    }

    void rekey(long child) {
        renew(sa -> sa.transit == child);
    }

    private void renew(Predicate<Sa> which) {
        for (var sa : associations.values().stream().filter(which).toList()) {
            var remote = network.reach(node, sa.connection.remoteId());
            var peer = sa.peer;
            if (remote != null && peer != null) {
                sa.transit = ++lastId;
                peer.transit = ++remote.lastId;
                changed();
                remote.changed();
            }
        }
    }

    void retry() {
        List.copyOf(associations.values()).stream()
                .filter(sa -> sa.established == null)
                .forEach(this::attempt);
    }

    private void attempt(Sa sa) {
        var remote = network.reach(node, sa.connection.remoteId());
        if (remote == null) {
            return;
        }
        var peer = keys.contains(sa.connection.localKey()) ? remote.accept(sa.connection) : null;
        if (peer == null) {
            associations.remove(sa.id);
            changed();
            return;
        }
        sa.established = clock.instant();
        sa.peer = peer;
        peer.peer = sa;
        sa.local = Cidr.common(sa.connection.localSelectors(), peer.connection.remoteSelectors());
        sa.remote = Cidr.common(sa.connection.remoteSelectors(), peer.connection.localSelectors());
        peer.local = sa.remote;
        peer.remote = sa.local;
        remote.associations.put(peer.id, peer);
        changed();
        remote.changed();
    }

    /**
     * Returns the responder's end of an IKE SA for the initiator's connection, or null if authentication fails.
     */
    private @Nullable Sa accept(Connection theirs) {
        for (var own : connections.values()) {
            if (own.localId().equals(theirs.remoteId())
                    && own.remoteId().equals(theirs.localId())
                    && own.localKey().equals(theirs.remoteKey())
                    && own.remoteKey().equals(theirs.localKey())
                    && keys.contains(own.localKey())) {
                var sa = new Sa(++lastId, own, false);
                sa.established = clock.instant();
                return sa;
            }
        }
        return null;
    }

    /**
     * Forcibly deletes an IKE SA. The local end is removed immediately, and the peer's end is removed only if the peer is reachable.
     */
    void terminate(long id) {
        var sa = associations.remove(id);
        if (sa == null) {
            return;
        }
        var remote = network.reach(node, sa.connection.remoteId());
        var peer = sa.peer;
        orphan(sa);
        if (remote != null && peer != null && remote.associations.remove(peer.id) != null) {
            remote.changed();
        }
        changed();
    }

    private static void orphan(Sa sa) {
        var peer = sa.peer;
        sa.peer = null;
        if (peer != null) {
            peer.peer = null;
        }
    }

    private IkeSa view(Sa sa) {
        var established = sa.established;
        var addresses = sa.connection.remoteAddresses();
        var child =
                new IkeSa.Child(
                        sa.id,
                        sa.local,
                        sa.remote,
                        "%08x".formatted(sa.id),
                        "%08x".formatted(sa.peer == null ? 0 : sa.peer.id),
                        0,
                        0);
        var children = new ArrayList<>(List.of(child));
        var transit = sa.connection.transit();
        if (transit != null && sa.transit != 0) {
            children.add(
                    new IkeSa.Child(sa.transit, transit.local(), transit.remote(), "", "", 0, 0));
        }
        return new IkeSa(
                sa.id,
                sa.connection.name(),
                established == null ? "%any" : sa.connection.remoteId(),
                established == null ? IkeSa.State.CONNECTING : IkeSa.State.ESTABLISHED,
                sa.initiator,
                UNKNOWN,
                addresses.isEmpty() ? UNKNOWN : addresses.getFirst(),
                NAT_T_PORT,
                established == null
                        ? Duration.ZERO
                        : Duration.between(established, clock.instant()),
                sa.carries() ? children : List.of());
    }
}
