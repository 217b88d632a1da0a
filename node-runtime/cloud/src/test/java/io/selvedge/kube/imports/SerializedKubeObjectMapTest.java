// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import static io.selvedge.imports.ImportFixture.till;
import static io.selvedge.testing.TestCluster.BEIJING;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.imports.ImportFixture;
import org.junit.jupiter.api.Test;

class SerializedKubeObjectMapTest {
  @Test
  void storesSimilarObjectsInSmallPartOfTheirText() {
    var fixture = new ImportFixture();
    fixture.export(BEIJING, till(BEIJING, 0, 8080));
    var objects = new SerializedKubeObjectMap();
    long textBytes = 0;

    for (var each : GlobalServiceObjects.of(fixture.till()).entrySet()) {
      for (int i = 0; i < 20; i++) {
        var key =
            new ServiceImportObjectKey(each.getKey().kind(), "shop" + i, each.getKey().name());
        var object = each.getValue().deepCopy();
        object.withObject("/metadata").put("namespace", key.namespace());
        textBytes += object.toString().length();

        assertThat(objects.put(key, object)).isTrue();
        assertThat(objects.put(key, object)).isFalse();
        assertThat(objects.get(key)).hasToString(object.toString());
      }
    }

    assertThat(objects.storedBytes()).isLessThan(textBytes / 5);
  }
}
