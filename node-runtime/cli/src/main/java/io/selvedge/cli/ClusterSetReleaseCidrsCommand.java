// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.LocalAuthorityPaths;
import io.selvedge.authority.clusterset.ClusterSetState;
import io.selvedge.cli.support.CommandException;
import io.selvedge.enrollment.ClusterSetInventoryEntry.Stage;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import java.io.IOException;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code selvedge cluster release}. */
@Command(
    name = "release",
    description = {
      "Stop blocking the pod CIDRs of an ended membership, or that a cluster has given up.",
      "Packets that pods still send to these CIDRs then leave the nodes unencrypted."
    },
    footer = {"  selvedge cluster release", "  selvedge cluster release shanghai"})
final class ClusterSetReleaseCidrsCommand extends ClusterSetChangeSubcommand {
  @Parameters(
      paramLabel = "NAME",
      arity = "0..1",
      description =
          "On a host, the name of a removed cluster, or of a cluster that has given up pod CIDRs"
              + " (default: the clusters of the cluster sets that this cluster has left).")
  private @Nullable String name;

  /** Returns the changed state, and stores it unless this is a dry run. */
  private ClusterSetState update(
      NodeEnrollmentAdmin enrollment, UnaryOperator<ClusterSetState> change) throws IOException {
    var store = enrollment.authority().clusterSet();
    return dryRun.isSet() ? change.apply(store.read().state()) : store.update(change::apply);
  }

  @Override
  void print(String cluster, String host, Stage stage, String message, String... nextSteps) {
    if (dryRun.isSet()) {
      preview("would have " + message);
    } else {
      super.print(cluster, host, stage, message, nextSteps);
    }
  }

  @Override
  void run(LocalAuthorityPaths location, NodeEnrollmentAdmin enrollment) throws IOException {
    var self = enrollment.authority().fabric();
    var store = enrollment.authority().clusterSet();
    var cluster = name;
    if (self.equals(cluster)) {
      var current = enrollment.effectiveIntent().fabric().clusterCidrs();
      update(
          enrollment,
          state -> {
            if (current.containsAll(state.hostedCidrs())) {
              throw CommandException.notFound(
                  "%s has given up no pod CIDRs as a host; on a cluster that has left, omit the name"
                      .formatted(self));
            }
            return state.withHostedCidrs(current);
          });
      print(self, self, Stage.JOINED, "released the earlier pod CIDRs of " + self);
      return;
    }
    if (cluster != null) {
      var released =
          update(
              enrollment,
              state -> {
                var member = state.members().get(cluster);
                if (member == null) {
                  throw CommandException.notFound(
                      "cluster %s has never joined this cluster; on a cluster that has left, omit the name"
                          .formatted(cluster));
                }
                if (!member.removed() && member.retainedCidrs().isEmpty()) {
                  throw CommandException.refused(
                      "cluster %s is still a member, and has given up no pod CIDRs; first run 'selvedge cluster remove %s'"
                          .formatted(cluster, cluster));
                }
                return state.with(member.withCidrsReleased());
              });
      var member = Objects.requireNonNull(released.members().get(cluster));
      print(
          cluster,
          self,
          !member.removed() ? Stage.JOINED : member.left() ? Stage.LEFT : Stage.REMOVED,
          "released the earlier pod CIDRs of cluster " + cluster);
      return;
    }
    var state = store.read().state();
    var host = state.host();
    if (host == null || (!host.left() && state.retainedCidrs().isEmpty())) {
      throw CommandException.notFound(
          "%s retains no CIDRs of a cluster set that it has left; on a host, specify the name of a removed cluster"
              .formatted(self));
    }
    update(enrollment, ClusterSetState::withCidrsReleased);
    print(
        self,
        host.name(),
        host.left() ? Stage.LEFT : Stage.JOINED,
        "released the pod CIDRs of the cluster sets that %s has left".formatted(self));
  }
}
