// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.kube;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.intent.KubeObjects;
import io.selvedge.intent.manifest.NodeManifestParser;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.model.TextFormatting;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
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

/** Base class of the commands that save and restore the files of the authority's pod. */
public abstract sealed class PodBackupCommand extends CliCommand {
  @Mixin private KubernetesOptions cluster;
  @Mixin DryRunOption dryRun;

  @Option(
      names = "--node",
      paramLabel = "NODE",
      description = "Node of the authority (default: the active node, or the first for a restore).")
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
      // No node is active before a restore, which starts on the first one.
      var pod =
          node == null && this instanceof Restore
              ? pods.authorityOn(KubeObjects.authorityNodes(pods.fabric()).getFirst())
              : pods.onNode(node);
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
        tar -c --warning=no-file-changed --exclude=authority/{journal,.database} \\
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
        "Restore a backup to the authority's pod, after its files or its database were lost. The"
            + " pod's Node may have another name than the Node in the backup.",
        "Without Kubernetes, use 'selvedge authority import'."
      },
      footer = "  selvedge restore beijing.tar")
  public static final class Restore extends PodBackupCommand {
    private static final String CHECK =
        """
        cd /
        refuse() { echo "selvedge: $1; nothing was restored" >&2; exit 4; }
        authority=var/lib/selvedge/authority own= journal=lost
        if [ -n "${SELVEDGE_DATABASE-}" ]; then
          selvedge authority check-database >&2
          # No fabric has this name, so only an empty database passes.
          selvedge authority check-database --fabric . &>/dev/null || journal=intact
        fi
        if [ -e etc/selvedge/node.conf -a -e $authority/authority.key ]; then
          [ -n "${SELVEDGE_DATABASE-}" -a -e $authority/.database/node ] || refuse "this node still has its files"
          [ $journal = lost ] || refuse "this node still has its files, and the database is not empty"
          own=yes
        fi
        """;

    /**
     * Prepares the files in a staging directory, so that a failure changes nothing. The node takes
     * over the keys and the fabric address of the node in the backup, which is why all other nodes
     * accept its tunnels. node.conf is restored last, because the node starts as soon as that file
     * exists. The script ignores SIGTERM, so that a lost exec connection does not leave a partial
     * restore.
     */
    private static final String SCRIPT =
        """
        node=$1 uid=$2 nodes=$3 revoked=$4 stage=var/lib/selvedge/.restore
        config=$stage/etc/selvedge/node.conf
        trap '' TERM
        trap 'rm -rf $stage' EXIT
        rm -rf $stage && mkdir -p var/lib/selvedge etc/selvedge && mkdir -m 700 $stage
        tar -x -C $stage --exclude=authority/.database
        [ -z "$own" ] || { rm -r $stage/etc/selvedge && tar -c etc/selvedge | tar -x -C $stage; }
        settings=$(<$config)
        [[ $settings =~ name\\ =\\ \\"([^\\"]+) ]] || refuse "the backup's node.conf has no name"
        previous=${BASH_REMATCH[1]}
        [[ $previous = "$node" || ,$nodes, != *,"$previous",* ]] ||
          refuse "the backup has the keys of $previous, whose Node still exists; shut down its host and delete the Node, or add --node $previous"
        [ $journal = lost -o "$previous" = "$node" ] ||
          refuse "the database is not empty, so this backup needs a Node named $previous; or use an empty database"
        settings=${settings/"${BASH_REMATCH[0]}"/name = \\"$node}
        echo "$settings" >$config
        settings=${settings//etc\\/selvedge/$stage/etc/selvedge}
        echo "${settings//$authority/$stage/$authority}" >$stage/node.conf
        [ $journal = intact ] || selvedge authority import --config $stage/node.conf \\
          --node-uid "$uid" --revoked "$revoked" $stage/tmp/journal.jsonl.gz
        [ ! -d $authority/journal ] || mv $authority/journal $stage/$authority/journal.$EPOCHSECONDS
        rm -rf etc/selvedge/{node.conf,enrollment} $authority
        [ -n "$own" ] || rm -rf var/lib/selvedge/node/outbox
        mv $stage/$authority $authority
        mv $config $stage/etc/selvedge/restored.conf
        tar -c -C $stage etc/selvedge | tar -x
        sync -f etc/selvedge $authority
        mv etc/selvedge/{restored,node}.conf
        # The IKE daemons of this host's previous role use other ports.
        [ -n "$own" ] || for file in var/lib/selvedge/node/*/charon.pid; do
          [ -e $file ] && pid=$(<$file) && [[ $(cat /proc/$pid/comm) = charon* ]] && kill $pid || true
        done 2>/dev/null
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
        var command = new ArrayList<>(List.of("bash", "-ec", CHECK + SCRIPT, "restore"));
        command.addAll(arguments(pods.client, pod.node()));
        int code = pods.exec(pod, command, tar, Files.size(file), messages, messages);
        if (code == 0) {
          for (var each : pods.cloudPods()) { // Their agents may still use the previous state.
            pods.client.delete(each.path());
          }
          CommandResultPrinter.print(
              out(),
              "restored the backup; %s starts automatically".formatted(pod.node()),
              "to wait for the fabric, run: selvedge status --wait");
        }
        return code;
      }
    }

    /** Returns the node's name and UID, the cloud Nodes, and the revoked nodes. */
    private static List<String> arguments(KubeApiClient client, String node) throws IOException {
      var revoked = client.get("/api/v1/namespaces/selvedge/configmaps/revoked");
      var cloud = client.list("/api/v1/nodes?labelSelector=!" + NodeManifestParser.EDGE);
      return List.of(
          node,
          client.get("/api/v1/nodes/" + node).at("/metadata/uid").asText(),
          TextFormatting.join(",", cloud, KubeObjects::name),
          revoked.at("/data/nodes").asText());
    }
  }
}
