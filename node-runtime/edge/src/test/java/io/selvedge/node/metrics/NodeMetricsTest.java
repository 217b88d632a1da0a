// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.resolve.ResolveSettings;
import io.selvedge.dns.resolve.Upstreams;
import io.selvedge.dns.server.DnsServer;
import io.selvedge.dns.server.NameServers;
import io.selvedge.dns.zone.ZoneSettings;
import io.selvedge.driver.nft.DeniedPair;
import io.selvedge.driver.nft.Drops;
import io.selvedge.driver.nft.NftCounter;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.node.paths.FpingProber.Use;
import io.selvedge.node.paths.ProbeCounts;
import io.selvedge.node.status.Backlog;
import io.selvedge.node.status.DnsServerState;
import io.selvedge.node.status.OperationLedger;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.StatusRegistry.Gossiped;
import io.selvedge.node.status.UplinkState;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.paths.DataBudget;
import io.selvedge.paths.Health;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerPath;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.TlsIdentity;
import io.selvedge.plan.service.ServiceFacts;
import io.selvedge.replication.gossip.Refusal;
import io.selvedge.replication.service.Services;
import io.selvedge.report.Outbox;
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
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the Prometheus metrics of a node with 200 tunnels.
 */
class NodeMetricsTest {
    private static final int TUNNELS = 200;
    private static final Instant ISSUED = Instant.parse("2026-11-22T12:00:00Z");

    @TempDir private Path enrolment = Path.of("");
    private final StatusRegistry board = new StatusRegistry();
    private final OperationLedger ledger = new OperationLedger();
    private final ProbeCounts probes = new ProbeCounts();

    /**
     * Fake filter counters with three dropped packets: two to the pods of a known node and one from an unknown prefix.
     */
    private static final class Dropped implements Drops {
        @Override
        public Map<String, NftCounter> read() {
            return Map.of("pair_dropped", new NftCounter(3, 180));
        }

        @Override
        public Map<DeniedPair, NftCounter> strangers() {
            var own = Cidr.parse("10.244.1.0/24");
            return Map.of(
                    new DeniedPair(own, Cidr.parse("10.244.0.0/24")), new NftCounter(2, 120),
                    new DeniedPair(Cidr.parse("10.244.9.0/24"), own), new NftCounter(1, 60));
        }
    }

    @Test
    void everyFamilyIsToldOnceWithTheLabelsItNames() throws IOException {
        live();
        var scraped = scrape(new Dropped());
        assertThat(scraped.families().keySet())
                .containsExactlyElementsOf(
                        Arrays.stream(Metric.values()).map(Metric::toString).toList());
        for (var metric : Metric.values()) {
            var family = scraped.family(metric);
            assertThat(family.type()).isEqualTo(metric.type().toString());
            assertThat(family.help()).isEqualTo(metric.help());
            assertThat(family.samples()).as("%s", metric).isNotEmpty();
            if (metric.type() != Metric.Type.HISTOGRAM) {
                assertThat(family.samples().keySet())
                        .allSatisfy(labels -> assertThat(names(labels)).isEqualTo(metric.labels()));
            }
        }
    }

    @Test
    void theyTellHowThingsAre() throws IOException {
        live();
        var scraped = scrape(new Dropped());
        assertThat(scraped.family(Metric.HEALTH).value("health=\"degraded\"")).isOne();
        assertThat(scraped.family(Metric.HEALTH).value("health=\"healthy\"")).isZero();
        assertThat(scraped.family(Metric.TUNNELS).value("state=\"up\"")).isEqualTo(TUNNELS - 1);
        assertThat(scraped.family(Metric.TUNNELS).value("state=\"connecting\"")).isZero();
        assertThat(scraped.family(Metric.TUNNELS_BY_HEALTH).value("health=\"down\"")).isOne();
        assertThat(
                        scraped.family(Metric.DNS_UPSTREAM)
                                .value("upstream=\"10.0.0.53:53\",state=\"down\""))
                .isOne();
        assertThat(scraped.family(Metric.TUNNEL_CARRIES).samples()).hasSize(TUNNELS);
        assertThat(scraped.family(Metric.TUNNEL_CARRIES).value("peer=\"edge0\"")).isZero();
        assertThat(scraped.family(Metric.PROBES_TOTAL).value("of=\"path\",result=\"lost\""))
                .isOne();
        assertThat(scraped.family(Metric.FILTER_DROPPED_BYTES_TOTAL).value("reason=\"pair\""))
                .isEqualTo(180);
        assertThat(scraped.family(Metric.FILTER_STRANGERS_PACKETS_TOTAL).samples())
                .as("labels use the node name where the owner of the prefix is known")
                .containsOnly(
                        entry("from=\"node1\",to=\"node0\"", 2.0),
                        entry("from=\"10.244.9.0/24\",to=\"node1\"", 1.0));
        assertThat(scraped.family(Metric.REFUSALS_TOTAL).value("reason=\"bad-signature\""))
                .isEqualTo(7);
        assertThat(scraped.family(Metric.QUEUE_SHED_TOTAL).value("queue=\"gossip\"")).isEqualTo(5);
        assertThat(scraped.family(Metric.QUEUE_LENGTH).value("queue=\"outbox\"")).isEqualTo(2);
        assertThat(scraped.family(Metric.CHANGE_TO_KERNEL_SECONDS).value("_sum")).isEqualTo(0.5);
        assertThat(
                        scraped.family(Metric.CERTIFICATE_ISSUED_TIMESTAMP_SECONDS)
                                .value("certificate=\"node\""))
                .isEqualTo((double) ISSUED.minus(Duration.ofDays(1)).getEpochSecond());
    }

    /**
     * Simulates a node that has just started and cannot read its filter counters.
     */
    @Test
    void whatIsNotKnownHasNoSamplesAndSpoilsNothing() {
        var scraped =
                scrape(() -> {
                    throw new IOException("no nft");
                });
        assertThat(scraped.families()).hasSize(Metric.values().length);
        assertThat(scraped.family(Metric.FILTER_DROPPED_PACKETS_TOTAL).samples()).isEmpty();
        assertThat(scraped.family(Metric.CERTIFICATE_EXPIRES_TIMESTAMP_SECONDS).samples())
                .isEmpty();
        assertThat(scraped.family(Metric.HEALTH).value("health=\"unknown\"")).isOne();
    }

    @Test
    void aNameCannotEndItsLabel() {
        board.faults().say("a\"} 1\nb\\", "why");
        assertThat(scrape(Map::of).family(Metric.FAULT).samples())
                .containsOnlyKeys("part=\"a\\\"} 1\\nb\\\\\"");
    }

    /**
     * Fills the status registry with the state of a running node that has many healthy tunnels and one tunnel that is down.
     */
    private void live() throws IOException {
        var budget = new DataBudget(1_000, 1);
        board.leave(
                List.of(
                        new UplinkState(
                                "wwan0",
                                UplinkState.Use.CARRIES,
                                null,
                                budget,
                                budget.first(new DataBudget.Reading("boot", 0), LocalDate.EPOCH))));
        var paths = new TreeMap<String, PeerPath>();
        var healths = new TreeMap<String, PeerHealth>();
        for (int i = 0; i < TUNNELS; i++) {
            var peer = "edge" + i;
            var state = i == 0 ? PeerPath.State.DOWN : PeerPath.State.UP;
            var health = i == 0 ? Health.DEAD : Health.CARRIES;
            paths.put(
                    peer,
                    new PeerPath(
                            peer,
                            state,
                            PeerPath.Way.DIRECT,
                            List.of(),
                            List.of(),
                            0,
                            PeerPath.Course.PLAIN));
            healths.put(peer, new PeerHealth(peer, health, 1, null));
        }
        var fabric = new SmallFabric("127.0.87.0/24", 1);
        var facts = new ServiceFacts(Services.NONE, fabric.view(), fabric.plan(1), Map.of());
        var zones = new ZoneSettings(DomainName.parse("cluster.local"), 30, List.of());
        var settings =
                new DnsServer.Settings(
                        new ResolveSettings(zones, Map.of(), Duration.ZERO, false, 0, 0),
                        enrolment,
                        false,
                        Duration.ZERO);
        try (var server = new DnsServer(settings, facts, (_, _) -> {})) {
            board.leave(
                    new DnsServerState.Served(
                            server,
                            zones.domain(),
                            new DnsServer.Condition(
                                    Map.of(),
                                    Map.of(NameServers.parse("10.0.0.53"), Upstreams.State.DOWN),
                                    false)));
        }
        board.leave(new StatusRegistry.Decided(fabric.view(), fabric.plan(1)));
        board.leave(new StatusRegistry.Machine(fabric.plan(1), true));
        board.leave(new StatusRegistry.Paths(paths, false));
        board.leave(new StatusRegistry.Tunnels(healths));
        board.leave(
                new StatusRegistry.Fabric(
                        null,
                        new TreeMap<>(),
                        true,
                        true,
                        new TreeMap<>(Map.of(Refusal.BAD_SIGNATURE, 7L)),
                        new Gossiped(1, 2, 3, 4, 5, 6)));
        board.leave(
                new StatusRegistry.Reports(
                        new Outbox.Status(2, 300, Instant.EPOCH, 1, 17, 0), null));
        board.watch("gossip", () -> new Backlog(0, 5));
        board.faults().say("ipsec", "its daemon does not start");
        board.changes().planned(0);
        board.changes().begun();
        board.changes().held(500_000_000);
        ledger.note("nft", 3, "why", Instant.EPOCH);
        probes.counting(Use.PATH, _ -> {}).missed(IpAddress.parse("10.0.0.1"));
        writeCertificates();
    }

    private void writeCertificates() throws IOException {
        var random = new SecureRandom();
        var authority = CertificateAuthority.create("test", ISSUED, random);
        var keys = IkeKeys.generate(random);
        var holder = new CertificateAuthority.Holder("test", "node", IpAddress.parse("100.64.0.1"));
        var certificate = authority.issue(holder, keys.ikeKey(), ISSUED, random);
        TlsStores.write(
                Files.createDirectories(enrolment),
                new TlsIdentity(keys.privateKey(), certificate, authority.certificate()),
                random);
    }

    private ScrapedText scrape(Drops drops) {
        var metrics =
                new NodeMetrics(
                        board,
                        ledger,
                        probes,
                        drops,
                        new CertificateAges(enrolment),
                        () -> new TreeMap<>(Map.of("jvm", Duration.ofMillis(1_500))));
        return ScrapedText.parse(metrics.text());
    }

    private static List<String> names(String labels) {
        return Pattern.compile("(\\w+)=\"")
                .matcher(labels)
                .results()
                .map(label -> label.group(1))
                .toList();
    }
}
