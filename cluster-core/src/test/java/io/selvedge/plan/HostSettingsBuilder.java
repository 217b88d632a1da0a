// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import java.util.List;

/** Builds the settings of a dual-stack edge, with the differences that a test names. */
public final class HostSettingsBuilder {
  private static final int CONTROL_PORT = 7946;
  private static final int GATEWAY_PORT = 7948;
  private static final int CLUSTER_PORT = 2551;

  private List<Integer> authorityPorts = List.of();
  private boolean ipv6 = true;
  private boolean inCloud;
  private List<IpAddress> nameServers = List.of();

  private HostSettingsBuilder() {}

  public static HostSettingsBuilder hostSettings() {
    return new HostSettingsBuilder();
  }

  public HostSettingsBuilder withApiPort(int port) {
    authorityPorts = List.of(port);
    return this;
  }

  public HostSettingsBuilder withoutIpv6() {
    ipv6 = false;
    return this;
  }

  public HostSettingsBuilder inCloud() {
    inCloud = true;
    return this;
  }

  public HostSettingsBuilder withNameServers(List<IpAddress> addresses) {
    nameServers = addresses;
    return this;
  }

  public HostNetworkSettings build() {
    return new HostNetworkSettings(
        HostNetworkSettings.RELAY_DEVICE,
        HostNetworkSettings.DIRECT_DEVICE,
        "selvedge0",
        "cni0",
        CONTROL_PORT,
        GATEWAY_PORT,
        CLUSTER_PORT,
        authorityPorts,
        ipv6,
        inCloud,
        nameServers);
  }
}
