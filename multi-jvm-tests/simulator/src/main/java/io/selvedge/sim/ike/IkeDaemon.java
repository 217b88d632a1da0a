// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.ike;

import io.selvedge.model.Cidr;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.IpsecResource.Selectors;
import io.selvedge.sim.ike.IkePacket.Alive;
import io.selvedge.sim.ike.IkePacket.AuthReply;
import io.selvedge.sim.ike.IkePacket.AuthRequest;
import io.selvedge.sim.ike.IkePacket.CreateChild;
import io.selvedge.sim.ike.IkePacket.Delete;
import io.selvedge.sim.ike.IkePacket.Esp;
import io.selvedge.sim.ike.IkePacket.InitReply;
import io.selvedge.sim.ike.IkePacket.InitRequest;
import io.selvedge.sim.ike.IkePacket.Knocking;
import io.selvedge.sim.net.Timeline;
import io.selvedge.sim.net.UdpEndpoint;
import io.selvedge.sim.net.Underlay;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A simulated IKE daemon with userspace ESP. Like the real daemon it is a separate process, so its state survives a crash of the node agent. It negotiates over the simulated underlay, with the retransmission and dead peer detection settings that Selvedge configures for charon.
 */
public final class IkeDaemon {
    private static final long DPD_MILLIS = 4_000;
    private static final int TRIES = 10;

    private final Timeline timeline;
    private final Underlay underlay;
    private final int node;
    private final int port;
    private final Handshakes handshakes = new Handshakes(this);
    private final TreeSet<IkeKey> keys = new TreeSet<>();
    private final LinkedHashMap<String, Connection> connections = new LinkedHashMap<>();
    private final TreeMap<Long, Sa> sas = new TreeMap<>();
    private final Map<Long, Sa> bySpi = new TreeMap<>();
    private final List<Runnable> changeListeners = new ArrayList<>();
    private final List<Runnable> returnListeners = new ArrayList<>();
    private long lastId;
    private long lastChild;
    private long changes;
    private boolean running = true;

    public IkeDaemon(Timeline timeline, Underlay underlay, int node, int port) {
        this.timeline = timeline;
        this.underlay = underlay;
        this.node = node;
        this.port = port;
    }

    public int port() {
        return port;
    }

    public Set<IkeKey> keys() {
        return keys;
    }

    public Map<String, Connection> connections() {
        return connections;
    }

    /**
     * Returns the daemon's IKE SAs, sorted by ID.
     */
    public Collection<Sa> sas() {
        return sas.values();
    }

    /**
     * Returns a counter that increases whenever an IKE SA is created, changed or deleted.
     */
    public long changes() {
        return changes;
    }

    public void onChange(Runnable listener) {
        changeListeners.add(listener);
    }

/**
     * Registers a listener that runs after the daemon has restarted.
     */
    public void onReturn(Runnable listener) {
        returnListeners.add(listener);
    }

    /**
     * Removes all listeners, because the node agent that registered them has exited.
     */
    public void forgetListeners() {
        changeListeners.clear();
        returnListeners.clear();
    }

    /**
     * Stops the daemon as a power loss would: all state is lost, and neither peers nor listeners are notified.
     */
    public void stop() {
        running = false;
        keys.clear();
        connections.clear();
        sas.clear();
        bySpi.clear();
        changes++;
    }

    public void start() {
        running = true;
    }

    /**
     * Restarts the daemon with empty state. Local listeners are notified, but peers are not.
     */
    public void restart() {
        stop();
        start();
        changed();
        List.copyOf(returnListeners).forEach(Runnable::run);
    }

    /**
     * Initiates an IKE SA, unless the connection already has one that is being negotiated or has acceptable traffic selectors. An IKE SA with unacceptable selectors is deleted first.
     */
    public void initiate(Connection connection) {
        for (var sa : List.copyOf(sas.values())) {
            if (sa.connection.name().equals(connection.name())) {
                if (!sa.established || connection.accepts(sa.localSelectors, sa.remoteSelectors)) {
                    return;
                }
                terminate(sa.id);
            }
        }
        begin(connection);
    }

    /**
     * Requests the transit CHILD_SA in the newest established IKE SA that was created with exactly this connection configuration.
     */
    public void widen(Connection connection) {
        sas.descendingMap().values().stream()
                .filter(sa -> sa.established && sa.connection.equals(connection))
                .findFirst()
                .ifPresent(sa -> ask(sa, new CreateChild(sa.peerSpi, connection.transit(), false)));
    }

    /**
     * Requests a rekey of a CHILD_SA. The replacement becomes the newest CHILD_SA at both ends.
     */
    public void rekey(long child) {
        for (var sa : sas.values()) {
            if (sa.transit != null && sa.transitChild == child) {
                ask(sa, new CreateChild(sa.peerSpi, sa.transit, false));
            } else if (sa.child == child) {
                ask(sa, new CreateChild(sa.peerSpi, sa.selectors(), false));
            }
        }
    }

    /**
     * Rekeys all CHILD_SAs, as charon does when their lifetime expires. The replacements have the same traffic selectors and zeroed counters. The next SA listing shows neither the old nor the new CHILD_SAs.
     */
    public void rekeyAll() {
        for (var sa : sas.values()) {
            if (sa.carries()) {
                sa.child = ++lastChild;
                sa.transitChild = ++lastChild;
                sa.packetsIn = 0;
                sa.packetsOut = 0;
                sa.betweenChildren = true;
            }
        }
        changed();
    }

    /**
     * Handles a CREATE_CHILD_SA request or reply, using the connection configuration with which the IKE SA was created.
     */
    private void createChild(@Nullable Sa sa, CreateChild message) {
        if (sa == null || (message.answer() && !(sa.pending instanceof CreateChild))) {
            return;
        }
        var theirs = message.selectors();
        boolean renews = new Selectors(sa.remoteSelectors, sa.localSelectors).equals(theirs);
        var own =
                Objects.requireNonNullElse(
                        renews ? null : sa.connection.transit(),
                        new Selectors(
                                sa.connection.localSelectors(), sa.connection.remoteSelectors()));
        var agreed =
                theirs == null
                        ? null
                        : new Selectors(
                                Cidr.common(own.local(), theirs.remote()),
                                Cidr.common(own.remote(), theirs.local()));
        boolean adds = agreed != null && !agreed.equals(sa.selectors());
        if (message.answer()) {
            sa.pending = null;
        } else {
            send(sa, new CreateChild(sa.peerSpi, adds || renews ? agreed : null, true));
        }
        if (adds) {
            sa.transit = agreed;
            sa.transitChild = ++lastChild;
            sa.widenedAt = timeline.now();
            changed();
        } else if (renews) {
            sa.child = ++lastChild;
            changed();
        }
    }

    private void begin(Connection connection) {
        if (!connection.remoteAddresses().isEmpty()) {
            var remote = new UdpEndpoint(connection.remoteAddresses().getFirst(), port(connection));
            var sa = add(connection, true, remote);
            ask(sa, new InitRequest(sa.spi));
            changed();
        }
    }

    static int port(Connection connection) {
        return connection.remotePort() == 500 ? 4500 : connection.remotePort();
    }

    Sa add(Connection connection, boolean initiator, UdpEndpoint remote) {
        long id = ++lastId;
        // Including the node and the port makes the SPI unique across all daemons.
        long spi = (id << 24) | ((long) node << 17) | port;
        var sa = new Sa(id, spi, connection, initiator, underlay.addressOf(node), remote);
        sa.heardAt = timeline.now();
        sas.put(id, sa);
        bySpi.put(sa.spi, sa);
        return sa;
    }

    void remove(Sa sa) {
        sas.remove(sa.id);
        bySpi.remove(sa.spi);
        changed();
    }

    void changed() {
        changes++;
        List.copyOf(changeListeners).forEach(Runnable::run);
    }

    /**
     * Forcibly deletes an IKE SA. The local end is removed immediately, and the peer's end when the Delete message arrives.
     */
    public void terminate(long id) {
        var sa = sas.get(id);
        if (sa != null) {
            if (sa.established) {
                send(sa, new Delete(sa.peerSpi));
            }
            remove(sa);
        }
    }

    void send(Sa sa, IkePacket packet) {
        if (underlay.addressOf(node).equals(sa.local)) {
            underlay.send(node, port, sa.remote, packet.size(), packet);
        }
    }

    void answer(UdpEndpoint to, IkePacket packet) {
        underlay.send(node, port, to, packet.size(), packet);
    }

    /**
     * Sends an IKE request and retransmits it until the reply arrives or the retries are exhausted.
     */
    void ask(Sa sa, IkePacket packet) {
        sa.pending = packet;
        sa.tries = 0;
        sa.exchange++;
        attempt(sa, sa.exchange);
    }

    private void attempt(Sa sa, int exchange) {
        var packet = sa.pending;
        if (packet == null || sa.exchange != exchange || bySpi.get(sa.spi) != sa) {
            return;
        }
        if (sa.tries == TRIES) {
            giveUp(sa);
            return;
        }
        send(sa, packet);
        long pause = (long) Math.min(2_000, 1_000 * Math.pow(1.4, sa.tries));
        sa.tries++;
        timeline.after(pause, () -> attempt(sa, exchange));
    }

    private void giveUp(Sa sa) {
        if (!sa.established) {
            var addresses = sa.connection.remoteAddresses();
            sa.rounds++;
            sa.local = underlay.addressOf(node);
            sa.remote =
                    new UdpEndpoint(
                            addresses.get(sa.rounds % addresses.size()), port(sa.connection));
            ask(sa, new InitRequest(sa.spi));
            return;
        }
        remove(sa);
        if (sa.connection.initiator() && sa.initiator) {
            begin(sa.connection);
        }
    }

    void settle(Sa sa, long peerSpi, SortedSet<Cidr> local, SortedSet<Cidr> remote) {
        sa.peerSpi = peerSpi;
        sa.established = true;
        sa.child = ++lastChild;
        sa.localSelectors = local;
        sa.remoteSelectors = remote;
        sa.establishedAt = timeline.now();
        sa.pending = null;
        watch(sa);
        changed();
    }

    private void watch(Sa sa) {
        long due = Math.max(sa.heardAt, timeline.now() - DPD_MILLIS + 1) + DPD_MILLIS;
        timeline.at(
                due,
                () -> {
                    if (bySpi.get(sa.spi) != sa) {
                        return;
                    }
                    if (sa.pending == null && timeline.now() - sa.heardAt >= DPD_MILLIS) {
                        ask(sa, new Alive(sa.peerSpi, false));
                    }
                    watch(sa);
                });
    }

    /**
     * Processes a packet from the underlay. Returns the inner packet of an accepted ESP packet, and null in all other cases.
     */
    public @Nullable OverlayPacket receive(UdpEndpoint from, IkePacket packet) {
        if (!running) {
            return null;
        }
        switch (packet) {
            case InitRequest(var spi) -> handshakes.init(from, spi);
            case InitReply(var spi) -> handshakes.initReplied(bySpi.get(spi));
            case AuthRequest request -> handshakes.auth(from, request, timeline.now());
            case AuthReply reply -> handshakes.authReplied(bySpi.get(reply.initiatorSpi()), reply);
            case Alive(var spi, var answer) -> alive(heard(spi, from), answer);
            case CreateChild message -> createChild(heard(message.spi(), from), message);
            case Knocking(var answer) -> {
                if (!answer) {
                    answer(from, new Knocking(true));
                }
            }
            case Delete(var spi) -> {
                var sa = heard(spi, from);
                if (sa != null) {
                    remove(sa);
                }
            }
            case Esp(var spi, var inner) -> {
                var sa = heard(spi, from);
                if (sa == null || !sa.gives(inner.source(), inner.destination())) {
                    return null;
                }
                countIn(spi, inner);
                return inner;
            }
        }
        return null;
    }

    private void alive(@Nullable Sa sa, boolean answer) {
        if (sa == null) {
            return;
        }
        if (!answer) {
            send(sa, new Alive(sa.peerSpi, true));
        } else if (sa.pending instanceof Alive) {
            sa.pending = null;
        }
    }

    /**
     * Returns the established IKE SA for an incoming packet, or null, and notes that the peer is alive. Updates the peer's address and port if its NAT mapping has changed.
     */
    private @Nullable Sa heard(long spi, UdpEndpoint from) {
        var sa = bySpi.get(spi);
        if (sa == null || !sa.established) {
            return null;
        }
        sa.heardAt = timeline.now();
        if (!sa.remote.equals(from)) {
            sa.remote = from;
            changed();
        }
        return sa;
    }

    /**
     * Selects the IKE SA for an outgoing packet: the one with the narrowest matching traffic selectors, then the newest. Returns null if none matches.
     */
    public @Nullable Sa outbound(IpAddress source, IpAddress destination) {
        Sa best = null;
        long highest = -1;
        for (var sa : sas.values()) {
            long claim = sa.claim(source, destination);
            if (claim > highest) {
                best = sa;
                highest = claim;
            }
        }
        return best;
    }

    /**
     * Sends an overlay packet through an IKE SA's tunnel as an ESP packet.
     */
    public void send(Sa sa, OverlayPacket packet) {
        countOut(sa, packet);
        send(sa, new Esp(sa.peerSpi, packet));
    }

    /**
     * Counts an outgoing packet on an IKE SA, even if the packet is only traced and never put on the simulated network.
     */
    public void countOut(Sa sa, OverlayPacket packet) {
        sa.packetsOut += sa.counts(packet.source(), packet.destination()) ? 1 : 0;
    }

    /**
     * Counts an incoming packet on the IKE SA with the given SPI, and notes that the peer is alive.
     */
    public void countIn(long spi, OverlayPacket packet) {
        var sa = bySpi.get(spi);
        if (sa != null) {
            sa.packetsIn += sa.counts(packet.destination(), packet.source()) ? 1 : 0;
            sa.heardAt = timeline.now();
        }
    }

    /**
     * Returns where the packets of an IKE SA would currently arrive, or null if they would not arrive.
     * @param sent whether a packet is really sent, which refreshes the sender's NAT mapping
     */
    public Underlay.@Nullable Way landing(Sa sa, boolean sent) {
        return underlay.addressOf(node).equals(sa.local)
                ? underlay.wayNow(node, port, sa.remote, sent)
                : null;
    }

    /**
     * Returns whether the IKE SA with the given SPI has traffic selectors that accept an incoming packet.
     */
    public boolean accepts(long spi, IpAddress source, IpAddress destination) {
        var sa = bySpi.get(spi);
        return sa != null && sa.gives(source, destination);
    }

    /**
     * Returns the SPI by which the peer identifies an IKE SA.
     */
    public long peerSpi(Sa sa) {
        return sa.peerSpi;
    }

    @Nullable Sa byPeerSpi(long peerSpi) {
        for (var sa : sas.values()) {
            if (sa.peerSpi == peerSpi && sa.established) {
                return sa;
            }
        }
        return null;
    }
}
