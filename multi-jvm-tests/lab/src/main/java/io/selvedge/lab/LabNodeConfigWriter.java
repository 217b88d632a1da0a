// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.lab.cni.CniChain;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/** Generates the configuration file and the directories that a lab node needs to start. */
final class LabNodeConfigWriter {
  private LabNodeConfigWriter() {}

  /** The source from which a lab node reads the intent (the desired state of the fabric). */
  enum IntentMode {
    NONE,
    DIRECTORY,
    KUBERNETES,
    /**
     * The intent comes from Kubernetes, and the operator deploys the nodes as pods on fake
     * kubelets.
     */
    OPERATOR,
    /**
     * The intent comes from Kubernetes, and the operator deploys the nodes as pods on real
     * kubelets.
     */
    KUBELETS;

    boolean isKubernetes() {
      return this != NONE && this != DIRECTORY;
    }
  }

  static void write(LabPaths paths, String node, IntentMode source) {
    try {
      Files.createDirectories(paths.data(node));
      Files.createDirectories(paths.conflists(node));
      Files.createDirectories(paths.addressLeases(node));
      Files.createDirectories(paths.cniResults(node));
      Lab.delete(paths.plugins(node));
      Files.createDirectories(paths.plugins(node));
      requireExec(paths.plugins(node));
      try (var plugins = Files.list(CniChain.DEBIAN_PLUGIN_DIR)) {
        for (var plugin : plugins.toList()) {
          Files.createSymbolicLink(paths.plugins(node).resolve(plugin.getFileName()), plugin);
        }
      }
      Files.writeString(paths.config(node), text(paths, node, source));
    } catch (IOException e) {
      throw new LabException("failed to write " + paths.config(node) + ": " + e, e);
    }
  }

  /**
   * Checks that programs can be executed from the CNI plugin directory, because the node installs
   * its own plugin there.
   */
  private static void requireExec(Path directory) throws IOException {
    var trial =
        Files.createFile(
            directory.resolve("trial"),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    boolean executable = Files.isExecutable(trial);
    Files.delete(trial);
    if (!executable) {
      throw new LabException(
          ("cannot execute programs in %s because it is mounted noexec;"
                  + " run 'mount -o remount,exec /run'")
              .formatted(directory));
    }
  }

  static String text(LabPaths paths, String node, IntentMode source) {
    var authoritySettings =
        """
          intent { %s, registrations = "%s", state = "%s" }
          authority.journal = "h2:%s"
          authority.tokens.accepted = %s
        """
            .formatted(
                source.isKubernetes()
                    ? "kubernetes = \"%s\"".formatted(paths.kubeconfig())
                    : "folder = \"%s\"".formatted(paths.intent()),
                paths.registrations(node),
                paths.authority(node),
                paths.authority(node).resolve("journal"),
                source.isKubernetes());
    return """
    # Written by the lab for one node; do not edit.
    selvedge.node {
      name = %s
      data-dir = "%s"
      enrollment = "%s"
      control-port = 7946
      cluster-port = 2551
      ipsec { backend = auto, charon = "/usr/sbin/charon-systemd" }
      cni { conf-dir = "%s", bridge = cni0, ipam-dir = "%s", probe-namespace = %s }
              dns.resolv-conf = "%s"
      %s
    %s}
    """
        .formatted(
            node,
            paths.data(node),
            paths.enrollment(node),
            paths.conflists(node),
            paths.addressLeases(node),
            paths.netns(node + "-probe").name(),
            paths.resolvConf(node),
            // Use lab-specific CNI directories and disable runtime discovery, so that
            // lab nodes never use the container runtime of the real host.
            source == IntentMode.KUBELETS
                ? ""
                : "cni { bin-dir = \"%s\", results-dir = \"%s\" }, services { runtimes = [], kubelets = [] }"
                    .formatted(paths.plugins(node), paths.cniResults(node)),
            source == IntentMode.NONE ? "" : authoritySettings);
  }
}
