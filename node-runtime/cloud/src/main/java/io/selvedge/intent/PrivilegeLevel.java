// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.OfFabric;
import io.selvedge.intent.DeclaredManifestObject.OfNode;
import io.selvedge.model.EnumNames;
import io.selvedge.model.NodeRole;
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

  /** Returns the level of an accepted Node, or {@link #EDGE} if there is no such Node. */
  public static PrivilegeLevel of(String node, LastGoodManifestObjects accepted) {
    return accepted.get(DeclaredManifestObject.key("Node", node)) instanceof OfNode found
            && accepted.get(EffectiveManifestObjects.FABRIC) instanceof OfFabric fabric
        ? of(found.rolesUnder(fabric.cni()))
        : EDGE;
  }

  public boolean exceeds(PrivilegeLevel other) {
    return compareTo(other) > 0;
  }

  /** Returns the fix for a node that lacks the approval of this level. */
  public String approvalHint(String node) {
    return "if this is intended, run 'selvedge approve %s --role %s'; otherwise correct the role labels"
        .formatted(node, this);
  }

  @Override
  public String toString() {
    return EnumNames.kebab(this);
  }
}
