// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import static io.selvedge.plan.service.ServiceFixture.pod;
import static io.selvedge.plan.service.ServiceFixture.till;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalPods;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.Condition;
import io.selvedge.plan.service.RunningPod.Readiness;
import io.selvedge.replication.gossip.TestRecords;
import io.selvedge.wire.RecordCodec;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests the claims that node 1 publishes about its pods when they differ from the Kubernetes API.
 */
class LocalPodReporterTest {
    private static final ServiceSpec.Pod UNREADY =
            pod(1, ServiceSpec.PodAttributes.DEFAULT.withCondition(Condition.UNREADY));
    private static final List<Cidr> PODS = List.of(Cidr.parse("10.244.1.0/24"));

    private final ServiceFixture fixture = new ServiceFixture();
    private LocalPodReporter reporter =
            new LocalPodReporter(TestRecords.node(1), LocalPods.NONE, 0);
    private List<RunningPod> running = List.of(running("till-1", 7, Readiness.UNKNOWN));
    private LocalPods reported = LocalPods.NONE;
    private boolean disconnected;
    private long now;

    @Test
    void claimsNoReadinessWhileApiIsCurrent() {
        fixture.putService(till(pod(2)));
        assertThat(after(0)).as("a new pod").isEqualTo("till-1 7 RUNNING");
        fixture.putService(till(pod(2), UNREADY));
        assertThat(after(60_000))
                .as("the pod's readiness probe fails")
                .isEqualTo("till-1 7 RUNNING");
        fixture.putService(till(pod(2), pod(1)));
        assertThat(after(1_000)).isEqualTo("till-1 7 RUNNING");
        var before = reported;
        fixture.putService(till(pod(1)));
        after(1_000);
        assertThat(reported)
                .as("a change to another node's pod needs no new record")
                .isEqualTo(before);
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
                List.of(
                        running("till-1", 9, Readiness.UNKNOWN),
                        running("other", 10, Readiness.UNKNOWN));
        assertThat(after(1)).isEqualTo("other 10 READY, till-1 7 GONE, till-1 9 READY");
    }

    @Test
    void keepsClaimAfterReconnectUntilApiAgrees() {
        fixture.putService(till(pod(1)));
        disconnected = true;
        after(0);
        assertThat(after(LocalPodReporter.DISCONNECTED_AFTER_MILLIS))
                .as("before the API marks the node as down")
                .isEqualTo("till-1 7 READY");
        fixture.putService(till(UNREADY));
        assertThat(after(60_000)).isEqualTo("till-1 7 READY");
        reporter = new LocalPodReporter(TestRecords.node(1), reported, now);
        assertThat(after(1_000)).as("after a restart").isEqualTo("till-1 7 READY");

        disconnected = false;
        fixture.putService(till(UNREADY, pod(2)));
        assertThat(after(5_000)).as("the kubelet has not reported yet").isEqualTo("till-1 7 READY");
        fixture.putService(till(pod(1), pod(2)));
        assertThat(after(5_000)).isEqualTo("till-1 7 RUNNING");
        fixture.putService(till(UNREADY, pod(2)));
        assertThat(after(1_000))
                .as("the API is trusted again after it has agreed once")
                .isEqualTo("till-1 7 RUNNING");
    }

    @Test
    void withdrawsClaimAfterGracePeriodIfApiDisagrees() {
        fixture.putService(till(pod(1)));
        disconnected = true;
        after(0);
        after(LocalPodReporter.DISCONNECTED_AFTER_MILLIS);
        disconnected = false;
        fixture.putService(till(UNREADY));
        assertThat(after(1_000)).isEqualTo("till-1 7 READY");
        assertThat(after(reporter.due() - now)).isEqualTo("till-1 7 RUNNING");
    }

    @Test
    void doesNotClaimPodThatWasUnreadyBeforeDisconnect() {
        fixture.putService(till(UNREADY));
        disconnected = true;
        assertThat(after(0) + after(60_000)).doesNotContain("READY");
    }

    @Test
    void prefersLocalReadinessOverApi() {
        fixture.putService(till(UNREADY));
        running = List.of(running("till-1", 7, Readiness.READY));
        assertThat(after(0)).isEqualTo("till-1 7 READY");
        fixture.putService(till(pod(1)));
        assertThat(after(1)).isEqualTo("till-1 7 RUNNING");
        running = List.of(running("till-1", 7, Readiness.UNREADY));
        assertThat(after(1)).isEqualTo("till-1 7 UNREADY");
    }

    @Test
    void matchesUnlabelledPodByName() {
        fixture.putService(till(pod(2)));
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
