// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.Bytes;
import io.selvedge.model.Digests;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.FlannelFabric;
import io.selvedge.replication.record.Signer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests which fault notices a cloud node accepts. Node 0 is the connector and node 2 is an edge.
 */
class FaultNoticesTest {

    private static final IpAddress EDGE_PROBE = IpAddress.parse("10.0.2.254");

    private final StatusRegistry status = new StatusRegistry();
    private long now = 1_000_000;
    private final FaultNotices receiver = noticesOf(1);

    @BeforeEach
    void publishView() {
        var view = FlannelFabric.view(2);
        status.publish(new StatusRegistry.ViewAndPlan(view, Fabrics.plan(1, view)));
    }

    /** Creates the notices of a node, with signatures that consist of the key and a text digest. */
    private FaultNotices noticesOf(int node) {
        var signer =
                new Signer() {
                    @Override
                    public RecordPublicKey key() {
                        return Fabrics.key(256 + node);
                    }

                    @Override
                    public Bytes sign(Bytes bytes) {
                        return signature(key(), bytes);
                    }
                };
        return new FaultNotices(
                new CommandRunner(List.of()),
                signer,
                (key, bytes, signature) -> signature.equals(signature(key, bytes)),
                status,
                () -> now);
    }

    private static Bytes signature(RecordPublicKey key, Bytes bytes) {
        return Bytes.ofHex(key.bytes().hex() + Digests.sha256Hex(bytes.hex()));
    }

    private String notice(int signer, int claimedSender, String component, String message) {
        return noticesOf(signer).encode(Fabrics.fabricAddress(claimedSender), component, message);
    }

    private void receive(IpAddress from, String notice) {
        receiver.receive(from, Bytes.of(notice.getBytes(StandardCharsets.UTF_8)));
        receiver.publish();
    }

    @Test
    void showsReplicationFaultOfPeerUntilItExpires() {
        receive(EDGE_PROBE, notice(2, 2, "replication", "dropped by\nts-input"));
        assertThat(status.warnings().active())
                .containsEntry(FaultNotices.WARNING, "node2 reports: dropped by ts-input");
        assertThat(status.faults().active()).isEmpty();
        now += FaultNotices.EXPIRY_MILLIS + 1;
        receiver.publish();
        assertThat(status.warnings().active()).isEmpty();
    }

    @Test
    void rejectsForgedNotices() {
        var valid = notice(2, 2, "replication", "dropped");
        receive(EDGE_PROBE, valid + " and more");
        receive(EDGE_PROBE, notice(3, 2, "replication", "dropped"));
        receive(IpAddress.parse("10.0.2.7"), valid);
        receive(EDGE_PROBE, "nonsense");
        assertThat(status.warnings().active()).isEmpty();
    }

    @Test
    void acceptsRelayFaultOnlyFromConnectors() {
        receive(EDGE_PROBE, notice(2, 2, "relay", "dropped"));
        assertThat(receiver.relayFault()).isEmpty();
        receive(IpAddress.parse("10.0.0.1"), notice(0, 0, "relay", "dropped"));
        assertThat(receiver.relayFault()).contains("node0 reports: dropped");
    }
}
