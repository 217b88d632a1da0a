// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.Payload;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class FabricDnsCodecTest {
  @Test
  void roundTripsDnsSettings() throws Exception {
    var forwards = Map.of("corp.example", List.of("10.0.0.54:5353", "10.0.0.53"));
    var settings =
        new Payload.FabricSettings(
            "beijing",
            new TreeSet<>(),
            new TreeSet<>(),
            Cidr.parse("100.71.0.0/16"),
            new TreeMap<>(),
            1400,
            CloudPodNetworkSettings.NONE,
            ConnectorPorts.DEFAULT,
            new FabricDnsSettings(new TreeMap<>(forwards), true),
            true);

    assertThat(PayloadCodec.decode(settings.type(), PayloadCodec.encode(settings).toArray()))
        .isEqualTo(settings);
  }
}
