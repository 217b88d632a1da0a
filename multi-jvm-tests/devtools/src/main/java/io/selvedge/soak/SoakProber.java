// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.soak;

import io.selvedge.lab.Netns;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Sends UDP probes from every pod to every other pod, every Service and the DNS server, and checks
 * them against the model. The sockets of both ends are in this process, so a request that passes
 * against a policy is detected even if its reply is dropped. Thread-safe.
 */
final class SoakProber implements AutoCloseable {
  static final int PORT = 9000;

  /** The longest time for which a connection that must work may fail. */
  private static final long MAX_OUTAGE_MILLIS = 30_000;

  private static final long INTERVAL_MILLIS = 3_000;
  private static final long TIMEOUT_MILLIS = 6_000;

  /**
   * The time after which a pod changes its source port, so that both old and new flows are tested.
   */
  private static final long FLOW_MILLIS = 12_000;

  static final InetSocketAddress DNS = new InetSocketAddress("169.254.25.10", 53);

  /** The kinds of probe that are counted. A probe can be of several kinds. */
  enum Kind {
    /**
     * The configuration allows the connection between two pods, which may be cut off or stopped.
     */
    ALLOWED,
    /** The connection between two pods must work. */
    REACHABLE,
    /** The connection to a Service must work. */
    SERVICE,
    /** The DNS query must be answered. */
    DNS,
    /** The connection must be dropped. */
    DENIED
  }

  record Count(long sent, long answered) {
    Count plus(Count other) {
      return new Count(sent + other.sent, answered + other.answered);
    }
  }

  /** The destination of a probe. The app is that of a Service or a DNS name, and null for a pod. */
  private record Target(SoakReachabilityOracle.Pod client, String name, @Nullable String app) {}

  private record Probe(Target target, long sentAt, List<Kind> kinds) {}

  private static final class Sockets {
    final SoakReachabilityOracle.Pod pod;
    final Netns netns;
    final InetSocketAddress address;

    /**
     * The server socket, followed by at most two client sockets, of which the last one is current.
     */
    final List<DatagramChannel> channels = new ArrayList<>();

    long nextProbe;
    long nextFlow;

    Sockets(SoakReachabilityOracle.Pod pod, Netns netns, String address) {
      this.pod = pod;
      this.netns = netns;
      this.address = new InetSocketAddress(address, PORT);
    }
  }

  private final SoakReachabilityOracle model;
  private final SoakLog log;
  private final Map<String, String> serviceAddresses;
  private final Selector selector = Selector.open();
  private final Map<SoakReachabilityOracle.Pod, Sockets> pods = new HashMap<>();
  private final Map<Short, Probe> pending = new HashMap<>();
  private final Map<Target, Long> failingSince = new HashMap<>();
  private final Map<Kind, Count> counts = new TreeMap<>();
  private short nextId;

  /** Starts the probing thread. The map contains the cluster IP of each app's Service. */
  SoakProber(SoakReachabilityOracle model, SoakLog log, Map<String, String> serviceAddresses)
      throws IOException {
    this.model = model;
    this.log = log;
    this.serviceAddresses = serviceAddresses;
    Thread.ofPlatform().daemon().name("prober").start(this::run);
  }

  synchronized void add(SoakReachabilityOracle.Pod pod, Netns netns, String address) {
    var sockets = new Sockets(pod, netns, address);
    open(sockets, PORT);
    sockets.nextProbe = log.now() + Math.floorMod(pod.name().hashCode() * 761L, INTERVAL_MILLIS);
    pods.put(pod, sockets);
  }

  /** Closes the sockets of a pod, which would otherwise keep its network namespace alive. */
  synchronized void remove(SoakReachabilityOracle.Pod pod) {
    var sockets = pods.remove(pod);
    if (sockets != null) {
      sockets.channels.forEach(SoakProber::close);
    }
    failingSince.keySet().removeIf(target -> target.client().equals(pod));
  }

  /** Returns the counts of the probes that have ended since the previous call. */
  synchronized Map<Kind, Count> takeCounts() {
    var taken = new TreeMap<>(counts);
    counts.clear();
    return taken;
  }

  private void open(Sockets sockets, int port) {
    sockets.channels.add(
        sockets.netns.inside(() -> {
          var channel =
              DatagramChannel.open(StandardProtocolFamily.INET).bind(new InetSocketAddress(port));
          channel.configureBlocking(false).register(selector, SelectionKey.OP_READ, sockets);
          return channel;
        }));
  }

  private void run() {
    try {
      while (true) {
        selector.select(100);
        synchronized (this) {
          selector.selectedKeys().stream().filter(SelectionKey::isValid).forEach(this::receive);
          selector.selectedKeys().clear();
          expire();
          pods.values().stream()
              .filter(sockets -> sockets.nextProbe <= log.now())
              .forEach(this::probeFrom);
        }
      }
    } catch (IOException | RuntimeException e) {
      if (selector.isOpen()) {
        log.violation("the probes have stopped: " + e);
      }
    }
  }

  private void probeFrom(Sockets sockets) {
    sockets.nextProbe = log.now() + INTERVAL_MILLIS;
    if (sockets.nextFlow <= log.now()) {
      sockets.nextFlow = log.now() + FLOW_MILLIS;
      open(sockets, 0);
      if (sockets.channels.size() > 3) {
        close(sockets.channels.remove(1));
      }
    }
    var client = sockets.pod;
    var name = client.name().getBytes(StandardCharsets.US_ASCII);
    for (var server : pods.values()) {
      if (!server.pod.equals(client)) {
        var kinds = new ArrayList<Kind>(kindIf(model.allows(client, server.pod), Kind.ALLOWED));
        kinds.addAll(kindIf(model.mustConnect(client, server.pod), Kind.REACHABLE));
        kinds.addAll(kindIf(model.mustDrop(client, server.pod), Kind.DENIED));
        send(sockets, new Target(client, server.pod.name(), null), server.address, name, kinds);
      }
    }
    serviceAddresses.forEach((app, address) -> {
      send(
          sockets,
          new Target(client, "the Service " + app, app),
          new InetSocketAddress(address, PORT),
          name,
          kindIf(model.mustReachService(client, app), Kind.SERVICE));
      send(
          sockets,
          new Target(client, "the DNS name " + app, app),
          DNS,
          dnsQuery(app),
          kindIf(model.mustResolve(client, app), Kind.DNS));
    });
  }

  private static List<Kind> kindIf(boolean condition, Kind kind) {
    return condition ? List.of(kind) : List.of();
  }

  /** Returns a query for the A record of a Service, without the ID (RFC 1035, section 4.1). */
  static byte[] dnsQuery(String app) {
    return ("\1\0\0\1\0\0\0\0\0\0"
            + (char) app.length()
            + app
            + "\7default\3svc\7cluster\5local\0\0\1\0\1")
        .getBytes(StandardCharsets.US_ASCII);
  }

  /** Sends a probe. Like a DNS message, it starts with a 16-bit ID that the reply repeats. */
  private void send(
      Sockets from, Target target, InetSocketAddress to, byte[] body, List<Kind> kinds) {

    if (kinds.stream().allMatch(kind -> kind == Kind.ALLOWED || kind == Kind.DENIED)) {
      failingSince.remove(target);
    } else if (log.now() - failingSince.computeIfAbsent(target, _ -> log.now())
        > MAX_OUTAGE_MILLIS) {
      failingSince.remove(target);
      log.violation(
          "%s did not reach %s for %d s"
              .formatted(from.pod.name(), target.name(), MAX_OUTAGE_MILLIS / 1_000));
    }
    pending.put(++nextId, new Probe(target, log.now(), kinds));
    try {
      from.channels
          .getLast()
          .send(ByteBuffer.allocate(2 + body.length).putShort(nextId).put(body).flip(), to);
    } catch (IOException rejected) {
      // The probe expires like a lost packet.
    }
  }

  private void receive(SelectionKey key) {
    var sockets = (Sockets) key.attachment();
    var channel = (DatagramChannel) key.channel();
    var packet = ByteBuffer.allocate(512);
    try {
      for (var from = channel.receive(packet);
          from != null;
          from = channel.receive(packet.clear())) {
        short id = packet.flip().getShort(0);
        var probe = pending.get(id);
        if (probe == null) {
          continue;
        }
        if (channel.equals(sockets.channels.getFirst())) {
          checkArrival(probe, sockets.pod);
          channel.send(packet, from);
        } else if (!from.equals(DNS) || endsWithServiceAddress(packet, probe.target())) {
          pending.remove(id);
          failingSince.remove(probe.target());
          count(probe, 1);
        }
      }
    } catch (IOException rejected) {
      // The probe expires like a lost packet.
    }
  }

  private void checkArrival(Probe probe, SoakReachabilityOracle.Pod server) {
    var client = probe.target().client();
    var app = probe.target().app();
    if (model.mustDrop(client, server)) {
      counts.merge(
          Kind.DENIED, new Count(probe.kinds().contains(Kind.DENIED) ? 0 : 1, 1), Count::plus);
      log.violation(
          "%s reached %s against a policy or a Community".formatted(client.name(), server.name()));
    }
    if (app != null && model.mustNotSelect(client, app, server)) {
      log.violation(
          "%s reached %s, which is not a backend of the Service %s"
              .formatted(client.name(), server.name(), app));
    }
  }

  /** Returns whether the last record of a DNS response contains the cluster IP of the target. */
  private boolean endsWithServiceAddress(ByteBuffer response, Target target) throws IOException {
    var data = new byte[4];
    response.get(response.limit() - data.length, data);
    return InetAddress.getByAddress(data)
        .getHostAddress()
        .equals(serviceAddresses.get(target.app()));
  }

  private void expire() {
    pending
        .values()
        .removeIf(probe -> {
          boolean expired = log.now() - probe.sentAt() > TIMEOUT_MILLIS;
          if (expired) {
            count(probe, 0);
            if (probe.kinds().contains(Kind.DNS)) {
              log.detail(
                  "%s got no answer for %s"
                      .formatted(probe.target().client().name(), probe.target().name()));
            }
          }
          return expired;
        });
  }

  private void count(Probe probe, int answered) {
    for (var kind : probe.kinds()) {
      // A denial can end while a probe is under way, so receive() counts the forbidden
      // arrivals.
      counts.merge(kind, new Count(1, kind == Kind.DENIED ? 0 : answered), Count::plus);
    }
  }

  private static void close(DatagramChannel channel) {
    try {
      channel.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public synchronized void close() throws IOException {
    List.copyOf(pods.keySet()).forEach(this::remove);
    selector.close();
  }
}
