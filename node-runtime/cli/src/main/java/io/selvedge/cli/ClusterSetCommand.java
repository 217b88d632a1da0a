// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.CommandGroup;
import picocli.CommandLine.Command;

/** Implements {@code selvedge cluster}, which connects clusters to a cluster set. */
@Command(
    name = "cluster",
    description = {
      "Invite, join, list and remove other clusters.",
      "Run these commands on the cloud node that reads the manifests. See"
          + " docs/how-to/connect-clusters.md."
    },
    footer = {
      "  selvedge cluster invite shanghai",
      "  selvedge cluster join TOKEN",
      "  selvedge cluster list"
    },
    subcommands = {
      ClusterSetInviteCommand.class,
      ClusterSetJoinCommand.class,
      ClusterSetListCommand.class,
      ClusterSetRemoveCommand.class,
      ClusterSetLeaveCommand.class,
      ClusterSetReleaseCidrsCommand.class
    })
final class ClusterSetCommand extends CommandGroup {}
