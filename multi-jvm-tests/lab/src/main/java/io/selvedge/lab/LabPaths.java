// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.lab.kubernetes.ControlPlaneFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The file locations and network namespace names of one lab. Paths are kept short because a Unix
 * socket path is limited to 107 bytes. A lab name cannot contain a hyphen, so that the namespace
 * prefix of one lab never matches the namespaces of another.
 */
record LabPaths(Path base, String lab) {
    private static final Path BASE = Path.of("/run/selvedge-lab");
    private static final String FABRIC = "fabric.json";

    /** The user name with which the authority node authenticates to the lab's API server. */
    static final String CLOUD_USER = "cloud";

    private static final Pattern NAME = Pattern.compile("[a-z][a-z0-9]{0,11}");

    LabPaths {
        if (!NAME.matcher(lab).matches()) {
            throw new LabException(
                    ExitCode.USAGE,
                    ("'%s' is not a valid lab name; use up to 12 lower-case letters"
                                    + " and digits, starting with a letter")
                            .formatted(lab));
        }
    }

    LabPaths(String lab) {
        this(BASE, lab);
    }

    Path root() {
        return base.resolve(lab);
    }

    /** Returns the names of all other running labs. */
    List<String> otherLabs() {
        try (var labs = Files.list(base)) {
            return labs.filter(each -> Files.exists(each.resolve(FABRIC)))
                    .map(each -> each.getFileName().toString())
                    .filter(each -> !each.equals(lab))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            return List.of();
        }
    }

    Path labDocument() {
        return root().resolve("lab.yaml");
    }

    Path fabric() {
        return root().resolve(FABRIC);
    }

    /**
     * Returns the file that contains the id of the process that is building the lab or running the
     * demo in it.
     */
    Path owner() {
        return root().resolve("owner");
    }

    Path cuts() {
        return root().resolve("cuts");
    }

    Path intent() {
        return root().resolve("intent");
    }

    /**
     * Returns the directory of the lab's Kubernetes control plane, which exists only if the lab has
     * one.
     */
    Path kubernetes() {
        return root().resolve("kubernetes");
    }

    /** Returns the kubeconfig with which the authority node connects to the lab's API server. */
    Path kubeconfig() {
        return new ControlPlaneFiles(kubernetes(), 0).kubeconfig(CLOUD_USER);
    }

    /** Returns the directory of the offline root key, which no node uses. */
    Path offlineRoot() {
        return root().resolve("root");
    }

    /** Returns the directory in which the authority stores its signing key and its state. */
    Path authority(String node) {
        return node(node).resolve("authority");
    }

    /** Returns the directory from which the authority reads the public keys of nodes. */
    Path registrations(String node) {
        return new AuthorityDirectory(authority(node)).registrations();
    }

    /** Returns the settings of the H2 database in which the authority stores its event journal. */
    JournalSettings journal(String node) {
        return JournalSettings.parse(
                "h2:" + authority(node).resolve("journal"), "", authority(node));
    }

    Path node(String name) {
        return root().resolve("nodes").resolve(name);
    }

    Path data(String node) {
        return node(node).resolve("data");
    }

    Path enrollment(String node) {
        return node(node).resolve("enrolment");
    }

    Path config(String node) {
        return node(node).resolve("node.conf");
    }

    /**
     * Returns the file of extra JVM options for a node, which are taken from the arguments of the
     * node's pod.
     */
    Path options(String node) {
        return node(node).resolve("pod.jvmoptions");
    }

    Path log(String node) {
        return node(node).resolve("node.log");
    }

    Path socket(String node) {
        return data(node).resolve("node.sock");
    }

    /**
     * Returns the resolv.conf that lists a node's upstream DNS servers. The lab does not create
     * this file, so a node has no upstream servers by default.
     */
    Path resolvConf(String node) {
        return node(node).resolve("resolv.conf");
    }

    /** Returns the directory of files that replace the host's files in /etc for the lab's pods. */
    Path podsEtc() {
        return root().resolve("etc");
    }

    Path conflists(String node) {
        return node(node).resolve("cni/net.d");
    }

    Path plugins(String node) {
        return node(node).resolve("cni/plugins");
    }

    Path cniResults(String node) {
        return node(node).resolve("cni/results");
    }

    Path addressLeases(String node) {
        return node(node).resolve("cni/ipam");
    }

    String namespacePrefix() {
        return "selv-" + lab + "-";
    }

    /**
     * Returns the network namespace of a node, a pod, the WAN router ({@code wan}) or a site
     * gateway ({@code box-SITE}).
     */
    Netns netns(String name) {
        return new Netns(namespacePrefix() + name);
    }
}
