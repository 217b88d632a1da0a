// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Opens the console as a user who has only the viewers' Role, on real kubelets. Requires root. */
@Tag("kubernetes")
@ResourceLock("large-lab")
class ConsoleViewerIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  /** Runs the console until its link has been used, and prints the list of nodes. */
  private static final String READ_NODES =
      """
      selvedge console --kubeconfig viewer.kubeconfig --no-browser >link & command=$!
      trap 'kill $command' EXIT
      until url=$(grep -o 'http://[^ ]*' link); do kill -0 $command || exit; sleep 1; done
      session=$(curl -fsS -c cookies -o /dev/null -w '%{redirect_url}' "$url")
      for _ in 1 2; do sleep 6; nodes=$(curl -fsS -b cookies "${url%/login*}/api/${session#*session=}/nodes?q=edge1"); done
      echo "$nodes"
      """;

  private final LabLifecycleManager session =
      LabLifecycleManager.of("viewer", new ProgressPrinter(System.out));

  @AfterEach
  void down() {
    session.down();
  }

  @Test
  void viewerReadsTheConsoleAndReachesNothingElse() throws Exception {
    session.down();
    session
        .withKubelets()
        .up(Path.of("src/test/resources/console-viewer"), (_, _) -> List.of(), TIMEOUT);
    sh(
        """
        kubectl -n default create serviceaccount desk
        kubectl config view --raw >viewer.kubeconfig
        token=$(kubectl -n default create token desk)
        export KUBECONFIG=viewer.kubeconfig
        kubectl config set-credentials desk --token=$token && kubectl config set-context --current --user=desk
        """);
    assertThat(sh("! selvedge console --kubeconfig viewer.kubeconfig 2>&1")).contains("forbidden");

    sh(
        """
        helm upgrade selvedge deploy/chart -n selvedge --reuse-values --no-hooks --set-json \\
          'console.viewers=[{"kind": "ServiceAccount", "name": "desk", "namespace": "default"}]'
        """);

    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(5))
        .untilAsserted(() ->
            assertThat(sh("(%s) 2>&1 || true".formatted(READ_NODES)))
                .contains("\"name\":\"edge1\"")
                .containsPattern("\"roundTripMillis\":\\d"));
    var viewer = "! kubectl --kubeconfig viewer.kubeconfig -n selvedge ";
    var cloud =
        sh("kubectl -n selvedge get pods -l app.kubernetes.io/component=cloud -o name").strip();
    for (var command :
        List.of(
            "exec console-0 -- ls",
            "port-forward " + cloud + " 0:7950",
            "delete pod console-0",
            "get secrets")) {
      assertThat(sh(viewer + command + " 2>&1")).as(command).containsIgnoringCase("forbidden");
    }
    assertThat(sh("kubectl -n selvedge exec console-0 -- ss -Hltn").lines())
        .as("the ports that a viewer can forward")
        .hasSize(2)
        .allMatch(line -> line.matches(".*127.0.0.1]?:778[01] .*"));
  }

  private String sh(String script) {
    return ProcessRunner.runOrThrow(session.open().shellCommand(script), "");
  }
}
