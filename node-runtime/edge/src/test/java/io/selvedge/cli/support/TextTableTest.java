// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TextTableTest {
    @Test
    void wrapsLongCellsInNarrowTerminal() {
        var table =
                new TextTable("LINK", "WHY", "RECORDS")
                        .row(
                                "path",
                                "direct for 3 s; both on one LAN",
                                "Grant a@1.2,Endpoint b@3.4")
                        .row("ike", "active", "");
        assertThat(table.format(40))
                .isEqualTo(
                        """
                        LINK  WHY               RECORDS
                        path  direct for 3 s;   Grant a@1.2,
                              both on one LAN   Endpoint b@3.4
                        ike   active
                        """);
        assertThat(table.format(10).lines()).contains("path  direct  Grant");
        assertThat(table.toString()).contains("  direct for 3 s; both on one LAN  Grant a@1.2,End");
    }
}
