// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.kube;

import io.selvedge.cli.support.CommandException;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * A picocli mixin with the options that select a Kubernetes cluster, as in kubectl.
 *
 * <p>A command that has this mixin runs on the workstation, and is never forwarded to a pod. This
 * class loads the Kubernetes client only in {@link #connect}.
 */
public final class KubernetesOptions {
  @Option(
      names = "--kubeconfig",
      paramLabel = "FILE",
      description = "Kubeconfig file (default: the files in KUBECONFIG, or ~/.kube/config).")
  private @Nullable Path kubeconfig;

  @Option(
      names = "--context",
      paramLabel = "NAME",
      description = "Kubeconfig context (default: the current context).")
  private @Nullable String context;

  public KubernetesOptions() {}

  public KubernetesOptions(@Nullable Path kubeconfig, @Nullable String context) {
    this.kubeconfig = kubeconfig;
    this.context = context;
  }

  /** Returns the options that select another context of the same kubeconfig files. */
  public KubernetesOptions withContext(String name) {
    return new KubernetesOptions(kubeconfig, name);
  }

  /** Returns whether the program was started as the kubectl plugin. */
  public static boolean isPlugin() {
    return "kubectl-selvedge".equals(System.getProperty("selvedge.program"));
  }

  /** Returns the words with which the user starts this program, for suggested commands. */
  public static String program() {
    return isPlugin() ? "kubectl selvedge" : "selvedge";
  }

  /** Returns whether the user selected a cluster, with an option or by using the plugin. */
  public boolean isGiven() {
    return kubeconfig != null || context != null || isPlugin();
  }

  /** Returns the kubeconfig files that exist, in order of precedence. */
  public List<Path> files() {
    return candidateFiles().stream().filter(Files::exists).toList();
  }

  List<Path> candidateFiles() {
    if (kubeconfig != null) {
      return List.of(kubeconfig);
    }
    var listed = Objects.requireNonNullElse(System.getenv("KUBECONFIG"), "");
    if (listed.isEmpty()) {
      var home = System.getenv().getOrDefault("HOME", System.getProperty("user.home"));
      return List.of(Path.of(home, ".kube", "config"));
    }
    return Stream.of(listed.split(File.pathSeparator))
        .filter(each -> !each.isEmpty())
        .map(Path::of)
        .toList();
  }

  @Nullable String context() {
    return context;
  }

  /**
   * Creates a client for the selected cluster, without sending a request.
   *
   * @throws CommandException if there is no kubeconfig, the context is unknown, or the credential
   *     plugin fails
   */
  public KubeApiClient connect() throws IOException {
    return KubeconfigLoader.connect(this);
  }

  /** Creates a client like {@link #connect}, but uses the service account inside a pod. */
  public KubeApiClient connectOrUsePodAccount() throws IOException {
    return !isGiven() && files().isEmpty() && System.getenv("KUBERNETES_SERVICE_HOST") != null
        ? new KubeApiClient(new KubeApiConnectionConfig(null))
        : connect();
  }

  /** Returns the arguments that select the same cluster for selvedge or kubectl. */
  public List<String> arguments() {
    return arguments("--context");
  }

  /** Returns the names of all contexts, or an empty list if the kubeconfig cannot be read. */
  public List<String> contextNames() {
    try {
      return KubeconfigLoader.contextNames(this);
    } catch (CommandException _) {
      return List.of();
    }
  }

  /** Returns the arguments that select the same cluster for Helm. */
  public List<String> helmArguments() {
    return arguments("--kube-context");
  }

  private List<String> arguments(String contextOption) {
    var arguments = new ArrayList<String>();
    if (kubeconfig != null) {
      arguments.addAll(List.of("--kubeconfig", kubeconfig.toString()));
    }
    if (context != null) {
      arguments.addAll(List.of(contextOption, context));
    }
    return arguments;
  }
}
