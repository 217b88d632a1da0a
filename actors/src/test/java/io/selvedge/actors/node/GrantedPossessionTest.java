// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.allocation.NodeAllocation;
import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.FabricFixture;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.command.NodeSpec;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.Subject;
import io.selvedge.pki.IkeKeys;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.ProofOfPossession;
import io.selvedge.replication.record.RecordSigner;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Checks that a node's grant includes its proof of possession only if the proof was made for this
 * authority.
 */
class GrantedPossessionTest {
    private static final Subject NODE = new Subject("beijing", "uid-1");

    private final RecordSigner authority = FabricFixture.signer();
    private final List<Problem> problems = new ArrayList<>();

    @Test
    void includesProofOfPossessionInGrant() {
        var keys = keys(authority.key());

        assertThat(granted(keys).possession()).isEqualTo(keys.possession());
        assertThat(problems).isEmpty();
    }

    @Test
    void omitsAndReportsProofForAnotherAuthority() {
        var grant = granted(keys(FabricFixture.signer().key()));

        assertThat(grant.possession()).isEqualTo(Bytes.EMPTY);
        assertThat(problems)
                .map(Problem::toString)
                .contains(
                        "node node1 has a proof of key possession for a different authority, so its grant omits the proof; register its keys again");
    }

    private static NodeKeys keys(RecordPublicKey authorityKey) {
        var ike = IkeKeys.generate(new SecureRandom());
        var node = FabricFixture.signer();
        var proof = ProofOfPossession.prove(node, ike.ikeKey(), ike.privateKey(), authorityKey);
        return new NodeKeys(node.key(), ike.ikeKey(), proof);
    }

    private NodeGrant granted(NodeKeys keys) {
        var entity = new NodeEntity(NODE, authority);
        var intent =
                Objects.requireNonNull(
                        FabricFixture.of(0, 1).desiredState().intent().nodes().get("node1"));
        var spec = new NodeSpec(intent, 1, keys, new TreeSet<>(), new TreeSet<>());
        var state =
                handle(
                        entity,
                        entity.empty(),
                        new NodeCommand.SetDesiredState(new IntentVersion(1, 1), spec));
        var claim = Objects.requireNonNull(RequestsToFabricEntity.claim(state));
        var allocation = new NodeAllocation(IpAddress.parse("100.64.0.10"), intent.podCidrs());
        state = handle(entity, state, new NodeCommand.ConfirmAllocation(claim, allocation));
        return entity.currentRecords(state).stream()
                .map(record -> record.decode().map(DecodedRecord::payload).orElseThrow())
                .filter(NodeGrant.class::isInstance)
                .map(NodeGrant.class::cast)
                .findFirst()
                .orElseThrow();
    }

    private NodeState handle(NodeEntity entity, NodeState state, NodeCommand command) {
        var decision = entity.decide(state, command);
        problems.addAll(decision.problems());
        var next = state;
        for (var event : decision.events()) {
            next = entity.evolve(next, event);
        }
        return next;
    }
}
