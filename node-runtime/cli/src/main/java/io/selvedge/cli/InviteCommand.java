// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.authority.files.AuthoritySettings;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.cli.support.DurationArgument;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.Terminal;
import io.selvedge.enrollment.InvitationIssuer;
import io.selvedge.enrollment.InvitationState;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import io.selvedge.enrollment.ServiceAccountJoinSettings;
import io.selvedge.join.NodeInvitation;
import io.selvedge.node.settings.NodeSettings;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code selvedge invite}, which lets new hosts join the fabric as nodes that the
 * manifests declare.
 */
@Command(
    name = "invite",
    description = {
      "Create one-time invitations that let hosts join the fabric, and wait for the hosts to join.",
      "An invitation also approves the role that the node has at that time.",
      "The cloud node serves the join requests, so the invitations remain valid if you stop the"
          + " command."
    },
    footer = {
      "Run this on the cloud node that reads the manifests:",
      "  selvedge invite edge9",
      "  selvedge invite edge9 edge10 --valid 2d --address cloud.example.org",
      "To let the edges of a Kubernetes cluster join with their own service account tokens:",
      "  selvedge invite --tokens"
    })
final class InviteCommand extends CliCommand {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  @Mixin private CloudNodeOptions node;

  @Parameters(
      arity = "0..*",
      paramLabel = "NAME",
      description = "Nodes to invite. They must be declared in the manifests.")
  private List<String> names = List.of();

  @Option(
      names = "--valid",
      paramLabel = "TIME",
      defaultValue = "1h",
      description =
          "How long the invitations are valid, such as 30m, 12h or 2d (default: ${DEFAULT-VALUE}).")
  private String valid = "";

  @Option(
      names = "--address",
      paramLabel = "HOST[:PORT]",
      description =
          "Address at which new nodes reach this host (default: its"
              + " public addresses in the manifests).")
  private List<String> addresses = List.of();

  @Option(
      names = "--tokens",
      description =
          "Print the command with which edge nodes join using Kubernetes service account tokens."
              + " The printed command contains no secret. With NAME, also allow the named revoked"
              + " nodes to join again.")
  private boolean tokens;

  @Mixin private DryRunOption dryRun;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (names.isEmpty() && !tokens) {
      throw CommandException.usage("specify the nodes to invite, or --tokens");
    }
    var settings = node.settings();
    var enrollment = node.enrollment();
    if (dryRun.isSet() && !names.isEmpty()) {
      return preview(settings, enrollment);
    }
    if (tokens) {
      return printTokenJoinCommand(settings, enrollment);
    }
    invite(settings, enrollment);
    printNotice("waiting for the hosts to join; Ctrl-C leaves the invitations valid");
    boolean allJoined = true;
    var waiting = new TreeSet<>(names);
    while (!waiting.isEmpty()) {
      Thread.sleep(POLL_INTERVAL);
      for (var name : List.copyOf(waiting)) {
        var invited = enrollment.authority().invitations().of(name).orElse(null);
        if (invited == null || !invited.isPending(Instant.now())) {
          out().println(outcome(name, invited));
          out().flush();
          allJoined &= invited != null && invited.hasJoined();
          waiting.remove(name);
        }
      }
    }
    return (allJoined ? ExitCode.DONE : ExitCode.FAILED).code();
  }

  private int preview(NodeSettings settings, NodeEnrollmentAdmin enrollment) throws IOException {
    var nodes = String.join(", ", names);
    if (tokens) {
      enrollment.requireDeclared(enrollment.effectiveIntent(), Set.copyOf(names));
      return dryRun.report(out(), "would let %s join again with a token".formatted(nodes));
    }
    for (var name : names) {
      issuer(settings, enrollment)
          .requireInvitable(name, DurationArgument.parse(valid), Instant.now());
    }
    return dryRun.report(out(), "would invite %s for %s".formatted(nodes, valid));
  }

  private int printTokenJoinCommand(NodeSettings settings, NodeEnrollmentAdmin enrollment)
      throws IOException {

    var tokenSettings =
        ServiceAccountJoinSettings.of(settings, AuthoritySettings.of(settings).directories());
    if (tokenSettings == null) {
      throw CommandException.usage(
          "token enrollment is disabled on this node; set selvedge.node.authority.tokens.accepted ="
              + " on and restart the node");
    }
    var issuer = issuer(settings, enrollment);
    for (var name : names) {
      issuer.readmit(name, Instant.now());
      out()
          .printf(
              "%s can join again with a token issued from now on;"
                  + " first remove the directory with the revoked keys from"
                  + " its host%n",
              name);
    }
    var endpoint = issuer.endpoint();
    out()
        .printf(
            "run this on each edge, with a token of service account %s"
                + " for audience %s:%n%n  selvedge join %s --token-file"
                + " FILE%n",
            tokenSettings.serviceAccount(),
            ServiceAccountJoinSettings.audience(endpoint.fabric()),
            endpoint.text());
    return ExitCode.DONE.code();
  }

  private InvitationIssuer issuer(NodeSettings settings, NodeEnrollmentAdmin enrollment)
      throws IOException {
    return CloudNodeOptions.issuer(settings, enrollment, addresses, "new nodes");
  }

  private void invite(NodeSettings settings, NodeEnrollmentAdmin enrollment)
      throws IOException, InterruptedException {
    var issuer = issuer(settings, enrollment);
    var time = DurationArgument.parse(valid);
    var invitations = new ArrayList<NodeInvitation>();
    for (var name : names) {
      issuer.requireInvitable(name, time, Instant.now());
    }
    for (var name : names) {
      invitations.add(issuer.invite(name, time, Instant.now()));
    }
    // Wait before printing the invitations, so that no host connects too early.
    CloudNodeOptions.awaitJoinPort(enrollment, err());
    for (var invitation : invitations) {
      out()
          .printf(
              "the invitation for %s is valid until %s; run this on"
                  + " its host as root:%n%n  selvedge join %s%n%n",
              invitation.node(), Terminal.time(invitation.expiresAt()), invitation.token());
    }
    out().flush();
  }

  private static String outcome(String name, @Nullable InvitationState invited) {
    if (invited == null || invited.usedBy() == null) {
      return "%s did not join: its invitation expired or was revoked".formatted(name);
    }
    return invited.hasJoined()
        ? "%s joined with key %.8s".formatted(name, invited.usedBy())
        : ("%s sent a join request with key %.8s but never confirmed the response. If its host has"
                + " no enrollment directory, run 'selvedge revoke %s' and invite it again")
            .formatted(name, invited.usedBy(), name);
  }
}
