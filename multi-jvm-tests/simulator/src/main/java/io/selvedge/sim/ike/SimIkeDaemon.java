// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.ike;

import io.selvedge.model.Cidr;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.IpsecResource.TrafficSelectors;
import io.selvedge.sim.ike.IkePacket.AuthReply;
import io.selvedge.sim.ike.IkePacket.AuthRequest;
import io.selvedge.sim.ike.IkePacket.CreateChild;
import io.selvedge.sim.ike.IkePacket.Delete;
import io.selvedge.sim.ike.IkePacket.Dpd;
import io.selvedge.sim.ike.IkePacket.Esp;
import io.selvedge.sim.ike.IkePacket.InitReply;
import io.selvedge.sim.ike.IkePacket.InitRequest;
import io.selvedge.sim.ike.IkePacket.Probe;
import io.selvedge.sim.net.SimUnderlay;
import io.selvedge.sim.net.UdpEndpoint;
import io.selvedge.sim.net.VirtualTimeScheduler;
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
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated IKE daemon with userspace ESP. Like the real daemon it is a separate process, so its
 * state survives a crash of the node agent. It negotiates over the simulated underlay, with the
 * retransmission and dead peer detection settings that Selvedge configures for charon.
 */
public final class SimIkeDaemon {
  private static final long DPD_MILLIS = 20_000;
  private static final int MAX_TRIES = 13;

  private final VirtualTimeScheduler timeline;
  private final SimUnderlay underlay;
  private final int node;
  private final int port;
  private final IkeHandshakes handshakes = new IkeHandshakes(this);
  private final TreeSet<IkeKey> keys = new TreeSet<>();
  private final LinkedHashMap<String, Connection> connections = new LinkedHashMap<>();
  private final TreeMap<Long, SimIkeSa> sas = new TreeMap<>();
  private final Map<Long, SimIkeSa> bySpi = new TreeMap<>();
  private final List<Runnable> changeListeners = new ArrayList<>();
  private final List<Runnable> restartListeners = new ArrayList<>();
  private long lastId;
  private long lastChild;
  private long changes;
  private boolean running = true;

  /**
   * Sends the packets of the daemon for end-to-end tunnels; null if the daemon uses the underlay.
   */
  private @Nullable Consumer<OverlayPacket> overlay;

  public SimIkeDaemon(VirtualTimeScheduler timeline, SimUnderlay underlay, int node, int port) {
    this.timeline = timeline;
    this.underlay = underlay;
    this.node = node;
    this.port = port;
  }

  /**
   * Makes this the daemon for end-to-end tunnels, which has no DPD and makes only one attempt to
   * connect.
   */
  public SimIkeDaemon through(Consumer<OverlayPacket> sender) {
    overlay = sender;
    return this;
  }

  /** Returns the packet that transports a packet of an end-to-end tunnel. */
  public static OverlayPacket outer(SimIkeSa sa, IkePacket packet) {
    return outer(sa.local, sa.remote, packet);
  }

  private static OverlayPacket outer(IpAddress from, UdpEndpoint to, IkePacket packet) {
    return new OverlayPacket(
        from, to.address(), OverlayPacket.Kind.END_TO_END, packet.size(), packet);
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

  /** Returns the daemon's IKE SAs, sorted by ID. */
  public Collection<SimIkeSa> sas() {
    return sas.values();
  }

  /** Returns a counter that increases whenever an IKE SA is created, changed or deleted. */
  public long changes() {
    return changes;
  }

  public void onChange(Runnable listener) {
    changeListeners.add(listener);
  }

  /** Registers a listener that runs after the daemon has restarted. */
  public void onRestart(Runnable listener) {
    restartListeners.add(listener);
  }

  /** Removes all listeners, because the node agent that registered them has exited. */
  public void clearListeners() {
    changeListeners.clear();
    restartListeners.clear();
  }

  /**
   * Stops the daemon as a power loss would: all state is lost, and neither peers nor listeners are
   * notified.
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

  /** Restarts the daemon with empty state. Local listeners are notified, but peers are not. */
  public void restart() {
    stop();
    start();
    changed();
    List.copyOf(restartListeners).forEach(Runnable::run);
  }

  /**
   * Initiates an IKE SA, unless the connection already has one that is being negotiated or has
   * acceptable traffic selectors. An IKE SA with unacceptable selectors is deleted first.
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
    startHandshake(connection);
  }

  /**
   * Requests the transit CHILD_SA of a connection, through which connectors forward traffic to each
   * other. The request uses the newest established IKE SA that has exactly this connection
   * configuration. Does nothing if there is no such IKE SA.
   */
  public void addTransitChild(Connection connection) {
    sas.descendingMap().values().stream()
        .filter(sa -> sa.established && sa.connection.equals(connection))
        .findFirst()
        .ifPresent(sa -> request(sa, new CreateChild(sa.peerSpi, connection.transit(), false)));
  }

  /** Requests a rekey of a CHILD_SA. The replacement becomes the newest CHILD_SA at both ends. */
  public void rekey(long child) {
    for (var sa : sas.values()) {
      if (sa.transit != null && sa.transitChild == child) {
        request(sa, new CreateChild(sa.peerSpi, sa.transit, false));
      } else if (sa.child == child) {
        request(sa, new CreateChild(sa.peerSpi, sa.selectors(), false));
      }
    }
  }

  /**
   * Rekeys all CHILD_SAs, as charon does when their lifetime expires. The replacements have the
   * same traffic selectors and zeroed counters. To simulate a query in the middle of the rekey, the
   * next listing of SAs omits these CHILD_SAs.
   */
  public void rekeyAll() {
    for (var sa : sas.values()) {
      if (sa.isUsable()) {
        sa.child = ++lastChild;
        sa.transitChild = ++lastChild;
        sa.packetsIn = 0;
        sa.packetsOut = 0;
        sa.rekeyInProgress = true;
      }
    }
    changed();
  }

  /**
   * Handles a CREATE_CHILD_SA request or reply, using the connection configuration with which the
   * IKE SA was created.
   */
  private void createChild(@Nullable SimIkeSa sa, CreateChild message) {
    if (sa == null || (message.isReply() && !(sa.pending instanceof CreateChild))) {
      return;
    }
    var proposed = message.selectors();
    boolean isRekey = new TrafficSelectors(sa.remoteSelectors, sa.localSelectors).equals(proposed);
    var own =
        Objects.requireNonNullElse(
            isRekey ? null : sa.connection.transit(),
            new TrafficSelectors(sa.connection.localSelectors(), sa.connection.remoteSelectors()));
    var agreed =
        proposed == null
            ? null
            : new TrafficSelectors(
                Cidr.intersection(own.local(), proposed.remote()),
                Cidr.intersection(own.remote(), proposed.local()));
    boolean addsChild = agreed != null && !agreed.equals(sa.selectors());
    if (message.isReply()) {
      sa.pending = null;
    } else {
      send(sa, new CreateChild(sa.peerSpi, addsChild || isRekey ? agreed : null, true));
    }
    if (addsChild) {
      sa.transit = agreed;
      sa.transitChild = ++lastChild;
      sa.transitAddedAt = timeline.now();
      changed();
    } else if (isRekey) {
      sa.child = ++lastChild;
      changed();
    }
  }

  /** Negotiates a new IKE SA with the current endpoint of an IKE SA, and then deletes that SA. */
  public void reauthenticate(long id) {
    var old = sas.get(id);
    if (old != null) {
      var sa = add(old.connection, true, old.remote);
      sa.replaces = id;
      request(sa, new InitRequest(sa.spi));
      changed();
    }
  }

  private void startHandshake(Connection connection) {
    if (!connection.remoteAddresses().isEmpty()) {
      var remote = new UdpEndpoint(connection.remoteAddresses().getFirst(), port(connection));
      var sa = add(connection, true, remote);
      request(sa, new InitRequest(sa.spi));
      changed();
    }
  }

  static int port(Connection connection) {
    return connection.remotePort() == 500 ? 4500 : connection.remotePort();
  }

  SimIkeSa add(Connection connection, boolean initiator, UdpEndpoint remote) {
    long id = ++lastId;
    // Including the node and the port makes the SPI unique across all daemons.
    long spi = (id << 24) | ((long) node << 17) | port;
    var sa =
        new SimIkeSa(
            id,
            spi,
            connection,
            initiator,
            overlay == null
                ? underlay.addressOf(node)
                : Objects.requireNonNull(connection.localAddress()),
            remote);
    sa.lastInboundAt = timeline.now();
    sas.put(id, sa);
    bySpi.put(sa.spi, sa);
    return sa;
  }

  void remove(SimIkeSa sa) {
    sas.remove(sa.id);
    bySpi.remove(sa.spi);
    changed();
  }

  void changed() {
    changes++;
    List.copyOf(changeListeners).forEach(Runnable::run);
  }

  /**
   * Forcibly deletes an IKE SA. The local end is removed immediately, and the peer's end when the
   * Delete message arrives.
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

  void send(SimIkeSa sa, IkePacket packet) {
    if (overlay != null) {
      overlay.accept(outer(sa, packet));
    } else if (underlay.addressOf(node).equals(sa.local)) {
      underlay.send(node, port, sa.remote, packet.size(), packet);
    }
  }

  void reply(UdpEndpoint to, IkePacket packet) {
    if (overlay == null) {
      underlay.send(node, port, to, packet.size(), packet);
    } else if (!connections.isEmpty()) {
      overlay.accept(
          outer(
              Objects.requireNonNull(connections.firstEntry().getValue().localAddress()),
              to,
              packet));
    }
  }

  /**
   * Sends an IKE request and retransmits it until the reply arrives or the retries are exhausted.
   */
  void request(SimIkeSa sa, IkePacket packet) {
    sa.pending = packet;
    sa.tries = 0;
    sa.exchange++;
    transmit(sa, sa.exchange);
  }

  private void transmit(SimIkeSa sa, int exchange) {
    var packet = sa.pending;
    if (packet == null || sa.exchange != exchange || bySpi.get(sa.spi) != sa) {
      return;
    }
    if (sa.tries == MAX_TRIES) {
      giveUp(sa);
      return;
    }
    send(sa, packet);
    long delay = (long) Math.min(2_000, 1_000 * Math.pow(1.4, sa.tries));
    sa.tries++;
    timeline.after(delay, () -> transmit(sa, exchange));
  }

  private void giveUp(SimIkeSa sa) {
    if (overlay != null) {
      remove(sa);
      return;
    }
    if (!sa.established) {
      var addresses = sa.connection.remoteAddresses();
      sa.rounds++;
      sa.local = underlay.addressOf(node);
      if (!addresses.isEmpty()) {
        sa.remote =
            new UdpEndpoint(addresses.get(sa.rounds % addresses.size()), port(sa.connection));
      }
      request(sa, new InitRequest(sa.spi));
      return;
    }
    remove(sa);
    if (sa.connection.initiator() && sa.initiator) {
      startHandshake(sa.connection);
    }
  }

  void establish(SimIkeSa sa, long peerSpi, SortedSet<Cidr> local, SortedSet<Cidr> remote) {
    sa.peerSpi = peerSpi;
    sa.established = true;
    sa.child = ++lastChild;
    sa.localSelectors = local;
    sa.remoteSelectors = remote;
    sa.establishedAt = timeline.now();
    sa.pending = null;
    terminate(sa.replaces);
    if (overlay == null) {
      scheduleDpd(sa);
    }
    changed();
  }

  private void scheduleDpd(SimIkeSa sa) {
    long due = Math.max(sa.lastInboundAt, timeline.now() - DPD_MILLIS + 1) + DPD_MILLIS;
    timeline.at(
        due,
        () -> {
          if (bySpi.get(sa.spi) != sa) {
            return;
          }
          if (sa.pending == null && timeline.now() - sa.lastInboundAt >= DPD_MILLIS) {
            request(sa, new Dpd(sa.peerSpi, false));
          }
          scheduleDpd(sa);
        });
  }

  /**
   * Processes a packet from the underlay. Returns the inner packet of an accepted ESP packet, and
   * null in all other cases.
   */
  public @Nullable OverlayPacket receive(UdpEndpoint from, IkePacket packet) {
    if (!running) {
      return null;
    }
    switch (packet) {
      case InitRequest(var spi) -> handshakes.onInitRequest(from, spi);
      case InitReply(var spi) -> handshakes.onInitReply(bySpi.get(spi));
      case AuthRequest request -> handshakes.onAuthRequest(from, request, timeline.now());
      case AuthReply reply -> handshakes.onAuthReply(bySpi.get(reply.initiatorSpi()), reply);
      case Dpd(var spi, var isReply) -> onDpd(onInbound(spi, from), from, isReply);
      case CreateChild message -> createChild(onInbound(message.spi(), from), message);
      case Probe(var isReply) -> {
        if (!isReply) {
          reply(from, new Probe(true));
        }
      }
      case Delete(var spi) -> {
        var sa = onInbound(spi, from);
        if (sa != null) {
          remove(sa);
        }
      }
      case Esp(var spi, var inner) -> {
        var sa = underlay.hasStickyPorts() ? bySpi.get(spi) : onInbound(spi, from);
        if (sa == null || !sa.acceptsInbound(inner.source(), inner.destination())) {
          return null;
        }
        countIn(spi, inner);
        return inner;
      }
    }
    return null;
  }

  private void onDpd(@Nullable SimIkeSa sa, UdpEndpoint from, boolean isReply) {
    if (sa == null) {
      return;
    }
    if (!isReply) {
      reply(from, new Dpd(sa.peerSpi, true));
    } else if (sa.pending instanceof Dpd) {
      sa.pending = null;
    }
  }

  /**
   * Returns the established IKE SA for an incoming packet, or null, and notes that the peer is
   * alive. Updates the peer's address and port, except in an initiator behind NAT with sticky
   * ports.
   */
  private @Nullable SimIkeSa onInbound(long spi, UdpEndpoint from) {
    var sa = bySpi.get(spi);
    if (sa == null || !sa.established) {
      return null;
    }
    sa.lastInboundAt = timeline.now();
    boolean sticky = underlay.hasStickyPorts() && sa.initiator && underlay.isBehindNat(node);
    if (!sa.remote.equals(from) && !sticky) {
      sa.remote = from;
      changed();
    }
    return sa;
  }

  /**
   * Selects the IKE SA for an outgoing packet: the one with the narrowest matching traffic
   * selectors, then the newest. Returns null if none matches.
   */
  public @Nullable SimIkeSa outbound(IpAddress source, IpAddress destination) {
    SimIkeSa best = null;
    long highest = -1;
    for (var sa : sas.values()) {
      long priority = sa.priority(source, destination);
      if (priority > highest) {
        best = sa;
        highest = priority;
      }
    }
    return best;
  }

  /** Sends an overlay packet through an IKE SA's tunnel as an ESP packet. */
  public void send(SimIkeSa sa, OverlayPacket packet) {
    countOut(sa, packet);
    send(sa, new Esp(sa.peerSpi, packet));
  }

  /**
   * Increments the outgoing packet counter of an IKE SA if the packet belongs to its primary
   * CHILD_SA. This method does not send the packet.
   */
  public void countOut(SimIkeSa sa, OverlayPacket packet) {
    sa.packetsOut += sa.isPrimaryTraffic(packet.source(), packet.destination()) ? 1 : 0;
  }

  /**
   * Counts an incoming packet on the IKE SA with the given SPI, and notes that the peer is alive.
   */
  public void countIn(long spi, OverlayPacket packet) {
    var sa = bySpi.get(spi);
    if (sa != null) {
      sa.packetsIn += sa.isPrimaryTraffic(packet.destination(), packet.source()) ? 1 : 0;
      sa.lastInboundAt = timeline.now();
    }
  }

  /**
   * Returns the node and port at which the packets of an IKE SA would currently arrive, or null if
   * they would be dropped.
   *
   * @param sent whether a packet is really sent, which refreshes the sender's NAT mapping
   */
  public SimUnderlay.@Nullable Route routeOf(SimIkeSa sa, boolean sent) {
    return underlay.addressOf(node).equals(sa.local)
        ? underlay.currentRoute(node, port, sa.remote, sent)
        : null;
  }

  /**
   * Returns whether the IKE SA with the given SPI has traffic selectors that accept an incoming
   * packet.
   */
  public boolean accepts(long spi, IpAddress source, IpAddress destination) {
    var sa = bySpi.get(spi);
    return sa != null && sa.acceptsInbound(source, destination);
  }

  /** Returns the SPI by which the peer identifies an IKE SA. */
  public long peerSpi(SimIkeSa sa) {
    return sa.peerSpi;
  }

  @Nullable SimIkeSa byPeerSpi(long peerSpi) {
    for (var sa : sas.values()) {
      if (sa.peerSpi == peerSpi && sa.established) {
        return sa;
      }
    }
    return null;
  }
}
