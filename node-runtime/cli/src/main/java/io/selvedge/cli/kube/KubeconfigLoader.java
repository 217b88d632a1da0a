// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.kube;

import io.fabric8.kubernetes.api.model.NamedContext;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.internal.KubeConfigUtils;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Creates a Kubernetes client from a user's kubeconfig files, which it merges as kubectl does. */
final class KubeconfigLoader {
  /**
   * The timeout for a connection, including the first TLS handshake of this JVM. It is longer than
   * the timeout of a node, because a command does not retry.
   */
  private static final int CONNECT_TIMEOUT_MILLIS = 15_000;

  private KubeconfigLoader() {}

  static KubeApiClient connect(KubernetesOptions options) throws IOException {
    var files = parse(options);
    var context = selectContext(files, options.context());
    var name = context.getName();
    var cluster =
        files.stream()
            .flatMap(file -> file.getClusters().stream())
            .filter(each -> each.getName().equals(context.getContext().getCluster()))
            .findFirst()
            .filter(each -> each.getCluster() != null)
            .filter(each -> each.getCluster().getServer() != null)
            .orElseThrow(() ->
                CommandException.usage(
                    "the kubeconfig has no server for the context %s; check it with 'kubectl config view'"
                        .formatted(name)))
            .getCluster();
    CredentialPlugin plugin = null;
    for (int i = files.size() - 1; i >= 0; i--) {
      for (var user : files.get(i).getUsers()) {
        if (user.getName().equals(context.getContext().getUser()) && user.getUser() != null) {
          var exec = user.getUser().getExec();
          plugin =
              exec == null ? null : new CredentialPlugin(exec, options.files().get(i), cluster);
          user.getUser().setExec(null);
        }
      }
    }
    var config = Config.empty();
    KubeConfigUtils.merge(
        config, name, files.toArray(io.fabric8.kubernetes.api.model.Config[]::new));
    if (plugin != null) {
      plugin.authenticate(config);
    }
    var limited = KubeApiConnectionConfig.withLimits(config);
    limited.setConnectionTimeout(CONNECT_TIMEOUT_MILLIS);
    return new KubeApiClient(limited, "the context %s (%s)".formatted(name, cluster.getServer()));
  }

  /** Returns the names of all contexts, sorted. */
  static List<String> contextNames(KubernetesOptions options) {
    return names(parse(options));
  }

  private static List<String> names(List<io.fabric8.kubernetes.api.model.Config> files) {
    return files.stream()
        .flatMap(file -> file.getContexts().stream())
        .map(NamedContext::getName)
        .distinct()
        .sorted()
        .toList();
  }

  private static List<io.fabric8.kubernetes.api.model.Config> parse(KubernetesOptions options) {
    if (options.files().isEmpty()) {
      throw CommandException.usage(
          "cannot find a kubeconfig: %s does not exist; use --kubeconfig FILE or set KUBECONFIG"
              .formatted(
                  options.candidateFiles().stream()
                      .map(Path::toString)
                      .collect(Collectors.joining(File.pathSeparator))));
    }
    return options.files().stream().map(KubeconfigLoader::parse).toList();
  }

  private static io.fabric8.kubernetes.api.model.Config parse(Path file) {
    if (!Files.isReadable(file) || Files.isDirectory(file)) {
      throw CommandException.refused(
          "cannot read the kubeconfig %s; check that it is a file that you may read"
              .formatted(file));
    }
    try {
      return file.toFile().length() == 0 && Files.isRegularFile(file)
          ? new io.fabric8.kubernetes.api.model.Config()
          : Objects.requireNonNull(KubeConfigUtils.parseConfig(file.toAbsolutePath().toFile()));
    } catch (RuntimeException invalid) {
      // The parser's message is omitted, because it may quote a line with credentials.
      throw new CommandException(
          ExitCode.USAGE,
          "%s is not a valid kubeconfig; check it with 'kubectl config view'".formatted(file),
          invalid);
    }
  }

  private static NamedContext selectContext(
      List<io.fabric8.kubernetes.api.model.Config> files, @Nullable String requested) {
    var name =
        Stream.concat(
                Stream.ofNullable(requested), files.stream().map(file -> file.getCurrentContext()))
            .filter(each -> each != null && !each.isEmpty())
            .findFirst();
    var problem =
        name.map(each -> "the kubeconfig has no context named " + each)
            .orElse("the kubeconfig has no current context");
    var fix =
        names(files).isEmpty()
            ? "select another file with --kubeconfig"
            : "use --context with one of: " + String.join(", ", names(files));
    return files.stream()
        .flatMap(file -> file.getContexts().stream())
        .filter(each -> each.getName().equals(name.orElse("")) && each.getContext() != null)
        .findFirst()
        .orElseThrow(() -> CommandException.usage(problem + "; " + fix));
  }
}
