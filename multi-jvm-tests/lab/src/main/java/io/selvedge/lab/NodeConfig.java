// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.lab.cni.CniChain;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/**
 * Generates the configuration file and the directories that a lab node needs to start.
 */
final class NodeConfig {
    private NodeConfig() {}

    /**
     * The source from which a lab node reads the intent (the desired state of the fabric).
     */
    enum Intent {
        NOWHERE,
        FOLDER,
        KUBERNETES,
        /**
         * The intent comes from Kubernetes, and the operator deploys the nodes as pods on fake kubelets.
         */
        OPERATOR,
        /**
         * The intent comes from Kubernetes, and the operator deploys the nodes as pods on real kubelets.
         */
        KUBELETS;

        boolean isKubernetes() {
            return this != NOWHERE && this != FOLDER;
        }
    }

    static void write(LabPaths paths, String node, Intent intent) {
        try {
            Files.createDirectories(paths.data(node));
            Files.createDirectories(paths.conflists(node));
            Files.createDirectories(paths.addressLeases(node));
            Files.createDirectories(paths.cniResults(node));
            Lab.delete(paths.plugins(node));
            Files.createDirectories(paths.plugins(node));
            requireExec(paths.plugins(node));
            try (var plugins = Files.list(CniChain.DEBIAN)) {
                for (var plugin : plugins.toList()) {
                    Files.createSymbolicLink(
                            paths.plugins(node).resolve(plugin.getFileName()), plugin);
                }
            }
            Files.writeString(paths.config(node), text(paths, node, intent));
        } catch (IOException full) {
            throw new LabException("failed to write " + paths.config(node) + ": " + full, full);
        }
    }

    /**
     * Checks that programs can be executed from the CNI plugin directory, because the node installs its own plugin there.
     */
    private static void requireExec(Path folder) throws IOException {
        var trial =
                Files.createFile(
                        folder.resolve("trial"),
                        PosixFilePermissions.asFileAttribute(
                                PosixFilePermissions.fromString("rwx------")));
        boolean runs = Files.isExecutable(trial);
        Files.delete(trial);
        if (!runs) {
            throw new LabException(
                    ("cannot execute programs in %s because it is mounted noexec;" + " run 'mount -o remount,exec /run'")
                            .formatted(folder));
        }
    }

    static String text(LabPaths paths, String node, Intent intent) {
        var publishes =
                """
                  intent { %s, registrations = "%s", state = "%s" }
                  authority.journal = "h2:%s"
                  authority.tokens.accepted = %s
                """
                        .formatted(
                                intent.isKubernetes()
                                        ? "kubernetes = \"%s\"".formatted(paths.kubeconfig())
                                        : "folder = \"%s\"".formatted(paths.intent()),
                                paths.registrations(node),
                                paths.authority(node),
                                paths.authority(node).resolve("journal"),
                                intent.isKubernetes());
        return """
        # Written by the lab for one node; do not edit.
        selvedge.node {
          name = %s
          data-dir = "%s"
          enrolment = "%s"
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
                        paths.enrolment(node),
                        paths.conflists(node),
                        paths.addressLeases(node),
                        paths.netns(node + "-probe").name(),
                        paths.resolvConf(node),
                        // Keep lab nodes away from the host's own container runtime.
                        intent == Intent.KUBELETS
                                ? ""
                                : "cni { bin-dir = \"%s\", results-dir = \"%s\" }, services { runtimes = [], kubelets = [] }"
                                        .formatted(paths.plugins(node), paths.cniResults(node)),
                        intent == Intent.NOWHERE ? "" : publishes);
    }
}
