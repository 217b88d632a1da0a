// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.LocalAuthorityPaths;
import io.selvedge.enrollment.ClusterSetInventoryEntry.Stage;
import io.selvedge.enrollment.ClusterSetJoiner;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import io.selvedge.join.ClusterSetToken;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code selvedge cluster join}. */
@Command(
    name = "join",
    description = {
      "Join this cluster to the cluster set of the host that issued the token.",
      "Existing tunnels and keys do not change. If the command is interrupted, run it again."
    },
    footer = {"  selvedge cluster join TOKEN"})
final class ClusterSetJoinCommand extends ClusterSetChangeSubcommand {
  private static final int TOKEN_BYTES_MAX = 16 * 1024;

  @Parameters(
      paramLabel = "TOKEN",
      description = "Token from 'selvedge cluster invite', or - to read it from standard input.")
  private String text = "";

  @Override
  void run(LocalAuthorityPaths location, NodeEnrollmentAdmin enrollment) throws IOException {
    var token =
        ClusterSetToken.parse(
            text.equals("-")
                ? new String(System.in.readNBytes(TOKEN_BYTES_MAX), StandardCharsets.UTF_8)
                : text);
    if (dryRun.isSet()) {
      preview("would ask host %s to admit cluster %s".formatted(token.host(), token.cluster()));
      return;
    }
    source.requireLabNetwork();
    new ClusterSetJoiner(enrollment, InstantSource.system()).join(token);
    print(
        token.cluster(),
        token.host(),
        Stage.JOINED,
        "%s joined the cluster set of host %s".formatted(token.cluster(), token.host()),
        "to connect pods, create a Community on the host with the members %s.connector and %s.connector"
            .formatted(token.host(), token.cluster()),
        "to check the connection, run: selvedge cluster list");
  }
}
