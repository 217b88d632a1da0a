// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import io.selvedge.kube.model.ClusterFacts.NodeFacts;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/** FabEdge's {@code argument.fabedge.io/*} of a Node, as settings of its agent. */
final class AgentArguments {

    private static final String DEVICE = "[a-z][a-z0-9_-]{0,14}";

    private record Setting(String name, String values) {}

    /** A kubelet can annotate its own Node, so nothing else gets near a command line. */
    private static final Map<String, Setting> KNOWN =
            Map.of(
                    "log-level",
                    new Setting("selvedge.log", "[0-9]"),
                    "sync-period",
                    new Setting("selvedge.node.reconcile.interval", "[1-9][0-9]{0,3}[smh]"),
                    "auto-networking",
                    new Setting("selvedge.node.lan.announce", "true|false"),
                    "enable-dns",
                    new Setting("selvedge.node.dns.enabled", "true|false"),
                    "enable-proxy",
                    new Setting("selvedge.node.services.enabled", "true|false"),
                    "dns-cluster-domain",
                    new Setting(
                            "selvedge.node.dns.domain",
                            "[a-z][a-z0-9-]{0,30}(\\.[a-z0-9][a-z0-9-]{0,20}){1,3}"),
                    "cni-bridge-name",
                    new Setting("selvedge.node.cni.bridge", DEVICE),
                    "dummy-interface-name",
                    new Setting("selvedge.node.own-device", DEVICE));

    /** From which klog's levels are for debugging. */
    private static final int DEBUG = 4;

    private AgentArguments() {}

    /** As the image's entrypoint reads them: {@code node:setting=value}. */
    static List<String> of(NodeFacts node) {
        return settings(node.arguments()).stream().map(each -> node.name() + ":" + each).toList();
    }

    /** Those that have an effect, as {@code setting=value}. */
    static List<String> settings(SortedMap<String, String> arguments) {
        var settings = new ArrayList<String>();
        arguments.forEach((name, value) -> {
            var setting = KNOWN.get(name);
            if (setting != null && value.matches(setting.values())) {
                settings.add(
                        setting.name() + "=" + (name.equals("log-level") ? level(value) : value));
            }
        });
        return settings;
    }

    private static String level(String verbosity) {
        return Integer.parseInt(verbosity) < DEBUG ? "INFO" : "DEBUG";
    }

    /** A sentence on each that has no effect. */
    static List<String> ignored(String whose, SortedMap<String, String> arguments) {
        var said = new ArrayList<String>();
        arguments.forEach((name, value) -> {
            var setting = KNOWN.get(name);
            if (setting == null || !value.matches(setting.values())) {
                said.add(
                        "argument.fabedge.io/%s of %s has no effect: %s"
                                .formatted(
                                        name,
                                        whose,
                                        setting == null
                                                ? "Selvedge has no such setting"
                                                : "it has to match " + setting.values()));
            }
        });
        return said;
    }
}
