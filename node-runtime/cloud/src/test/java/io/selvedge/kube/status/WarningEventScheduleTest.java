// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests when objects without a status get an Event. */
class WarningEventScheduleTest {
  private final WarningEventSchedule schedule = new WarningEventSchedule();
  private final Map<String, ObservedKubeObject> objects = new HashMap<>();
  private final Map<String, StatusCondition> conditions = new HashMap<>();
  private Instant now = Instant.EPOCH;

  @Test
  void repeatsWarningBeforeItExpiresAndReportsTheFixOnce() {
    add(IntentObjectKind.SERVICE, "till", "uid");
    assertThat(recordAfter(Duration.ZERO)).containsExactly("till Rejected");
    assertThat(recordAfter(Duration.ofMinutes(40))).isEmpty();
    assertThat(recordAfter(Duration.ofMinutes(10))).containsExactly("till Rejected");

    conditions.clear();
    assertThat(recordAfter(Duration.ZERO)).containsExactly("till Accepted");
    assertThat(recordAfter(Duration.ofHours(2))).isEmpty();
  }

  @Test
  void warnsAgainAboutRecreatedObject() {
    add(IntentObjectKind.SERVICE, "till", "first");
    assertThat(recordAfter(Duration.ZERO)).hasSize(1);
    add(IntentObjectKind.SERVICE, "till", "second");
    assertThat(recordAfter(Duration.ZERO)).containsExactly("till Rejected");
  }

  @Test
  void limitsBatchesAndRecordsServicesBeforePolicies() {
    for (int i = 0; i < 300; i++) {
      add(IntentObjectKind.POLICY, "policy" + i, "uid");
    }
    add(IntentObjectKind.SERVICE, "till", "uid");

    var batch = schedule.nextBatch(objects, conditions, now);
    assertThat(batch).hasSize(WarningEventSchedule.BATCH_SIZE);
    assertThat(batch.getFirst().object().simpleName()).isEqualTo("till");

    schedule.onFailed(batch.getFirst(), now);
    assertThat(recordAfter(Duration.ZERO)).isNotEmpty().doesNotContain("till Rejected");
  }

  private void add(IntentObjectKind kind, String name, String uid) {
    var nothing = new IntentSourceReadResult.Snapshot(List.of(), List.of());
    var object =
        new ObservedKubeObject(kind, "shop/" + name, uid, 0, nothing, false, new TreeMap<>());
    objects.put(object.location(), object);
    conditions.put(
        object.location(),
        new StatusCondition(StatusCondition.Status.FALSE, "Rejected", "is invalid"));
  }

  private List<String> recordAfter(Duration time) {
    now = now.plus(time);
    var batch = schedule.nextBatch(objects, conditions, now);
    batch.forEach(event -> schedule.onRecorded(event, now));
    return batch.stream()
        .map(event -> event.object().simpleName() + " " + event.condition().reason())
        .toList();
  }
}
