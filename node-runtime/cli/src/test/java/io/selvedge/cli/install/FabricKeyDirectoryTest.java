// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the distinction between the keys of a new, a present and a purged fabric. */
class FabricKeyDirectoryTest {
  private final InstallFixture recorded =
      InstallFixture.typical()
          .add(
              "ConfigMap",
              FabricKeyDirectory.RECORD,
              "metadata: { creationTimestamp: '2027-01-01T10:00:05Z' }, data: { root: ab }");

  @Test
  void purgedKeysAreRetiredAndNeverDeleted(@TempDir Path home) throws IOException {
    var keys = new FabricKeyDirectory(home.resolve("beijing"));
    var purged = InstallFixture.typical().facts();
    for (int round = 1; round <= 2; round++) {
      keys.create("beijing");
      var root = keys.root();
      assertThat(keys.areFromEarlierFabric(purged)).isFalse();
      keys.markDelivered(/* toConnector= */ round == 1);
      assertThat(keys.wereOnConnector()).isEqualTo(round == 1);
      assertThat(keys.areFromEarlierFabric(recorded.facts())).isFalse();
      assertThat(keys.areFromEarlierFabric(purged)).isTrue();
      assertThat(new FabricKeyDirectory(keys.retire()).root()).isEqualTo(root);
      assertThat(keys.exist()).isFalse();
    }
  }

  @Test
  void onlyTheFirstUnreadSecretShowsThatNoHostHasKeys() {
    var facts = recorded.facts();
    assertThat(FabricKeyDirectory.areOnlyInSecret(facts, secret("10:00:05"))).isTrue();
    assertThat(FabricKeyDirectory.areOnlyInSecret(facts, secret("11:00:00"))).isFalse();
    assertThat(FabricKeyDirectory.areOnlyInSecret(facts, MissingNode.getInstance())).isFalse();
    recorded.add("Fabric", "beijing", "status: { conditions: [] }");
    assertThat(FabricKeyDirectory.areOnlyInSecret(recorded.facts(), secret("10:00:05"))).isFalse();
  }

  private static JsonNode secret(String time) {
    return ChartValues.parse("metadata: { creationTimestamp: '2027-01-01T" + time + "Z' }");
  }
}
