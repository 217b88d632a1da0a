// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.node;

import io.selvedge.actors.allocation.NodeAddressAllocation;
import io.selvedge.actors.allocation.NodeAllocationRequest;
import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.allocation.RecoveredNodeAllocation;
import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.node.NodeState.Active;
import io.selvedge.actors.publication.PostRestoreRecordRecovery;
import io.selvedge.model.Cidr;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.PrivilegeLevel;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Computes the requests that a Node entity sends to the Fabric entity, and determines whether they
 * are still unanswered.
 */
final class NodeAllocationRequester {
  private NodeAllocationRequester() {}

  /**
   * Returns the request for addresses and keys that matches the node's desired state. Returns null
   * if the node's allocation must not change: the node is not declared, its keys are revoked, its
   * role is not approved, or Calico took over its pods after its grant was published.
   */
  static @Nullable NodeAllocationRequest claim(NodeState state) {
    if (!(state instanceof Active declared)) {
      return null;
    }
    var spec = declared.spec();
    var keys = keys(declared);
    if (keys != null && isRevoked(state, keys)) {
      return null;
    }
    var node = spec.node();
    if ((node.usesUndeclaredCalico() && grant(declared) != null) || lacksApproval(declared)) {
      return null; // The node retains the allocation in its existing grant.
    }
    return new NodeAllocationRequest(
        node.name(),
        spec.admitted(),
        spec.isEdge(),
        node.usesUndeclaredCalico() ? node.blocks() : node.podCidrs(),
        keys);
  }

  /**
   * Returns whether the keys of the node's grant would gain a more privileged role. The desired
   * state contains keys only for an approved role, and a grant can outlive both its registration
   * and its Node's last valid version, for example if an older backup is restored.
   */
  static boolean lacksApproval(Active declared) {
    var grant = declared.spec().keys() == null ? grant(declared) : null;
    return grant != null
        && PrivilegeLevel.of(declared.spec().node().roles())
            .exceeds(PrivilegeLevel.of(grant.roles()));
  }

  /** Returns the node's registered keys or, if none are registered, its previous keys. */
  static @Nullable NodeKeys keys(Active declared) {
    return declared.spec().keys() == null ? last(declared) : declared.spec().keys();
  }

  /**
   * Returns the keys in the node's published grant. If there is no grant, returns the keys in its
   * last accepted allocation request, or null if there is none.
   */
  private static @Nullable NodeKeys last(Active declared) {
    var grant = grant(declared);
    if (grant != null) {
      return new NodeKeys(grant.recordKey(), grant.ikeKey());
    }
    var claim = declared.retained().claim();
    return claim == null ? null : claim.keys();
  }

  private static @Nullable NodeGrant grant(Active declared) {
    for (var record : declared.retained().published().all()) {
      var decoded = record.decode().orElse(null);
      if (decoded != null && decoded.payload() instanceof NodeGrant grant) {
        return grant;
      }
    }
    return null;
  }

  /**
   * Returns whether the Fabric entity has not yet granted the node's current request for addresses
   * and keys.
   */
  static boolean isPending(NodeState state) {
    var claim = claim(state);
    return claim != null && !claim.equals(state.retained().claim());
  }

  static boolean isUnanswered(NodeState state) {
    return isPending(state) && !Objects.equals(claim(state), state.retained().refused());
  }

  static Optional<CommandEnvelope> request(RecordSubjectId node, NodeState state) {
    var claim = claim(state);
    return claim != null && isPending(state) && state instanceof Active declared
        ? Optional.of(
            new CommandEnvelope(
                node.cluster(),
                new FabricCommand.Allocate(node.uid(), declared.intentVersion(), claim)))
        : Optional.empty();
  }

  /**
   * Returns the command that notifies the Fabric entity that this node's journal lost records, or
   * empty if no notification is needed.
   */
  static Optional<CommandEnvelope> recoveryCommand(RecordSubjectId node, NodeState state) {
    var published = state.retained().published();
    if (published.recoveredEpoch() == 0 || !published.isStale()) {
      return Optional.empty();
    }
    RecoveredNodeAllocation lost = null;
    var last = published.record(RecordType.NODE_GRANT, node);
    if (last != null && published.payload(RecordType.NODE_GRANT, node) instanceof NodeGrant grant) {
      // Do not restore the pod CIDRs of a removed node, because they may since have been
      // assigned to other nodes.
      var pods = published.isLive(last) ? grant.podCidrs() : new TreeSet<Cidr>();
      lost =
          new RecoveredNodeAllocation(
              node.uid(),
              grant.name(),
              new NodeAddressAllocation(grant.fabricAddress(), pods),
              new NodeKeys(grant.recordKey(), grant.ikeKey()));
    }
    var entity = new EntityId(EntityKind.NODE, node.toString());
    var version = PostRestoreRecordRecovery.version(published);
    return Optional.of(
        new CommandEnvelope(
            node.cluster(), new FabricCommand.ReportLostRecords(entity, version, lost)));
  }

  static boolean isRevoked(NodeState state, NodeKeys keys) {
    return state.retained().published().isRevoked(keys.recordKey());
  }
}
