// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.node;

import io.selvedge.actors.allocation.Allocation;
import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.command.NodeSpec;
import io.selvedge.actors.entity.DecisionBuilder;
import io.selvedge.actors.node.NodeState.Removed;
import io.selvedge.actors.node.NodeState.Unknown;
import io.selvedge.actors.node.NodeState.Wanted;
import io.selvedge.actors.publication.Publication;
import io.selvedge.model.Bytes;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.RecordType;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.replication.record.ProofOfPossession;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.Signer;

/**
 * Publishes the records of a Node entity: the node's grant, the roster (list of live records) of its scope, and the revocations of its keys.
 */
final class GrantPublisher {
    private final Subject node;
    private final Signer signer;

    GrantPublisher(Subject node, Signer signer) {
        this.node = node;
        this.signer = signer;
    }

    void publish(DecisionBuilder<NodeEvent, NodeState> step) {
        var state = step.state();
        var published = state.past().published();
        var edition = new Publication(published, signer, node.cluster(), new Scope.OfNode(node));
        switch (state) {
            case Unknown _ -> {
                return;
            }
            case Wanted wanted -> grant(wanted, edition, step);
            case Removed _ -> {
                if (published.payload(RecordType.NODE_GRANT, node) instanceof NodeGrant last) {
                    var holder = new Revocation.Holder(node, last.fabricAddress());
                    edition.revoke(Revocation.ofNode(last.recordKey(), last.name(), holder));
                }
            }
        }
        edition.records().forEach(record -> step.happen(new NodeEvent.Published(record)));
        edition.problems().forEach(step::warn);
    }

    private void grant(
            Wanted wanted, Publication edition, DecisionBuilder<NodeEvent, NodeState> step) {
        String name = wanted.spec().node().name();
        var registered = NodeClaims.keys(wanted);
        if (registered == null) {
            step.warn(
                    ("node %s has no registered keys yet; run 'selvedge invite %s'" + " to let its host join")
                            .formatted(name, name));
            return;
        }
        if (NodeClaims.isRevoked(wanted, registered)) {
            step.warn(
                    ("node %s is registered with a revoked record key; register new" + " keys for it")
                            .formatted(name));
            keep(wanted, edition);
            return;
        }
        if (wanted.spec().node().ofCalico()) {
            // The node's plan would create a bridge on addresses that running Calico pods use.
            step.warn(
                    ("node %s cannot get a new grant because Calico manages its" + " pods; set spec.cloudCNI: calico in the Fabric")
                            .formatted(name));
            keep(wanted, edition);
            return;
        }
        var claim = wanted.past().claim();
        var allocation = wanted.past().allocation();
        var keys = claim == null ? null : claim.keys();
        if (allocation == null || keys == null || NodeClaims.isDue(wanted)) {
            keep(wanted, edition);
        } else {
            edition.publish(
                    node, grant(wanted.spec(), allocation, keys, possession(wanted, keys, step)));
        }
    }

    /**
     * Retains the node's existing grant, unless the grant has been deleted or its record key has been revoked.
     */
    private void keep(Wanted wanted, Publication edition) {
        var published = wanted.past().published();
        var record = published.record(RecordType.NODE_GRANT, node);
        if (record != null
                && published.lives(record)
                && published.payload(RecordType.NODE_GRANT, node) instanceof NodeGrant last
                && !NodeClaims.isRevoked(wanted, new NodeKeys(last.recordKey(), last.ikeKey()))) {
            edition.publish(node, last);
        }
    }

    /**
     * Returns the proof of possession to include in the grant. A proof that was made for another authority is omitted, because nodes would reject the grant.
     */
    private Bytes possession(
            Wanted wanted, NodeKeys keys, DecisionBuilder<NodeEvent, NodeState> step) {
        var proof = keys.possession();
        var granted = wanted.past().published().payload(RecordType.NODE_GRANT, node);
        boolean isStanding =
                granted instanceof NodeGrant last
                        && last.possession().equals(proof)
                        && last.recordKey().equals(keys.recordKey())
                        && last.ikeKey().equals(keys.ikeKey());
        if (proof.size() == 0
                || isStanding
                || ProofOfPossession.holds(
                        signer.key(),
                        keys.recordKey(),
                        keys.ikeKey(),
                        proof,
                        new RecordVerifier())) {
            return proof;
        }
        step.warn(
                ("node %s has a proof of key possession for a different authority," + " so its grant omits the proof; register its keys again")
                        .formatted(wanted.spec().node().name()));
        return Bytes.EMPTY;
    }

    private static NodeGrant grant(
            NodeSpec spec, Allocation allocation, NodeKeys keys, Bytes possession) {
        var node = spec.node();
        return new NodeGrant(
                node.name(),
                node.roles(),
                node.site().isEmpty() ? node.name() : node.site(),
                node.zone(),
                node.region(),
                allocation.fabricAddress(),
                allocation.podCidrs(),
                node.publicAddresses(),
                spec.communities(),
                spec.backbone(),
                keys.recordKey(),
                keys.ikeKey(),
                possession,
                node.cloudAccess(),
                node.publicPort());
    }
}
