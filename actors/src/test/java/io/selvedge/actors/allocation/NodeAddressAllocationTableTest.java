// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.allocation;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class NodeAddressAllocationTableTest {
  @Test
  void allocatesIpv6AddressesSequentially() {
    var empty = new NodeAddressAllocationTable(Cidr.parse("fd71:5e1::/32"));
    var first = Objects.requireNonNull(empty.nextAddress(10));
    assertThat(first).isEqualTo(IpAddress.parse("fd71:5e1::a"));
    assertThat(empty.withAddress("one", first).nextAddress(10))
        .isEqualTo(IpAddress.parse("fd71:5e1::b"));
  }

  @Test
  void returnsNoAddressWhenRangeIsExhausted() {
    var last = IpAddress.parse("fd71::fe");
    var full = new NodeAddressAllocationTable(Cidr.parse("fd71::/120")).withAddress("one", last);
    assertThat(full.nextAddress(10)).isNull();
  }
}
