// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.dns;

import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.resolve.UpstreamServers;
import io.selvedge.dns.server.DnsServer;
import io.selvedge.dns.server.DnsServer.ListenEndpoint;
import io.selvedge.dns.server.ResolvConfReader;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Problem;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.settings.DnsSettings;
import io.selvedge.node.status.DnsServerState;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.service.NodeDnsServerAddresses;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.replication.trust.TrustedFabricView;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts a node's DNS server as soon as there is an address to listen on, and updates the server
 * when services or the plan change. Thread-safe. The server starts in the background, so callers do
 * not wait for it.
 */
public final class DnsController implements AutoCloseable {
  /** The component name under which DNS faults are reported. */
  public static final String COMPONENT = "dns";

  public static final String UPSTREAM_WARNING = "dns-upstream";

  private static final String STUB_DOMAINS_WARNING = "dns-stub-domains";

  private final PodDnsRedirectManager monitor;
  private final DnsSettings settings;
  private final NodeStatusRegistry statusRegistry;
  private final DnsFallbackController fallback;
  private @Nullable ServiceDnsSnapshot facts;
  private @Nullable DnsServer server;
  private boolean starting;
  private boolean closed;

  /**
   * Creates a controller whose server has not started yet.
   *
   * @param directory a directory in which Netty may temporarily unpack its native library
   * @param fallback is updated and closed by this controller
   * @param monitor is updated and closed by this controller
   */
  public DnsController(
      DnsSettings settings,
      Path directory,
      NodeStatusRegistry statusRegistry,
      DnsFallbackController fallback,
      PodDnsRedirectManager monitor) {
    System.setProperty("io.netty.native.workdir", directory.toString());
    this.fallback = fallback;
    this.monitor = monitor;
    this.settings = settings;
    this.statusRegistry = statusRegistry;
    statusRegistry.publish(
        settings.enabled() ? new DnsServerState.Starting() : new DnsServerState.Off());
  }

  /**
   * Updates the services, view and plan from which DNS responses are built, and starts the server
   * if necessary.
   */
  public synchronized void update(ServiceDnsSnapshot now) {
    statusRegistry.publish(now);
    if (closed || (facts != null && facts.isSameAs(now))) {
      return;
    }
    var addresses = settings.addresses().stream().filter(now.plan()::hasAddress);
    var path = NodeDnsServerAddresses.of(now, addresses.toList());
    monitor.update(path);
    if (!settings.enabled()) {
      return;
    }
    warnOfLocalStubDomains(now);
    facts = now;
    fallback.update(now, path);
    if (server != null) {
      server.serve(now, listeners(now.plan(), now.view()));
    } else if (!starting) {
      starting = !listeners(now.plan(), now.view()).isEmpty();
      statusRegistry.publish(starting ? new DnsServerState.Starting() : new DnsServerState.Off());
      if (starting) {
        Thread.ofPlatform().name("dns-start").daemon().start(() -> start(now));
      }
    }
  }

  private void warnOfLocalStubDomains(ServiceDnsSnapshot now) {
    var domain = settings.server().resolve().zones().domain();
    var ignored =
        now.fabricDns().forwards().keySet().stream()
            .filter(zone -> DomainName.parse(zone).isIn(domain))
            .toList();
    if (ignored.isEmpty()) {
      statusRegistry.problems().clear(STUB_DOMAINS_WARNING);
    } else {
      statusRegistry
          .problems()
          .set(
              STUB_DOMAINS_WARNING,
              Problem.warning(
                  "the stub domains %s are ignored because they are in the cluster domain %s"
                      .formatted(ignored, domain),
                  "remove them from the Fabric's dns.stubDomains"));
    }
  }

  private void start(ServiceDnsSnapshot first) {
    try {
      onStarted(new DnsServer(settings.server(), first, this::onCondition));
    } catch (RuntimeException failed) {
      onStartFailure(failed);
    }
  }

  private synchronized void onStarted(DnsServer started) {
    if (closed) {
      started.close();
      return;
    }
    var now = Objects.requireNonNull(facts);
    server = started;
    started.serve(now, listeners(now.plan(), now.view()));
    fallback.watch(started);
  }

  private synchronized void onStartFailure(RuntimeException failed) {
    statusRegistry
        .problems()
        .set(COMPONENT, Problem.error("failed to start the DNS server: " + failed));
    facts = null;
    starting = false;
  }

  private Set<ListenEndpoint> listeners(NodeNetworkPlan plan, TrustedFabricView view) {
    var listeners = new HashSet<ListenEndpoint>();
    for (var address : settings.addresses()) {
      if (plan.hasAddress(address)) {
        listeners.add(
            new ListenEndpoint(
                new InetSocketAddress(address.toInetAddress(), ResolvConfReader.PORT), false));
      }
    }
    var grant = view.nodeGrant(plan.self());
    if (grant != null && settings.externalPort() != 0) {
      var open =
          settings.externalAddresses().isEmpty() && grant.isConnector()
              ? gateways(plan, grant)
              : settings.externalAddresses();
      open.forEach(address ->
          listeners.add(
              new ListenEndpoint(
                  new InetSocketAddress(address.toInetAddress(), settings.externalPort()), true)));
    }
    return listeners;
  }

  private static List<IpAddress> gateways(NodeNetworkPlan plan, NodeGrant grant) {
    return grant.podCidrs().stream().map(Cidr::gateway).filter(plan::hasAddress).toList();
  }

  private void onCondition(DnsServer watched, DnsServer.Status condition) {
    statusRegistry.heartbeats().beat(COMPONENT);
    monitor.setListening(
        condition.bindErrors().keySet().stream().allMatch(ListenEndpoint::external));
    statusRegistry.publish(
        new DnsServerState.Running(
            watched, settings.server().resolve().zones().domain(), condition, monitor::check));
    statusRegistry
        .problems()
        .set(
            COMPONENT,
            condition.bindErrors().entrySet().stream()
                .map(listener ->
                    Problem.error(
                        "the DNS server cannot listen on %s: %s"
                            .formatted(
                                ResolvConfReader.text(listener.getKey().address()),
                                listener.getValue().replaceFirst(".*: ", "")),
                        "stop the program that 'ss -lntup sport = :%d' shows"
                            .formatted(listener.getKey().address().getPort())))
                .sorted()
                .findFirst()
                .orElse(null));
    var loops =
        condition.upstreams().entrySet().stream()
            .filter(each -> each.getValue() == UpstreamServers.State.LOOPS)
            .map(each ->
                Problem.warning(
                    "the upstream DNS server %s forwards queries back to this node"
                        .formatted(ResolvConfReader.text(each.getKey())),
                    "configure a different upstream in selvedge.node.dns.forwards"));
    var outages = condition.failingZones().entrySet().stream().map(DnsController::outage);
    statusRegistry
        .problems()
        .set(
            UPSTREAM_WARNING,
            Stream.concat(loops, outages)
                .sorted()
                .reduce((first, next) -> first.withDetails(next.message()))
                .orElse(null));
  }

  private static Problem outage(Map.Entry<DomainName, List<InetSocketAddress>> zone) {
    if (zone.getValue().isEmpty()) {
      return Problem.warning(
          "pods cannot resolve external names, because there is no upstream DNS server",
          "add a nameserver to the host's resolv.conf");
    }
    boolean root = zone.getKey().equals(DomainName.ROOT);
    return Problem.warning(
            "no upstream DNS server answers for %s (%s)"
                .formatted(
                    root ? "external names" : "names in " + zone.getKey(),
                    TextFormatting.join(", ", zone.getValue(), ResolvConfReader::text)),
            "check these servers")
        .withDetails(
            "pods resolve only cached names",
            "the servers come from "
                + (root
                    ? "the host's resolv.conf or the Fabric's dns.upstreamServers"
                    : "the stub domain"));
  }

  @Override
  public synchronized void close() {
    closed = true;
    fallback.close();
    if (server != null) {
      server.close();
    }
    monitor.close();
  }
}
