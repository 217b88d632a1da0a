// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.service;

import static io.selvedge.plan.service.GlobalServiceFixture.CONNECTOR;
import static io.selvedge.plan.service.GlobalServiceFixture.EDGE;
import static io.selvedge.plan.service.GlobalServiceFixture.TILL;
import static io.selvedge.plan.service.GlobalServiceFixture.pod;
import static io.selvedge.plan.service.GlobalServiceFixture.service;
import static io.selvedge.plan.service.GlobalServiceFixture.till;
import static io.selvedge.testing.TestCluster.BEIJING;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.ExportedService;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.service.GlobalServiceFixture;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.testing.TestCluster;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TrustedServiceExportReaderTest {
  private final GlobalServiceFixture set = new GlobalServiceFixture();
  private final IndexedRecordSet stored = new IndexedRecordSet();
  private final TrustedServiceExportReader reader = new TrustedServiceExportReader();
  private TrustedServiceExports exports = TrustedServiceExports.NONE;

  @Test
  void followsStoredAndRemovedRecords() {
    var first = export(SHANGHAI.signer(CONNECTOR), SHANGHAI, till(pod(SHANGHAI, EDGE)));
    stored.merge(first);
    assertThat(read().names()).containsExactly(TILL);
    assertThat(reader.read(stored, set.view.clusterSet())).isNull();

    var second = export(SHANGHAI.signer(CONNECTOR), SHANGHAI, service("shop", "cart", "10.96.0.6"));
    stored.merge(second);
    stored.remove(first);
    List.of(first, second).forEach(reader::markChanged);
    assertThat(read().names()).containsExactly("shop/cart");

    assertThat(reader.read(stored, TrustedClusterSetView.NONE))
        .isEqualTo(TrustedServiceExports.NONE);
  }

  @Test
  void rejectsRecordsOutsideSignedLimits() {
    var connector = SHANGHAI.signer(CONNECTOR);
    var forged =
        pod(SHANGHAI, EDGE)
            .withAttributes(
                new ServiceSpec.PodAttributes(
                    ServiceSpec.EndpointCondition.READY,
                    "",
                    "a.suzhou",
                    List.of(),
                    List.of(),
                    new TreeMap<>(),
                    Collections.emptySortedSet()));

    assertRejected(export(SUZHOU.signer(CONNECTOR), SHANGHAI, till()), "not a connector");
    assertRejected(export(SHANGHAI.signer(EDGE), SHANGHAI, till()), "not a connector");
    assertRejected(export(connector, SUZHOU, till()), "subject");
    assertRejected(export(connector, SHANGHAI, till(pod(SUZHOU, EDGE))), "outside the pod CIDRs");
    assertRejected(
        export(connector, SHANGHAI, service("kube-system", "dns", "10.96.0.10")), "namespace");
    assertRejected(export(connector, SHANGHAI, service("shop", "a.b", "10.96.0.6")), "DNS labels");
    assertRejected(
        export(
            connector, SHANGHAI, service("shop", DerivedServiceNames.nearest("till"), "10.96.0.6")),
        "reserved");
    assertRejected(
        export(connector, SHANGHAI, service("shop", "cart", "10.96.0.6").withPods(List.of(forged))),
        "hostname");
  }

  @Test
  void dropsFieldsThatOnlyOwnClusterMaySet() {
    stored.merge(
        export(
            SHANGHAI.signer(CONNECTOR),
            SHANGHAI,
            till(pod(SHANGHAI, EDGE).withNode(BEIJING.subject(EDGE)))));

    assertThat(Objects.requireNonNull(read().get(TILL)).spec().toString())
        .contains("10.101.1.7")
        .doesNotContain("beijing", "10.96.0.5");
  }

  @Test
  void omitsServicesOverBudgetInAnyArrivalOrder() {
    var records = new ArrayList<>(large(SHANGHAI, "a", 300));
    records.addAll(large(SHANGHAI, "b", 201));
    records.addAll(large(SHANGHAI, "c", 200));
    records.addAll(large(SHANGHAI, "d", 0));
    records.addAll(large(SUZHOU, "b", 500));
    records.addAll(large(BEIJING, "b", 501));

    for (int seed = 0; seed < 3; seed++) {
      Collections.shuffle(records, new Random(seed));
      var arrived = new IndexedRecordSet();
      var fresh = new TrustedServiceExportReader();
      for (var record : records) {
        arrived.merge(record);
        fresh.markChanged(record);
        exports = Objects.requireNonNullElse(fresh.read(arrived, set.view.clusterSet()), exports);
      }

      assertThat(exports.of("shanghai", "cloud1").names())
          .containsExactlyInAnyOrder("shop/a", "shop/c");
      assertThat(exports.of("suzhou", "cloud1").names()).containsExactly("shop/b");
      assertThat(exports.of("beijing", "cloud1").names()).containsExactly("shop/b");
      assertThat(exports.problems()).containsOnlyKeys("shanghai");
      assertThat(exports.problems().get("shanghai"))
          .contains("cluster shanghai", "omits 2 ", "shop/b");
    }
  }

  @Test
  void restoresOmittedServiceWhenItFits() {
    var first = large(SHANGHAI, "a", 300);
    first.forEach(stored::merge);
    large(SHANGHAI, "b", 300).forEach(stored::merge);
    var before = read();
    assertThat(before.names()).containsExactly("shop/a");

    first.forEach(stored::remove);
    first.forEach(reader::markChanged);

    assertThat(read().changedSince(before)).containsExactlyInAnyOrder("shop/a", "shop/b");
    assertThat(Objects.requireNonNull(read().get("shop/b")).spec().pods()).hasSize(300);
    assertThat(exports.problems()).isEmpty();
  }

  /** Returns the parts of an export with 100 ports, whose endpoints all have the same address. */
  private static List<SignedRecord> large(TestCluster cluster, String name, int endpoints) {
    var ports =
        IntStream.rangeClosed(1, 100)
            .mapToObj(port -> new ServiceSpec.Port("p" + port, "TCP", port, port, 0))
            .toList();
    var pods =
        IntStream.range(0, endpoints)
            .mapToObj(each ->
                new ServiceSpec.Pod(
                    null,
                    "pod-" + each,
                    cluster.pods(EDGE).address(7),
                    ServiceSpec.PodAttributes.DEFAULT))
            .toList();
    var plain = service("shop", name, "10.96.0.6");
    var signer = cluster.signer(CONNECTOR);
    return ExportedService.of(plain.withFrontend(plain.clusterIps(), new TreeSet<>(ports)), pods)
        .parts()
        .entrySet()
        .stream()
        .map(part ->
            signer.sign(
                ExportedService.subject(cluster.name(), part.getKey()),
                new ReplicationScope.OfExports(cluster.name()),
                new RecordVersion(1, 1),
                part.getValue()))
        .toList();
  }

  private void assertRejected(SignedRecord record, String reason) {
    assertThat(
            ServiceExportLimitCheck.violation(record.decode().orElseThrow(), set.view.clusterSet()))
        .contains(reason);
    stored.merge(record);
    reader.markChanged(record);
    assertThat(read().names()).isEmpty();
  }

  private TrustedServices read() {
    exports = Objects.requireNonNullElse(reader.read(stored, set.view.clusterSet()), exports);
    return exports.of("shanghai", "cloud1");
  }

  private static SignedRecord export(
      RecordSigner writer, TestCluster subject, ServiceSpec service) {
    return writer.sign(
        ExportedService.subject(subject.name(), service.id()),
        new ReplicationScope.OfExports("shanghai"),
        new RecordVersion(1, 1),
        new ExportedService(service));
  }
}
