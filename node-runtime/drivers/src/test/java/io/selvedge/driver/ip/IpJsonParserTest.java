// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class IpJsonParserTest {
  @Test
  void readsPrefixAndTunnelEndpointOfEncapsulatingRoute() throws IOException {
    var routes =
        IpJsonParser.objects(
            """
            [{"dst":"198.51.100.0/24","encap":"ip","id":1,"src":"0.0.0.0","dst":"192.0.2.7",
              "ttl":0,"tos":0,"dev":"overlay","flags":[]},
             {"dst":"default","nexthops":[{"gateway":"192.0.2.1","dev":"eth0"}]}]
            """);

    assertThat(routes).hasSize(2);
    assertThat(routes.getFirst().fields())
        .containsEntry("dst", "198.51.100.0/24")
        .containsEntry("encap-dst", "192.0.2.7")
        .containsEntry("dev", "overlay");
    assertThat(routes.getLast().fields()).containsEntry("dst", "default").containsKey("nexthops");
  }
}
