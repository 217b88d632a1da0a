// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.actors.publication.OfflineRevocationSigner;
import io.selvedge.cli.kube.AtomicPrivateFileWriter;
import io.selvedge.cli.node.LocalRevokeCommand;
import io.selvedge.cli.node.NodeSocketClient;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.ConfirmationPrompt;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import io.selvedge.enrollment.NodeInventory;
import io.selvedge.model.Bytes;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.node.RevocationReceiver;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.RecordCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code selvedge revoke}, which permanently revokes the keys of a node. */
@Command(
    name = "revoke",
    description = {
      "Permanently revoke the keys of a node across the whole fabric.",
      "Other nodes close their tunnels to the revoked node and reject its records as soon as they"
          + " receive the revocation. Its name and addresses stay reserved for a replacement host."
    },
    footer = {
      "Run this on the cloud node that reads the manifests, with a node name or a key prefix:",
      "  selvedge revoke edge9",
      "  selvedge revoke 3f0a91c2 --yes",
      "To sign a revocation now, and use it later on any node without the cloud:",
      "  selvedge revoke edge9 --prepare edge9.revocation",
      "  selvedge revoke --from edge9.revocation"
    })
final class RevokeCommand extends CliCommand {
  @Mixin private CloudNodeOptions node;

  @Mixin private ConfirmationPrompt prompt;

  @Parameters(
      arity = "0..1",
      paramLabel = "NODE|KEY",
      description =
          "Node name, or at least the first eight hex digits of a key as"
              + " shown by 'selvedge get enrollments'.")
  private String nameOrKey = "";

  @Option(
      names = "--prepare",
      paramLabel = "FILE",
      description =
          "Write a signed revocation of the node's current keys to a new file, and revoke nothing"
              + " yet.")
  private @Nullable Path prepare;

  @Option(names = "--from", paramLabel = "FILE", description = LocalRevokeCommand.FROM_HELP)
  private @Nullable Path from;

  @Mixin private DryRunOption dryRun;

  @Override
  public Integer call() throws IOException, InterruptedException {
    requireOneTarget();
    if (from != null) {
      return LocalRevokeCommand.apply(from, node.socket(), prompt, dryRun, out());
    }
    var enrollment = node.enrollment();
    var grants = grantsOf(nameOrKey);
    var target = findNode(enrollment, grants);
    var name = target.name();
    var known = name.equals(nameOrKey) ? grants : grantsOf(name);
    if (name.equals(node.settings().name())) {
      throw CommandException.usage(
          ("cannot revoke %s: it is this host, which runs the authority."
                  + " First restore a backup of the authority on a replacement host"
                  + " (see docs/how-to/back-up-and-restore.md), then run this command there")
              .formatted(name));
    }
    if (prepare != null) {
      return prepare(prepare, enrollment, known, name);
    }
    if (dryRun.isSet()) {
      return dryRun.report(out(), "would permanently revoke the keys and invitations of " + name);
    }
    prompt.confirm("permanently revoke the keys of " + name);
    var key = enrollment.revoke(name, revoked -> publishNow(enrollment, known, name, revoked));
    if (key == null) {
      return done(
          "%s has no valid keys to revoke; any pending invitation was canceled".formatted(name),
          "to let a host join under this name, run: selvedge invite " + name);
    }
    return done(
        "revoked key %.8s of %s; each node disconnects from %s when it receives the revocation"
            .formatted(key, name, name),
        nextSteps(target));
  }

  /** Asks for confirmation on the workstation, before the command is forwarded to a pod. */
  void confirmIn(String cluster) {
    requireOneTarget();
    if (prepare == null) {
      prompt.confirm(
          "permanently revoke the keys of %s in %s"
              .formatted(from == null ? nameOrKey : "the node in " + from, cluster));
    }
  }

  private void requireOneTarget() {
    if (from == null ? nameOrKey.isEmpty() : !nameOrKey.isEmpty() || prepare != null) {
      throw CommandException.usage(
          "specify either NODE|KEY, optionally with --prepare FILE, or only --from FILE");
    }
  }

  private int prepare(
      Path file,
      NodeEnrollmentAdmin enrollment,
      Map<RecordSubjectId, NodeGrant> grants,
      String name)
      throws IOException {
    var keys = enrollment.authority().registrationStore().of(name).validKeys();
    var revocation = keys == null ? null : sign(enrollment, grants, name, keys.recordKey());
    if (revocation == null) {
      throw CommandException.notFound(
          "%s has no valid keys; let it join, and then prepare its revocation".formatted(name));
    }

    if (dryRun.isSet()) {
      return dryRun.report(out(), "would write a revocation of %s to %s".formatted(name, file));
    }
    int code =
        AtomicPrivateFileWriter.create(
            file,
            content -> {
              content.write(LocalRevokeCommand.content(revocation));
              return ExitCode.DONE.code();
            });
    CommandResultPrinter.print(
        out(),
        "prepared a revocation of %s in %s; the node is not revoked yet".formatted(name, file),
        "keep the file private, because root on any node can use it to revoke " + name,
        "to use it, run on another node: selvedge revoke --from " + file);
    return code;
  }

  /** Returns the revocation of a key, or null if the key has no grant. */
  private @Nullable SignedRecord sign(
      NodeEnrollmentAdmin enrollment,
      Map<RecordSubjectId, NodeGrant> grants,
      String name,
      RecordPublicKey key)
      throws IOException {
    // The agent may not have applied a new grant yet.
    boolean isCurrent = grants.values().stream().anyMatch(each -> each.recordKey().equals(key));
    for (var grant : (isCurrent ? grants : storedGrantsOf(name)).entrySet()) {
      if (grant.getValue().recordKey().equals(key)) {
        return OfflineRevocationSigner.sign(
            enrollment.authority().signer(), grant.getKey(), grant.getValue());
      }
    }
    return null;
  }

  /**
   * Passes a revocation to the local node, because the authority may be starting, or busy for
   * minutes.
   */
  private void publishNow(
      NodeEnrollmentAdmin enrollment,
      Map<RecordSubjectId, NodeGrant> grants,
      String name,
      RecordPublicKey key) {
    try {
      var revocation = sign(enrollment, grants, name, key);
      if (revocation != null) {
        var _ =
            NodeSocketClient.line(node.settings().socket(), RevocationReceiver.request(revocation));
      }
    } catch (IOException | CommandException failed) {
      err().println("warning: the revocation must wait for the authority: " + failed.getMessage());
    }
  }

  /** Asks the agent first, because reading the records of a large fabric takes seconds. */
  private Map<RecordSubjectId, NodeGrant> grantsOf(String name) throws IOException {
    try {
      var reply =
          NodeSocketClient.line(node.settings().socket(), RevocationReceiver.grantRequest(name));
      if (reply.get("subject") instanceof String subject
          && RecordCodec.payload(RecordType.NODE_GRANT, Bytes.ofHex("" + reply.get("grant")))
              instanceof NodeGrant grant) {
        return Map.of(RecordSubjectId.parse(subject), grant);
      }
    } catch (IOException | CommandException | MalformedRecordException notRunning) {
      // A node can be revoked while the agent is stopped.
    }
    return storedGrantsOf(name);
  }

  private Map<RecordSubjectId, NodeGrant> storedGrantsOf(String name) throws IOException {
    var grants = new HashMap<RecordSubjectId, NodeGrant>();
    for (var record : node.runningAuthority().storedRecords()) {
      if (record.type().equals(RecordType.NODE_GRANT)
          && record.decodePayload() instanceof NodeGrant grant
          && grant.name().equals(name)) {
        grants.put(record.subject(), grant);
      }
    }
    return grants;
  }

  private record Target(String name, Set<NodeRole> roles) {}

  /**
   * Searches the grants first, because reading the manifests of a large fabric takes many seconds.
   */
  private Target findNode(NodeEnrollmentAdmin enrollment, Map<RecordSubjectId, NodeGrant> grants)
      throws IOException {
    if (!grants.isEmpty()) {
      return new Target(nameOrKey, grants.values().iterator().next().roles());
    }
    var records = node.runningAuthority().storedRecords();
    var nodes = NodeInventory.read(enrollment, records, Instant.now()).nodes();
    var hex = nameOrKey.toLowerCase(Locale.ROOT);
    return nodes.stream()
        .filter(each -> each.name().equals(nameOrKey))
        .findFirst()
        .or(() -> nodes.stream().filter(each -> each.hasKeyPrefix(hex)).findFirst())
        .map(each -> new Target(each.name(), each.roles()))
        .orElseThrow(() ->
            CommandException.notFound(
                ("no node has the name or key prefix '%s'; run"
                        + " 'selvedge get enrollments' to list the nodes")
                    .formatted(nameOrKey)));
  }

  private static List<String> nextSteps(Target node) {
    var nextSteps = new ArrayList<String>();
    if (node.roles().contains(NodeRole.CLOUD)) {
      nextSteps.add(
          "the revoked node also had the authority's key; if that key may be compromised, replace"
              + " the authority (see docs/how-to/back-up-and-restore.md)");
    }
    if (node.roles().contains(NodeRole.CONNECTOR)) {
      nextSteps.add(
          "the revoked node was a connector; edges without another connector cannot reach the cloud"
              + " and receive the revocation only from neighboring nodes");
    }
    nextSteps.add("to see which nodes have not received the revocation yet, run: selvedge doctor");
    nextSteps.add(
        "to let this host or another join as %s with new keys, run: selvedge invite %s"
            .formatted(node.name(), node.name()));
    nextSteps.add(
        "to remove the node completely, remove it from its Communities, and then delete its Node");
    return nextSteps;
  }
}
