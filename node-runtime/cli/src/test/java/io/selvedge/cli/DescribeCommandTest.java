// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.entity.EntityKind;
import io.selvedge.api.HistoryReply;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DescribeCommandTest {
  @Test
  void omitsDeclarationsOfANodeThatRepeatThePreviousOne() {
    var entries =
        Stream.of("declared a", "reported r", "declared a", "declared b", "removed x", "declared b")
            .map(line -> line.split(" ", 2))
            .map(it ->
                new HistoryReply.Entry(
                    EntityKind.NODE,
                    "",
                    "",
                    0,
                    it[0],
                    it[1],
                    Instant.EPOCH,
                    "",
                    null,
                    Instant.EPOCH,
                    null,
                    null,
                    null,
                    Map.of()))
            .toList();

    assertThat(DescribeCommand.latestEvents(entries, true))
        .extracting(HistoryReply.Entry::message)
        .containsExactly("a", "r", "b", "x", "b");
    assertThat(DescribeCommand.latestEvents(entries, false)).hasSize(6);
  }

  @Test
  void selectsASharedCommunityByTheNameThatGetPrints() {
    var selector = ResourceNameArgument.parse(List.of("community/beijing/line"), null).getFirst();

    assertThat(selector.matches("Community", "beijing/line")).isTrue();
    assertThat(selector.matches("Community", "line")).isFalse();
  }
}
