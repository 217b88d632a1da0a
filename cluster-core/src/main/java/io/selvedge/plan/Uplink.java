// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import org.jspecify.annotations.Nullable;

/**
 * A default route of the host for one IP family.
 *
 * @param address the host's address on the device
 * @param router the next hop; null on a point-to-point link
 */
public record Uplink(String device, IpAddress address, @Nullable IpAddress router) {
  /** Returns the route's next hop, device and source address in the syntax of ip-route(8). */
  public String ipRouteArgs() {
    return (router == null ? "" : "via " + router + " ") + "dev " + device + " src " + address;
  }
}
