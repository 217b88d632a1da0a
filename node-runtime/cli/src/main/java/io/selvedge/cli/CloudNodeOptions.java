// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.LocalAuthorityPaths;
import io.selvedge.cli.kube.ProgressPoller;
import io.selvedge.cli.support.CommandException;
import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.enrollment.InvitationIssuer;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import io.selvedge.enrollment.OnlineNodeGrantWaiter;
import io.selvedge.node.settings.NodeSettings;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Mixin;

/**
 * Command-line options that select the local cloud node whose authority reads the manifests and
 * node registrations.
 */
final class CloudNodeOptions {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @Mixin private ManifestSourceOptions manifests = new ManifestSourceOptions();

  NodeSettings settings() {
    return manifests.location().node();
  }

  /** Returns the socket of the selected node, which need not be a cloud node. */
  Path socket() {
    return NodeSettings.socketOf(manifests.config());
  }

  OnlineNodeGrantWaiter runningAuthority() {
    return runningAuthority(settings());
  }

  static OnlineNodeGrantWaiter runningAuthority(NodeSettings settings) {
    return new OnlineNodeGrantWaiter(settings.dataDir(), TIMEOUT);
  }

  NodeEnrollmentAdmin enrollment() {
    return enrollment(manifests.location());
  }

  static NodeEnrollmentAdmin enrollment(LocalAuthorityPaths location) {
    var directories = location.directories();
    return new NodeEnrollmentAdmin(
        AuthorityDirectory.of(directories),
        directories.intent(),
        runningAuthority(location.node()));
  }

  /** Waits until the node has opened the join port for a new invitation, or prints a warning. */
  static void awaitJoinPort(NodeEnrollmentAdmin enrollment, PrintWriter err)
      throws IOException, InterruptedException {
    var poller = new ProgressPoller(Duration.ofMillis(100), Duration.ofSeconds(10));
    while (!enrollment.authority().invitations().isServed()) {
      if (!poller.pause()) {
        err.println(
            "warning: the cloud node is not serving the join port yet; start the node, or run"
                + " 'selvedge doctor'");
        err.flush();
        return;
      }
    }
  }

  /**
   * Returns the issuer of this node's invitations.
   *
   * @param hosts the addresses that the user gave, or none to use the public ones in the manifests
   * @param invitee who connects to the addresses, for the error message
   */
  static InvitationIssuer issuer(
      NodeSettings node, NodeEnrollmentAdmin enrollment, List<String> hosts, String invitee)
      throws IOException {
    var reachable =
        hosts.isEmpty()
            ? InvitationIssuer.hosts(
                node.name(), enrollment.effectiveIntent(), enrollment.authority())
            : hosts;
    if (reachable.isEmpty()) {
      throw CommandException.usage(
          ("node %s has no public address in the manifests; use --address to specify where %s can"
                  + " reach it")
              .formatted(node.name(), invitee));
    }
    return new InvitationIssuer(
        enrollment,
        InvitationIssuer.addresses(reachable, enrollment.effectiveIntent(), node.joinPort()));
  }
}
