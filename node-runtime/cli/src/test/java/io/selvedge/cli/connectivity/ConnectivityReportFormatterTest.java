// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.connectivity;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.cli.connectivity.ConnectivityCheckResult.Outcome;
import io.selvedge.cli.support.Terminal;
import io.selvedge.json.Json;
import io.selvedge.node.testing.JsonSchemas;
import java.io.StringReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;
import org.xml.sax.InputSource;

class ConnectivityReportFormatterTest {
  private static final ConnectivityCheckResult PASSED =
      new ConnectivityCheckResult(
          ConnectivityTestKind.POD,
          PodToPodPathKind.LAN,
          "e1",
          "e2",
          "TCP (IPv4)",
          Outcome.PASSED,
          "");
  private static final ConnectivityCheckResult FAILED =
      new ConnectivityCheckResult(
          ConnectivityTestKind.MTU,
          PodToPodPathKind.LAN,
          "e1",
          "e2",
          "bulk transfer",
          Outcome.FAILED,
          "<a & \"b\">\033[2J");
  private static final ConnectivityCheckResult SKIPPED =
      new ConnectivityCheckResult(
          ConnectivityTestKind.POD,
          PodToPodPathKind.RELAYED,
          "",
          "",
          "",
          Outcome.SKIPPED,
          "no relay");

  private static ConnectivityReportFormatter report(ConnectivityCheckResult... results) {
    return new ConnectivityReportFormatter(
        List.of(results),
        Map.of("e9", "it is cordoned"),
        "selvedge --context a",
        Duration.ofSeconds(7));
  }

  @Test
  void passesOnlyIfACheckPassedAndNoneFailed() {
    assertThat(report(PASSED, SKIPPED).passed()).isTrue();
    assertThat(report(PASSED, FAILED).passed()).isFalse();
    assertThat(report(SKIPPED).passed()).isFalse();
  }

  @Test
  void listsAbsentPathsOnlyOnRequestOrIfNothingRan() {
    assertThat(report(PASSED, SKIPPED).text()).doesNotContain("relayed");
    assertThat(Terminal.formatWide(report(PASSED, SKIPPED)::text))
        .contains("skipped relayed: no relay", "1 were skipped");
    assertThat(report(SKIPPED).text()).contains("skipped relayed: no relay");
  }

  @Test
  void textNamesFailuresWithTheNextCommand() {
    assertThat(report(PASSED, FAILED, SKIPPED).text())
        .isEqualTo(
            """
            PATH  FROM  TO  POD     MTU
            lan   e1    e2  passed  FAILED

            skipped the node e9: it is cordoned

            ! e1 to e2 (lan):
              - mtu: bulk transfer: <a & "b"> [2J
              to find the cause, run: selvedge --context a why-not e1 e2

            1 checks passed, 1 failed and 0 were skipped in 7 s
            """);
  }

  @Test
  void junitIsWellFormedWithHostileMessages() throws Exception {
    var xml =
        DocumentBuilderFactory.newInstance()
            .newDocumentBuilder()
            .parse(new InputSource(new StringReader(report(PASSED, FAILED, SKIPPED).junit())));

    assertThat(xml.getElementsByTagName("testcase").getLength()).isEqualTo(3);
    assertThat(xml.getElementsByTagName("skipped").getLength()).isEqualTo(1);
    var failure = xml.getElementsByTagName("failure").item(0);
    assertThat(failure.getAttributes().getNamedItem("message").getNodeValue())
        .isEqualTo(FAILED.message());
    assertThat(failure.getTextContent()).endsWith("why-not e1 e2");
  }

  @Test
  void jsonMatchesTheSchema() {
    var results = new ArrayList<>(ConnectivityPlannerTest.everyKind().plan().preview());
    results.addAll(List.of(PASSED, FAILED));
    var json = Json.pretty(report(results.toArray(ConnectivityCheckResult[]::new)).document());

    assertThat(JsonSchemas.violations("connectivity.schema.json", json)).isEmpty();
  }
}
