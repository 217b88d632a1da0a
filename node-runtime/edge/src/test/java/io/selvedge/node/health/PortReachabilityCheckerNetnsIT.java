// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.IpAddress;
import io.selvedge.node.health.PortReachabilityChecker.Port;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which reactions of a real kernel count as the response of a port. */
@Tag("kernel")
class PortReachabilityCheckerNetnsIT {
  @ParameterizedTest
  @CsvSource({"127.0.0.1, 192.0.2.1", "::1, 2001:db8::1"})
  void acceptsOnlyRefusalsOfTheDestination(String local, String unrouted) throws IOException {
    try (var node = NetworkNamespace.create("port-checker")) {
      node.exec(
          "nft -f -",
          """
          table inet t { chain c { type filter hook input priority 0
            meta l4proto { tcp, udp } th dport 10 drop
            meta l4proto { tcp, udp } th dport 11 reject with icmpx admin-prohibited
          }; }
          """);
      var address = IpAddress.parse(local);
      for (boolean tcp : List.of(true, false)) {
        var closed = new Port(tcp, address, 9);
        var dropped = new Port(tcp, address, 10);
        var prohibited = new Port(tcp, address, 11);
        var noRoute = new Port(tcp, IpAddress.parse(unrouted), 9);
        var ports = List.of(dropped, noRoute, closed, prohibited);

        assertThat(PortReachabilityChecker.unanswered(node.commands(), ports, 1_200))
            .containsExactly(dropped, noRoute, prohibited);
      }
    }
  }
}
