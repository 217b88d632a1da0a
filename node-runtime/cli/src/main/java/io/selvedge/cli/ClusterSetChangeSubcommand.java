// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.enrollment.ClusterSetInventoryEntry.Stage;
import io.selvedge.enrollment.ClusterSetJoiner;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import java.io.IOException;
import java.time.InstantSource;
import picocli.CommandLine.Mixin;

/** A subcommand of {@code selvedge cluster} that changes the cluster set. */
abstract class ClusterSetChangeSubcommand extends ClusterSetSubcommand {
  @Mixin DryRunOption dryRun;

  /** Prints the result of a dry run, on standard error if the output is structured. */
  void preview(String action) {

    dryRun.report(output.isStructured() ? err() : out(), action);
  }

  void leave(NodeEnrollmentAdmin enrollment) throws IOException {
    var self = enrollment.authority().fabric();
    var host = enrollment.authority().clusterSetState().host();
    if (dryRun.isSet() && host != null && !host.left()) {
      preview("would leave the cluster set of host " + host.name());
      return;
    }
    if (host == null
        || dryRun.isSet()
        || !new ClusterSetJoiner(enrollment, InstantSource.system()).leave()) {
      throw CommandException.notFound(
          "%s is not a member of another cluster's cluster set; on a host, remove each member with 'selvedge cluster remove NAME'"
              .formatted(self));
    }
    print(
        self,
        host.name(),
        Stage.LEFT,
        "%s left the cluster set of host %s".formatted(self, host.name()),
        "if the host was unreachable, run on the host: selvedge cluster remove " + self,
        "the pod CIDRs of the other clusters remain blocked; to unblock them, run: selvedge cluster"
            + " release",
        "to join again, run on the host: selvedge cluster invite " + self);
  }
}
