// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.demo.DemoCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import picocli.CommandLine;

/**
 * Runs the demo on a fabric whose authority reads the desired state from a Kubernetes cluster.
 * Requires root.
 */
@Tag("kubernetes")
@ResourceLock("demo-lab")
class KubernetesLabIT {
  /** Only checks that a control plane can run on this host. The lab starts its own API server. */
  @RegisterExtension
  static final BeforeAllCallback KUBERNETES = KubernetesServer.availabilityCheck();

  @TempDir private Path directory = Path.of("");

  @Test
  void demoPassesWhenApiServerIsKilled() throws IOException {
    var report = directory.resolve("report.json");
    int code =
        new CommandLine(new DemoCommand())
            .execute("--kubernetes", "--cut-seconds=20", "--restart=cloud1", "--report=" + report);
    assertThat(code).as(Files.readString(report)).isZero();
  }
}
