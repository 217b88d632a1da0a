// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Problem;
import java.util.ArrayList;
import java.util.Collections;
import org.junit.jupiter.api.Test;

class TextTableTest {
  @Test
  void wrapsLongCellsInNarrowTerminal() {
    var table =
        new TextTable("LINK", "WHY", "RECORDS")
            .row("path", "direct for 3 s; both on one LAN", "Grant a@1.2,Endpoint b@3.4")
            .row("ike", "active", "");
    assertThat(table.format(40))
        .isEqualTo(
            """
            LINK  WHY               RECORDS
            path  direct for 3 s;   Grant a@1.2,
                  both on one LAN   Endpoint b@3.4
            ike   active
            """);
    assertThat(table.format(22).lines()).contains("path  direct  Grant");
    assertThat(table.toString()).contains("  direct for 3 s; both on one LAN  Grant a@1.2,End");
  }

  @Test
  void fitsEveryTerminalWithoutSplittingNames() {
    var name = "edge-with-a-long-name-1";
    var table =
        new TextTable("NODE", "SINCE", "PEER", "PROBLEM")
            .optional("SINCE")
            .row(name, "2026-01-01 00:00:00", name, "no reply from the peer ".repeat(9));
    for (int columns = 35; columns < 200; columns++) {
      int limit = columns;
      assertThat(table.format(columns).lines()).allMatch(line -> line.length() <= limit);
      assertThat(table.format(columns)).contains(name);
    }
    assertThat(table.format(80)).doesNotContain("SINCE");
    assertThat(table.format(40)).startsWith("NODE     " + name + "\n");
    assertThat(table.toString()).contains("SINCE").hasLineCount(2);
  }

  @Test
  void showsSomeColumnsOnlyInWideOutput() {
    var table = new TextTable("NODE", "ZONE").wideOnly("ZONE").row("a", "north");
    assertThat(table.toString()).isEqualTo("NODE\na\n");
    assertThat(Terminal.formatWide(table::toString)).contains("north");
  }

  @Test
  void wrapsMessagesButNotSuggestedCommands() {
    assertThat(Terminal.wrap("  - one two three four five six\nshort\n", 20))
        .isEqualTo("  - one two three\n    four five six\nshort\n");
    assertThat(Terminal.wrap("to see it, run 'selvedge get nodes -o wide', or ask", 20))
        .isEqualTo("to see it, run\n  'selvedge get nodes -o wide',\n  or ask");
    assertThat(Terminal.wrap("to see all of it, run: selvedge get nodes -o wide", 20))
        .isEqualTo("to see all of it,\n  run: selvedge get nodes -o wide");
  }

  @Test
  void summaryOfALongTableListsTheRareStatesAndCountsAll() {
    var table = new TextTable("NODE", "HEALTH");
    for (int i = 0; i < 1_000; i++) {
      table.row("edge" + i, i == 900 ? "down" : i < 100 ? "healthy" : "unknown");
    }
    assertThat(table.toSummary("nodes", "HEALTH", "healthy").lines())
        .hasSize(27)
        .noneMatch(line -> line.endsWith("healthy"))
        .contains(
            "edge900  down",
            "25 of 1000 nodes are shown (in total: 1 down, 100 healthy, 899 unknown); use -o wide"
                + " to list all");
    assertThat(Terminal.formatWide(() -> table.toSummary("nodes", "HEALTH")).lines())
        .hasSize(1_001);
  }

  @Test
  void summaryOfProblemsKeepsARareProblemAmongManySimilarOnes() {
    var problems =
        new ArrayList<>(
            Collections.nCopies(100, Problem.error("offline").withCode("unresponsive")));
    problems.add(Problem.error("disk full").withCode("records"));
    assertThat(Terminal.problemSummary(problems).lines())
        .hasSize(22)
        .endsWith("! disk full", "80 similar problems are not shown; use -o wide to list all");
  }
}
