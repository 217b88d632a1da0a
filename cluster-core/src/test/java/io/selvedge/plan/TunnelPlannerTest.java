// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.Payload;
import io.selvedge.replication.record.DecodedRecord;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class TunnelPlannerTest {
  @Test
  void edgeDoesNotInitiateToConnectorWithoutAddress() {
    var edge = new Fabrics.NodeShape(1, "shop", Fabrics.Attachment.NATED);
    var records = Fabrics.of(List.of(edge), Map.of());

    assertThat(initiates(records)).isTrue();
    assertThat(initiates(records.stream().map(TunnelPlannerTest::withoutAddress).toList()))
        .isFalse();
  }

  private static boolean initiates(List<DecodedRecord> records) {
    var peer = Fabrics.plan(1, Fabrics.view(records)).peers().get(Fabrics.subject(0));
    return Objects.requireNonNull(Objects.requireNonNull(peer).connection()).initiator();
  }

  private static DecodedRecord withoutAddress(DecodedRecord record) {
    return record.payload() instanceof Payload.FabricSettings settings
        ? new DecodedRecord(
            record.header(),
            new Payload.FabricSettings(
                settings.cluster(),
                settings.clusterCidrs(),
                settings.serviceCidrs(),
                settings.fabricCidr(),
                new TreeMap<>(Map.of(Fabrics.subject(0), List.of())),
                settings.mtu(),
                settings.cloud(),
                settings.ports(),
                FabricDnsSettings.DEFAULT,
                false))
        : record;
  }
}
