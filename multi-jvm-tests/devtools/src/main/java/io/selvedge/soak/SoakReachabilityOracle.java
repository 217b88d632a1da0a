// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.soak;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which packets must be dropped and which must arrive during a soak. It uses only the
 * changes and faults that the soak has made, and never asks a node. Thread-safe.
 *
 * <p>A node that is cut off cannot know a change. The model therefore requires a node to know a
 * change only after the node has had {@link #SYNC_MILLIS} of contact with the authority. From then
 * on, the node must enforce the change through every later fault.
 */
final class SoakReachabilityOracle {
  /** The time in which a change must reach a node that can reach the authority. */
  static final long SYNC_MILLIS = 40_000;

  /** The time in which a path must recover after a fault has ended. */
  static final long RECOVERY_MILLIS = 15_000;

  /** The values of the label {@code app}. Each app has a Service with its name. */
  static final List<String> APPS = List.of("web", "db", "cache");

  /** A connector or an edge. Edges reach the authority nodes through the connectors. */
  record Node(String name, String site, boolean connector) {}

  record Pod(String name, Node node, String app) {}

  /**
   * A NetworkPolicy that isolates an app in one direction, except from the apps in {@code peers}.
   */
  record Policy(String app, boolean egress, List<String> peers) {}

  /** A part of the lab whose faults excuse some delays or losses. */
  enum Part {
    /** The active authority, the API server and the database. */
    CONTROL_PLANE,
    CONNECTORS,
    MOVING_POD
  }

  /** The mutable state of the lab. Change it only in {@link #update}. */
  static final class State {
    final Set<Node> stopped = new HashSet<>();
    final Set<Part> disrupted = new HashSet<>();
    final Set<String> isolatedSites = new HashSet<>();
    final Set<String> tcpOnlySites = new HashSet<>();

    /** The sites whose links lose so many packets that TCP can stall for a minute. */
    final Set<String> lossySites = new HashSet<>();

    final Set<Set<Node>> cuts = new HashSet<>();
    final Map<Integer, Set<Node>> communities = new HashMap<>();
    final Map<Integer, Policy> policies = new HashMap<>();
    final Set<Pod> pods = new HashSet<>();
    final Set<Pod> backends = new HashSet<>();
  }

  /** The kinds of fact for which the model tracks how long they have been true. */
  private enum Kind {
    LINKED,
    SYNCING,
    UNDISRUPTED,
    CONNECTED,
    SEPARATED,
    ALLOWED,
    INGRESS_DENIED,
    EGRESS_DENIED,
    RUNNING,
    SERVICE,
    BACKENDS,
    NOT_A_BACKEND
  }

  private record Fact(Kind kind, Object from, Object to) {
    Fact(Kind kind, Object subject) {
      this(kind, subject, subject);
    }
  }

  private final List<Node> nodes;
  private final LongSupplier clock;
  private final State state = new State();
  private final Map<Fact, Long> trueSince = new HashMap<>();
  private final Map<Node, Long> syncedUntil = new HashMap<>();

  /** Creates the model of an empty lab without faults. The clock returns milliseconds. */
  SoakReachabilityOracle(List<Node> nodes, LongSupplier clock) {
    this.nodes = List.copyOf(nodes);
    this.clock = clock;
    update(_ -> {});
  }

  List<Node> nodes() {
    return nodes;
  }

  /** Returns the state for reading, which only the thread that updates it may do. */
  State state() {
    return state;
  }

  /** Records a change or a fault before it is made, or a recovery after it is made. */
  synchronized void update(Consumer<State> change) {
    nodes.forEach(node -> syncedUntil.put(node, syncedUntil(node)));
    change.accept(state);
    var facts = facts();
    trueSince.keySet().retainAll(facts);
    facts.forEach(fact -> trueSince.putIfAbsent(fact, clock.getAsLong()));
  }

  /** Records a fault that ends at once, but from which the nodes must recover. */
  synchronized <T> void interrupt(Function<State, Set<T>> faults, T fault) {
    if (!faults.apply(state).contains(fault)) {
      update(_ -> faults.apply(state).add(fault));
      update(_ -> faults.apply(state).remove(fault));
    }
  }

  private Set<Fact> facts() {
    var facts = new HashSet<Fact>();
    for (var part : Part.values()) {
      if (!state.disrupted.contains(part) && (part != Part.CONNECTORS || areConnectorsLinked())) {
        facts.add(new Fact(Kind.UNDISRUPTED, part));
      }
    }
    for (var a : nodes) {
      for (var b : nodes) {
        if (hasLink(a, b)) {
          facts.add(new Fact(Kind.LINKED, a, b));
          if (b.connector()
              && !state.isolatedSites.contains(b.site())
              && !state.disrupted.contains(Part.CONTROL_PLANE)) {
            facts.add(new Fact(Kind.SYNCING, a, b));
          }
        }
        boolean connected =
            a.equals(b)
                || a.connector()
                || b.connector()
                || state.communities.values().stream()
                    .anyMatch(members -> members.containsAll(List.of(a, b)));
        facts.add(new Fact(connected ? Kind.CONNECTED : Kind.SEPARATED, a, b));
      }
    }
    for (var client : APPS) {
      for (var server : APPS) {
        if (denies(client, true, server)) {
          facts.add(new Fact(Kind.EGRESS_DENIED, client, server));
        }
        if (denies(server, false, client)) {
          facts.add(new Fact(Kind.INGRESS_DENIED, client, server));
        } else if (!denies(client, true, server)) {
          facts.add(new Fact(Kind.ALLOWED, client, server));
        }
      }
    }
    for (var pod : state.pods) {
      facts.add(new Fact(Kind.RUNNING, pod));
      APPS.stream()
          .filter(app -> !backends(app).contains(pod))
          .forEach(app -> facts.add(new Fact(Kind.NOT_A_BACKEND, pod, app)));
    }
    for (var pod : state.backends) {
      facts.add(new Fact(Kind.SERVICE, pod.app()));
      facts.add(new Fact(Kind.BACKENDS, backends(pod.app())));
    }
    return facts;
  }

  private boolean areConnectorsLinked() {
    var connectors = nodes.stream().filter(Node::connector).toList();
    return connectors.stream().allMatch(a -> connectors.stream().allMatch(b -> hasLink(a, b)));
  }

  private boolean hasLink(Node a, Node b) {
    if (state.stopped.contains(a) || state.stopped.contains(b)) {
      return false;
    }
    boolean isolated = isIsolated(a.site()) || isIsolated(b.site());
    return a.equals(b)
        || (!state.cuts.contains(Set.of(a, b)) && (a.site().equals(b.site()) || !isolated));
  }

  private boolean isIsolated(String site) {
    return state.isolatedSites.contains(site)
        || (state.tcpOnlySites.contains(site) && state.lossySites.contains(site));
  }

  private boolean denies(String app, boolean egress, String peer) {
    var selecting =
        state.policies.values().stream()
            .filter(policy -> policy.app().equals(app) && policy.egress() == egress)
            .toList();
    return !selecting.isEmpty()
        && selecting.stream().noneMatch(policy -> policy.peers().contains(peer));
  }

  /** Returns the backends of an app's Service. The Service exists only while it has backends. */
  synchronized Set<Pod> backends(String app) {
    return state.backends.stream().filter(pod -> pod.app().equals(app)).collect(Collectors.toSet());
  }

  /**
   * Returns whether the current Communities and policies allow a connection, whatever the faults
   * are.
   */
  synchronized boolean allows(Pod client, Pod server) {
    return trueSince.containsKey(new Fact(Kind.CONNECTED, client.node(), server.node()))
        && trueSince.containsKey(new Fact(Kind.ALLOWED, client.app(), server.app()));
  }

  /** Returns whether a Community or a policy that both nodes must know forbids a connection. */
  synchronized boolean mustDrop(Pod client, Pod server) {
    long synced = Math.min(syncedUntil(client.node()), syncedUntil(server.node()));
    return !client.equals(server)
        && (since(new Fact(Kind.SEPARATED, client.node(), server.node())) <= synced
            || since(new Fact(Kind.INGRESS_DENIED, client.app(), server.app())) <= synced
            || since(new Fact(Kind.EGRESS_DENIED, client.app(), server.app())) <= synced);
  }

  /**
   * Returns whether both nodes must know that a connection is allowed, and have a path. Edges at
   * different sites have a path if both reach the same connector.
   */
  synchronized boolean mustConnect(Pod client, Pod server) {
    var a = client.node();
    var b = server.node();
    long connected = since(new Fact(Kind.CONNECTED, a, b));
    long changed =
        Stream.of(
                new Fact(Kind.ALLOWED, client.app(), server.app()),
                new Fact(Kind.RUNNING, client),
                new Fact(Kind.RUNNING, server))
            .mapToLong(this::since)
            .reduce(connected, Math::max);
    if (changed > Math.min(syncedUntil(a), syncedUntil(b))) {
      return false;
    }
    if (a.connector() || b.connector()) {
      return hasStableLink(a, b);
    }
    return (a.site().equals(b.site()) && hasStableLink(a, b))
        || nodes.stream()
            .anyMatch(relay ->
                relay.connector()
                    && connected <= syncedUntil(relay)
                    && hasStableLink(a, relay)
                    && hasStableLink(b, relay));
  }

  /** Returns whether a pod must reach an app's Service, whichever backend its node selects. */
  synchronized boolean mustReachService(Pod client, String app) {
    var backends = backends(app);
    return since(new Fact(Kind.BACKENDS, backends)) <= syncedUntil(client.node())
        && backends.stream().anyMatch(server -> mustConnect(client, server))
        && backends.stream()
            .allMatch(server ->
                mustConnect(client, server)
                    || since(new Fact(Kind.SEPARATED, client.node(), server.node()))
                        <= syncedUntil(client.node()));
  }

  /**
   * Returns whether the client's node must know that a pod is not a backend of an app's Service.
   */
  synchronized boolean mustNotSelect(Pod client, String app, Pod server) {
    return since(new Fact(Kind.NOT_A_BACKEND, server, app)) <= syncedUntil(client.node());
  }

  /** Returns whether the node of a pod must resolve the name of an app's Service. */
  synchronized boolean mustResolve(Pod client, String app) {
    return hasStableLink(client.node(), client.node())
        && Math.max(since(new Fact(Kind.SERVICE, app)), since(new Fact(Kind.RUNNING, client)))
            <= syncedUntil(client.node());
  }

  /** Returns whether a part of the lab has had no fault since the given time. */
  synchronized boolean isUndisrupted(Part part, long from) {
    return since(new Fact(Kind.UNDISRUPTED, part)) <= from;
  }

  private boolean hasStableLink(Node a, Node b) {
    return since(new Fact(Kind.LINKED, a, b)) <= clock.getAsLong() - RECOVERY_MILLIS;
  }

  /** Returns the time up to which a node must know all changes. */
  private long syncedUntil(Node node) {
    long time = clock.getAsLong() - SYNC_MILLIS;
    return nodes.stream().anyMatch(via -> since(new Fact(Kind.SYNCING, node, via)) <= time)
        ? time
        : syncedUntil.getOrDefault(node, Long.MIN_VALUE);
  }

  private long since(Fact fact) {
    return trueSince.getOrDefault(fact, Long.MAX_VALUE);
  }
}
