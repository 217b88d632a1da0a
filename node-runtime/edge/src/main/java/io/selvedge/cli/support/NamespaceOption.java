// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A picocli mixin with the {@code --namespace} option of commands that take namespaced names. */
public final class NamespaceOption {
  @Option(
      names = {"-n", "--namespace"},
      paramLabel = "NAMESPACE",
      description = "Namespace of the pods, Services or policies that are given by name.")
  private @Nullable String namespace;

  /** Returns the selected namespace, or null if there is none. */
  public @Nullable String name() {
    return namespace;
  }

  /**
   * Adds the selected namespace to a name, also after the prefix {@code pod/} or {@code svc/}. IP
   * addresses and names that already have a namespace are returned unchanged.
   */
  public String qualify(String name) {
    if (namespace == null || name.contains(":") || name.matches("[\\d.]+")) {
      return name;
    }
    var parts = name.split("/", -1);
    if (parts.length == 2 && parts[0].matches("po|pods?|svc|services?")) {
      return "%s/%s/%s".formatted(parts[0], namespace, parts[1]);
    }
    return parts.length == 1 ? namespace + "/" + name : name;
  }
}
