// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.plan.NodeNetworkPlan;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a connector can open a TCP connection to each API server to which it forwards the
 * connections of edge pods. The check does nothing on other nodes.
 */
final class ApiServerCheck implements PeriodicHostCheck {
  private static final long INTERVAL_MILLIS = 15_000;
  private static final int CONNECT_TIMEOUT_MILLIS = 2_000;

  @Override
  public Object inputs(NodeNetworkPlan plan) {
    return plan.cloud().hosts().apiRelay();
  }

  @Override
  public long intervalMillis() {
    return INTERVAL_MILLIS;
  }

  @Override
  public @Nullable Problem run(NodeNetworkPlan plan) {
    var relay = plan.cloud().hosts().apiRelay();
    return check(relay.servers(), relay.gateways());
  }

  /**
   * Returns the warning about the unreachable API servers, or null if there are none.
   *
   * @param gateways the addresses at which the node relays; other IP families are not checked
   */
  static @Nullable Problem check(Map<IpAddress, Integer> servers, List<IpAddress> gateways) {
    var failures = new ArrayList<String>();
    servers.forEach((address, port) -> {
      if (gateways.stream().anyMatch(address::hasFamilyOf)) {
        try (var socket = new Socket(Proxy.NO_PROXY)) {
          var host = InetAddress.getByAddress(address.bytes().toArray());
          socket.connect(new InetSocketAddress(host, port), CONNECT_TIMEOUT_MILLIS);
        } catch (IOException failed) {
          failures.add("%s port %d (%s)".formatted(address, port, failed.getMessage()));
        }
      }
    });
    return failures.isEmpty()
        ? null
        : Problem.warning(
                "edge pods cannot reach the API server through this connector",
                "allow connections from this node to the API server")
            .withDetails(failures.toArray(String[]::new))
            .withDetails("if the address is wrong, correct the API server's --advertise-address");
  }
}
