// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.resolve.ResolverSettings;
import io.selvedge.dns.resolve.UpstreamServers;
import io.selvedge.dns.server.DnsServer;
import io.selvedge.dns.server.ResolvConfReader;
import io.selvedge.dns.zone.DnsZoneSettings;
import io.selvedge.driver.nft.DropCounters;
import io.selvedge.driver.nft.DroppedTrafficPrefixes;
import io.selvedge.driver.nft.NftCounter;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.HealthModelInputs.Trait;
import io.selvedge.node.paths.IcmpProber.Purpose;
import io.selvedge.node.paths.ProbeCounts;
import io.selvedge.node.status.DnsServerState;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.HeapUsage;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.NodeStatusRegistry.GossipStats;
import io.selvedge.node.status.PolicyEnforcementState;
import io.selvedge.node.status.QueueStats;
import io.selvedge.node.status.StaleDesiredStateReasons;
import io.selvedge.node.status.UplinkInterfaceState;
import io.selvedge.node.testing.ObservedFabric;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.paths.MeteredUplinkBudget;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerPath;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.TlsIdentity;
import io.selvedge.plan.ConnectorEndpoint;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.replication.gossip.GossipRejectionReason;
import io.selvedge.replication.policy.TrustedPolicies;
import io.selvedge.replication.service.TrustedServiceExports;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.report.AuditReportOutbox;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Prometheus metrics of a node with 200 tunnels. */
class NodeMetricsTest {
  private static final int TUNNELS = 200;
  private static final Instant ISSUED = Instant.parse("2026-11-22T12:00:00Z");

  @TempDir private Path enrollmentDir = Path.of("");
  private final NodeStatusRegistry statusRegistry = new NodeStatusRegistry();
  private final DriverOperationCounter ledger = new DriverOperationCounter();
  private final ProbeCounts probes = new ProbeCounts();

  /**
   * Fake filter counters with three dropped packets: two to the pods of a known node and one from
   * an unknown prefix.
   */
  private static final class FakeDrops implements DropCounters {
    @Override
    public Map<String, NftCounter> read() {
      return Map.of("pair_dropped", new NftCounter(3, 180));
    }

    @Override
    public Map<DroppedTrafficPrefixes, NftCounter> deniedPairs() {
      var own = Cidr.parse("10.244.1.0/24");
      return Map.of(
          new DroppedTrafficPrefixes(own, Cidr.parse("10.244.0.0/24")), new NftCounter(2, 120),
          new DroppedTrafficPrefixes(Cidr.parse("10.244.9.0/24"), own), new NftCounter(1, 60));
    }
  }

  @Test
  void exportsStateOfIntentSourceOnlyOnNodeThatReadsIt() throws IOException {
    assertThat(scrape(new FakeDrops()).family(Metric.INTENT_UNREADABLE).samples()).isEmpty();

    populateStatus();
    var scraped = scrape(new FakeDrops());
    assertThat(scraped.family(Metric.INTENT_UNCONFIRMED_OBJECTS).samples().values())
        .containsExactly(2.0);
    assertThat(scraped.family(Metric.INTENT_UNREADABLE).samples().values()).containsExactly(0.0);
    assertThat(scraped.family(Metric.BACKUP_LAST_SUCCESS_TIMESTAMP_SECONDS).samples().values())
        .containsExactly(3600.0);
  }

  @Test
  void exportsEveryFamilyOnceWithDeclaredLabels() throws IOException {
    populateStatus();
    var scraped = scrape(new FakeDrops());
    assertThat(scraped.families().keySet())
        .containsExactlyElementsOf(Arrays.stream(Metric.values()).map(Metric::toString).toList());
    for (var metric : Metric.values()) {
      var family = scraped.family(metric);
      assertThat(family.type()).isEqualTo(metric.type().toString());
      assertThat(family.help()).isEqualTo(metric.help());
      // This edge is in no cluster set. RemoteClusterMetricsTest covers the other case.
      assertThat(family.samples().isEmpty())
          .as("%s", metric)
          .isEqualTo(metric.name().startsWith("CLUSTER_"));
      if (metric.type() != Metric.Type.HISTOGRAM) {
        assertThat(family.samples().keySet())
            .allSatisfy(labels -> assertThat(labelNames(labels)).isEqualTo(metric.labels()));
      }
    }
  }

  @Test
  void exportsCapacityOfConnector() throws IOException {
    var fabric = new SmallFabric("127.0.86.0/24", 3);
    statusRegistry.publish(new NodeStatusRegistry.ViewAndPlan(fabric.view(), fabric.plan(0)));

    var family = scrape(new FakeDrops()).family(Metric.CAPACITY_USED_RATIO);

    assertThat(family.value("resource=\"nodes\"")).isStrictlyBetween(0.0, 0.1);
    assertThat(family.value("resource=\"tunnels\"")).isZero();
  }

  @Test
  void valuesReflectNodeState() throws IOException {
    populateStatus();
    var scraped = scrape(new FakeDrops());
    assertThat(scraped.family(Metric.NODE_UNHEALTHY).samples())
        .containsOnlyKeys("peer=\"node1\",health=\"offline\"");
    assertThat(scraped.family(Metric.PROBLEM).samples())
        .containsOnlyKeys("code=\"site-offline\",subject=\"sites/shop\",severity=\"error\"");
    assertThat(scraped.family(Metric.POLICY_DENIED_PACKETS_TOTAL).value("reason=\"ingress\""))
        .isEqualTo(4);
    assertThat(scraped.family(Metric.TUNNELS).value("state=\"up\"")).isEqualTo(TUNNELS - 1);
    assertThat(scraped.family(Metric.TUNNELS).value("state=\"connecting\"")).isZero();
    assertThat(scraped.family(Metric.TUNNELS_BY_HEALTH).value("health=\"down\"")).isOne();
    assertThat(
            scraped.family(Metric.DNS_UPSTREAM).value("upstream=\"10.0.0.53:53\",state=\"down\""))
        .isOne();
    var postQuantum = scraped.family(Metric.TUNNEL_POST_QUANTUM);
    assertThat(postQuantum.samples()).hasSize(TUNNELS - 1);
    assertThat(postQuantum.value("peer=\"edge1\"")).isOne();
    assertThat(postQuantum.value("peer=\"edge2\"")).isZero();
    assertThat(scraped.family(Metric.TUNNEL_UP).samples()).hasSize(TUNNELS);
    assertThat(scraped.family(Metric.TUNNEL_UP).value("peer=\"edge0\"")).isZero();
    assertThat(scraped.family(Metric.PROBES_TOTAL).value("kind=\"path\",result=\"lost\"")).isOne();
    assertThat(scraped.family(Metric.FILTER_DROPPED_BYTES_TOTAL).value("reason=\"pair\""))
        .isEqualTo(180);
    assertThat(scraped.family(Metric.FILTER_DENIED_PACKETS_TOTAL).samples())
        .as("labels use the node name where the owner of the prefix is known")
        .containsOnly(
            entry("from=\"node1\",to=\"node0\"", 2.0),
            entry("from=\"10.244.9.0/24\",to=\"node1\"", 1.0));
    assertThat(scraped.family(Metric.GOSSIP_REJECTED_TOTAL).value("reason=\"bad-signature\""))
        .isEqualTo(7);
    assertThat(scraped.family(Metric.ESP_DROPPED_PACKETS_TOTAL).value("reason=\"replayed\""))
        .isEqualTo(425);
    assertThat(scraped.family(Metric.QUEUE_SHED_TOTAL).value("queue=\"gossip\"")).isEqualTo(5);
    assertThat(scraped.family(Metric.QUEUE_LENGTH).value("queue=\"outbox\"")).isEqualTo(2);
    assertThat(scraped.family(Metric.CHANGE_TO_KERNEL_SECONDS).value("_sum")).isEqualTo(0.5);
    assertThat(
            scraped
                .family(Metric.CERTIFICATE_ISSUED_TIMESTAMP_SECONDS)
                .value("certificate=\"node\""))
        .isEqualTo((double) ISSUED.minus(Duration.ofDays(1)).getEpochSecond());
  }

  /** Simulates a node that has just started and cannot read its filter counters. */
  @Test
  void omitsSamplesForUnknownValues() {
    var scraped =
        scrape(() -> {
          throw new IOException("no nft");
        });
    assertThat(scraped.families()).hasSize(Metric.values().length);
    assertThat(scraped.family(Metric.FILTER_DROPPED_PACKETS_TOTAL).samples()).isEmpty();
    assertThat(scraped.family(Metric.CERTIFICATE_EXPIRES_TIMESTAMP_SECONDS).samples()).isEmpty();
    assertThat(scraped.family(Metric.READY).value("")).isZero();
  }

  @Test
  void escapesLabelValues() {
    statusRegistry.problems().set("a\"} 1\nb\\", Problem.error("why"));
    assertThat(scrape(Map::of).family(Metric.FAULT).samples())
        .containsOnlyKeys("part=\"a\\\"} 1\\nb\\\\\"");
  }

  /**
   * Fills the status registry with the state of a running node that has many healthy tunnels and
   * one tunnel that is down.
   */
  private void populateStatus() throws IOException {
    statusRegistry.espDrops().set(() -> Map.of("replayed", 425L));
    statusRegistry.publish(
        new ObservedFabric()
            .add("node0", "node0", Trait.CONNECTOR)
            .add("node1", "shop", Trait.EDGE, "node0")
            .switchOff("node1")
            .health()
            .summary());
    statusRegistry.publish(new HeapUsage(40 << 20, 160 << 20));
    statusRegistry.setPodAddresses(2, 250);
    statusRegistry.setIntentSource(() -> Optional.of(new StaleDesiredStateReasons(2, false)));
    statusRegistry.setLastBackup(() -> Optional.of(Instant.ofEpochSecond(3600)));
    var snapshot =
        new TrustedPolicies.Snapshot(
            true, true, ISSUED.getEpochSecond(), Map.of(), Map.of(), Map.of(), Set.of());
    var policies = new TrustedPolicies(snapshot, false, Map.of(), Map.of());
    statusRegistry.publish(
        new PolicyEnforcementState(
            PolicyEnforcementState.Mode.ENFORCING, policies, List.of(), Set.of(), Map.of(), 0, 0));
    statusRegistry.setPolicyDrops(() -> Map.of("ingress", 4L));
    var budget = new MeteredUplinkBudget(1_000, 1);
    statusRegistry.publish(
        List.of(
            new UplinkInterfaceState(
                "wwan0",
                UplinkInterfaceState.Status.ACTIVE,
                null,
                budget,
                budget.first(new MeteredUplinkBudget.CounterReading("boot", 0), LocalDate.EPOCH))));
    var paths = new TreeMap<String, PeerPath>();
    var healths = new TreeMap<String, PeerHealth>();
    for (int i = 0; i < TUNNELS; i++) {
      var peer = "edge" + i;
      var state = i == 0 ? PeerPath.State.DOWN : PeerPath.State.UP;
      var health = i == 0 ? PathHealth.DOWN : PathHealth.HEALTHY;
      paths.put(
          peer,
          new PeerPath(
              peer,
              state,
              PeerPath.PathType.DIRECT,
              i == 0 ? List.of() : List.of(1L),
              List.of(),
              0,
              new PeerPath.Details(null, false, ConnectorEndpoint.Transport.UDP, i == 1, false)));
      healths.put(peer, new PeerHealth(peer, health, 1, null, new PathQuality(640, 900, 0.02, 0)));
    }
    var fabric = new SmallFabric("127.0.87.0/24", 1);
    var facts =
        new ServiceDnsSnapshot(
            TrustedServices.NONE,
            fabric.view(),
            fabric.plan(1),
            Map.of(),
            TrustedServiceExports.NONE);
    var zones = new DnsZoneSettings(DomainName.parse("cluster.local"), 30, List.of());
    var settings =
        new DnsServer.Settings(
            new ResolverSettings(zones, Map.of(), Duration.ZERO, false, 0, 0),
            Path.of("/"),
            enrollmentDir,
            false,
            Duration.ZERO,
            Duration.ofHours(1));
    try (var server = new DnsServer(settings, facts, (_, _) -> {})) {
      statusRegistry.publish(
          new DnsServerState.Running(
              server,
              zones.domain(),
              new DnsServer.Status(
                  Map.of(),
                  Map.of(ResolvConfReader.parse("10.0.0.53"), UpstreamServers.State.DOWN),
                  Map.of(),
                  false),
              () -> null));
    }
    statusRegistry.publish(new NodeStatusRegistry.ViewAndPlan(fabric.view(), fabric.plan(1)));
    statusRegistry.publish(new NodeStatusRegistry.LastReconcileResult(fabric.plan(1), true));
    statusRegistry.publish(new NodeStatusRegistry.PeerPaths(paths, false));
    statusRegistry.publish(new NodeStatusRegistry.TunnelHealthByPeer(healths));
    statusRegistry.publish(
        new NodeStatusRegistry.ReplicationStatus(
            null,
            new TreeMap<>(),
            true,
            true,
            new TreeMap<>(Map.of(GossipRejectionReason.BAD_SIGNATURE, 7L)),
            new GossipStats(1, 2, 3, 4, 5, 6)));
    statusRegistry.publish(
        new NodeStatusRegistry.OutboxStatus(
            new AuditReportOutbox.Status(2, 300, Instant.EPOCH, 1, 17, 0, true), null));
    statusRegistry.registerQueue("gossip", () -> new QueueStats(0, 5));
    statusRegistry.problems().set("ipsec", Problem.error("its daemon does not start"));
    statusRegistry.changeLatencies().planned(0);
    statusRegistry.changeLatencies().passStarted();
    statusRegistry.changeLatencies().passSucceeded(500_000_000);
    ledger.add("nft", 3, "why", Instant.EPOCH);
    probes.counting(Purpose.PATH, (_, _) -> {}).missed(IpAddress.parse("10.0.0.1"));
    writeCertificates();
  }

  private void writeCertificates() throws IOException {
    var random = new SecureRandom();
    var authority = CertificateAuthority.create("test", ISSUED, random);
    var keys = IkeKeys.generate(random);
    var holder =
        new CertificateAuthority.CertificateSubject("test", "node", IpAddress.parse("100.64.0.1"));
    var certificate = authority.issue(holder, keys.ikeKey(), ISSUED, random);
    TlsStores.write(
        Files.createDirectories(enrollmentDir),
        new TlsIdentity(keys.privateKey(), certificate, authority.certificate()),
        random);
  }

  private PrometheusScrape scrape(DropCounters drops) {
    statusRegistry.traffic().set(() -> Map.of("pods", 1L));
    var metrics =
        new NodeMetrics(
            statusRegistry,
            ledger,
            probes,
            drops,
            new CertificateDates(enrollmentDir),
            () -> new TreeMap<>(Map.of("jvm", Duration.ofMillis(1_500))));
    return PrometheusScrape.parse(metrics.text());
  }

  private static List<String> labelNames(String labels) {
    return Pattern.compile("(\\w+)=\"")
        .matcher(labels)
        .results()
        .map(label -> label.group(1))
        .toList();
  }
}
