// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.lab.kubernetes.KubernetesBinaries;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;

/**
 * A real CoreDNS process that serves the Services of the lab's API server, configured the way
 * FabEdge's agent configures it.
 */
public record CoreDns(Process process) implements AutoCloseable {
  public static final int PORT = 5301;
  private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

  /**
   * Starts CoreDNS on a node and waits until it has loaded the cluster's Services. CoreDNS listens
   * on the same address as the node's own DNS server, on {@link #PORT}.
   */
  public static CoreDns start(Lab lab, String node, KubernetesBinaries programs, String upstream)
      throws IOException {
    var directory = lab.files().resolve("kubernetes");
    var corefile =
        Files.writeString(
            directory.resolve("Corefile"),
"""
.:%d {
  bind 169.254.25.10
  errors
  prometheus 127.0.0.1:9153
  kubernetes cluster.local in-addr.arpa ip6.arpa {
    kubeconfig %s
    pods insecure
    ttl 30
    fallthrough in-addr.arpa ip6.arpa
  }
  forward . %s
  cache 30 {
    success 50000
  }
}
"""
                .formatted(PORT, lab.kubeconfig(), upstream));
    var netns = lab.netns(node);
    var log = directory.resolve("coredns.log");
    var started =
        new CoreDns(netns.start(log, programs.path("coredns"), "-conf", corefile.toString()));
    if (!Await.until(
        START_TIMEOUT,
        () ->
            DigResult.query(
                    netns,
                    "@169.254.25.10",
                    "-p",
                    "" + PORT,
                    "missing%d.default.svc.cluster.local".formatted(System.nanoTime()))
                .status()
                .equals("NXDOMAIN"))) {
      started.close();
      throw new LabException("CoreDNS did not become ready; its log:\n" + Files.readString(log));
    }
    return started;
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
