// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceRecordSplitter;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.gossip.TestRecords;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.trust.TrustedAuthorities;
import io.selvedge.testing.TestKeys;
import io.selvedge.wire.RecordCodec;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests which writers may define services, and that a service with many pods is split into records
 * that fit.
 */
class TrustedServiceReaderTest {
  private static final RecordSigner AUTHORITY = TestKeys.signer(1);
  private static final RecordSigner EDGE = TestKeys.signer(2);
  private static final String TILL = "shop/till";

  private final IndexedRecordSet stored = new IndexedRecordSet();
  private final TrustedServiceReader reader = new TrustedServiceReader();
  private TrustedAuthorities trust = TestRecords.view(TestRecords.trusted(AUTHORITY.key())).trust();
  private TrustedServices services = TrustedServices.NONE;
  private long sequence;

  @Test
  void acceptsServicesOnlyFromAuthority() {
    store(EDGE, TILL, till(9));
    assertThat(read().get(TILL)).isNull();
    store(AUTHORITY, TILL, till(1));
    store(EDGE, TILL, till(9));
    assertThat(pods()).isEqualTo(1);
    assertThat(reader.read(stored, trust)).as("nothing has changed").isNull();

    trust =
        TestRecords.view(
                TestRecords.trusted(AUTHORITY.key()),
                TestRecords.revoked(TestRecords.ROOT, AUTHORITY.key()))
            .trust();
    assertThat(read().isEmpty()).isTrue();
  }

  @Test
  void reportsOnlyChangedServiceAndAppliesTombstone() {
    IntStream.range(0, 200)
        .forEach(i ->
            store(
                AUTHORITY,
                "shop/s" + i,
                ServiceSpec.tombstone("shop", "s" + i).withPods(till(1).pods())));
    store(AUTHORITY, TILL, till(1));
    var before = read();
    store(AUTHORITY, TILL, till(2));
    assertThat(read().changedSince(before)).containsExactly(TILL);
    store(AUTHORITY, TILL, ServiceSpec.tombstone("shop", "till"));
    assertThat(read().changedSince(before)).containsExactly(TILL);
    assertThat(services.names()).hasSize(200).doesNotContain(TILL);
  }

  @Test
  void splitsLargeServiceSoThatPodChangeAffectsFewParts() {
    var parts = parts(0, 3_000);
    parts.forEach((name, part) ->
        store(
            AUTHORITY,
            name,
            part.spec()
                .withPods(part.podsByNode().values().stream().flatMap(Set::stream).toList())));
    assertThat(pods()).isEqualTo(3_000);
    assertThat(parts(1, 3_000).entrySet())
        .filteredOn(part -> !part.getValue().equals(parts.get(part.getKey())))
        .hasSize(2);
  }

  @Test
  void splitsManyPortsAndPodsIntoRecordsThatFitAndJoinsThem() {
    var ports = new TreeSet<ServiceSpec.Port>();
    for (int port = 10_000; port < 11_000; port++) {
      ports.add(new ServiceSpec.Port("p".repeat(58) + port, "UDP", port, port, 2 * port));
    }
    var whole = till(0).withFrontend(till(0).clusterIps(), ports);
    parts(whole, 0, 5_000)
        .forEach((name, part) -> {
          var spec =
              part.spec()
                  .withPods(part.podsByNode().values().stream().flatMap(Set::stream).toList());
          assertThat(RecordCodec.payload(spec).size()).as(name).isLessThan(12 * 1024);
          store(AUTHORITY, name, spec);
        });
    assertThat(Objects.requireNonNull(read().get(TILL)).spec())
        .isEqualTo(whole.withPods(till(5_000).pods()));
  }

  private static SortedMap<String, Intent.ServiceIntent> parts(int from, int to) {
    return parts(till(0), from, to);
  }

  private static SortedMap<String, Intent.ServiceIntent> parts(ServiceSpec spec, int from, int to) {
    var pods = new TreeMap<String, SortedSet<ServiceSpec.Pod>>();
    IntStream.range(from, to)
        .forEach(i -> pods.put("node%04d".formatted(i), new TreeSet<>(List.of(pod(i)))));
    return new TreeMap<>(
        ServiceRecordSplitter.split(TILL, new Intent.ServiceIntent(spec, pods), _ -> false));
  }

  private static ServiceSpec till(int pods) {
    return ServiceSpec.tombstone("shop", "till")
        .withFrontend(List.of(IpAddress.parse("10.96.0.5")), new TreeSet<>())
        .withPods(IntStream.range(0, pods).mapToObj(TrustedServiceReaderTest::pod).toList());
  }

  private static ServiceSpec.Pod pod(int number) {
    return new ServiceSpec.Pod(
        new RecordSubjectId("beijing", "%036d".formatted(number)),
        "node-exporter-7d9f8b6c5d-" + number,
        Cidr.parse("10.128.0.0/9").address(number),
        ServiceSpec.PodAttributes.DEFAULT.withHints(
            List.of("edge-plant-line-" + number), List.of("cn-north-1a")));
  }

  private void store(RecordSigner writer, String part, ServiceSpec spec) {
    var record =
        writer.sign(
            ServiceRecordSplitter.subject("beijing", part),
            ReplicationScope.OfService.of(part),
            new RecordVersion(1, ++sequence),
            spec);
    stored.merge(record);
    reader.markChanged(record);
  }

  private TrustedServices read() {
    services = Objects.requireNonNullElse(reader.read(stored, trust), services);
    return services;
  }

  private int pods() {
    return Objects.requireNonNull(read().get(TILL)).spec().pods().size();
  }
}
