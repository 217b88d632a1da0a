// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import static io.selvedge.plan.service.GlobalServiceFixture.CONNECTOR;
import static io.selvedge.plan.service.GlobalServiceFixture.EDGE;
import static io.selvedge.plan.service.GlobalServiceFixture.TILL;
import static io.selvedge.plan.service.GlobalServiceFixture.pod;
import static io.selvedge.plan.service.GlobalServiceFixture.service;
import static io.selvedge.plan.service.GlobalServiceFixture.till;
import static io.selvedge.plan.service.GlobalServiceFixture.withPorts;
import static io.selvedge.testing.TestCluster.BEIJING;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.Pod;
import io.selvedge.model.ServiceSpec.Port;
import io.selvedge.paths.PathHealth;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.testing.TranslatedCluster;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ServiceExporterTest {
  private static final long LATER = ServiceExporter.STARTUP_GRACE_MILLIS;

  private final GlobalServiceFixture set = new GlobalServiceFixture();
  private final ServiceExporter exporter = new ServiceExporter(0);
  private final Map<RecordSubjectId, PeerHealthFlapDamper.ProbeResult> probes = new HashMap<>();
  private Map<String, ServiceSpec> parts = Map.of();

  @Test
  void exportsNoInternalsAndOnlyChanges() {
    set.put(withPorts(till(pod(BEIJING, EDGE)), new Port("web", "TCP", 80, 8080, 30_080)));

    assertThat(addresses(LATER)).containsExactly("10.100.1.7");
    assertThat(parts.toString()).doesNotContain("uid-", "app", "10.96.0.5", "30080");
    assertThat(exporter.next(set.snapshot(CONNECTOR), probes, LATER)).isNull();
  }

  @Test
  void exportsTheExposedFormAndFollowsAChangedTranslation() {
    set.put(till(pod(BEIJING, EDGE)));
    assertThat(addresses(LATER)).containsExactly("10.100.1.7");

    TranslatedCluster.of(BEIJING, "10.192.0.0/16", Map.of()).records(2).forEach(set::replace);

    assertThat(addresses(LATER)).containsExactly("10.192.1.7");
  }

  @Test
  void followsPodsAndProbesWithoutApiServer() {
    set.put(till(pod(BEIJING, CONNECTOR), pod(BEIJING, EDGE)));
    assertThat(addresses(LATER)).containsExactly("10.100.0.7", "10.100.1.7");

    var gone = ServiceFixture.entry("till-1", "10.100.1.7", LocalServicePods.ReportedState.GONE);
    var moved = ServiceFixture.entry("till-1", "10.100.1.9", LocalServicePods.ReportedState.READY);
    set.publish(EDGE, new LocalServicePods(new TreeSet<>(Set.of(gone, moved)), false));
    assertThat(addresses(LATER)).containsExactly("10.100.0.7", "10.100.1.9");

    set.link(EDGE, FlapDampedLinkState.State.DOWN);
    assertThat(addresses(LATER)).containsExactly("10.100.0.7");
  }

  @Test
  void exportsOnlyAddressesOfSharedMembers() {
    set.put(till(pod(BEIJING, CONNECTOR), pod(BEIJING, EDGE)));
    assertThat(addresses(LATER)).hasSize(2);

    set.share(BEIJING, "edge1");
    assertThat(addresses(LATER)).containsExactly("10.100.1.7");
    set.share(BEIJING);
    assertThat(next(LATER)).isEmpty();
  }

  @Test
  void exportsHostNetworkEndpointAtGateway() {
    set.put(
        till(
            new Pod(
                BEIJING.subject(EDGE),
                "host",
                IpAddress.parse("192.168.1.4"),
                ServiceSpec.PodAttributes.DEFAULT),
            new Pod(null, "", IpAddress.parse("192.168.1.5"), ServiceSpec.PodAttributes.DEFAULT)));

    assertThat(addresses(LATER)).containsExactly("10.100.1.1");
  }

  @Test
  void skipsDerivedServicesAndWarnsOfForbiddenNamespace() {
    set.put(service("shop", DerivedServiceNames.nearest("till"), "10.96.0.9"));
    set.put(service("kube-system", "dns", "10.96.0.10"));
    set.put(ServiceFixture.till());

    assertThat(next(LATER)).isEmpty();
    assertThat(exporter.warning())
        .asString()
        .contains("kube-system/dns", "may not export from namespace kube-system");
  }

  @Test
  void warnsOfEachServiceThatExportsNothing() {
    set.put(
        till(new Pod(null, "", IpAddress.parse("192.168.1.5"), ServiceSpec.PodAttributes.DEFAULT)));
    next(LATER);
    assertThat(exporter.warning())
        .asString()
        .contains("shop/till", "192.168.1.5 is outside the fabric");

    set.put(till());
    next(LATER);
    assertThat(exporter.warning()).asString().contains("it has no ready endpoint");

    set.put(till(pod(BEIJING, CONNECTOR)));
    next(LATER);
    assertThat(exporter.warning()).isNull();

    set.share(BEIJING, "edge1");
    next(LATER);
    assertThat(exporter.warning()).asString().contains("is in no shared Community");

    set.share(BEIJING);
    set.put(service("store", "scale", "10.96.0.11"));
    next(LATER);
    assertThat(exporter.warning())
        .asString()
        .contains("shop/till", "shares no Community", "store/scale");
  }

  @Test
  void doesNotBlameServiceForOfflineNode() {
    set.put(till(pod(BEIJING, EDGE)));
    set.link(EDGE, FlapDampedLinkState.State.DOWN);

    assertThat(addresses(LATER)).isEmpty();
    assertThat(exporter.warning()).isNull();
  }

  @Test
  void keepsEndpointAfterRestartUntilItsNodeHadTimeToConnect() {
    set.put(till(pod(BEIJING, EDGE)));
    set.export(BEIJING, till(pod(BEIJING, EDGE)));
    set.link(EDGE, FlapDampedLinkState.State.DOWN);

    assertThat(addresses(LATER - 1)).containsExactly("10.100.1.7");
    assertThat(exporter.due()).isEqualTo(LATER);
    assertThat(addresses(LATER)).isEmpty();
  }

  @Test
  void doesNotRestoreWithdrawnEndpointAfterRestartUntilItsNodeAnswers() {
    set.put(till(pod(BEIJING, EDGE)));
    set.export(BEIJING, till());
    assertThat(addresses(1)).isEmpty();

    probes.put(BEIJING.subject(EDGE), new PeerHealthFlapDamper.ProbeResult(PathHealth.HEALTHY, 0));
    assertThat(addresses(2)).containsExactly("10.100.1.7");
    set.link(EDGE, FlapDampedLinkState.State.DOWN);
    assertThat(addresses(3)).isEmpty();
  }

  @Test
  void splitsLargeService() {
    var pods =
        IntStream.range(2, 250)
            .mapToObj(i ->
                new Pod(
                    BEIJING.subject(EDGE),
                    "till-" + i,
                    BEIJING.pods(EDGE).address(i),
                    ServiceSpec.PodAttributes.DEFAULT));
    set.put(till(pods.toArray(Pod[]::new)));
    var imported = TrustedServices.NONE.toBuilder();
    next(LATER).forEach((name, part) -> imported.put(name, part, new RecordVersion(1, 1)));

    assertThat(parts).hasSizeGreaterThan(1);
    assertThat(Objects.requireNonNull(imported.build().get(TILL)).spec().pods()).hasSize(248);
  }

  @Test
  void edgeExportsNothing() {
    set.put(till(pod(BEIJING, EDGE)));

    assertThat(exporter.next(set.snapshot(EDGE), probes, LATER)).isNull();
  }

  private Map<String, ServiceSpec> next(long now) {
    var next = exporter.next(set.snapshot(CONNECTOR), probes, now);
    if (next != null) {
      parts = next.partNames().collect(Collectors.toMap(name -> name, next::part));
    }
    return parts;
  }

  private List<String> addresses(long now) {
    return Objects.requireNonNull(next(now).get(TILL)).pods().stream()
        .map(pod -> String.valueOf(pod.address()))
        .toList();
  }
}
