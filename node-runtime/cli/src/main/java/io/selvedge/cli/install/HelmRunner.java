// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import com.fasterxml.jackson.databind.JsonNode;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs Helm for the release {@code selvedge}. Values pass through files in a private temporary
 * directory, never through the command line. Helm is stopped when this JVM is interrupted.
 */
final class HelmRunner implements AutoCloseable {
  private final String program;
  private final List<String> clusterArguments;
  private final TimeoutOption timeout;
  private final Path directory = Files.createTempDirectory("selvedge-install");
  private final Thread cleanup = new Thread(this::cleanUp);
  private volatile @Nullable Process running;

  HelmRunner(String program, List<String> clusterArguments, TimeoutOption timeout)
      throws IOException {
    this.timeout = timeout;
    this.program = program;
    this.clusterArguments = clusterArguments;
    Runtime.getRuntime().addShutdownHook(cleanup);
  }

  /** Returns Helm's version, or an empty string if Helm cannot be run. */
  String version() throws InterruptedException {
    try {
      return run(List.of("version", "--template={{.Version}}")).strip();
    } catch (IOException | CommandException _) {
      return "";
    }
  }

  /** Returns a process on this host that may be changing the release, in any cluster. */
  static Optional<ProcessHandle> findDeployingProcess() {
    return ProcessHandle.allProcesses()
        .filter(process -> {
          var info = process.info();
          return isDeploying(
              info.command().orElse(""), info.arguments().map(List::of).orElse(List.of()));
        })
        .findFirst();
  }

  static boolean isDeploying(String program, List<String> arguments) {
    return program.startsWith("helm", program.lastIndexOf('/') + 1)
        && arguments.contains("selvedge")
        && arguments.stream().anyMatch(List.of("install", "upgrade", "rollback")::contains);
  }

  /**
   * Merges values files and {@code --set} expressions into a base. Helm itself evaluates them, in a
   * chart that only prints its values, so that the syntax is exactly Helm's.
   */
  JsonNode evaluate(JsonNode base, List<Path> files, List<String> expressions)
      throws IOException, InterruptedException {
    var chart = Files.createTempDirectory(directory, "values");
    Files.writeString(
        chart.resolve("Chart.yaml"), "{ apiVersion: v2, name: values, version: 1.0.0 }");
    Files.writeString(chart.resolve("values.yaml"), base.isObject() ? base.toString() : "{}");
    Files.writeString(
        Files.createDirectory(chart.resolve("templates")).resolve("values.yaml"),
        "values: {{ toJson .Values }}");
    var arguments = new ArrayList<>(List.of("template", chart.toString()));
    for (var file : files) {
      // Helm cannot open this process's standard input or the pipes of a shell.
      var copy = Files.createTempFile(directory, file.getFileName() + "-", ".yaml");
      Files.write(
          copy, file.toString().equals("-") ? System.in.readAllBytes() : Files.readAllBytes(file));
      arguments.add("--values=" + copy);
    }
    expressions.forEach(each -> arguments.add("--set=" + each));
    return ChartValues.parse(run(arguments)).path("values");
  }

  /**
   * Validates values against the chart without a request to the cluster, and returns the manifests.
   */
  String validate(PackagedChart chart, JsonNode values, String kubernetesVersion)
      throws IOException, InterruptedException {
    var arguments = new ArrayList<>(List.of("template", "--kube-version=" + kubernetesVersion));
    // Only the deployment can check that the cluster has these CRDs.
    arguments.add("--api-versions=monitoring.coreos.com/v1/PodMonitor");
    arguments.add("--api-versions=monitoring.coreos.com/v1/PrometheusRule");
    arguments.addAll(releaseArguments(chart, values));
    return run(arguments);
  }

  /** Installs or upgrades the release, and calls {@code progress} about once per second. */
  void deploy(PackagedChart chart, JsonNode values, Runnable progress)
      throws IOException, InterruptedException {
    var arguments =
        new ArrayList<>(List.of("upgrade", "--install", "--reset-values", "--skip-crds"));
    arguments.addAll(releaseArguments(chart, values));
    runInCluster(arguments, progress);
  }

  void rollBack(int revision, Runnable progress) throws IOException, InterruptedException {
    runInCluster(
        new ArrayList<>(List.of("rollback", "selvedge", "" + revision, "--namespace=selvedge")),
        progress);
  }

  void uninstall(boolean runHooks, Runnable progress) throws IOException, InterruptedException {
    runInCluster(
        new ArrayList<>(
            List.of("uninstall", "selvedge", "--namespace=selvedge", "--no-hooks=" + !runHooks)),
        progress);
  }

  private List<String> releaseArguments(PackagedChart chart, JsonNode values) throws IOException {
    var extracted = directory.resolve("chart");
    if (Files.notExists(extracted)) {
      chart.extractTo(extracted);
    }
    var file = Files.writeString(directory.resolve("values.json"), values.toString());
    return List.of("selvedge", extracted.toString(), "--namespace=selvedge", "--values=" + file);
  }

  private void runInCluster(List<String> arguments, Runnable progress)
      throws IOException, InterruptedException {
    arguments.addAll(clusterArguments);
    arguments.add("--timeout=%ds".formatted(Math.max(1, timeout.remaining().toSeconds())));
    run(arguments, progress);
  }

  private String run(List<String> arguments) throws IOException, InterruptedException {
    return run(arguments, () -> {});
  }

  private String run(List<String> arguments, Runnable progress)
      throws IOException, InterruptedException {
    var command = new ArrayList<>(List.of(program));
    command.addAll(arguments);
    var out = directory.resolve("out");
    var err = directory.resolve("err");
    var builder =
        new ProcessBuilder(command).redirectOutput(out.toFile()).redirectError(err.toFile());
    // These variables could make Helm use another cluster or another store than this command.
    builder
        .environment()
        .keySet()
        .removeIf(name -> name.startsWith("HELM_KUBE") || name.equals("HELM_DRIVER"));
    Process process;
    try {
      process = builder.start();
    } catch (IOException missing) {
      throw new CommandException(
          ExitCode.FAILED,
          "cannot run '%s': install Helm on the PATH, or pass --helm FILE".formatted(program),
          missing);
    }
    running = process;
    process.getOutputStream().close();
    while (!process.waitFor(1, TimeUnit.SECONDS)) {
      progress.run();
    }
    if (process.exitValue() != 0) {
      var message =
          Files.readString(err)
              .replaceAll("(?m)^(Use --debug flag|level=WARN).*", "")
              .replaceFirst("(?m)^Error: ", "")
              .strip();
      throw CommandException.failed(
          "'helm %s' failed: %s"
              .formatted(
                  arguments.getFirst(),
                  message.isEmpty()
                      ? "exit code %d; run the same command again to continue"
                          .formatted(process.exitValue())
                      : message));
    }
    return Files.readString(out);
  }

  private void cleanUp() {
    var process = running;
    if (process != null) {
      process.destroy();
    }
    try (var files = Files.walk(directory)) {
      for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    } catch (IOException | UncheckedIOException _) {
      // Only this user can read the remaining files.
    }
  }

  @Override
  public void close() {
    cleanUp();
    try {
      Runtime.getRuntime().removeShutdownHook(cleanup);
    } catch (IllegalStateException _) {
      // The JVM is already shutting down.
    }
  }
}
