// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.OfFabric;
import io.selvedge.intent.DeclaredManifestObject.OfNode;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.PrivilegeLevel;
import io.selvedge.model.Problem;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The roles that administrators have approved. A node may be able to edit its own Node object, so
 * labels only request a role. Approvals are stored with the keys, where no node can change them.
 *
 * @param levels the approved levels, by node name; any other node may only be an edge
 * @param isEnrolled tests whether a node has valid or revoked keys
 */
public record RoleApprovals(Map<String, PrivilegeLevel> levels, Predicate<String> isEnrolled) {
  /** Returns whether a node may receive keys in its declared role. */
  public boolean allows(NodeIntent node) {
    var level = PrivilegeLevel.of(node.roles());
    return level == PrivilegeLevel.EDGE || !level.exceeds(levelOf(node.name()));
  }

  /**
   * Returns why a host may not join as a declared node, or null if it may. A connector needs no
   * approval if the Fabric lists it, because only administrators can edit the Fabric.
   */
  public @Nullable Problem joinProblem(String name, Intent intent) {
    var node = intent.nodes().get(name);
    if (node == null || allows(node)) {
      return null;
    }
    var level = PrivilegeLevel.of(node.roles());
    return level == PrivilegeLevel.CONNECTOR && intent.fabric().connectors().containsKey(name)
        ? null
        : Problem.error(
            "node %s cannot join, because its role %s is not approved".formatted(name, level),
            level.approvalHint(name));
  }

  public PrivilegeLevel levelOf(String node) {
    return levels.getOrDefault(node, PrivilegeLevel.EDGE);
  }

  /** Returns the level of an accepted Node, or that of an edge if there is no such Node. */
  public static PrivilegeLevel acceptedLevel(String node, LastGoodManifestObjects accepted) {
    return accepted.get(DeclaredManifestObject.key("Node", node)) instanceof OfNode found
            && accepted.get(EffectiveManifestObjects.FABRIC) instanceof OfFabric fabric
        ? PrivilegeLevel.of(found.rolesUnder(fabric.cni()))
        : PrivilegeLevel.EDGE;
  }

  /**
   * Rejects each Node that would gain privileges without approval, so that its last valid version
   * stays in effect. A Node that was never enrolled and is no edge may request any role, because it
   * has no grant until the role is {@linkplain #allows allowed}.
   */
  public IntentSourceReadResult.Snapshot check(
      IntentSourceReadResult.Snapshot declared, LastGoodManifestObjects last) {
    var first =
        declared.ofKinds(List.of(IntentObjectKind.FABRIC)).stream().findFirst().orElse(null);
    if (!(last.objects().getOrDefault(EffectiveManifestObjects.FABRIC, first)
        instanceof OfFabric fabric)) {
      return declared;
    }
    return declared.check(
        IntentObjectKind.NODE,
        (OfNode node) -> {
          var name = node.node().name();
          var requested = PrivilegeLevel.of(node.rolesUnder(fabric.cni()));
          if (!requested.exceeds(levelOf(name)) || !requested.exceeds(acceptedLevel(name, last))) {
            return List.of();
          }
          if (!isEnrolled.test(name)
              && !(last.get(node.key()) instanceof OfNode before && before.isEdge())) {
            return List.of();
          }
          var reason =
              "the labels of node %s request the role %s, which is not approved"
                  .formatted(name, requested);
          return List.of(node.location().error(reason, requested.approvalHint(name)));
        });
  }
}
