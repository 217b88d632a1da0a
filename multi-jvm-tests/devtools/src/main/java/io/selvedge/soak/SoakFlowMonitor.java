// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.soak;

import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.ServiceManifest;
import io.selvedge.soak.SoakReachabilityOracle.Part;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/**
 * Sends the traffic of a soak that must lose nothing, between the pods of {@code examples/soak}.
 * Each lost request is a violation, unless a fault affects its flow. Some TCP connections also pass
 * through all faults, and must last for the whole run. Only one thread may call the methods.
 */
final class SoakFlowMonitor implements AutoCloseable {
  /** A Service with endpoints on the LAN of edge5 and at another site. */
  static final ServiceManifest SERVICE =
      new ServiceManifest("steady", "10.96.0.90", "", "", List.of("edge6-a", "edge7-a"));

  private static final int ECHO_PORT = 9001;
  private static final int TIMEOUT_MILLIS = 5_000;
  private static final Duration INTERVAL = Duration.ofMillis(80);

  /** A flow has this many fixed source ports, which it reuses after twice the timeout. */
  private static final int SOURCE_PORTS = 126;

  /** The time after a connector's fault in which an edge may still change its path. */
  private static final long FAILBACK_MILLIS = 60_000;

  /** The longest delay between two retransmissions of TCP, plus the time for a path to recover. */
  private static final Duration LAST_ECHO_TIMEOUT = Duration.ofSeconds(150);

  private static final String KERNEL_STATE =
      "ss -tuanpie; nstat -as; conntrack -S; conntrack -L; nft list ruleset";

  /** Makes a connection to a Service fail if its SYN is lost. */
  private static final String DROP_REPEATED_SYN =
      """
      table ip once { chain syn { type filter hook output priority filter
        tcp dport 80 tcp flags syn ct status confirmed drop
      }; }
      """;

  private interface Request {
    /** Sends one request, and throws unless it gets the correct reply. */
    void send(long id) throws IOException;
  }

  private interface Task {
    void run() throws IOException;
  }

  private final Lab lab;
  private final SoakReachabilityOracle model;
  private final SoakLog log;
  private final AtomicLong ids = new AtomicLong();

  /** The IDs of the echo requests under way, and whether each has reached its server. */
  private final Map<Long, Boolean> arrived = new ConcurrentHashMap<>();

  private final Set<Closeable> sockets = ConcurrentHashMap.newKeySet();
  private final List<Supplier<String>> results = new ArrayList<>();
  private final List<AtomicLong> lastEchoes = new ArrayList<>();
  private long end;
  private volatile boolean closed;

  SoakFlowMonitor(Lab lab, SoakReachabilityOracle model, SoakLog log) {
    this.lab = lab;
    this.model = model;
    this.log = log;
  }

  void start() {
    List.of("cloud1-a", "cloud2-a", "edge6-a", "edge7-a", "edge8-a").forEach(this::serveEcho);
    for (var client : List.of("edge1-a", "edge5-a")) {
      lab.netns(client).nft(DROP_REPEATED_SYN);
    }
    LongPredicate always = _ -> true;
    LongPredicate connectors = at -> model.isUndisrupted(Part.CONNECTORS, at - FAILBACK_MILLIS);
    repeat("UDP on a LAN", "edge5-a", always, echo("edge6-a", 0));
    repeat("UDP directly through NAT", "edge5-a", always, echo("edge7-a", 1));
    repeat("UDP through a relay", "edge7-a", connectors, echo("edge8-a", 2));
    repeat("UDP to cloud1", "edge7-a", connectors, echo("cloud1-a", 3));
    repeat("UDP to cloud2", "edge8-a", connectors, echo("cloud2-a", 4));
    repeat("New TCP connections to a Service", "edge5-a", always, _ -> connect(SERVICE));
    repeat(
        "New TCP connections to a moved pod",
        "edge1-a",
        at -> model.isUndisrupted(Part.MOVING_POD, at),
        _ -> connect(SoakOperations.MOVING_SERVICE));
    repeat("DNS queries", "edge5-a", always, SoakFlowMonitor::resolveOverUdp);
    repeat(
        "DNS lookups through agent crashes",
        "edge6-a",
        always,
        twice(SoakFlowMonitor::resolveOverUdp));
    repeat("The same over TCP", "edge6-a", always, twice(SoakFlowMonitor::resolveOverTcp));
    List.of("cloud1-a", "cloud2-a", "edge7-a", "edge8-a").forEach(pod -> keepOpen("edge1-a", pod));
    List.of("cloud2-a", "edge6-a", "edge7-a", "edge8-a").forEach(pod -> keepOpen("edge5-a", pod));
  }

  /** Returns a line for each flow. Waits until each long connection has proved to work. */
  List<String> results() {
    end = log.now();
    Await.within(LAST_ECHO_TIMEOUT, () -> lastEchoes.stream().allMatch(at -> at.get() >= end));
    return results.stream().map(Supplier::get).toList();
  }

  /**
   * Sends requests at a fixed rate. It logs every loss, and the first of a series as a violation.
   *
   * @param counts whether no fault affects a request that was sent at the given time
   */
  private void repeat(String name, String client, LongPredicate counts, Request request) {
    var sent = new AtomicLong();
    var lost = new AtomicLong();
    var lastLoss = new AtomicLong(-2L * TIMEOUT_MILLIS);
    Runnable once =
        () -> {
          long at = log.now();
          var time = Instant.now();
          try {
            request.send(ids.incrementAndGet());
          } catch (IOException failed) {
            if (counts.test(at) && !closed) {
              lost.incrementAndGet();
              var text =
                  "%s: %s lost the request of %s: %s"
                      .formatted(name, client, time, failed.getMessage());
              if (at - lastLoss.getAndSet(at) > TIMEOUT_MILLIS) {
                log.violation(text);
                var node = lab.netns(lab.topology().pod(client).node());
                log.evidence(text, node.run("sh", "-c", KERNEL_STATE).out());
              } else {
                log.detail(text);
              }
            }
          }
          sent.addAndGet(counts.test(at) ? 1 : 0);
        };
    runIn(
        client,
        () -> {
          try (var threads = Executors.newCachedThreadPool()) {
            while (!closed) {
              if (counts.test(log.now())) {
                threads.execute(once);
              }
              Await.sleep(INTERVAL);
            }
          }
        });
    results.add(
        () -> String.format(Locale.ROOT, "%s: %,d of %,d lost", name, lost.get(), sent.get()));
  }

  /** Every second request has a fixed source port, so that it belongs to an established flow. */
  private Request echo(String server, int flow) {
    var address = new InetSocketAddress(lab.podAddress(server), ECHO_PORT);
    var sequence = new AtomicLong();
    return id -> {
      int number = (int) (sequence.getAndIncrement() % SOURCE_PORTS);
      int port = number % 2 == 0 ? 20_000 + flow * SOURCE_PORTS + number : 0;
      arrived.put(id, false);
      try {
        exchange(port, address, ByteBuffer.allocate(Long.BYTES).putLong(id).array(), Long.BYTES);
      } catch (IOException failed) {
        var packet = Boolean.TRUE.equals(arrived.get(id)) ? "reply" : "request";
        throw new IOException(
            "the %s did not arrive (source port %d): %s".formatted(packet, port, failed), failed);
      } finally {
        arrived.remove(id);
      }
    };
  }

  /** Sends a datagram, and returns the first reply that starts with the same ID. */
  private static byte[] exchange(int port, InetSocketAddress to, byte[] request, int idBytes)
      throws IOException {
    try (var socket = new DatagramSocket(port)) {
      socket.connect(to);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.send(new DatagramPacket(request, request.length));
      var reply = new DatagramPacket(new byte[512], 512);
      do {
        socket.receive(reply);
      } while (!Arrays.equals(request, 0, idBytes, reply.getData(), 0, idBytes));
      return Arrays.copyOf(reply.getData(), reply.getLength());
    }
  }

  private static void connect(ServiceManifest service) throws IOException {
    try (var socket = new Socket()) {
      socket.connect(new InetSocketAddress(service.clusterIp(), 80), TIMEOUT_MILLIS);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      if (socket.getInputStream().readAllBytes().length == 0) {
        throw new IOException("the server sent nothing");
      }
    }
  }

  private static void resolveOverUdp(long id) throws IOException {
    checkAnswer(exchange(0, SoakProber.DNS, query(id), Short.BYTES));
  }

  private static void resolveOverTcp(long id) throws IOException {
    try (var socket = new Socket()) {
      socket.connect(SoakProber.DNS, TIMEOUT_MILLIS);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      var query = query(id);
      var framed = ByteBuffer.allocate(Short.BYTES + query.length).putShort((short) query.length);
      socket.getOutputStream().write(framed.put(query).array());
      var in = new DataInputStream(socket.getInputStream());
      checkAnswer(in.readNBytes(in.readUnsignedShort()));
    }
  }

  private static byte[] query(long id) {
    var body = SoakProber.dnsQuery(SERVICE.name());
    return ByteBuffer.allocate(Short.BYTES + body.length).putShort((short) id).put(body).array();
  }

  private static void checkAnswer(byte[] response) throws IOException {
    var address = new InetSocketAddress(SERVICE.clusterIp(), 0).getAddress().getAddress();
    int end = response.length;
    if (!Arrays.equals(
        response, Math.max(0, end - address.length), end, address, 0, address.length)) {
      throw new IOException("wrong answer " + HexFormat.of().formatHex(response));
    }
  }

  /** Retries once, as a resolver does. A killed agent loses the queries that it has received. */
  private Request twice(Request request) {
    return id -> {
      try {
        request.send(id);
      } catch (IOException first) {
        log.detail("a DNS lookup needs a retry: " + first);
        request.send(id);
      }
    };
  }

  /** Opens a connection, and echoes a number through it every second. */
  private void keepOpen(String client, String server) {
    var name = "The TCP connection from %s to %s".formatted(client, server);
    var address = new InetSocketAddress(lab.podAddress(server), ECHO_PORT);
    var lastEcho = new AtomicLong(log.now());
    lastEchoes.add(lastEcho);
    var longestPause = new AtomicLong();
    runIn(
        client,
        () -> {
          try (var socket = track(new Socket(address.getAddress(), address.getPort()))) {
            var in = new DataInputStream(socket.getInputStream());
            while (!closed) {
              long at = log.now();
              socket.getOutputStream().write(ByteBuffer.allocate(Long.BYTES).putLong(at).array());
              if (in.readLong() != at) {
                throw new IOException("it returned other data");
              }
              longestPause.accumulateAndGet(log.now() - at, Math::max);
              lastEcho.set(at);
              Await.sleep(Duration.ofSeconds(1));
            }
          } catch (IOException failed) {
            throw new IOException(name + " broke: " + failed, failed);
          }
        });
    results.add(() -> {
      if (lastEcho.get() < end) {
        log.violation(name + " does not work at the end");
        return name + " did not last";
      }
      return String.format(
          Locale.ROOT, "%s lasted; longest pause: %.1f s", name, longestPause.get() / 1e3);
    });
  }

  private void serveEcho(String pod) {
    var udp = lab.netns(pod).inside(() -> track(new DatagramSocket(ECHO_PORT)));
    var tcp = lab.netns(pod).inside(() -> track(new ServerSocket(ECHO_PORT)));
    runIn(
        pod,
        () -> {
          var packet = new DatagramPacket(new byte[Long.BYTES], Long.BYTES);
          while (!closed) {
            udp.receive(packet);
            arrived.replace(ByteBuffer.wrap(packet.getData()).getLong(), true);
            udp.send(packet);
          }
        });
    runIn(
        pod,
        () -> {
          while (!closed) {
            var socket = track(tcp.accept());
            runIn(pod, () -> socket.getInputStream().transferTo(socket.getOutputStream()));
          }
        });
  }

  /** Starts a thread in a pod's network namespace. Its failure is a violation. */
  private void runIn(String pod, Task task) {
    Runnable checked =
        () -> {
          try {
            task.run();
          } catch (IOException | RuntimeException failed) {
            if (!closed) {
              log.violation("in %s: %s".formatted(pod, failed.getMessage()));
            }
          }
        };
    lab.netns(pod).inside(() -> Thread.ofPlatform().daemon().start(checked));
  }

  private <T extends Closeable> T track(T socket) {
    sockets.add(socket);
    return socket;
  }

  @Override
  public void close() throws IOException {
    closed = true;
    for (var socket : sockets) {
      socket.close();
    }
  }
}
