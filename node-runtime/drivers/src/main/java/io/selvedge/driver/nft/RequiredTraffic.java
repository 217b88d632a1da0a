// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

/** The kinds of traffic that the firewall of a host must pass. */
public enum RequiredTraffic {
  TUNNELS("tunnels", ""),
  GOSSIP("gossip", "replication"),
  PODS("pod traffic", ""),
  RELAYED("relayed traffic", ""),
  DNS("DNS", ""),
  REMOTE_PODS("other clusters", "remote-pods"),
  EGRESS("egress", "egress"),
  PUBLISHED_PORTS("published ports", "published-ports");

  private final String description;
  private final String checkName;

  RequiredTraffic(String description, String checkName) {
    this.description = description;
    this.checkName = checkName;
  }

  /** Returns the name in the setting {@code disabled-checks}, or an empty string if it has none. */
  public String checkName() {
    return checkName;
  }

  @Override
  public String toString() {
    return description;
  }
}
