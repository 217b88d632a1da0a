// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.LocalAuthorityPaths;
import io.selvedge.apply.ProposedManifestChange;
import io.selvedge.cli.kube.ProgressPoller;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.DurationArgument;
import io.selvedge.cli.support.Terminal;
import io.selvedge.enrollment.ClusterSetInventoryEntry;
import io.selvedge.enrollment.ClusterSetTokenManager;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import io.selvedge.file.IoSupplier;
import io.selvedge.intent.directory.ManifestChange;
import io.selvedge.model.ClusterCidrTranslation;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code selvedge cluster invite}. */
@Command(
    name = "invite",
    description = {
      "Print a one-time token with which another cluster joins this cluster.",
      "An unused token is printed again until it expires. With a directory of manifests, the"
          + " command adds an empty Cluster if there is none. The running cloud node serves the"
          + " join."
    },
    footer = {
      "  selvedge cluster invite shanghai",
      "  selvedge cluster invite shanghai --translate-cidrs",
      "  selvedge cluster invite shanghai --valid 2d --address cloud.example.org"
    })
final class ClusterSetInviteCommand extends ClusterSetChangeSubcommand {
  /**
   * The token with which a cluster can join the cluster set of a host, from {@code selvedge cluster
   * invite}.
   */
  record Output(String cluster, String host, String token, Instant expiresAt) {}

  static final String TRANSLATE_OPTION = "--translate-cidrs";

  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  @Parameters(paramLabel = "NAME", description = "Name of the other cluster's Fabric.")
  private String name = "";

  @Option(
      names = "--valid",
      paramLabel = "TIME",
      description =
          "Replace the token with a new token that is valid for this time, such as 30m or 2d"
              + " (default: 12h).")
  private @Nullable String valid;

  @Option(
      names = "--address",
      paramLabel = "HOST",
      description =
          "Address at which the other cluster reaches this node (default: its public addresses in"
              + " the manifests).")
  private List<String> addresses = List.of();

  @Option(
      names = TRANSLATE_OPTION,
      description =
          "Let the cluster join although its CIDRs overlap those of other clusters, by setting"
              + " spec.translateCIDRs in its Cluster.")
  private boolean translate;

  @Override
  void run(LocalAuthorityPaths location, NodeEnrollmentAdmin enrollment)
      throws IOException, InterruptedException {
    var invitations = new ClusterSetTokenManager(enrollment.authority());
    var validity = valid == null ? null : DurationArgument.parse(valid);
    invitations.requireInvitable(name, validity);
    // A member that has just left remains connected for a few seconds.
    if (!await(
        () ->
            Stream.ofNullable(inventory(location, enrollment).get(name))
                .noneMatch(ClusterSetInventoryEntry::isConnected))) {
      throw CommandException.refused(
          "cluster %s is already a member; to let it join again, first run 'selvedge cluster remove %s'"
              .formatted(name, name));
    }
    var server =
        CloudNodeOptions.issuer(location.node(), enrollment, addresses, "the other cluster")
            .endpoint();
    if (dryRun.isSet()) {
      preview("would print a token with which cluster %s can join".formatted(name));
      return;
    }
    declare(location, enrollment);
    var token = invitations.invite(name, server, validity, Instant.now());
    CloudNodeOptions.awaitJoinPort(enrollment, err());
    var member = enrollment.authority().clusterSetState().members().get(name);
    if (member != null && !member.removed()) {
      printNotice(
          "warning: "
              + "%s is a member that is not connected; the cluster that uses this token replaces it"
                  .formatted(name));
    }
    var until = token.invitation().expiresAt();
    output.print(
        out(),
        () ->
            "the token for cluster %s is valid until %s; run this with its kubeconfig context, or on its cloud node:%n%n  selvedge cluster join %s%n"
                .formatted(name, Terminal.time(until), token.text()),
        () -> new Output(name, token.host(), token.text(), until));
  }

  /** Adds the Cluster to a directory of manifests, or waits for it to arrive from Kubernetes. */
  private void declare(LocalAuthorityPaths location, NodeEnrollmentAdmin enrollment)
      throws IOException, InterruptedException {
    IoSupplier<Boolean> declared =
        () -> {
          var cluster = enrollment.effectiveIntent().clusterSet().clusters().get(name);
          return cluster != null && (!translate || cluster.translateCidrs());
        };
    if (location.directories().cluster() != null) {
      if (!await(declared)) {
        throw CommandException.notFound(
            "Kubernetes has no valid Cluster named %s%s; create it with kubectl, or run 'kubectl selvedge cluster invite %s%s'"
                .formatted(
                    name,
                    translate ? " with " + ClusterCidrTranslation.FIELD : "",
                    name,
                    translate ? " " + TRANSLATE_OPTION : ""));
      }
    } else if (!declared.get()) {
      var file = "cluster-%s.yaml".formatted(name);
      var path = location.directories().intent().resolve(file);
      var empty =
          "apiVersion: fabedge.io/v1alpha1\nkind: Cluster\nmetadata:\n  name: \"%s\"\n"
              .formatted(name);
      boolean exists = enrollment.effectiveIntent().clusterSet().clusters().containsKey(name);
      // Only a file that this command has written is changed.
      if (exists && !(Files.exists(path) && Files.readString(path).equals(empty))) {
        throw CommandException.refused(
            "Cluster %s is declared without %s; set that field to true in its manifest, then run the command again"
                .formatted(name, ClusterCidrTranslation.FIELD));
      }
      if (!exists && Files.exists(path)) {
        throw CommandException.refused(
            "%s exists, but declares no valid Cluster named %s; run 'selvedge get' to see its errors"
                .formatted(file, name));
      }
      var manifest = translate ? empty + "spec:\n  translateCIDRs: true\n" : empty;
      var change = ManifestChange.put(file, manifest.getBytes(StandardCharsets.UTF_8));
      var _ = ProposedManifestChange.of(location, change).desired();
      if (!exists) {
        // A token from before the Cluster was deleted must not become usable again.
        new ClusterSetTokenManager(enrollment.authority()).cancel(name);
      }
      change.applyTo(location.directories().intent());
    }
  }

  private static boolean await(IoSupplier<Boolean> condition)
      throws IOException, InterruptedException {
    var poller = new ProgressPoller(POLL_INTERVAL, TIMEOUT);
    while (!condition.get()) {
      if (!poller.pause()) {
        return false;
      }
    }
    return true;
  }
}
