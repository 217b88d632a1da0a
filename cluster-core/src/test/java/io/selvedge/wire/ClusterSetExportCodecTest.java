// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import static io.selvedge.plan.service.ClusterSetFixture.export;
import static io.selvedge.plan.service.ClusterSetFixture.exported;
import static io.selvedge.plan.service.GlobalServiceFixture.EDGE;
import static io.selvedge.plan.service.GlobalServiceFixture.pod;
import static io.selvedge.plan.service.GlobalServiceFixture.service;
import static io.selvedge.plan.service.GlobalServiceFixture.till;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.ExportedService;
import io.selvedge.model.ServiceExportSettings;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.Pod;
import io.selvedge.model.ServiceSpec.Port;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClusterSetExportCodecTest {
  @Test
  void roundTripsExportsForOneAndBothZones() throws MalformedRecordException {
    var plain = till(pod(SHANGHAI, EDGE));
    var only = ExportedService.of(exported(plain, 7), plain.pods());
    var both = ExportedService.of(plain.withExport(export(7)), plain.pods());

    for (var each : List.of(only, both)) {
      assertThat(ClusterSetCodec.export(ClusterSetCodec.export(each))).isEqualTo(each);
    }
  }

  @Test
  void fitsLargestExportIntoRecords() {
    var annotations = Map.of("a", "x".repeat(ServiceExportSettings.MAX_METADATA_BYTES - 9));
    var appProtocols = new TreeMap<String, String>();
    var ports = new TreeSet<Port>();
    for (int i = 1; i <= 100; i++) {
      ports.add(new Port("p".repeat(60) + i, "SCTP", 60_000 + i, 60_000, 0));
      appProtocols.put("p" + i, "kubernetes.io/h2c");
    }
    var export = export(Map.of(), annotations, appProtocols);
    var service = exported(service("n".repeat(63), "s".repeat(63), "10.96.0.5"), export);
    var pods =
        IntStream.range(0, 200)
            .mapToObj(i ->
                new Pod(
                    null,
                    "p" + i,
                    SHANGHAI.pods(EDGE).address(i),
                    ServiceSpec.PodAttributes.DEFAULT))
            .toList();

    assertThat(export.violation()).isNull();
    assertThat(
            ExportedService.of(service.withFrontend(service.clusterIps(), ports), pods)
                .parts()
                .values())
        .allSatisfy(part -> assertThat(RecordCodec.payload(part).size()).isLessThan(12_000));
  }
}
