// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;

/**
 * Starts a real kube-proxy and a real CoreDNS, which serve the pods of a cloud node with Flannel or
 * Calico. Both run until the lab is removed. The lab must have an API server.
 */
public final class CloudPodServices {
  /** The lab pod in which CoreDNS runs. */
  private static final String DNS_POD = "coredns";

  /** The page whose server block configures CoreDNS, and the address in that block. */
  private static final String DNS_PAGE = "docs/concepts/dns.md";

  private static final String EXAMPLE_ADDRESS = "10.96.31.7";
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private CloudPodServices() {}

  /** Starts kube-proxy with its default settings on the node that runs the authority. */
  public static void startKubeProxy(Lab lab) throws IOException {
    var fabric = OfflineLabEnroller.intent(lab.paths()).fabric();
    var node = lab.fabric().authority();
    // A ClusterIP for which kube-proxy has no rule yet would follow the default route. A route
    // to a dummy device would make Selvedge report that a host network overlaps the CIDR.
    lab.netns(node)
        .nft(
            """
            table ip unused_cluster_ips {
              chain out { type filter hook postrouting priority 200; ip daddr %s drop; }
            }
            """
                .formatted(fabric.serviceCidrs().first()));
    lab.netns(node)
        .start(
            lab.files().resolve("kube-proxy.log"),
            LabKubernetes.programs(lab.paths(), "kube-proxy").path("kube-proxy"),
            "--kubeconfig=" + lab.kubeconfig(),
            "--hostname-override=" + node,
            "--cluster-cidr=" + fabric.clusterCidrs().first(),
            "--conntrack-max-per-core=0",
            "--conntrack-tcp-timeout-established=0",
            "--conntrack-tcp-timeout-close-wait=0");
  }

  /**
   * Starts CoreDNS in the pod {@code coredns} with the server block from the documentation, and
   * returns its address. Waits for the Service {@code selvedge/fabdns} first.
   *
   * @param moreZones further zones to forward, such as {@code shanghai.global:53}
   */
  public static String startCoreDns(Lab lab, String... moreZones) throws IOException {
    var page = Files.readString(LabKubernetes.checkout().resolve(DNS_PAGE));
    int start = page.lastIndexOf('\n', page.indexOf(":53 {")) + 1;
    lab.runKubectl(
        "wait",
        "service/fabdns",
        "-nselvedge",
        "--for=create",
        "--timeout=%ds".formatted(TIMEOUT.toSeconds()));
    var fabdns =
        lab.runKubectl("get", "service/fabdns", "-nselvedge", "-ojsonpath={.spec.clusterIP}");
    var block = page.substring(start, page.indexOf("```", start));
    var corefile =
        Files.writeString(
            lab.files().resolve("Corefile"),
            String.join(" ", moreZones) + " " + block.replace(EXAMPLE_ADDRESS, fabdns));
    lab.netns(DNS_POD)
        .start(
            lab.files().resolve("coredns.log"),
            LabKubernetes.programs(lab.paths(), "coredns").path("coredns"),
            "-conf",
            corefile.toString());
    return lab.podAddress(DNS_POD);
  }
}
