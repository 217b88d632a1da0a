// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.awaitility.Awaitility.await;

import io.selvedge.bootstrap.RunningPodsMain;
import io.selvedge.disk.AtomicFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that Akka's Kubernetes discovery finds the running cloud nodes through a real API server.
 */
@Tag("kubernetes")
class DiscoveryIT {
  private static final String CLOUD_POD_ADDRESSES = "[192.0.2.7]";

  @RegisterExtension static final KubernetesServer KUBERNETES = new KubernetesServer();

  @TempDir private Path serviceAccountDirectory = Path.of("");

  @AfterEach
  void clear() throws IOException {
    KUBERNETES.get().thaw();
    KUBERNETES.get().kubectl("delete", "nodes,pods", "--all", "--namespace=selvedge");
  }

  @Test
  void rediscoversPodsAfterApiOutageAndCaRotation() throws IOException {
    var kubernetes = KUBERNETES.get();
    ChartDeployer.apply(kubernetes);
    kubernetes.apply(
        "{\"apiVersion\":\"v1\",\"kind\":\"Node\",\"metadata\":{\"name\":\"cloud7\"}}");
    ChartDeployer.createPod(kubernetes, "cloud", "cloud7");
    kubernetes.kubectl(
        "patch",
        "pod/cloud-cloud7",
        "--namespace=selvedge",
        "--subresource=status",
        "-p",
        "status: { phase: Running, podIP: 192.0.2.7 }");
    writeServiceAccountFiles();
    var discovery = fork();
    try {
      awaitPods(discovery, CLOUD_POD_ADDRESSES, "pod found at startup");
      RbacAssertions.assertLeastPrivilege(kubernetes, "selvedge-discovery");
      kubernetes.freeze();
      awaitPods(discovery, "[]", "unresponsive API server detected");
      kubernetes.thaw();
      awaitPods(discovery, CLOUD_POD_ADDRESSES, "pod found after the API server resumed");
      kubernetes.rotateCa();
      awaitPods(discovery, "[]", "changed CA detected");
      writeServiceAccountFiles();
      awaitPods(discovery, CLOUD_POD_ADDRESSES, "pod found with the new token and CA");
    } finally {
      discovery.destroyForcibly();
    }
  }

  private static void awaitPods(Process discovery, String pods, String description) {
    long start = System.nanoTime();
    await(description)
        .atMost(Duration.ofSeconds(45))
        .until(
            () -> {
              discovery.getOutputStream().write('\n');
              discovery.getOutputStream().flush();
              return discovery.inputReader(StandardCharsets.UTF_8).readLine();
            },
            pods::equals);
    System.out.printf(
        "FIGURE discovery, %s: %.1f s%n", description, (System.nanoTime() - start) / 1e9);
  }

  /**
   * Writes the service account's namespace, token and CA certificate, as the kubelet does for a
   * projected volume.
   */
  private void writeServiceAccountFiles() throws IOException {
    var kubernetes = KUBERNETES.get();
    AtomicFile.write(serviceAccountDirectory.resolve("namespace"), "selvedge");
    AtomicFile.write(
        serviceAccountDirectory.resolve("token"),
        kubernetes.kubectl("create", "token", "cloud", "--namespace=selvedge").strip());
    AtomicFile.write(
        serviceAccountDirectory.resolve("ca.crt"),
        Files.readString(kubernetes.directory().path("ca.crt")));
  }

  private Process fork() throws IOException {
    var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    var builder =
        new ProcessBuilder(
            java,
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            RunningPodsMain.class.getName(),
            serviceAccountDirectory.toString(),
            "app=cloud");
    builder.environment().put("KUBERNETES_SERVICE_HOST", "127.0.0.1");
    builder
        .environment()
        .put("KUBERNETES_SERVICE_PORT", Integer.toString(KUBERNETES.get().directory().port()));
    return builder.redirectError(Path.of("target", "discovery.log").toFile()).start();
  }
}
