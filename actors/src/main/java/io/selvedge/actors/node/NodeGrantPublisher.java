// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.node;

import io.selvedge.actors.allocation.NodeAddressAllocation;
import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.command.NodeSpec;
import io.selvedge.actors.entity.EntityCommandResultBuilder;
import io.selvedge.actors.node.NodeState.Active;
import io.selvedge.actors.node.NodeState.Removed;
import io.selvedge.actors.node.NodeState.Unknown;
import io.selvedge.actors.publication.RecordBatchBuilder;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.Signer;

/**
 * Publishes the records of a Node entity: the node's grant, the roster (list of live records) of
 * its scope, and the revocations of its keys.
 */
final class NodeGrantPublisher {
  private final RecordSubjectId node;
  private final Signer signer;

  NodeGrantPublisher(RecordSubjectId node, Signer signer) {
    this.node = node;
    this.signer = signer;
  }

  void publish(EntityCommandResultBuilder<NodeEvent, NodeState> builder) {
    var state = builder.state();
    var published = state.retained().published();
    var publication =
        new RecordBatchBuilder(
            published, signer, node.cluster(), new ReplicationScope.OfNode(node));
    switch (state) {
      case Unknown _ -> {
        return;
      }
      case Active declared -> grant(declared, publication, builder);
      case Removed _ -> {
        if (published.payload(RecordType.NODE_GRANT, node) instanceof NodeGrant last) {
          var holder =
              new Revocation.RevokedKeyOwner(
                  node, last.name(), last.fabricAddress(), last.ikeKey());
          publication.revoke(Revocation.ofNode(last.recordKey(), holder));
        }
      }
    }
    publication.records().forEach(record -> builder.emit(new NodeEvent.Published(record)));
    publication.problems().forEach(builder::warn);
  }

  private void grant(
      Active declared,
      RecordBatchBuilder publication,
      EntityCommandResultBuilder<NodeEvent, NodeState> builder) {
    String name = declared.spec().node().name();
    var registered = NodeAllocationRequester.keys(declared);
    if (registered == null) {
      builder.warn(NodeEntity.notJoined(name));
      return;
    }
    if (NodeAllocationRequester.isRevoked(declared, registered)) {
      builder.warn(
          Problem.error(
                  "node %s is registered with a revoked record key".formatted(name),
                  "run 'selvedge revoke %1$s', and then 'selvedge invite %1$s'".formatted(name))
              .aboutNode(name));
      retainGrant(declared, publication);
      return;
    }
    if (NodeAllocationRequester.lacksApproval(declared)) {
      builder.warn(
          Problem.error(
                  "the keys of node %s are not registered for its new role".formatted(name),
                  "correct the role labels, or revoke the node and let it join again")
              .aboutNode(name));
      retainGrant(declared, publication);
      return;
    }
    if (declared.spec().node().usesUndeclaredCalico()) {
      // The node's plan would create a bridge on addresses that running Calico pods use.
      builder.warn(
          Problem.error(
                  "node %s cannot get a new grant because Calico manages its pods".formatted(name),
                  "set spec.cloudCNI: calico in the Fabric")
              .aboutNode(name));
      retainGrant(declared, publication);
      return;
    }
    var claim = declared.retained().claim();
    var allocation = declared.retained().allocation();
    var keys = claim == null ? null : claim.keys();
    if (allocation == null || keys == null || NodeAllocationRequester.isPending(declared)) {
      retainGrant(declared, publication);
    } else {
      publication.publish(node, grant(declared.spec(), allocation, keys));
    }
  }

  /**
   * Retains the node's existing grant, unless the grant has been deleted or its record key has been
   * revoked.
   */
  private void retainGrant(Active declared, RecordBatchBuilder publication) {
    var published = declared.retained().published();
    var record = published.record(RecordType.NODE_GRANT, node);
    if (record != null
        && published.isLive(record)
        && published.payload(RecordType.NODE_GRANT, node) instanceof NodeGrant last
        && !NodeAllocationRequester.isRevoked(
            declared, new NodeKeys(last.recordKey(), last.ikeKey()))) {
      publication.publish(node, last);
    }
  }

  private static NodeGrant grant(NodeSpec spec, NodeAddressAllocation allocation, NodeKeys keys) {
    var node = spec.node();
    return new NodeGrant(
        node.name(),
        node.roles(),
        node.site(),
        node.zone(),
        node.region(),
        allocation.fabricAddress(),
        allocation.podCidrs(),
        node.publicAddresses(),
        spec.communities(),
        spec.backbone(),
        keys.recordKey(),
        keys.ikeKey(),
        node.cloudAccess(),
        node.publicPort());
  }
}
