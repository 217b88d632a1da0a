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
 *
 * <p>As with the real daemon, each end must have loaded its own key and a connection to the other
 * end, and the CHILD_SA covers the intersection of both ends' traffic selectors. The handshake is
 * instantaneous. The daemon outlives the backends that use it.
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
  private final TreeMap<Long, Sa> ikeSas = new TreeMap<>();
  private final List<Runnable> listeners = new ArrayList<>();
  private long lastId;

  MemoryIkeDaemon(String node, MemoryIkeNetwork network, InstantSource clock) {
    this.node = node;
    this.network = network;
    this.clock = clock;
  }

  /** One end of an IKE SA. The peer's daemon has a separate instance for the other end. */
  private static final class Sa {
    private final long id;
    private final Connection connection;
    private final boolean initiator;
    private @Nullable Instant established;
    private @Nullable Sa peer;

    /** The id of the second (transit) CHILD_SA, or 0 if there is no such CHILD_SA. */
    private long transit;

    private SortedSet<Cidr> local = Collections.emptySortedSet();
    private SortedSet<Cidr> remote = Collections.emptySortedSet();

    Sa(long id, Connection connection, boolean initiator) {
      this.id = id;
      this.connection = connection;
      this.initiator = initiator;
    }

    boolean hasChildSa() {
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

  /** Loads a connection that Selvedge does not manage. */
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
    ikeSas.values().forEach(MemoryIkeDaemon::detachFromPeer);
    ikeSas.clear();
    notifyListeners();
  }

  void onChange(Runnable listener) {
    listeners.add(listener);
  }

  private void notifyListeners() {
    List.copyOf(listeners).forEach(Runnable::run);
  }

  List<IkeSa> ikeSas() {
    return ikeSas.values().stream().map(this::toIkeSa).toList();
  }

  /**
   * Initiates an IKE SA for the connection unless a usable or connecting IKE SA exists. An
   * established IKE SA whose CHILD_SA does not cover all selectors of the connection is replaced.
   */
  void initiate(Connection connection) {
    for (var sa : List.copyOf(ikeSas.values())) {
      if (sa.connection.name().equals(connection.name())) {
        if (connection.accepts(sa.local, sa.remote) || sa.established == null) {
          return;
        }
        terminate(sa.id);
      }
    }
    if (!connection.remoteAddresses().isEmpty()) {
      var sa = new Sa(++lastId, connection, true);
      ikeSas.put(sa.id, sa);
      attempt(sa);
    }
  }

  void widen(Connection connection) {
    renewTransitChildSa(sa -> sa.connection.equals(connection) && sa.transit == 0);
  }

  void reauthenticate(long id) {
    var old = ikeSas.get(id);
    if (old != null) {
      var sa = new Sa(++lastId, old.connection, true);
      ikeSas.put(sa.id, sa);
      attempt(sa);
      if (sa.established != null) {
        terminate(id);
      }
    }
  }

  void rekey(long child) {
    renewTransitChildSa(sa -> sa.transit == child);
  }

  private void renewTransitChildSa(Predicate<Sa> filter) {
    for (var sa : ikeSas.values().stream().filter(filter).toList()) {
      var remote = network.reachableDaemon(node, sa.connection.remoteId());
      var peer = sa.peer;
      if (remote != null && peer != null) {
        sa.transit = ++lastId;
        peer.transit = ++remote.lastId;
        notifyListeners();
        remote.notifyListeners();
      }
    }
  }

  void retry() {
    List.copyOf(ikeSas.values()).stream()
        .filter(sa -> sa.established == null)
        .forEach(this::attempt);
  }

  private void attempt(Sa sa) {
    var remote = network.reachableDaemon(node, sa.connection.remoteId());
    if (remote == null) {
      return;
    }
    var peer = keys.contains(sa.connection.localKey()) ? remote.accept(sa.connection) : null;
    if (peer == null) {
      ikeSas.remove(sa.id);
      notifyListeners();
      return;
    }
    sa.established = clock.instant();
    sa.peer = peer;
    peer.peer = sa;
    sa.local = Cidr.intersection(sa.connection.localSelectors(), peer.connection.remoteSelectors());
    sa.remote =
        Cidr.intersection(sa.connection.remoteSelectors(), peer.connection.localSelectors());
    peer.local = sa.remote;
    peer.remote = sa.local;
    remote.ikeSas.put(peer.id, peer);
    notifyListeners();
    remote.notifyListeners();
  }

  /**
   * Returns the responder's end of an IKE SA for the initiator's connection, or null if
   * authentication fails.
   */
  private @Nullable Sa accept(Connection initiatorConnection) {
    for (var own : connections.values()) {
      if (own.localId().equals(initiatorConnection.remoteId())
          && own.remoteId().equals(initiatorConnection.localId())
          && own.localKey().equals(initiatorConnection.remoteKey())
          && own.remoteKey().equals(initiatorConnection.localKey())
          && keys.contains(own.localKey())) {
        var sa = new Sa(++lastId, own, false);
        sa.established = clock.instant();
        return sa;
      }
    }
    return null;
  }

  /**
   * Forcibly deletes an IKE SA. The local end is removed immediately, and the peer's end is removed
   * only if the peer is reachable.
   */
  void terminate(long id) {
    var sa = ikeSas.remove(id);
    if (sa == null) {
      return;
    }
    var remote = network.reachableDaemon(node, sa.connection.remoteId());
    var peer = sa.peer;
    detachFromPeer(sa);
    if (remote != null && peer != null && remote.ikeSas.remove(peer.id) != null) {
      remote.notifyListeners();
    }
    notifyListeners();
  }

  private static void detachFromPeer(Sa sa) {
    var peer = sa.peer;
    sa.peer = null;
    if (peer != null) {
      peer.peer = null;
    }
  }

  private IkeSa toIkeSa(Sa sa) {
    var established = sa.established;
    var addresses = sa.connection.remoteAddresses();
    var child =
        new IkeSa.ChildSa(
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
      children.add(new IkeSa.ChildSa(sa.transit, transit.local(), transit.remote(), "", "", 0, 0));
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
        established == null ? Duration.ZERO : Duration.between(established, clock.instant()),
        false,
        sa.hasChildSa() ? children : List.of());
  }
}
