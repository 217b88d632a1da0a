// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.server;

import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.resolve.DnsCounters;
import io.selvedge.dns.resolve.DnsLookupResult;
import io.selvedge.dns.resolve.DnsQueryLog;
import io.selvedge.dns.resolve.DnsResponder;
import io.selvedge.dns.resolve.ResolverSettings;
import io.selvedge.dns.resolve.UpstreamServers;
import io.selvedge.failure.FailureReporter;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The DNS server of a node. It runs on its own thread and starts listening with the first call to
 * {@link #serve}. Thread-safe; only {@link #close} blocks.
 */
public final class DnsServer implements AutoCloseable {

  private final Settings settings;
  private final BiConsumer<DnsServer, Status> watcher;
  private final DnsSockets sockets;
  private final DnsCounters counts = new DnsCounters();
  private final DnsResponder responder;
  private final DnsClientAccessControl admission;
  private final Map<ListenEndpoint, List<DnsSockets.Listener>> listening = new HashMap<>();
  private Set<ListenEndpoint> desired = Set.of();

  /**
   * The settings of the DNS server.
   *
   * @param hostRoot the path at which this process sees the host's root directory
   * @param resolvConf the path of resolv.conf on the host
   * @param batching whether to use native epoll with batched UDP I/O; the JDK's sockets are used if
   *     this is false or Netty's native library cannot be loaded
   * @param idle the time after which a TCP connection without queries is closed
   * @param resync the interval at which resolv.conf is read and failed binds are retried
   */
  public record Settings(
      ResolverSettings resolve,
      Path hostRoot,
      Path resolvConf,
      boolean batching,
      Duration idle,
      Duration resync) {}

  /**
   * An address on which the DNS server listens over UDP and TCP.
   *
   * @param external whether the endpoint serves external clients, as FabEdge's Fab-DNS does;
   *     otherwise it serves only local pods and the host
   */
  public record ListenEndpoint(InetSocketAddress address, boolean external) {}

  /**
   * The status of the DNS server.
   *
   * @param bindErrors the error for each endpoint on which the server cannot listen; the server
   *     keeps retrying
   * @param failingZones the zones for which no upstream server works, with their servers
   */
  public record Status(
      Map<ListenEndpoint, String> bindErrors,
      Map<InetSocketAddress, UpstreamServers.State> upstreams,
      Map<DomainName, List<InetSocketAddress>> failingZones,
      boolean batching) {}

  /**
   * Creates a server that does not listen yet.
   *
   * @param watcher receives the status when the endpoints change and at each resync; it must not
   *     block
   */
  public DnsServer(
      Settings settings, ServiceDnsSnapshot facts, BiConsumer<DnsServer, Status> watcher) {
    this.settings = settings;
    this.watcher = watcher;
    this.sockets = new DnsSockets(settings.batching());
    this.responder =
        new DnsResponder(settings.resolve(), facts, new SocketDnsResolverIo(sockets), counts);
    this.admission = new DnsClientAccessControl(responder, counts);
    long interval = settings.resync().toMillis();
    var _ =
        sockets
            .loop()
            .scheduleWithFixedDelay(
                loggingFailures(this::resync), interval, interval, TimeUnit.MILLISECONDS);
  }

  /**
   * Updates the data from which queries are answered, and listens on exactly the given endpoints.
   * The change is applied asynchronously.
   */
  public void serve(ServiceDnsSnapshot facts, Set<ListenEndpoint> endpoints) {
    sockets
        .loop()
        .execute(() -> {
          responder.update(facts);
          var grant = facts.view().nodeGrant(facts.plan().self());
          var host = settings.resolve().zones().addresses().stream().map(IpAddress::asCidr);
          admission.admit(
              Stream.concat(host, grant == null ? Stream.of() : grant.podCidrs().stream())
                  .toList());
          if (!endpoints.equals(desired)) {
            desired = Set.copyOf(endpoints);
            resync();
          }
        });
  }

  /**
   * Admits the clients of other nodes instead of this node's pods and host. All clients of one node
   * share their limits.
   *
   * @param nodes maps a source address to an address that identifies its node, or to null if the
   *     client is not admitted
   */
  public void admitNodes(Function<IpAddress, @Nullable IpAddress> nodes) {
    sockets.loop().execute(() -> admission.admitNodes(nodes));
  }

  /** Runs a task on the server's thread, now and then periodically. The task must not block. */
  public void repeat(Duration interval, Runnable task) {
    var _ =
        sockets
            .loop()
            .scheduleWithFixedDelay(
                loggingFailures(task), 0, interval.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** An executor would silently stop repeating a task that throws. */
  private static Runnable loggingFailures(Runnable task) {
    return () -> {
      try {
        task.run();
      } catch (RuntimeException failed) {
        FailureReporter.bug("a periodic task of the DNS server failed", failed);
      }
    };
  }

  public DnsCounters counts() {
    return counts;
  }

  /** Runs {@link DnsResponder#explain} on the server's thread. */
  public CompletableFuture<DnsLookupResult> explain(List<DnsQuestion> questions) {
    var result = new CompletableFuture<DnsLookupResult>();
    return CompletableFuture.runAsync(
            () -> responder.explain(questions, result::complete), sockets.loop())
        .thenCompose(_ -> result);
  }

  /** Runs {@link DnsQueryLog#from} on the server's thread. */
  public CompletableFuture<List<DnsQueryLog.Entry>> log(long from) {
    return CompletableFuture.supplyAsync(() -> responder.log().from(from), sockets.loop());
  }

  /**
   * Reads the host's name servers. If the stub resolver of systemd-resolved is listed but does not
   * listen, the servers that it would forward to are used too. They are not used otherwise, because
   * only the stub knows which names belong to a VPN.
   */
  private void updateHostServers() {
    var upstreams = responder.upstreams();
    var servers = ResolvConfReader.read(settings.hostRoot(), settings.resolvConf());
    if (servers == null) {
      return;
    }
    var direct =
        servers.contains(ResolvConfReader.STUB) && upstreams.isClosed(ResolvConfReader.STUB)
            ? ResolvConfReader.read(settings.hostRoot(), ResolvConfReader.STUB_UPSTREAMS)
            : null;
    upstreams.hostServers(
        Stream.concat(direct == null ? Stream.of() : direct.stream(), servers.stream())
            .filter(each -> !desired.contains(new ListenEndpoint(each, false)))
            .distinct()
            .toList());
  }

  private void resync() {
    updateHostServers();
    responder.upstreams().checkSuspects();
    listening.forEach((endpoint, channels) -> {
      if (!desired.contains(endpoint)) {
        channels.forEach(DnsSockets.Listener::stop);
      }
    });
    listening.keySet().retainAll(desired);
    var bindErrors = new HashMap<ListenEndpoint, String>();
    for (var endpoint : desired) {
      var channels = listening.computeIfAbsent(endpoint, _ -> new ArrayList<>());
      try {
        // UDP is still served if another program is using the TCP port.
        if (channels.isEmpty()) {
          channels.add(sockets.listenUdp(endpoint, admission));
        }
        if (channels.size() == 1) {
          channels.add(
              sockets.listenTcp(
                  endpoint.address(),
                  connection ->
                      DnsTcpHandler.of(
                          admission, connection, endpoint.external(), settings.idle())));
        }
      } catch (IOException | RuntimeException failure) {
        bindErrors.put(endpoint, String.valueOf(failure.getMessage()));
      }
    }
    watcher.accept(
        this,
        new Status(
            bindErrors,
            responder.upstreams().states(),
            responder.upstreams().failingZones(),
            sockets.isBatching()));
  }

  @Override
  public void close() {
    sockets.close();
  }
}
