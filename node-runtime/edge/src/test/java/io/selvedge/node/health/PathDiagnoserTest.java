// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.nft.RequiredTraffic;
import io.selvedge.model.IpAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PathDiagnoserTest {
  @ParameterizedTest
  @CsvSource({
    "100.99.0.2, 100.99.0.1,          , RELAYED",
    "100.99.0.3, 100.99.0.1,          ,",
    "192.0.2.2,  192.0.2.1,           , TUNNELS",
    "192.0.2.2,  192.0.2.1,  192.0.2.2, TUNNELS",
    "192.0.2.3,  192.0.2.1,  192.0.2.2,"
  })
  void attributesDroppedIkePacketToItsTunnel(
      String from, String to, @Nullable String ikeAddress, @Nullable RequiredTraffic expected) {
    var kind =
        PathDiagnoser.ikeTraffic(
            List.of(IpAddress.parse(from), IpAddress.parse(to)),
            IpAddress.parse("100.99.0.1"),
            IpAddress.parse("100.99.0.2"),
            ikeAddress == null ? List.of() : List.of(IpAddress.parse(ikeAddress)));

    assertThat(kind.orElse(null)).isEqualTo(expected);
  }
}
