// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.disk.AtomicFile;
import io.selvedge.join.JoinClient;
import io.selvedge.join.JoinRejectedException;
import io.selvedge.join.JoinServerInfo;
import io.selvedge.join.NodeInvitation;
import io.selvedge.join.NodeInvitationJoiner;
import io.selvedge.join.ServiceAccountJoinProcedure;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.settings.ConnectorSettings;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code selvedge join}, which enrolls this host as a node using an invitation or a
 * Kubernetes token.
 */
@Command(
    name = "join",
    description = {
      "Join this host to a fabric using an invitation. The private keys are"
          + " generated locally and never leave the host.",
      "A configuration file is written next to the key directory unless it already exists.",
      "If the command is interrupted, run it again to resume."
    },
    footer = {
      "With the invitation that 'selvedge invite' printed on the cloud node:",
      "  selvedge join selvedge-join-bm9kZT1lZGdlOQ",
      "Read the invitation from standard input, to hide it from other users of this host:",
      "  selvedge join -",
      "In a pod on an edge node, with the output of 'selvedge invite --tokens':",
      "  selvedge join selvedge-join-YXNrPTE5Mg --token-file /var/run/secrets/selvedge/token"
    })
public final class JoinCommand extends CliCommand {
  private static final int TOKEN_MAX = 16 * 1024;

  @Parameters(
      paramLabel = "INVITATION",
      description =
          "Invitation printed by 'selvedge invite', or '-' to read it from standard input.")
  private String token = "";

  @Option(
      names = "--folder",
      paramLabel = "DIR",
      defaultValue = "/etc/selvedge/enrollment",
      description =
          "Directory to create for the node's keys, certificates and"
              + " initial records (default: ${DEFAULT-VALUE}).")
  private Path directory = Path.of("");

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description =
          "File with a Kubernetes service account token. The host joins as the Node that the token"
              + " is bound to, unless it has already joined as that Node.")
  private @Nullable Path tokenFile;

  @Option(
      names = "--proxy",
      paramLabel = "URL",
      description =
          "HTTP proxy through which to join and to reach the connectors. Its credentials are read"
              + " from /etc/selvedge/proxy-credentials.")
  private String proxy = "";

  @Mixin private DryRunOption dryRun;

  @Override
  public Integer call() throws IOException {
    var text = token.equals("-") ? readStdin() : token;
    var endpoint = JoinServerInfo.parse(text);
    JoinClient.useProxy(ConnectorSettings.withProxy(proxy));
    if (dryRun.isSet()) {
      if (tokenFile == null) {
        var joining = new NodeInvitationJoiner(NodeInvitation.parse(text), directory);
        if (Files.exists(directory)) {
          var _ = existingGrant(joining);
        }
      }
      return dryRun.report(
          out(),
          "would ask to join this host to fabric %s, and store its keys in %s"
              .formatted(endpoint.fabric(), directory));
    }
    try {
      if (tokenFile == null) {
        var joining = new NodeInvitationJoiner(NodeInvitation.parse(text), directory);
        finishSetup(endpoint, Files.exists(directory) ? existingGrant(joining) : joining.join());
        joining.complete();
      } else {
        finishSetup(
            endpoint, new ServiceAccountJoinProcedure(endpoint, tokenFile, directory).join());
      }
      return ExitCode.DONE.code();
    } catch (JoinRejectedException rejected) {
      throw new CommandException(ExitCode.REFUSED, rejected);
    }
  }

  private void finishSetup(JoinServerInfo endpoint, NodeGrant grant) throws IOException {
    var next = next(grant.name(), grant.roles().contains(NodeRole.CLOUD));
    var roles = TextFormatting.join(" ", grant.roles());
    CommandResultPrinter.print(
        out(),
        ("this host joined as node %s of fabric %s (roles: %s, fabric"
                + " address: %s); its keys are in %s")
            .formatted(grant.name(), endpoint.fabric(), roles, grant.fabricAddress(), directory),
        next);
  }

  /**
   * Returns the node's grant if an earlier run with the same invitation already enrolled this host,
   * but was interrupted before it finished the setup.
   *
   * @throws CommandException if the host was enrolled in another way
   */
  private NodeGrant existingGrant(NodeInvitationJoiner joining) throws IOException {
    if (joining.isJoined()) {
      return NodeIdentity.load(directory).grant();
    }
    throw CommandException.failed(
        ("this host is already enrolled, because %s exists: if the node's keys were revoked, remove"
                + " that directory and run the command again")
            .formatted(directory));
  }

  private Path config() {
    return directory.toAbsolutePath().resolveSibling("node.conf");
  }

  private List<String> next(String node, boolean cloud) throws IOException {
    var next = new ArrayList<String>();
    if (cloud) {
      next.add(
          ("a cloud node also needs the authority's key, which invitations do not include: copy"
                  + " authority.key from another cloud node to %s over a secure channel")
              .formatted(directory));
    }
    var config = config();
    var settings =
        "selvedge.node { name = %s, data-dir = /var/lib/selvedge/node, enrollment = \"%s\" }"
            .formatted(node, directory.toAbsolutePath());
    boolean needsProxy = !proxy.isEmpty() && !NodeSocketClient.runsInPod();
    if (needsProxy) {
      settings += "\nselvedge.node.connector.proxy = \"" + proxy + "\"";
    }
    if (!Files.exists(config)) {
      AtomicFile.write(config, settings + "\n");
    } else if (!isConfigFor(node, config)
        || (needsProxy && !Files.readString(config).contains(proxy))) {
      next.add(
          "%s already exists and was not changed; it must contain: %s".formatted(config, settings));
    }
    // The operator sets this variable in each pod, whose entry point starts the node agent.
    if (!NodeSocketClient.runsInPod()) {
      next.add("to start the node at each boot: selvedge node install --config " + config);
    }
    return next;
  }

  /**
   * Returns whether an existing configuration file has this node's name and enrollment directory.
   */
  private boolean isConfigFor(String node, Path config) {
    try {
      var settings = NodeSettings.load(config);
      return settings.name().equals(node)
          && settings.enrollment().toAbsolutePath().equals(directory.toAbsolutePath());
    } catch (IllegalArgumentException invalid) {
      return false;
    }
  }

  private static String readStdin() throws IOException {
    return new String(System.in.readNBytes(TOKEN_MAX), StandardCharsets.UTF_8);
  }
}
