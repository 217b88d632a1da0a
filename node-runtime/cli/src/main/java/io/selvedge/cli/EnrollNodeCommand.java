// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.authority.HostCidrsInUse;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import io.selvedge.enrollment.NodeGrantWaiter;
import io.selvedge.enrollment.OfflineNodeGrantIssuer;
import io.selvedge.enrollment.OnlineNodeGrantWaiter;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.TextFormatting;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code selvedge enroll node}, which creates the enrollment directories that nodes need
 * in order to start.
 */
@Command(
    name = "node",
    description =
        "Create an enrollment directory for each node, with its keys,"
            + " certificate and grant (the signed record that admits the node).",
    footer = {
      "To enroll all nodes of a new fabric:",
      "  selvedge enroll node --authority authority --manifests intent --to enrolled",
      "To add a node while the authority is running, on the cloud node that reads the manifests:",
      "  selvedge enroll node edge5 --authority /var/lib/selvedge/authority \\",
      "    --manifests /etc/selvedge/intent --from /var/lib/selvedge/node --to enrolled"
    })
final class EnrollNodeCommand extends CliCommand {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @Parameters(
      arity = "0..*",
      paramLabel = "NAME",
      description =
          "Nodes to enroll (default: all nodes in the manifests that are not registered yet).")
  private List<String> names = List.of();

  @Option(
      names = "--authority",
      required = true,
      paramLabel = "DIR",
      description = "Authority directory created by 'selvedge enroll authority'.")
  private Path authority = Path.of("");

  @Option(
      names = "--manifests",
      required = true,
      paramLabel = "DIR",
      description = "Directory with the Fabric, Node and Community manifests.")
  private Path manifests = Path.of("");

  @Option(
      names = "--to",
      required = true,
      paramLabel = "DIR",
      description = "Output directory. Each node gets a subdirectory named after it.")
  private Path outputDir = Path.of("");

  @Option(
      names = "--journal",
      paramLabel = "URL",
      description =
          "Location of the authority's journal (its event database), as in the setting"
              + " selvedge.node.authority.journal (default: a file in the authority directory).")
  private @Nullable String journal;

  @Option(
      names = "--password-file",
      paramLabel = "FILE",
      defaultValue = "",
      description =
          "File with the journal's database password, as in the setting"
              + " selvedge.node.authority.password-file.")
  private String passwordFile = "";

  @Option(
      names = "--from",
      paramLabel = "DATA_DIR",
      description =
          "Data directory (data-dir) of the cloud node that runs the"
              + " authority. Required while the authority is running.")
  private @Nullable Path from;

  @Mixin private DryRunOption dryRun;

  @Override
  public Integer call() throws IOException {
    var settings = JournalSettings.parse(journal(), passwordFile, authority);
    NodeGrantWaiter issuer =
        from == null
            ? new OfflineNodeGrantIssuer(settings, HostCidrsInUse.read())
            : new OnlineNodeGrantWaiter(from, TIMEOUT);
    var enrollment = new NodeEnrollmentAdmin(new AuthorityDirectory(authority), manifests, issuer);
    var directories = directories(enrollment);
    if (directories.isEmpty()) {
      out().printf("all nodes declared in %s are already registered%n", manifests);
      return 0;
    }
    if (dryRun.isSet()) {
      enrollment.requireDeclared(enrollment.intent(), directories.keySet());
      return dryRun.report(
          out(),
          "would enroll %s in %s".formatted(String.join(", ", directories.keySet()), outputDir));
    }
    var enrolled = enrollment.enroll(directories);
    enrolled.grants().forEach(grant -> print(grant, directories));
    enrolled.problems().forEach(problem -> out().println("  ! " + problem));
    printNextSteps(enrolled.grants().getFirst());
    return 0;
  }

  private SortedMap<String, Path> directories(NodeEnrollmentAdmin enrollment) throws IOException {
    var registered = new AuthorityDirectory(authority).registrationStore();
    var selected =
        names.isEmpty()
            ? enrollment.intent().nodes().keySet().stream()
                .filter(name -> !registered.has(name) || isIncomplete(name))
                .toList()
            : names;
    var directories = new TreeMap<String, Path>();
    selected.forEach(name -> directories.put(name, outputDir.resolve(name)));
    return directories;
  }

  /**
   * Returns whether the node has an interrupted enrollment, which running the command again
   * resumes.
   */
  private boolean isIncomplete(String name) {
    return NodeEnrollmentAdmin.isIncomplete(outputDir.resolve(name));
  }

  private String journal() {
    return journal == null ? "h2" : journal;
  }

  private void print(NodeGrant grant, SortedMap<String, Path> directories) {
    out()
        .printf(
            "%s: %s, %s, %s%n",
            grant.name(),
            grant.fabricAddress(),
            TextFormatting.join(" ", grant.roles()),
            directories.get(grant.name()));
  }

  private void printNextSteps(NodeGrant first) {
    var state = authority.toAbsolutePath();
    out()
        .printf(
            """
              - move each directory to its node as /etc/selvedge/enrollment, and do not keep a copy
              - on each node, create /etc/selvedge/node.conf with the name of that node:
                  selvedge.node { name = %s, data-dir = /var/lib/selvedge/node, enrollment = /etc/selvedge/enrollment }
              - on the one cloud node that reads the manifests, also add:
                  selvedge.node.intent { folder = "%s", registrations = "%s", state = "%s" }
                  selvedge.node.authority.journal = "%s"
              - start each node and enable it at boot: selvedge node install --config /etc/selvedge/node.conf
            """,
            first.name(),
            manifests.toAbsolutePath(),
            new AuthorityDirectory(state).registrations(),
            state,
            journal == null ? "h2:" + state.resolve("journal") : journal);
  }
}
