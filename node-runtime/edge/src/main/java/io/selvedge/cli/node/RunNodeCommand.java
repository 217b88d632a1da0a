// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandFailure;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.model.Digests;
import io.selvedge.node.NodeAgent;
import io.selvedge.node.SettingsTrial;
import io.selvedge.node.install.CniDirectoryDetector;
import io.selvedge.node.settings.HelmSettings;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.process.HeapTrimmer;
import io.selvedge.process.NodeLauncher;
import io.selvedge.process.Watchdog;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** Implements {@code selvedge node}, which runs the node agent until the process is terminated. */
@Command(
    name = "node",
    subcommands = {NodeInstallCommand.class, NodeUninstallCommand.class},
    description = "Run the node agent. Established tunnels stay up when the agent stops.",
    footer = "  selvedge node --config /etc/selvedge/node.conf")
public final class RunNodeCommand extends CliCommand {
  @Option(
      names = "--config",
      paramLabel = "FILE",
      description =
          "Configuration file in HOCON format. All keys are documented in reference.conf.")
  private @Nullable Path config;

  @Option(
      names = "--print",
      description = {
        "Print the JVM command line that starts the agent, one argument per line, and exit.",
        "The launcher script and 'selvedge node install' use the same command line."
      })
  private boolean print;

  @Override
  public Integer call() throws IOException {
    var config = this.config;
    if (config == null) {
      throw new ParameterException(
          spec.commandLine(),
          "specify the node's configuration file with --config, or one of"
              + " the subcommands install and uninstall");
    }
    if (!print) {
      return run(config);
    }
    var identity = NodeIdentity.load(NodeSettings.load(config).enrollment());

    NodeLauncher.current().command(identity, config).forEach(out()::println);
    return ExitCode.DONE.code();
  }

  /**
   * Runs the node agent until it stops, and returns the exit code. Does not use picocli, whose
   * classes would stay in memory for the lifetime of the process.
   */
  public static int run(Path config) {
    // Disable jar caching to save memory: a cached jar stays open, and its manifest stays on
    // the heap.
    URLConnection.setDefaultUseCaches("jar", false);
    var started = new CompletableFuture<NodeAgent>();
    var shutdownHook = new Thread(() -> shutDown(started), "end");
    Runtime.getRuntime().addShutdownHook(shutdownHook);
    try {
      var warmedUp =
          CompletableFuture.runAsync(
              RunNodeCommand::warmUp,
              task -> Thread.ofPlatform().daemon().name("prepare").start(task));
      var trial =
          new SettingsTrial(
              NodeSettings.socketOf(config).resolveSibling(""),
              System.getProperty("selvedge.settings", HelmSettings.NONE));
      var settings = NodeSettings.load(config);
      warmedUp.join(); // Two threads that initialize logging concurrently would cause SLF4J
      // warnings.
      var node =
          NodeAgent.start(
              CniDirectoryDetector.detect(
                  settings,
                  () -> Watchdog.halt("the container runtime uses other CNI directories", null)));
      started.complete(node);
      node.setSupportBundle(
          () -> SupportBundleCommand.collect(settings, List.of(), null, new ArrayList<>()));
      Watchdog.haltOnUncaughtException();
      var watchdog = new Watchdog(node);
      var heap = new HeapTrimmer(node::publish);
      long start = System.nanoTime();
      while (!node.awaitTermination(Watchdog.CHECK_INTERVAL)) {
        watchdog.check();
        node.checkFiles();
        heap.trimIfGrown();
        if (node.followRole()) {
          Watchdog.halt("the node's role has changed", null);
        }
        if (node.needsRestart(trial, TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start))) {
          Watchdog.halt(trial.restartReason(), null);
        }
      }
      if (shutdownHook.getState() == Thread.State.NEW) {
        Watchdog.halt("the node agent's guardian actor failed", null);
      }
      return ExitCode.DONE.code();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return ExitCode.FAILED.code();
    } catch (IOException | RuntimeException failed) {
      return CommandFailure.print(
          failed, new PrintWriter(System.err, true, StandardCharsets.UTF_8));
    }
  }

  /**
   * Initializes logging, cryptography and JSON parsing, which are slow on first use, while another
   * thread reads the configuration.
   */
  private static void warmUp() {
    LoggerFactory.getILoggerFactory();
    try {
      KeyFactory.getInstance("EC");
      var _ = Digests.hmacSha256(new byte[1]);
      JSON.std.mapFrom("{\"ready\":[1]}");
    } catch (GeneralSecurityException
        | IOException ignored) { // The node agent will hit the same error and report it.
    }
  }

  /**
   * Closes the node agent if it has started. After SIGTERM and a clean shutdown, the process exits
   * with 0 instead of the JVM's 143, which Kubernetes would show as an error.
   */
  private static void shutDown(CompletableFuture<NodeAgent> started) {
    try {
      if (started.isDone()) {
        started.join().close();
      }
      // The JVM starts the shutdown on a thread with this name. Other causes of a shutdown
      // keep their exit codes.
      if (Thread.getAllStackTraces().keySet().stream()
          .anyMatch(thread -> thread.getName().equals("SIGTERM handler"))) {
        Runtime.getRuntime().halt(ExitCode.DONE.code());
      }
    } catch (IOException unclean) {
      LoggerFactory.getLogger(RunNodeCommand.class)
          .warn("failed to shut down the node agent cleanly", unclean);
    }
  }
}
