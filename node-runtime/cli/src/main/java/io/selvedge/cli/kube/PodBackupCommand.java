// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.kube;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.cli.support.ExitCode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Base class of the commands that save and restore the files of the authority's pod. */
public abstract sealed class PodBackupCommand extends CliCommand {
  @Mixin private KubernetesOptions cluster;
  @Mixin DryRunOption dryRun;

  @Option(
      names = "--node",
      paramLabel = "NODE",
      description = "Node of the authority, if there are several.")
  private @Nullable String node;

  @Parameters(paramLabel = "FILE", description = "Tar file on this host.")
  Path file = Path.of("");

  abstract int run(AgentPodClient pods, AgentPodClient.Pod pod, OutputStream messages)
      throws IOException;

  @Override
  public final Integer call() throws IOException {
    var messages = new ByteArrayOutputStream();
    try (var client = cluster.connectOrUsePodAccount()) {
      var pods = new AgentPodClient(client);
      var pod = pods.onNode(node);
      if (!pod.runsAuthority()) {
        throw CommandException.usage(node + " does not run the authority; omit --node");
      }
      int code = run(pods, pod, messages);
      if (code != 0) {
        err().print(messages.toString(StandardCharsets.UTF_8));
        err().flush();
      }
      return code;
    }
  }

  /** Implements {@code selvedge backup}. */
  @Command(
      name = "backup",
      description = {
        "Save the keys, directory and journal of the authority's pod to a tar file.",
        "Keep the file secret. Without Kubernetes, use 'selvedge authority export'."
      },
      footer = "  selvedge backup beijing.tar")
  public static final class Backup extends PodBackupCommand {
    /** Accepts tar's exit code 1, because the authority appends to a file that stays valid. */
    private static final String SCRIPT =
        """
        cd /
        trap 'rm -f tmp/journal.jsonl.gz' EXIT
        selvedge authority export tmp/journal.jsonl.gz >&2
        tar -c --warning=no-file-changed --exclude=authority/journal \\
          tmp/journal.jsonl.gz etc/selvedge var/lib/selvedge/authority || [ $? = 1 ]
        """;

    @Override
    int run(AgentPodClient pods, AgentPodClient.Pod pod, OutputStream messages) throws IOException {

      var content = "the keys, authority and journal of %s to %s".formatted(pod.node(), file);
      if (dryRun.isSet()) {
        return dryRun.report(out(), "would save " + content);
      }
      var command = List.of("bash", "-ec", SCRIPT);
      if (AtomicPrivateFileWriter.create(file, tar -> pods.exec(pod, command, tar, messages))
          != 0) {
        messages.write(
            "selvedge: the backup failed; no file was written\n".getBytes(StandardCharsets.UTF_8));
        return ExitCode.FAILED.code();
      }
      err().print(pods.selvedge(pod, "authority", "record-backup").err());
      err().flush();
      return done(
          "saved " + content,
          "keep the file secret: it contains private keys",
          "to restore it, run: selvedge restore " + file);
    }
  }

  /** Implements {@code selvedge restore}. */
  @Command(
      name = "restore",
      description = {
        "Restore a backup to an authority's pod whose host has lost its files.",
        "Without Kubernetes, use 'selvedge authority import'."
      },
      footer = "  selvedge restore beijing.tar")
  public static final class Restore extends PodBackupCommand {
    private static final String CHECK =
        """
        cd /
        [ ! -e etc/selvedge/node.conf ] || {
          echo "selvedge: this node still has its files; nothing was restored" >&2; exit 4; }
        """;

    /**
     * Restores node.conf last, because the node starts as soon as that file exists. The script
     * ignores SIGTERM, so that a lost exec connection does not leave a partial restore.
     */
    private static final String SCRIPT =
        """
        trap '' TERM
        tar -x --transform=s,node.conf$,restored.conf,
        journal=var/lib/selvedge/authority/journal
        [ ! -d $journal ] || mv $journal $journal.$EPOCHSECONDS
        selvedge authority import --config etc/selvedge/restored.conf tmp/journal.jsonl.gz
        mv etc/selvedge/{restored,node}.conf
        """;

    @Override
    int run(AgentPodClient pods, AgentPodClient.Pod pod, OutputStream messages) throws IOException {
      if (!Files.isRegularFile(file)) {
        throw CommandException.usage(
            "%s is not a file; specify a file that 'selvedge backup' created".formatted(file));
      }

      if (dryRun.isSet()) {
        int code = pods.exec(pod, List.of("bash", "-ec", CHECK), messages, messages);
        return code != 0
            ? code
            : dryRun.report(out(), "would restore %s on %s".formatted(file, pod.node()));
      }
      try (var tar = Files.newInputStream(file)) {
        var command = List.of("bash", "-ec", CHECK + SCRIPT);
        int code = pods.exec(pod, command, tar, Files.size(file), messages, messages);
        if (code == 0) {
          CommandResultPrinter.print(
              out(),
              "restored the backup; %s starts automatically".formatted(pod.node()),
              "to check the fabric, run: selvedge doctor");
        }
        return code;
      }
    }
  }
}
