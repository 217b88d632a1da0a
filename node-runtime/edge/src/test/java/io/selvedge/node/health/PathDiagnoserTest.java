// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/**
 * Tests the parsing of conntrack counters from sysctl(8) output. The output is empty if the kernel
 * has no connection tracking.
 */
class PathDiagnoserTest {
    @Test
    void detectsFullConntrackTable() {
        assertThat(PathDiagnoser.conntrackUsageIfFull("262001\n262144\n"))
                .isEqualTo("262001 of 262144");
        assertThat(PathDiagnoser.conntrackUsageIfFull("74\n262144\n")).isNull();
        assertThat(PathDiagnoser.conntrackUsageIfFull("")).isNull();
    }
}
