// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import static io.selvedge.plan.service.ServiceFixture.pod;
import static io.selvedge.plan.service.ServiceFixture.till;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.EndpointCondition;
import io.selvedge.plan.service.RunningPod.Readiness;
import io.selvedge.replication.gossip.TestRecords;
import io.selvedge.wire.RecordCodec;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the claims that node 1 publishes about its pods when they differ from the Kubernetes API.
 */
class LocalPodReporterTest {
  private static final ServiceSpec.Pod UNREADY =
      pod(1, ServiceSpec.PodAttributes.DEFAULT.withCondition(EndpointCondition.UNREADY));
  private static final ServiceSpec.Pod UNKNOWN =
      UNREADY.withAttributes(UNREADY.attributes().withFlag(ServiceSpec.EndpointFlag.NODE_UNKNOWN));
  private static final IpAddress ADDRESS_8 = IpAddress.parse("10.244.1.8");
  private static final List<Cidr> PODS = List.of(Cidr.parse("10.244.1.0/24"));

  private final ServiceFixture fixture = new ServiceFixture();
  private LocalPodReporter reporter =
      new LocalPodReporter(TestRecords.node(1), LocalServicePods.NONE, 0);
  private List<RunningPod> running = List.of(running("till-1", 7, Readiness.UNKNOWN));
  private LocalServicePods reported = LocalServicePods.NONE;
  private boolean disconnected;
  private long now;

  @Test
  void claimsNoReadinessWhileApiIsCurrent() {
    fixture.putService(till(pod(2)));
    assertThat(after(0)).as("a new pod").isEqualTo("till-1 7 RUNNING");
    fixture.putService(till(pod(2), UNREADY));
    assertThat(after(60_000)).as("the pod's readiness probe fails").isEqualTo("till-1 7 RUNNING");
    fixture.putService(till(pod(2), pod(1)));
    assertThat(after(1_000)).isEqualTo("till-1 7 RUNNING");
    var before = reported;
    fixture.putService(till(pod(1)));
    after(1_000);
    assertThat(reported).as("a change to another node's pod needs no new record").isEqualTo(before);
    fixture.putService(till(pod(2)));
    assertThat(after(60_000))
        .as("the pod was removed by a label change, which the runtime does not see")
        .isEqualTo("till-1 7 RUNNING");
    disconnected = true;
    assertThat(after(0) + after(60_000)).doesNotContain("READY");
  }

  @Test
  void claimsRestartedPodAfterTimeoutOrWhenDisconnected() {
    fixture.putService(till(pod(1)));
    after(0);
    running = List.of(running("till-1", 8, Readiness.UNKNOWN));
    assertThat(after(1_000)).isEqualTo("till-1 7 GONE, till-1 8 RUNNING");
    assertThat(reporter.due()).isEqualTo(now + LocalPodReporter.API_LISTING_TIMEOUT_MILLIS);
    assertThat(after(LocalPodReporter.API_LISTING_TIMEOUT_MILLIS))
        .isEqualTo("till-1 7 GONE, till-1 8 READY");

    disconnected = true;
    running =
        List.of(running("till-1", 9, Readiness.UNKNOWN), running("other", 10, Readiness.UNKNOWN));
    assertThat(after(1)).isEqualTo("other 10 READY, till-1 7 GONE, till-1 9 READY");
  }

  @Test
  void correctsPodsForAsLongAsNodeIsUnknown() {
    fixture.putService(till(pod(1)));
    after(0);
    var before = reported;
    fixture.putService(till(UNKNOWN));
    after(3_600_000);
    assertThat(reported).as("the outage itself needs no new record").isEqualTo(before);

    running = List.of(running("till-1", 7, Readiness.UNREADY));
    assertThat(after(1)).isEqualTo("till-1 7 UNREADY");
    running = List.of(running("till-1", 8, Readiness.UNKNOWN));
    assertThat(after(1)).isEqualTo("till-1 7 GONE, till-1 8 READY");
    restart();
    assertThat(after(3_600_000)).isEqualTo("till-1 7 GONE, till-1 8 READY");
  }

  @Test
  void keepsCorrectionForSlowPeersAfterApiAgrees() {
    fixture.putService(till(UNKNOWN));
    running = List.of(running("till-1", 8, Readiness.UNKNOWN));
    after(0);
    var moved =
        new ServiceSpec.Pod(UNKNOWN.node(), "till-1", ADDRESS_8, ServiceSpec.PodAttributes.DEFAULT);
    fixture.putService(till(moved));
    assertThat(after(1_000)).isEqualTo("till-1 7 GONE, till-1 8 READY");
    assertThat(after(LocalPodReporter.RECONNECT_GRACE_MILLIS - 1)).contains("READY");
    assertThat(after(reporter.due() - now)).isEqualTo("till-1 8 RUNNING");
    assertThat(reporter.due()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void reportsDeletedPodAsGoneUntilPeersHaveTheNewService() {
    fixture.putService(till(pod(1), pod(2)));
    running = List.of();
    assertThat(after(60_000)).isEqualTo("till-1 7 GONE");
    fixture.putService(till(pod(2)));
    assertThat(after(60_000)).isEqualTo("till-1 7 GONE");
    assertThat(reporter.due()).isEqualTo(now + LocalPodReporter.API_LISTING_TIMEOUT_MILLIS);
    assertThat(after(reporter.due() - now)).isEmpty();
  }

  /**
   * The endpoints of the two nodes are in different records, which arrive in any order. The CNI
   * result cache has no labels.
   */
  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true", "false, false"})
  void servesMovedPodWhileItsEndpointChangesRecords(boolean listedAgain, boolean hasLabels) {
    fixture.putService(till(pod(2)));
    running = List.of();
    after(60_000);
    Map<String, String> labels = hasLabels ? Map.of("app", "till") : Map.of();
    running =
        List.of(new RunningPod("shop", "till-2", List.of(ADDRESS_8), labels, Readiness.READY));
    assertThat(after(1_000)).isEqualTo("till-2 8 READY");
    fixture.putService(till());
    assertThat(after(60_000)).isEqualTo("till-2 8 READY");
    if (listedAgain) {
      fixture.putService(
          till(
              new ServiceSpec.Pod(
                  UNKNOWN.node(), "till-2", ADDRESS_8, ServiceSpec.PodAttributes.DEFAULT)));
    }
    assertThat(after(1_000)).isEqualTo("till-2 8 READY");
    assertThat(after(reporter.due() - now)).isEqualTo("till-2 8 RUNNING");
  }

  @Test
  void neverAddsRelabelledPodToServiceThatIsCreatedLater() {
    running = List.of();
    after(0);
    running = List.of(running("demoted", 9, Readiness.UNKNOWN));
    after(1_000);
    after(60_000);
    fixture.putService(till(pod(2)));
    assertThat(after(0) + after(60_000)).doesNotContain("READY");
    disconnected = true;
    assertThat(after(0) + after(60_000)).doesNotContain("READY");
    reporter = new LocalPodReporter(TestRecords.node(1), LocalServicePods.NONE, now);
    assertThat(after(0) + after(60_000))
        .as("without a record")
        .isEqualTo("demoted 9 RUNNING".repeat(2));
  }

  @Test
  void neverAddsPodThatWasRelabelledDuringOutageAfterReboots() {
    fixture.putService(till(UNKNOWN));
    after(0);
    fixture.putService(till(pod(2)));
    disconnected = true;
    running = List.of();
    restart();
    after(1_000);
    restart();
    after(120_000);
    running = List.of(running("till-1", 8, Readiness.UNKNOWN));
    assertThat(after(1_000) + after(60_000)).contains("8 RUNNING").doesNotContain("READY");
  }

  @Test
  void neverAddsPodThatWasRecreatedOnAnotherNode() {
    fixture.putService(till(UNKNOWN));
    after(0);
    fixture.putService(
        till(
            new ServiceSpec.Pod(
                pod(2).node(), "till-1", pod(2).address(), ServiceSpec.PodAttributes.DEFAULT)));
    disconnected = true;
    assertThat(after(0) + after(60_000)).doesNotContain("READY");
  }

  @Test
  void addsPodThatAppearsDuringOutageUntilApiHasCaughtUp() {
    fixture.putService(till(UNKNOWN));
    after(0);
    running = List.of(running.getFirst(), running("new", 9, Readiness.UNKNOWN));
    assertThat(after(1)).contains("new 9 READY");
    restart();
    assertThat(after(3_600_000)).contains("new 9 READY");
    fixture.putService(till(pod(1)));
    assertThat(after(1)).contains("new 9 READY");
    assertThat(after(LocalPodReporter.RECONNECT_GRACE_MILLIS)).contains("new 9 RUNNING");
  }

  @Test
  void doesNotOverrideHandWrittenEndpointWithoutNodeName() {
    running = List.of();
    fixture.putService(till(UNREADY.withNode(null)));
    after(0);
    disconnected = true;
    running = List.of(running("till-1", 7, Readiness.UNKNOWN));
    assertThat(after(1) + after(60_000)).doesNotContain("READY");
  }

  @Test
  void reportsFailedHostNetworkPodUnderGatewayAddress() {
    var host = IpAddress.parse("192.168.0.1");
    fixture.putService(
        till(new ServiceSpec.Pod(UNKNOWN.node(), "till-1", host, UNKNOWN.attributes())));
    running = List.of(new RunningPod("shop", "till-1", List.of(), Map.of(), Readiness.UNREADY));
    assertThat(after(0)).isEqualTo("till-1 1 UNREADY");
  }

  @Test
  void doesNotReportHostNetworkPodAtGatewayAddressAsGone() {
    fixture.putService(
        till(
            new ServiceSpec.Pod(
                UNKNOWN.node(), "till-1", PODS.getFirst().gateway(), UNKNOWN.attributes())));
    running = List.of();
    assertThat(after(0)).isEmpty();
    running = List.of(new RunningPod("shop", "till-1", List.of(), Map.of(), Readiness.UNREADY));
    assertThat(after(0)).isEqualTo("till-1 1 UNREADY");
  }

  @Test
  void doesNotClaimPodThatWasUnreadyBeforeDisconnect() {
    fixture.putService(till(UNREADY));
    disconnected = true;
    assertThat(after(0) + after(60_000)).doesNotContain("READY");
    running = List.of(running("till-1", 8, Readiness.UNKNOWN));
    assertThat(after(0) + after(60_000)).as("at a new address").doesNotContain("READY");
  }

  @Test
  void prefersLocalReadinessOverApi() {
    fixture.putService(till(UNREADY));
    running = List.of(running("till-1", 7, Readiness.READY));
    assertThat(after(LocalPodReporter.RECONNECT_GRACE_MILLIS)).isEqualTo("till-1 7 READY");
    fixture.putService(till(pod(1)));
    assertThat(after(1)).isEqualTo("till-1 7 READY");
    assertThat(after(reporter.due() - now)).isEqualTo("till-1 7 RUNNING");
    running = List.of(running("till-1", 7, Readiness.UNREADY));
    assertThat(after(1)).isEqualTo("till-1 7 UNREADY");
  }

  @Test
  void matchesUnlabelledPodByName() {
    fixture.putService(till(pod(2)));
    running = List.of();
    after(0);
    disconnected = true;
    running =
        Stream.of("till-2", "outsider")
            .map(name ->
                new RunningPod(
                    "shop",
                    name,
                    List.of(IpAddress.parse("10.244.1." + name.length())),
                    Map.of(),
                    Readiness.UNKNOWN))
            .toList();
    assertThat(after(0)).isEqualTo("till-2 6 READY");
  }

  @Test
  void claimsFitInOneRecord() {
    fixture.putService(till(pod(1)));
    running =
        IntStream.range(10, 250)
            .mapToObj(host -> running("a".repeat(60) + host, host, Readiness.UNKNOWN))
            .toList();
    assertThat(after(0)).contains("till-1 7 GONE");
    assertThat(RecordCodec.payload(reported).size())
        .isLessThan(RecordCodec.RECORD_SIZE_MAX - 1_000);
  }

  private static RunningPod running(String name, int host, Readiness readiness) {
    return new RunningPod(
        "shop",
        name,
        List.of(IpAddress.parse("10.244.1." + host)),
        Map.of("app", "till"),
        readiness);
  }

  private void restart() {
    reporter = new LocalPodReporter(TestRecords.node(1), reported, now);
  }

  private String after(long millis) {
    now += millis;
    reported = reporter.next(fixture.services, running, PODS, disconnected, now, now / 1_000);
    return reported.entries().stream()
        .map(entry ->
            "%s %s %s"
                .formatted(
                    entry.pod(),
                    entry.address().toString().replace("10.244.1.", ""),
                    entry.claim()))
        .collect(Collectors.joining(", "));
  }
}
