// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The steps of {@link HelmIT} that test {@code selvedge install}, {@code upgrade}, {@code
 * connectivity test} and {@code uninstall}. The commands run as an unprivileged user who has only a
 * Java runtime, Helm and a kubeconfig.
 *
 * @param home an empty directory that becomes the user's home directory
 */
record InstallCommandChecks(LabLifecycleManager session, ProgressPrinter progress, Path home) {
  /** The lab's control plane does not run in pods, so some values cannot be detected. */
  private static final String INSTALL =
      "install --registry localhost --cni none --values values.yaml";

  void createWorkstation() {
    sh(
        """
        cp -rL %1$s/target/dist %2$s/dist && cp -L bin/helm %2$s &&
        grep -v apiServer values.yaml >%2$s/values.yaml &&
        cp deploy/chart/frameworks/kubeedge.yaml %2$s &&
        install -D "$KUBECONFIG" %2$s/.kube/config && chown -R 65534:65534 %2$s
        """
            .formatted(LabUnderTest.checkout().toAbsolutePath(), home));
  }

  /** Upgrades all nodes. Passes only the changed values. */
  void upgrade(String options) {
    assertThat(selvedge("upgrade " + options))
        .contains("4 of 4 nodes updated, 0 pending, 0 offline");
  }

  String install() {
    return selvedge(INSTALL);
  }

  void checkReleaseOfPlainHelmIsAdopted() {
    assertThat(selvedge(INSTALL)).contains("no keys were created", "4 of 4 nodes are healthy");
    assertThat(home.resolve(".selvedge")).doesNotExist();
  }

  void purge() {
    assertThat(selvedge("uninstall --purge --yes")).doesNotContain("the audit log on");
  }

  void checkPurgeLeavesNoKeys() {
    purge();
    assertThat(sh("kubectl -n selvedge get daemonsets,secrets -o name")).isEmpty();
    assertThat(
            Path.of(
                "/proc", session.open().kubelet("cloud1").pid(), "root/var/lib/selvedge/authority"))
        .doesNotExist();
  }

  void checkInterruptedInstallIsCompleted() {
    sh(
        """
        set -m
        %s >/dev/null 2>&1 &
        until [ -n "$(kubectl -n selvedge get secrets -l owner=helm -o name)" ]; do kill -0 $! || exit 1; done
        kill -KILL -- -$!
        """
            .formatted(commandLine(INSTALL)));
    var keys = keys();
    assertThat(sh("find %s/.selvedge -perm /077".formatted(home))).isEmpty();
    var start = Instant.now();
    assertThat(selvedge(INSTALL)).contains("using the keys in", "4 of 4 nodes are healthy");
    progress.print(
        "FIGURE 'selvedge install' after an interruption: %d s"
            .formatted(Duration.between(start, Instant.now()).toSeconds()));
    assertThat(keys()).isEqualTo(keys);
    assertThat(sh("kubectl get fabric beijing -o jsonpath={.status.healthy}")).isEqualTo("True");
  }

  void checkSecondRunChangesNothing() {
    var objects = "kubectl -n selvedge get pods,secrets -o jsonpath={..metadata.uid}";
    var before = sh(objects);
    assertThat(selvedge("install")).contains("the Helm release is up to date");
    assertThat(sh(objects)).isEqualTo(before);
  }

  void checkConnectivityTest() {
    assertThat(selvedge("connectivity test --junit-file connectivity.xml"))
        .containsPattern("connector-edge +edge1 +cloud1( +passed){4} +- +passed")
        .containsPattern("no-community +edge3 +edge1( +-){4} +passed")
        .doesNotContain("skipped relayed");
    assertThat(home.resolve("connectivity.xml")).content().contains("failures=\"0\"");

    // Only the port of the test's servers is blocked, so the fabric still looks healthy.
    var edge2 = session.open().netns("edge2");
    edge2.nft(
        """
        table inet broken {
          chain forward {
            type filter hook forward priority -10;
            ip saddr 10.244.1.0/24 tcp dport 8080 drop
          }
        }
        """);
    var command = commandLine("connectivity test --test pod");
    var broken = ProcessRunner.run(session.open().shellCommand(command), "");
    edge2.nft("delete table inet broken");
    assertThat(broken.code()).as(broken.out()).isEqualTo(1);
    assertThat(broken.out())
        .containsPattern("edge1 +edge2 +FAILED")
        .containsPattern("edge2 +edge1 +passed")
        .contains("why-not edge1 edge2");
    assertThat(sh("kubectl get pods -A --field-selector spec.serviceAccountName=probe -o name"))
        .isEmpty();
  }

  void checkReinstallReusesTheAuthority() {
    var root = "cat /proc/%d/root/etc/selvedge/enrollment/root.pub";
    var before = sh(root.formatted(session.open().process("edge1").pid().orElseThrow()));
    assertThat(selvedge("uninstall --yes"))
        .contains("the authority's keys and the audit log on cloud1");
    assertThat(
            ProcessRunner.runOrThrow(
                session.open().netns("edge1").command(List.of("nft", "list", "tables")), ""))
        .doesNotContain("selvedge");
    sh("mv %1$s/.selvedge %1$s/offline".formatted(home));
    assertThat(selvedge(INSTALL)).contains("no keys were created", "4 of 4 nodes are healthy");
    assertThat(sh(root.formatted(session.open().process("edge1").pid().orElseThrow())))
        .isEqualTo(before);
  }

  private String keys() {
    return sh("sha256sum %s/.selvedge/*/*/*".formatted(home));
  }

  String selvedge(String arguments) {
    return selvedge(arguments, 0);
  }

  /** Runs a command as the unprivileged user, and returns both of its output streams. */
  String selvedge(String arguments, int exitCode) {
    var result =
        ProcessRunner.run(session.open().shellCommand(commandLine(arguments) + " 2>&1"), "");
    progress.print("selvedge %s%n%s".formatted(arguments, result.out()));
    assertThat(result.code()).as(result.out()).isEqualTo(exitCode);
    return result.out();
  }

  /** Runs a command as the unprivileged user, and returns only its standard output. */
  String output(String arguments) {
    return sh(commandLine(arguments));
  }

  String commandLine(String arguments) {
    return ("setpriv --reuid=65534 --regid=65534 --clear-groups env -i --chdir=%1$s HOME=%1$s"
            + " PATH=%1$s %2$s/bin/java @dist/cli.jvmoptions -cp dist/selvedge.jar"
            + " io.selvedge.cli.Selvedge %3$s")
        .formatted(home, System.getProperty("java.home"), arguments);
  }

  private String sh(String script) {
    return ProcessRunner.runOrThrow(session.open().shellCommand(script), "");
  }
}
