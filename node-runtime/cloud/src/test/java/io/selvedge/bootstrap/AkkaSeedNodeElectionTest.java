// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AkkaSeedNodeElectionTest {
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          all respond: the first node forms at once       | 1 | ''  | 123 | 0 | true
          all respond: other nodes never form             | 2 | ''  | 123 | 9 | false
          waits for a missing node                        | 2 | ''  | 23  | 2 | false
          stops waiting after the timeout                 | 2 | ''  | 23  | 3 | true
          does not wait for a node whose pod is down      | 2 | 23  | 23  | 0 | true
          ignores a pod list that lacks the own pod       | 2 | 3   | 23  | 0 | false
          a minority never forms, regardless of the pods  | 2 | 2   | 2   | 9 | false
          the first node may form without a majority      | 1 | 123 | 1   | 3 | true
          """)
  void decidesWhichNodeFormsTheCluster(
      String rule, String self, String running, String answering, int seconds, boolean forms) {
    var election =
        new AkkaSeedNodeElection(
            nodes(self).first(), nodes("123"), nodes(running), nodes(answering));
    assertThat(election.isElected(Duration.ofSeconds(seconds))).as(rule).isEqualTo(forms);
  }

  @Test
  void mapsPodsToNodesByHostAddress() {
    var recorded =
        Map.of(
            nodes("1").first(),
            List.copyOf(nodes("67")),
            nodes("2").first(),
            List.copyOf(nodes("8")));
    var peers =
        new CloudNodeDiscoverySources(() -> recorded, List.copyOf(nodes("3")), Path.of(""), "");
    assertThat(peers.onHosts(nodes("79"))).isEqualTo(nodes("1"));
    assertThat(peers.all()).isEqualTo(nodes("123"));
  }

  private static SortedSet<IpAddress> nodes(String digits) {
    return digits
        .chars()
        .mapToObj(digit -> IpAddress.parse("100.64.0." + (char) digit))
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
