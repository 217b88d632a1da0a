// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.connectivity;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.cli.connectivity.ConnectivityCheckResult.Outcome;
import io.selvedge.cli.connectivity.ConnectivityProbeCheck.Expectation;
import io.selvedge.cli.connectivity.ConnectivityProbeCheck.Probe;
import io.selvedge.cli.connectivity.ConnectivityTestInputs.TestNode;
import io.selvedge.kube.client.KubeApiClient;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

class ConnectivityProbeCheckTest {
  private final List<ConnectivityProbeCheck> checks =
      ConnectivityPlannerTest.everyKind().plan().paths().stream()
          .flatMap(
              path -> ConnectivityProbeCheck.of(path, ConnectivityProbeCheckTest::server).stream())
          .toList();

  private static ConnectivityProbeCheck.EchoServer server(TestNode host) {
    var name = host.name();
    return new ConnectivityProbeCheck.EchoServer(
        "test",
        name,
        Map.of("IPv4", "pod4." + name, "IPv6", "pod6." + name),
        Map.of("IPv4", "service4." + name));
  }

  private ConnectivityCheckResult evaluate(
      ConnectivityProbeCheck check, Predicate<Probe> responds) {
    var answers = new HashMap<Probe, ConnectivityProbeCheck.ProbeResult>();
    for (var probe : check.probes()) {
      boolean ok = responds.test(probe) == (probe.expectation() == Expectation.OPEN);
      answers.put(probe, new ConnectivityProbeCheck.ProbeResult(ok, ""));
    }
    return check.evaluate(answers);
  }

  private static boolean isOpen(Probe probe) {
    return probe.expectation() == Expectation.OPEN;
  }

  @Test
  void passesOnAWorkingNetworkInEachFamily() {
    assertThat(checks)
        .allMatch(check ->
            evaluate(check, ConnectivityProbeCheckTest::isOpen).outcome() == Outcome.PASSED);
    assertThat(checks)
        .extracting(ConnectivityProbeCheck::name)
        .contains("TCP (IPv4)", "UDP (IPv6)", "ClusterIP over UDP (IPv4)", "TCP is dropped (IPv6)")
        .doesNotContain("ClusterIP over UDP (IPv6)");
  }

  @Test
  void noCheckPassesIfItsServerOrClientStopsWorkingInAnyRound() {
    for (var check : checks) {
      var round = check.probe().round();
      Predicate<Probe> serverStopped =
          probe -> probe.round() == round && probe.target().equals(check.probe().target());
      Predicate<Probe> clientStopped =
          probe -> probe.round() == round && probe.from().equals(check.probe().from());
      for (var stopped : List.of(serverStopped, clientStopped)) {
        assertThat(evaluate(check, probe -> isOpen(probe) && !stopped.test(probe)).outcome())
            .as("%s", check)
            .isEqualTo(Outcome.FAILED);
      }
    }
  }

  @Test
  void isolationAndPolicyChecksFailIfNothingIsFiltered() {
    assertThat(checks)
        .filteredOn(check ->
            check.test() == ConnectivityTestKind.ISOLATION
                || check.test() == ConnectivityTestKind.POLICY)
        .isNotEmpty()
        .allMatch(check -> evaluate(check, _ -> true).outcome() == Outcome.FAILED);
  }

  @Test
  void missingAnswersFailTheCheck() {
    assertThat(checks).allMatch(check -> check.evaluate(Map.of()).message().contains("--timeout"));
    var pod = KubeApiClient.JSON.createObjectNode();
    pod.withArray("/status/containerStatuses")
        .addObject()
        .withObject("/state/terminated")
        .put("reason", "OOMKilled")
        .put("message", "10 ok\n");
    assertThat(ConnectivityTestManifests.answer(pod, 10).ok()).isTrue();
    assertThat(ConnectivityTestManifests.answer(pod, 1).ok()).isFalse();
    assertThat(ConnectivityTestManifests.answer(pod, 1).detail()).contains("OOMKilled");
  }
}
