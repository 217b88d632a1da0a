// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.paths.select.ConnectorEndpointSelector;
import io.selvedge.plan.ConnectorChoice;
import io.selvedge.plan.ConnectorEndpoint;
import io.selvedge.plan.ConnectorEndpoint.Transport;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** Provides what a node knows about its connectors besides its records. Not thread-safe. */
public interface ConnectorDiscovery {
  /** Remembers nothing, and resolves no names. */
  ConnectorDiscovery NONE = new ConnectorDiscovery() {};

  /** Returns the transports that the node's settings allow. */
  default Set<Transport> transports() {
    return EnumSet.range(Transport.UDP, Transport.TLS);
  }

  /** Returns the argument of the last call of {@link #save}, also in an earlier process. */
  default Map<String, List<ConnectorEndpoint>> load() {
    return Map.of();
  }

  /** Returns the event that must precede the node's first plan. */
  default NodeAgentInputEvent initialChoices() {
    return new NodeAgentInputEvent.ConnectorsChosen(
        ConnectorEndpointSelector.initialChoices(transports(), load()));
  }

  /** Stores the endpoints that have worked, by connector name. */
  default void save(Map<String, List<ConnectorEndpoint>> endpoints) {}

  /**
   * Resolves host names without blocking, and adds the addresses that an administrator has
   * suggested. The callback runs on any thread, or not at all if a lookup is still in progress.
   */
  default void lookUp(
      String connector, List<String> hosts, Consumer<List<ConnectorChoice.Address>> found) {}

  /** Publishes how each endpoint has failed, by connector name. */
  default void publish(Map<String, Map<ConnectorEndpoint, String>> failures) {}
}
