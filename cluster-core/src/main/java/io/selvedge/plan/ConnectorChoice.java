// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The choice of the endpoint through which a node reaches one connector.
 *
 * @param current the endpoint of the tunnel; null for the most preferred one
 * @param trial the endpoint that a second tunnel tests without other traffic, or null
 * @param learned the addresses that the node knows besides those in its records
 */
public record ConnectorChoice(
    @Nullable ConnectorEndpoint current, @Nullable ConnectorEndpoint trial, List<Address> learned) {
  public static final ConnectorChoice DEFAULT = new ConnectorChoice(null, null, List.of());

  public ConnectorChoice {
    learned = List.copyOf(learned);
  }

  /**
   * A possible address of the connector.
   *
   * @param port a port to try with all transports, or 0 for the ports in the records
   */
  public record Address(IpAddress address, int port) {}
}
