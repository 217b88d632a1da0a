// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.explain;

import static io.selvedge.testing.TestCluster.BEIJING;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.selvedge.model.IpAddress;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.testing.TestCluster;
import io.selvedge.testing.TranslatedCluster;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CrossClusterAddressResolverTest {
  @Test
  void exposedAddressOfALocalPodIsValidOnlyInOtherClusters() {
    var view = translatedShanghai();
    for (var text : List.of("10.192.1.7", "10.192.1.7@shanghai")) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> CrossClusterAddressResolver.resolve(view, text))
          .withMessageEndingWith("at 10.192.1.7: use 10.101.1.7");
    }
    for (var text : List.of("10.101.1.7", "10.101.1.7@shanghai", "10.192.1.7@beijing")) {
      assertThat(CrossClusterAddressResolver.resolve(view, text))
          .isEqualTo(IpAddress.parse("10.101.1.7"));
    }
  }

  private static TrustedFabricView translatedShanghai() {
    var records = new HashMap<Object, SignedRecord>();
    Stream.of(
            SHANGHAI.localRecords(BEIJING),
            TestCluster.sharedRecords("all", BEIJING, SHANGHAI),
            TranslatedCluster.of(SHANGHAI, "10.192.0.0/16", Map.of()).records(2))
        .forEach(some -> some.forEach(record -> records.put(record.slot(), record)));
    var decoded = records.values().stream().flatMap(each -> each.decode().stream()).toList();
    return TrustedFabricView.of(decoded, SHANGHAI.root().key());
  }
}
