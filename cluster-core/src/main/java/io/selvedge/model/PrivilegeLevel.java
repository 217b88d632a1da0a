// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Set;

/** The roles that an administrator can approve, from the least to the most privileged. */
public enum PrivilegeLevel {
  EDGE,
  RELAY,
  CLOUD_AGENT,
  CONNECTOR,
  AUTHORITY;

  public static PrivilegeLevel of(Set<NodeRole> roles) {
    if (roles.contains(NodeRole.EDGE)) {
      return roles.contains(NodeRole.RELAY) ? RELAY : EDGE;
    }
    if (roles.contains(NodeRole.CLOUD)) {
      return AUTHORITY;
    }
    return roles.contains(NodeRole.CONNECTOR) ? CONNECTOR : CLOUD_AGENT;
  }

  public boolean exceeds(PrivilegeLevel other) {
    return compareTo(other) > 0;
  }

  /** Returns the fix for a node that lacks the approval of this level. */
  public String approvalHint(String node) {
    return "if this is intended, run 'selvedge approve %s --role %s' on the workstation; otherwise correct the role labels"
        .formatted(node, this);
  }

  @Override
  public String toString() {
    return EnumNames.kebab(this);
  }
}
