// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterCidrTranslationTest {
  private final ClusterCidrTranslation translation =
      new ClusterCidrTranslation(
          pairs("10.42.0.0/16>10.192.0.0/16 fd00:0:0:80::/57>fd5e::/57"),
          pairs("10.193.0.0/16>10.42.0.0/16 10.194.8.0/21>10.43.248.0/21"));

  @ParameterizedTest
  @CsvSource({
    "10.42.1.7, 10.192.1.7",
    "10.193.255.255, 10.42.255.255",
    "10.194.15.1, 10.43.255.1",
    "fd00:0:0:ff::9, fd5e:0:0:7f::9",
    "10.194.16.0, 10.194.16.0"
  })
  void convertsThePrefixAndKeepsTheHostBits(String local, String exposed) {
    assertThat(translation.toExposed(IpAddress.parse(local))).isEqualTo(IpAddress.parse(exposed));
    assertThat(translation.toLocal(IpAddress.parse(exposed))).isEqualTo(IpAddress.parse(local));
  }

  @Test
  void splitsAPrefixThatIsTranslatedInPart() {
    assertThat(translation.toExposed(List.of(Cidr.parse("10.40.0.0/14"))))
        .hasToString("[10.40.0.0/15, 10.43.0.0/16, 10.192.0.0/16]");
  }

  @ParameterizedTest
  @CsvSource({
    "10.1.0.0/16>10.2.0.0/17",
    "10.1.0.0/16>fd00::/16",
    "10.1.0.0/16>10.1.0.0/16",
    "10.1.0.0/16>244.1.0.0/16",
    "244.1.0.0/16>10.1.0.0/16",
    "10.1.0.0/16>10.2.0.0/16 10.1.1.0/24>10.3.0.0/24",
    "10.1.0.0/16>10.2.0.0/16 10.3.0.0/24>10.2.1.0/24"
  })
  void rejectsPairsThatAreNotOneToOne(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new ClusterCidrTranslation(new TreeMap<>(), pairs(text)));
  }

  private static SortedMap<Cidr, Cidr> pairs(String text) {
    var pairs = new TreeMap<Cidr, Cidr>();
    for (var pair : text.split(" ", -1)) {
      var forms = pair.split(">", -1);
      pairs.put(Cidr.parse(forms[0]), Cidr.parse(forms[1]));
    }
    return pairs;
  }
}
