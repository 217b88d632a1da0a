// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.jr.ob.JSON;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class LegacyStatusConverterTest {
    @Test
    void readsStatusOfOlderBuild() throws IOException {
        var old =
                """
                {"tunnels":[{"peer":"edge2","health":"dead","fault":{"says":"no tunnel"}}],
                 "connectors":{"preferred":["cloud1"],"held":["cloud1"]},
                 "refusals":{"overrun":2},"inSync":true,"health":"carries"}
                """;

        var status = NodeStatusReply.of(JSON.std.mapFrom(LegacyStatusConverter.translate(old)));

        assertThat(status.isHealthy()).isTrue();
        assertThat(status.connectors()).containsExactly("cloud1");
        assertThat(status.rejections()).containsValue(2L);
        assertThat(status.tunnels().getFirst().health()).isEqualTo("down");
        assertThat(status.tunnels().getFirst().fault()).isEqualTo("no tunnel");
    }

    @Test
    void leavesCurrentStatusUnchanged() {
        var current = LabFixtures.resource("status-edge1.json").replace("\": ", "\":");

        assertThat(LegacyStatusConverter.translate(current)).isEqualTo(current);
    }
}
