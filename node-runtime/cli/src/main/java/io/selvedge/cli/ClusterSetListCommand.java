// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.LocalAuthorityPaths;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.NoHeadersOption;
import io.selvedge.cli.support.Terminal;
import io.selvedge.cli.support.TextTable;
import io.selvedge.cli.support.WatchOption;
import io.selvedge.enrollment.ClusterSetInventoryEntry;
import io.selvedge.enrollment.ClusterSetInventoryEntry.Stage;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import io.selvedge.explain.TranslatedPodCidr;
import io.selvedge.model.Cidr;
import io.selvedge.model.EnumNames;
import io.selvedge.model.TextFormatting;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code selvedge cluster list}. */
@Command(
    name = "list",
    description =
        "List this cluster and the other known clusters with their membership and connection.",
    footer = {"  selvedge cluster list", "  selvedge cluster list -o json"})
final class ClusterSetListCommand extends ClusterSetSubcommand {
  /** The output of {@code selvedge cluster list}. */
  record Output(List<ListedMemberCluster> items) {}

  /**
   * A cluster that this cluster knows.
   *
   * @param role {@code host}, {@code member} or empty
   * @param connection {@code local}, {@code direct}, {@code relayed}, {@code down} or empty
   * @param podCIDRs the addresses at which this cluster reaches the cluster's pods
   * @param problem empty if there is none
   */
  record ListedMemberCluster(
      String name,
      String role,
      Stage state,
      String connection,
      List<Cidr> podCIDRs,
      List<TranslatedPodCidr> translations,
      String zone,
      String region,
      List<String> communities,
      @Nullable Instant tokenExpiresAt,
      String problem) {}

  @Mixin private NoHeadersOption headers;
  @Mixin private WatchOption watch;

  @Override
  void run(LocalAuthorityPaths location, NodeEnrollmentAdmin enrollment) throws IOException {
    watch.run(spec, output, out -> list(out, inventory(location, enrollment).values()));
  }

  private ExitCode list(PrintWriter out, Collection<ClusterSetInventoryEntry> clusters) {
    output.print(
        out,
        () -> text(clusters),
        () -> new Output(clusters.stream().map(ClusterSetListCommand::listed).toList()));
    return ExitCode.DONE;
  }

  private String text(Collection<ClusterSetInventoryEntry> clusters) {
    var table =
        new TextTable(
            "CLUSTER", "ROLE", "STATE", "CONNECTION", "POD CIDRS", "ZONE", "REGION", "COMMUNITIES");
    var notes = new StringBuilder();
    for (var each : clusters) {
      table.row(
          each.name(),
          role(each),
          each.stage().toString(),
          connection(each),
          TextFormatting.join(",", each.podCidrs()),
          each.zone(),
          each.region(),
          String.join(",", each.communities()));
      Stream.of(each.problem(), each.addressNote(), each.unreachableHostNote())
          .filter(note -> !note.isEmpty())
          .forEach(note -> notes.append("%s: %s%n".formatted(each.name(), note)));
      var expiry = each.tokenExpiresAt();
      if (expiry != null) {
        notes.append(
            "%s: the token is valid until %s%n".formatted(each.name(), Terminal.time(expiry)));
      }
    }
    return headers.format(table) + (notes.isEmpty() || headers.isSet() ? "" : "\n" + notes);
  }

  private static String role(ClusterSetInventoryEntry cluster) {
    return cluster.isHost()
        ? "host"
        : cluster.stage() == Stage.JOINED || cluster.stage() == Stage.PENDING ? "member" : "";
  }

  private static String connection(ClusterSetInventoryEntry cluster) {
    var route = cluster.route();
    return cluster.isSelf() ? "local" : route == null ? "" : EnumNames.lower(route);
  }

  private static ListedMemberCluster listed(ClusterSetInventoryEntry cluster) {
    return new ListedMemberCluster(
        cluster.name(),
        role(cluster),
        cluster.stage(),
        connection(cluster),
        List.copyOf(cluster.podCidrs()),
        cluster.translations(),
        cluster.zone(),
        cluster.region(),
        List.copyOf(cluster.communities()),
        cluster.tokenExpiresAt(),
        cluster.problem());
  }
}
