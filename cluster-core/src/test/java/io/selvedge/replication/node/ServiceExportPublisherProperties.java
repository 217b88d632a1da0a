// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import static io.selvedge.replication.node.ClusterSetNetwork.HOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.RecordType;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.testing.TestCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

class ServiceExportPublisherProperties {
  private static final TestCluster MEMBER = TestCluster.SHANGHAI;

  @Property(tries = 15)
  void eachChangeCostsOneRecordAndTheStoreEqualsTheDesiredExports(
      @ForAll @Size(min = 10, max = 25) List<@IntRange(max = 15) Integer> steps) {
    var network = new ClusterSetNetwork(GossipSettings.DEFAULT);
    network.join(HOST, "east");
    network.join(MEMBER, "east");
    var connector = network.connector(MEMBER);
    connector.export();
    network.run(6);
    var desired = TrustedServices.NONE;
    var valid = new TreeMap<String, ServiceSpec>();
    for (int step : steps) {
      var name = "till" + step % 4;
      var id = "shop/" + name;
      // A step removes the export, gives it a forbidden endpoint, or gives it a valid one.
      int kind = step / 4;
      var address = (kind == 1 ? HOST : MEMBER).pods(0).address(5 + kind);
      var spec = kind == 0 ? null : ClusterSetNetwork.service("shop", name, address);
      desired = desired.toBuilder().put(id, spec).build();
      var expected = new ArrayList<RecordType>();
      if (spec == null || kind == 1) {
        if (valid.remove(id) != null) {
          expected.add(RecordType.ROSTER);
        }
      } else if (!spec.equals(valid.put(id, spec))) {
        expected.add(RecordType.EXPORTED_SERVICE);
      }

      var signed = new ArrayList<RecordType>();
      for (var effect : connector.on(new ReplicationInputEvent.ExportsChanged(desired))) {
        if (effect instanceof ReplicationEffect.Store(var records)) {
          records.forEach(record -> signed.add(record.header().type()));
        }
      }
      network.run(1);

      assertThat(signed).isEqualTo(expected);
      var stored = connector.exports.of(MEMBER.name(), "cloud1");
      assertThat(stored.names()).containsExactlyInAnyOrderElementsOf(valid.keySet());
      valid.forEach((part, export) -> assertThat(stored.part(part)).isEqualTo(export));
    }
  }
}
