// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Tests the check of the path from a connector to the API servers. */
class ApiServerCheckTest {
  private static final IpAddress SERVER = IpAddress.parse("127.0.0.1");
  private static final List<IpAddress> GATEWAYS = List.of(IpAddress.parse("10.244.0.1"));

  @Test
  void warnsOnlyAboutUnreachableServerOfRelayedFamily() throws IOException {
    int port;
    try (var server = new ServerSocket(0, 1, InetAddress.getByAddress(SERVER.bytes().toArray()))) {
      port = server.getLocalPort();
      assertThat(ApiServerCheck.check(Map.of(SERVER, port), GATEWAYS)).isNull();
    }
    assertThat(
            Objects.requireNonNull(ApiServerCheck.check(Map.of(SERVER, port), GATEWAYS))
                .toFullText())
        .contains("edge pods cannot reach the API server", "127.0.0.1 port " + port);
    assertThat(ApiServerCheck.check(Map.of(SERVER, port), List.of(IpAddress.parse("fd44::1"))))
        .isNull();
  }
}
