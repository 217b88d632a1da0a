// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import static io.selvedge.plan.service.UnreachableNodeEndpointTracker.ATTRIBUTION_MILLIS;
import static io.selvedge.plan.service.UnreachableNodeEndpointTracker.KUBELET_SYNC_MILLIS;
import static io.selvedge.plan.service.UnreachableNodeEndpointTracker.WATCH_SKEW_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.ServiceSpec.EndpointCondition;
import io.selvedge.model.ServiceSpec.EndpointFlag;
import io.selvedge.model.ServiceSpec.Pod;
import io.selvedge.model.ServiceSpec.PodAttributes;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Tests how the authority publishes one pod while its Node and its EndpointSlices change. */
class UnreachableNodeEndpointTrackerTest {
  private static final PodAttributes READY = PodAttributes.DEFAULT;
  private static final PodAttributes UNREADY = READY.withCondition(EndpointCondition.UNREADY);

  private final SortedMap<String, ServiceIntent> listed = new TreeMap<>();
  private UnreachableNodeEndpointTracker tracker = new UnreachableNodeEndpointTracker();
  private SortedMap<String, ServiceIntent> published = new TreeMap<>();
  private boolean unknown;
  private long now;

  @Test
  void flagsPodWithItsChangeOfReadinessIfNodeChangesFirst() {
    list("till", READY);
    after(0);
    unknown = true;
    after(1);
    assertThat(published).as("the Node alone changes no record").isEqualTo(listed);
    list("till", UNREADY);
    assertThat(after(1)).isEqualTo("UNREADY[NODE_UNKNOWN]");
    assertThat(tracker.due()).isEqualTo(Long.MAX_VALUE);
    assertThat(after(86_400_000)).isEqualTo("UNREADY[NODE_UNKNOWN]");
  }

  @Test
  void opensNoGapIfEndpointSliceChangesFirst() {
    list("till", READY);
    after(0);
    list("till", UNREADY);
    assertThat(after(1)).isEqualTo("READY[]");
    unknown = true;
    assertThat(after(ATTRIBUTION_MILLIS * 2))
        .as("after a delayed round")
        .isEqualTo("UNREADY[NODE_UNKNOWN]");
  }

  @Test
  void neverFlagsPodThatFailedBeforeOutage() {
    list("till", READY);
    after(0);
    list("till", UNREADY);
    after(0);
    assertThat(tracker.due()).isEqualTo(WATCH_SKEW_MILLIS);
    assertThat(after(WATCH_SKEW_MILLIS)).isEqualTo("UNREADY[]");
    after(tracker.due() - now);
    unknown = true;
    assertThat(after(40_000)).isEqualTo("UNREADY[]");
    list("later", UNREADY);
    assertThat(after(1)).isEqualTo("UNREADY[] UNREADY[]");
    restart();
    assertThat(after(1)).isEqualTo("UNREADY[] UNREADY[]");
  }

  @Test
  void delaysNeitherNewNorTerminatingPod() {
    list("new", UNREADY);
    list("till", READY);
    after(0);
    list("till", UNREADY.withFlag(EndpointFlag.TERMINATING));
    assertThat(after(1)).isEqualTo("UNREADY[] UNREADY[TERMINATING]");
  }

  @Test
  void waitsForKubeletAfterNodeReturnsAndSurvivesRestart() {
    unknown = true;
    list("till", UNREADY);
    assertThat(after(0)).as("a new Service").isEqualTo("UNREADY[NODE_UNKNOWN]");
    restart();
    assertThat(after(1)).isEqualTo("UNREADY[NODE_UNKNOWN]");
    unknown = false;
    assertThat(after(1)).isEqualTo("UNREADY[NODE_RETURNED]");
    assertThat(tracker.due()).isEqualTo(now + KUBELET_SYNC_MILLIS);
    assertThat(after(KUBELET_SYNC_MILLIS)).isEqualTo("UNREADY[]");
    unknown = true;
    assertThat(after(1)).as("the kubelet never reported").isEqualTo("UNREADY[NODE_UNKNOWN]");
  }

  private void list(String name, PodAttributes attributes) {
    var spec = ServiceFixture.service(name, 5, List.of(), false, List.of());
    var pods = new TreeSet<Pod>(List.of(ServiceFixture.pod(1, attributes).withNode(null)));
    listed.put(spec.id(), new ServiceIntent(spec, new TreeMap<>(Map.of("edge1", pods))));
  }

  private void restart() {
    tracker = new UnreachableNodeEndpointTracker();
    published.values().forEach(each -> tracker.resume(each.spec().withPods(pods(each))));
  }

  private static List<Pod> pods(ServiceIntent service) {
    return service.podsByNode().values().stream().flatMap(Set::stream).toList();
  }

  private String after(long millis) {
    now += millis;
    published = tracker.next(new TreeMap<>(listed), unknown ? Set.of("edge1") : Set.of(), now);
    return published.values().stream()
        .flatMap(service -> pods(service).stream())
        .map(pod -> pod.attributes().condition().name() + pod.attributes().flags())
        .collect(Collectors.joining(" "));
  }
}
