// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.node.paths.ConnectorDiscovery;
import io.selvedge.plan.ConnectorChoice;
import io.selvedge.plan.ConnectorEndpoint;
import io.selvedge.sim.net.SimConnectorAccess;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Resolves each connector's name to its second address, and stores endpoints across reboots. */
final class SimConnectorDiscovery implements ConnectorDiscovery {
  private final SimNode node;
  private Map<String, List<ConnectorEndpoint>> saved = Map.of();

  SimConnectorDiscovery(SimNode node) {
    this.node = node;
  }

  @Override
  public Set<ConnectorEndpoint.Transport> transports() {
    return EnumSet.allOf(ConnectorEndpoint.Transport.class);
  }

  @Override
  public Map<String, List<ConnectorEndpoint>> load() {
    return saved;
  }

  @Override
  public void save(Map<String, List<ConnectorEndpoint>> endpoints) {
    saved = endpoints;
    node.world().trace(node.number(), () -> "working endpoints: " + endpoints);
  }

  @Override
  public void lookUp(
      String connector, List<String> hosts, Consumer<List<ConnectorChoice.Address>> found) {
    var addresses =
        IntStream.range(0, node.world().nodes().size())
            .filter(each -> hosts.contains(SimConnectorAccess.hostName(each)))
            .mapToObj(
                each -> new ConnectorChoice.Address(SimConnectorAccess.secondAddress(each), 0))
            .toList();
    node.later(50, () -> found.accept(addresses));
  }
}
