// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.setup.FirstConnectorSetup;
import io.selvedge.node.settings.NodeSettings;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Path;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code selvedge enroll connector}, which the connector pod of the Helm chart runs on
 * its first start.
 */
@Command(
    name = "connector",
    description = {
      "Enroll this host as the first connector (the cloud-side tunnel"
          + " gateway) of its Kubernetes cluster.",
      "The connector pod runs this command automatically. The command waits for the"
          + " Kubernetes Secret named 'authority', saves its content to the local disk"
          + " and then deletes the Secret."
    },
    footer = "  selvedge enroll connector cloud1")
final class EnrollConnectorCommand extends CliCommand {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  @Parameters(paramLabel = "NODE", description = "Name of this host's Kubernetes Node.")
  private String node = "";

  @Mixin private DryRunOption dryRun;

  @Override
  public Integer call() throws IOException, InterruptedException {

    if (dryRun.isSet()) {
      return dryRun.report(
          out(),
          ("would enroll this host as %s, write %s, and move the content of the Secret"
                  + " 'authority' to this host")
              .formatted(node, NodeSettings.DEFAULT_FILE));
    }
    try (var cluster = new KubeApiClient(new KubeApiConnectionConfig(null))) {
      var first =
          new FirstConnectorSetup(
              cluster,
              node,
              NodeSettings.DEFAULT_FILE,
              Path.of("/var/lib/selvedge"),
              Path.of("/var/run/secrets/selvedge/token"));
      var lastPrinted = "";
      for (var pending = first.advance(); pending != null; pending = first.advance()) {
        if (!pending.equals(lastPrinted)) {
          CommandResultPrinter.print(out(), "waiting for " + pending);
          lastPrinted = pending;
        }
        Thread.sleep(POLL_INTERVAL);
      }
    } catch (ConnectException failed) {
      throw new IOException(
          failed.getMessage()
              + "; set the Helm value cluster.apiServer to a HOST:PORT that this host reaches",
          failed);
    }
    return done(
        "this host is enrolled as %s; its configuration is in %s"
            .formatted(node, NodeSettings.DEFAULT_FILE));
  }
}
