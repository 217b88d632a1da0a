// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.gossip.TestRecords;
import io.selvedge.replication.node.ReplicationEffect.Delete;
import io.selvedge.replication.node.ReplicationEffect.Send;
import io.selvedge.replication.node.ReplicationEffect.Store;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.testing.TestKeys;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplicationEffectTest {
  @Test
  void joinsStoresUnlessAnotherWriteLiesBetweenThem() {
    var a = endpoint(1);
    var b = endpoint(2);
    var send = new Send(TestRecords.address(1), Bytes.EMPTY);
    var delete = new Delete(List.of(a));

    assertThat(
            ReplicationEffect.withJoinedStores(
                List.of(
                    new Store(List.of(a)),
                    send,
                    new Store(List.of(b)),
                    delete,
                    new Store(List.of(a)))))
        .containsExactly(new Store(List.of(a, b)), send, delete, new Store(List.of(a)));
  }

  private static SignedRecord endpoint(int number) {
    var node = TestRecords.node(number);
    return TestKeys.signer(number)
        .sign(
            node,
            new ReplicationScope.OfNode(node),
            new RecordVersion(1, 1),
            new Payload.Endpoint(List.of(IpAddress.parse("192.168.1.2")), 500, 1));
  }
}
