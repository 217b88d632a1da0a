// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.enrollment.AuthorityFolder;
import io.selvedge.lab.kubernetes.ClusterFolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Where a lab of a name keeps its files and what its namespaces are called. Short, because the
 * paths of Unix sockets end at 107 bytes. A name has no hyphen, so that no lab's namespaces look
 * like another's.
 */
record LabPaths(Path base, String lab) {
    private static final Path BASE = Path.of("/run/selvedge-lab");
    private static final String FABRIC = "fabric.json";

    /** Who the node that publishes is, for the lab's API server. */
    static final String CLOUD = "cloud";

    private static final Pattern NAME = Pattern.compile("[a-z][a-z0-9]{0,11}");

    LabPaths {
        if (!NAME.matcher(lab).matches()) {
            throw new LabException(
                    ExitCode.USAGE,
                    "'%s' cannot name a lab; use up to 12 lower-case letters and digits, a letter"
                                    .formatted(lab)
                            + " first");
        }
    }

    LabPaths(String lab) {
        this(BASE, lab);
    }

    Path root() {
        return base.resolve(lab);
    }

    /** The names of all labs that are up beside this one. */
    List<String> others() {
        try (var labs = Files.list(base)) {
            return labs.filter(each -> Files.exists(each.resolve(FABRIC)))
                    .map(each -> each.getFileName().toString())
                    .filter(each -> !each.equals(lab))
                    .sorted()
                    .toList();
        } catch (IOException none) {
            return List.of();
        }
    }

    Path labDocument() {
        return root().resolve("lab.yaml");
    }

    Path fabric() {
        return root().resolve(FABRIC);
    }

    /** The process that is at work on the lab: building it, or running the demo on it. */
    Path owner() {
        return root().resolve("owner");
    }

    Path cuts() {
        return root().resolve("cuts");
    }

    Path intent() {
        return root().resolve("intent");
    }

    /** Of the lab's API server, where it has one. */
    Path kubernetes() {
        return root().resolve("kubernetes");
    }

    /** By which the node that publishes asks it. */
    Path kubeconfig() {
        return new ClusterFolder(kubernetes(), 0).kubeconfig(CLOUD);
    }

    /** The offline root's: no node sees it. */
    Path offlineRoot() {
        return root().resolve("root");
    }

    /** Where the authority keeps its signing key and its state. */
    Path authority(String node) {
        return node(node).resolve("authority");
    }

    /** Where it reads the public keys of nodes. */
    Path registrations(String node) {
        return new AuthorityFolder(authority(node)).registrations();
    }

    /** Where it keeps what it decided. */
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

    Path enrolment(String node) {
        return node(node).resolve("enrolment");
    }

    Path config(String node) {
        return node(node).resolve("node.conf");
    }

    /** For the node's JVM, where its pod has arguments. */
    Path options(String node) {
        return node(node).resolve("pod.jvmoptions");
    }

    Path log(String node) {
        return node(node).resolve("node.log");
    }

    Path socket(String node) {
        return data(node).resolve("node.sock");
    }

    /** Names the node's upstreams; it has none until somebody writes it. */
    Path resolvConf(String node) {
        return node(node).resolve("resolv.conf");
    }

    /** What pods have in place of the machine's files in /etc. */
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

    /** The namespace of a node, a pod, {@code wan} or {@code box-SITE}. */
    Netns netns(String name) {
        return new Netns(namespacePrefix() + name);
    }
}
