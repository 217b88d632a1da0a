// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.apply.LocalAuthorityPaths;
import io.selvedge.apply.ManifestRollout;
import io.selvedge.apply.ManifestRolloutObserver;
import io.selvedge.apply.ProposedManifestChange;
import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import io.selvedge.enrollment.OnlineNodeGrantWaiter;
import io.selvedge.intent.directory.ManifestChange;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;

/**
 * Adds edge hosts to a running lab and removes them. If adding a host fails partway, the partial
 * host is left in place for inspection, and {@link #remove} deletes it.
 */
final class LabHostManager {
  /** The time to wait for the authority to confirm that a node's keys are revoked. */
  private static final Duration REVOKE_TIMEOUT = Duration.ofMinutes(1);

  private final LabPaths paths;
  private final Lab lab;
  private final LocalAuthorityPaths location;
  private final ProgressPrinter progress;

  LabHostManager(LabPaths paths, Lab lab, ProgressPrinter progress) {
    this.paths = paths;
    this.lab = lab;
    this.location = lab.manifests();
    this.progress = progress;
  }

  /**
   * Adds an edge node with one pod, and waits until its tunnels to all allowed peers are healthy.
   */
  Lab add(String name, String site, SortedSet<String> communities, Duration timeout)
      throws IOException, InterruptedException {
    var topology = lab.topology().with(name, site);
    var node = topology.node(name);
    boolean usesNat = topology.siteOf(node).nat();
    change(
        EdgeManifestEditor.of(location)
            .addEdge(name, site, usesNat ? List.of() : List.of(node.address()), communities));
    var member =
        new LabFabricDescription.Member(
            name, List.of("edge"), site, "", EdgeManifestEditor.of(location).communitiesOf(name));
    // Write the fabric file before the topology file; remove() uses the opposite order. A
    // concurrent reader then finds every node of the topology in the fabric file too.
    lab.fabric().with(member).write(paths.fabric());
    lab.save(topology);
    progress.print("declared node %s with Communities %s".formatted(name, member.communities()));

    new LabNetwork(paths, topology).attach(node);
    progress.print("attached %s to site %s with address %s".formatted(name, site, node.address()));
    progress.print(new LabHostJoiner(paths, lab.fabric().authority(), name).join());

    LabNodeConfigWriter.write(paths, name, LabNodeConfigWriter.IntentMode.NONE);
    new LabNodeProcess(paths, node).start();
    new LabPods(paths, topology).createOn(name, timeout);
    progress.print("started %s and its pod".formatted(name));
    var updatedLab = lab.reload();
    var status = updatedLab.awaitStatus(name, timeout);
    lab.fabric()
        .with(
            new LabFabricDescription.Member(
                name, status.roles(), status.site(), status.fabricAddress(), member.communities()))
        .write(paths.fabric());
    if (!Await.until(timeout, () -> unhealthyPaths(updatedLab, name).isEmpty())) {
      throw new LabException(
          ("node %s was added, but not all of its tunnels are healthy" + " after %d s: %s")
              .formatted(name, timeout.toSeconds(), unhealthyPaths(updatedLab, name)));
    }
    return lab.reload();
  }

  /**
   * Returns a description of each tunnel to or from the named node that is not healthy yet. No
   * expected tunnel is missed, because the peers receive the new node's configuration before that
   * node starts.
   */
  private static List<String> unhealthyPaths(Lab lab, String name) {
    var unhealthyPaths = new ArrayList<String>();
    lab.statuses()
        .forEach((node, status) -> {
          var tunnel = status == null ? null : status.tunnel(name);
          if (tunnel != null && !tunnel.health().equals("healthy")) {
            unhealthyPaths.add("from %s: %s".formatted(node, tunnel.health()));
          } else if (node.equals(name) && (status == null || !status.isHealthy())) {
            unhealthyPaths.add(
                "from the new node: " + (status == null ? "no response" : status.health()));
          }
        });
    return unhealthyPaths;
  }

  /**
   * Permanently removes a host from the lab, revokes its keys and deletes it from the manifests.
   */
  void remove(String name) throws IOException, InterruptedException {
    var node = lab.host(name);
    if (name.equals(lab.fabric().authority())) {
      throw new LabException(
          "cannot remove "
              + name
              + " because it runs the authority; to remove the whole lab, run 'selvedge"
              + " lab down'");
    }
    if (lab.topology().nodesOf(node.site()).size() == 1) {
      throw new LabException(
          ("cannot remove %s because it is the only node at its site; to"
                  + " stop its JVM instead, run 'selvedge lab kill %s'")
              .formatted(name, name));
    }
    for (var cut : lab.cuts()) {
      if (cut.a().equals(paths.qualify(name)) || paths.qualify(name).equals(cut.b())) {
        lab.heal(cut);
      }
    }
    lab.links().remove(name);
    lab.powerOff(node);
    var authority = lab.fabric().authority();
    new NodeEnrollmentAdmin(
            new AuthorityDirectory(paths.authority(authority)),
            paths.intent(),
            new OnlineNodeGrantWaiter(paths.data(authority), REVOKE_TIMEOUT))
        .revoke(name);
    lab.topology().podsOf(name).forEach(pod -> new LabPodManifests(paths).delete(lab, pod));
    change(EdgeManifestEditor.of(location).removeNode(name));
    lab.save(lab.topology().without(name));
    lab.fabric().without(name).write(paths.fabric());
    BootedHost.remove(paths.bootedHost(name));
    Lab.delete(paths.node(name));
  }

  /**
   * Applies a manifest change that adds or removes a host, without waiting for the nodes to apply
   * it. That host is not running at this point, so it could never confirm the change.
   */
  private void change(ManifestChange change) throws IOException, InterruptedException {
    new ManifestRollout(
            ManifestRolloutObserver.on(location.socket()),
            Duration.ZERO,
            new PrintWriter(Writer.nullWriter()))
        .apply(ProposedManifestChange.of(location, change));
  }
}
