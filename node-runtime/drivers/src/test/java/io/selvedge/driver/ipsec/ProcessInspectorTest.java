// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests how the owner of a port is named. */
class ProcessInspectorTest {
  @Test
  void namesServiceWithBothCgroupVersionsAndFromPod() {
    assertThat(ProcessInspector.describeUnit("0::/../../system.slice/strongswan.service\n"))
        .isEqualTo(" of the unit strongswan.service");
    assertThat(
            ProcessInspector.describeUnit("2:cpu:/\n1:name=systemd:/system.slice/ipsec.service\n"))
        .isEqualTo(" of the unit ipsec.service");
  }

  @Test
  void doesNotBlameServiceThatOnlyContainsTheProcess() {
    assertThat(ProcessInspector.describeUnit("0::/user.slice/user@0.service/app.slice/a.scope\n"))
        .isEmpty();
  }
}
