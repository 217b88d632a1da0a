// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.LocalAuthorityPaths;
import io.selvedge.cli.support.CommandException;
import io.selvedge.enrollment.ClusterSetInventoryEntry;
import io.selvedge.enrollment.ClusterSetInventoryEntry.Stage;
import io.selvedge.enrollment.ClusterSetTokenManager;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import java.io.IOException;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code selvedge cluster remove}. */
@Command(
    name = "remove",
    description = {
      "End the membership of a cluster and cancel its token.",
      "The other cluster need not be reachable. On a member, specify its own name or the host's"
          + " name to leave the cluster set."
    },
    footer = {"  selvedge cluster remove shanghai"})
final class ClusterSetRemoveCommand extends ClusterSetChangeSubcommand {
  @Parameters(paramLabel = "NAME", description = "Name of the cluster.")
  private String name = "";

  private static boolean isRemovable(@Nullable ClusterSetInventoryEntry cluster) {
    return cluster != null
        && !Set.of(Stage.DECLARED, Stage.LEFT, Stage.REMOVED).contains(cluster.stage());
  }

  @Override
  void run(LocalAuthorityPaths location, NodeEnrollmentAdmin enrollment) throws IOException {
    var self = enrollment.authority().fabric();
    var state = enrollment.authority().clusterSetState();
    var host = state.isMember() ? state.host() : null;
    if (name.equals(self) || (host != null && name.equals(host.name()))) {
      leave(enrollment);
    } else if (host != null) {
      throw CommandException.refused(
          "only the host can remove another cluster; run this command on " + host.name());
    } else if (dryRun.isSet() && isRemovable(inventory(location, enrollment).get(name))) {
      preview("would end the membership of cluster %s and cancel its token".formatted(name));
    } else if (!dryRun.isSet() && new ClusterSetTokenManager(enrollment.authority()).remove(name)) {
      print(
          name,
          self,
          Stage.REMOVED,
          "removed cluster %s; its previous token is no longer valid".formatted(name),
          "to let it join again, run: selvedge cluster invite " + name,
          "to delete its Cluster object, remove its members from all Communities, then run: %s delete cluster/%s"
              .formatted(location.directories().cluster() == null ? "selvedge" : "kubectl", name));
    } else {
      throw CommandException.notFound(
          "cluster %s is neither a member nor invited; run 'selvedge cluster list' to list the clusters"
              .formatted(name));
    }
  }
}
