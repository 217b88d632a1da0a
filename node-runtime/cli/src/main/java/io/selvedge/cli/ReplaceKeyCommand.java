// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.authority.files.OfflineRootKey;
import io.selvedge.authority.files.RecordSigningKeyFile;
import io.selvedge.authority.recovery.AuthorityRebuilder;
import io.selvedge.cli.kube.AgentPodClient;
import io.selvedge.cli.kube.AgentPodClient.Pod;
import io.selvedge.cli.kube.KubernetesOptions;
import io.selvedge.cli.kube.ProgressPoller;
import io.selvedge.cli.node.NodeSocketClient;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ConfirmationPrompt;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.disk.AtomicFile;
import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.file.SecretFile;
import io.selvedge.intent.KubeObjects;
import io.selvedge.model.Bytes;
import io.selvedge.model.Payload.TrustBundle;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.RevocationReceiver;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.MalformedRecordException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code selvedge authority replace-key}. The workstation signs with the root key, and
 * runs a {@link Step} in each authority pod. Every step can be repeated.
 */
@Command(
    name = "replace-key",
    description = {
      "Replace the authority's key on Kubernetes, revoke the old key, and start a CA rollover.",
      "The root key stays on this host. If the command is interrupted, run it again."
    },
    footer = "  selvedge authority replace-key --root-key /media/usb/root/root.key")
final class ReplaceKeyCommand extends CliCommand {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  @Mixin private KubernetesOptions cluster;
  @Mixin private ConfirmationPrompt prompt;
  @Mixin private DryRunOption dryRun;

  @Option(
      names = "--root-key",
      required = true,
      paramLabel = "FILE",
      description = "File with the offline root's private key.")
  private Path rootKey = Path.of("");

  private interface Attempt {
    void run() throws IOException;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var signer = RecordSigningKeyFile.read(rootKey);
    try (var client = cluster.connect()) {
      var pods = new AgentPodClient(client);
      var fabric = pods.fabric();
      var nodes = KubeObjects.authorityNodes(fabric);
      var before = new ArrayList<Pod>();
      var bundles = new ArrayList<SignedRecord>();
      boolean resumes = false;
      for (var node : nodes) {
        before.add(pods.onNode(node));
        var state = step(pods, before.getLast(), "show", "").strip().split(" ", -1);
        bundles.add(parse(state[0]));
        resumes |= Boolean.parseBoolean(state[1]);
      }
      var current = Collections.max(bundles, Comparator.comparing(SignedRecord::version));
      if (!current.writer().equals(signer.key())
          || !new RecordVerifier().test(current)
          || !(current.decodePayload() instanceof TrustBundle listed)) {
        throw CommandException.usage(
            "%s is not the root key of this fabric; specify the private key of %.8s"
                .formatted(rootKey, current.writer()));
      }
      var root = new OfflineRootKey(signer, current.subject().cluster());
      long number = current.version().sequence() + (resumes ? 0 : 1);
      var next = root.authorityKey(fabric.at("/metadata/uid").asText(), number);
      var keys = new TreeSet<>(listed.authorities());
      // The Fabric was created again, or a host has stale files. One number must have one content.
      if (resumes && !keys.contains(next.recordKey())) {
        next = root.authorityKey(fabric.at("/metadata/uid").asText(), ++number);
      }
      var action =
          "%s the authority's key on %s"
              .formatted(resumes ? "finish replacing" : "replace", String.join(", ", nodes));
      if (dryRun.isSet()) {
        return dryRun.report(out(), "would " + action);
      }
      prompt.confirm(action);

      keys.add(next.recordKey());
      var bundle = root.trust(number, List.copyOf(keys)).bytes().hex();
      for (var pod : before) {
        step(pods, pod, "install", bundle + " " + next.toPem());
      }
      // Pods with different keys reject each other's messages, so all restart together.
      for (var pod : before) {
        client.delete(AgentPodClient.PATH + "/" + pod.name());
      }
      keys.remove(next.recordKey());
      var revocations =
          TextFormatting.join(" ", keys, key -> root.revokeCompromised(key).bytes().hex());
      retry(
          "step 1/2: restarting the authority, which signs all records with the new key",
          () -> {
            var active = pods.authority();
            if (before.stream().anyMatch(old -> old.name().equals(active.name()))) {
              throw CommandException.failed("the pod " + active.name() + " has not stopped");
            }
            step(pods, active, "revoke", revocations);
          });
      retry(
          "step 2/2: storing the revocation of the old key",
          () -> {
            for (var node : nodes) {
              step(pods, pods.onNode(node), "finish", revocations);
            }
          });
      return done(
          "replaced the authority's key with %.8s, and revoked the old key"
              .formatted(next.recordKey()),
          "earlier backups, invitations and prepared revocations are invalid; run: selvedge backup"
              + " FILE",
          "to follow the replacement of the CA, run: selvedge authority rollover");
    }
  }

  private void retry(String title, Attempt attempt) throws InterruptedException {
    out().println(title);
    out().flush();
    var poller = new ProgressPoller(Duration.ofSeconds(3), TIMEOUT);
    while (true) {
      try {
        attempt.run();
        return;
      } catch (CommandException | IOException failed) {
        if (!poller.pause()) {
          throw CommandException.failed(
              "timed out: %s; run 'selvedge doctor', and then this command again"
                  .formatted(failed.getMessage()));
        }
      }
    }
  }

  private static String step(AgentPodClient pods, Pod pod, String step, String input)
      throws IOException {
    if (!pod.runsAuthority()) {
      throw CommandException.failed(
          pod.node() + " does not run the authority yet; wait for 'selvedge rollout'");
    }
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    var in = new ByteArrayInputStream(input.getBytes(UTF_8));
    var command = List.of("selvedge", "authority", "key-step", step);
    if (pods.exec(pod, command, in, in.available(), out, err) != 0) {
      throw CommandException.failed("on %s: %s".formatted(pod.node(), err.toString(UTF_8).strip()));
    }
    return out.toString(UTF_8);
  }

  private static SignedRecord parse(String hex) throws IOException {
    try {
      return SignedRecord.parse(Bytes.ofHex(hex));
    } catch (MalformedRecordException malformed) {
      throw new IOException(malformed.getMessage(), malformed);
    }
  }

  /** The part that runs in an authority pod. It reads records and the key from its input. */
  @Command(
      name = "key-step",
      hidden = true,
      description = "Run a step of replace-key in a pod.",
      footer = "  selvedge authority key-step show")
  static final class Step extends CliCommand {
    /** Nodes defer the revocation until they have the new grants, but not for Services. */
    private static final Duration GOSSIP_TIME = Duration.ofSeconds(15);

    @Mixin private AuthorityOptions options;

    @Parameters(paramLabel = "STEP", description = "One of show, install, revoke and finish.")
    private String step = "";

    @Override
    public Integer call() throws IOException, InterruptedException {
      var location = options.location();
      var records = AuthorityRebuilder.read(location);
      var previous = location.key().resolveSibling(AuthorityDirectories.PREVIOUS_KEY);
      if (step.equals("show")) {
        return done(records.trust().bytes().hex() + " " + Files.exists(previous));
      }
      var input = new String(System.in.readAllBytes(), UTF_8);
      if (step.equals("install")) {
        var parts = input.split(" ", 2);
        records.saveTrust(parse(parts[0]));
        var key = SecretFile.text(location.key());
        if (!key.equals(parts[1].strip())) {
          AtomicFile.writeSecret(previous, key);
          AtomicFile.writeSecret(location.key(), parts[1]);
        }
        return 0;
      }
      var revocations = new ArrayList<SignedRecord>();
      for (var hex : input.split(" ", -1)) {
        revocations.add(parse(hex));
      }
      // The other nodes' grants are not checked, because a thief could add one to cause a delay.
      if (records.with(revocations).view().grant(options.identity().subject()) == null) {
        throw CommandException.failed("the new key has not signed this node's grant");
      }
      if (step.equals("revoke")) {
        revoke(new AuthorityDirectory(previous.resolveSibling("")), records.trust(), revocations);
      } else {
        records.saveRetirement(revocations);
        AtomicFile.delete(previous);
      }
      return 0;
    }

    private static void revoke(
        AuthorityDirectory authority, SignedRecord bundle, List<SignedRecord> revocations)
        throws IOException, InterruptedException {
      var socket = NodeSettings.socketOf(NodeSettings.DEFAULT_FILE);
      if (NodeSocketClient.line(socket, "GET /v1/status").get("desired") == null) {
        throw CommandException.failed("the new key has not signed all records");
      }
      Thread.sleep(GOSSIP_TIME);
      authority.renewSecrets(bundle);
      for (var revocation : revocations) {
        var _ = NodeSocketClient.line(socket, RevocationReceiver.request(revocation));
      }
    }
  }
}
