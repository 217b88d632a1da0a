// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.LocalAuthorityPaths;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import java.io.IOException;
import picocli.CommandLine.Command;

/** Implements {@code selvedge cluster leave}. */
@Command(
    name = "leave",
    description = "End the membership of this cluster, even if its host is unreachable.",
    footer = {"  selvedge cluster leave"})
final class ClusterSetLeaveCommand extends ClusterSetChangeSubcommand {
  @Override
  void run(LocalAuthorityPaths location, NodeEnrollmentAdmin enrollment) throws IOException {
    leave(enrollment);
  }
}
