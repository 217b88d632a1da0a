// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.SourceLocation;
import io.selvedge.intent.manifest.NodeManifestParser;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Translates FabEdge's {@code argument.fabedge.io/*} Node annotations into settings for the node's
 * agent.
 */
public final class AgentAnnotationTranslator {

  private static final String INTERFACE_NAME = "[a-z][a-z0-9_-]{0,14}";

  /** The prefix of the Node annotations that contain agent arguments. */
  public static final String ANNOTATION_PREFIX = "argument.fabedge.io/";

  /** The maximum number of warnings for one Node, so that they cannot displace other errors. */
  private static final int NODE_WARNINGS_MAX = 5;

  private static final String CHECK =
      "(api-server|cloud-cni|cni-runtime|conntrack|edges|egress|forwarding|host-ports|multus|pod-addresses|published-ports|remote-pods|replication)";

  private record Setting(String name, String valuePattern) {}

  /**
   * The supported agent arguments and the patterns of their allowed values. Anything else is
   * ignored, because the values end up on the agent's command line and a compromised kubelet can
   * annotate its own Node.
   */
  private static final Map<String, Setting> SUPPORTED =
      Map.of(
          "log-level",
          new Setting("selvedge.log", "[0-9]"),
          "sync-period",
          new Setting("selvedge.node.reconcile.interval", "[1-9][0-9]{0,3}[smh]"),
          "auto-networking",
          new Setting("selvedge.node.lan.announce", "true|false"),
          "enable-dns",
          new Setting("selvedge.node.dns.enabled", "true|false"),
          "dns-fallback",
          new Setting("selvedge.node.dns.fallback", "connector|site|drop|off"),
          "disabled-checks",
          new Setting("selvedge.node.disabled-checks", CHECK + "(," + CHECK + "){0,12}"),
          "enable-proxy",
          new Setting("selvedge.node.services.enabled", "true|false"),
          "dns-cluster-domain",
          new Setting(
              "selvedge.node.dns.domain", "[a-z][a-z0-9-]{0,30}(\\.[a-z0-9][a-z0-9-]{0,20}){1,3}"),
          "cni-bridge-name",
          new Setting("selvedge.node.cni.bridge", INTERFACE_NAME),
          "dummy-interface-name",
          new Setting("selvedge.node.interface", INTERFACE_NAME));

  /** The lowest klog verbosity that maps to the DEBUG log level. */
  private static final int DEBUG_VERBOSITY = 4;

  private AgentAnnotationTranslator() {}

  /** Returns the supported and valid arguments in the form {@code setting=value}. */
  static List<String> settings(SortedMap<String, String> arguments) {
    var settings = new ArrayList<String>();
    arguments.forEach((name, value) -> {
      var setting = SUPPORTED.get(name);
      if (setting != null && value.matches(setting.valuePattern())) {
        settings.add(setting.name() + "=" + (name.equals("log-level") ? level(value) : value));
      }
    });
    return settings;
  }

  private static String level(String verbosity) {
    return Integer.parseInt(verbosity) < DEBUG_VERBOSITY ? "INFO" : "DEBUG";
  }

  /** Returns a warning for each argument that is unsupported or has an invalid value. */
  static List<String> ignored(String owner, SortedMap<String, String> arguments) {
    var warnings = new ArrayList<String>();
    arguments.forEach((name, value) -> {
      var reason = reasonToIgnore(name, value);
      if (reason != null) {
        warnings.add("argument.fabedge.io/%s on %s is ignored: %s".formatted(name, owner, reason));
      }
    });
    return warnings;
  }

  /**
   * Returns a rejection for each entry of a Fabric's {@code spec.workloads.arguments} that is
   * unsupported or has an invalid value.
   *
   * @param location the name that errors use for the Fabric
   */
  public static IntentSourceReadResult.Snapshot check(String location, Map<?, ?> arguments) {
    var rejections = new ArrayList<IntentSourceReadResult.Rejection>();
    arguments.forEach((name, value) -> {
      var reason = reasonToIgnore(String.valueOf(name), String.valueOf(value));
      if (reason != null) {
        var warning =
            new SourceLocation(location, 0, 0, "spec.workloads.arguments." + name)
                .warning("is ignored: " + reason, "correct or remove the argument");
        rejections.add(
            new IntentSourceReadResult.Rejection(
                DeclaredManifestObject.key("Fabric", ""), warning));
      }
    });
    return new IntentSourceReadResult.Snapshot(List.of(), rejections);
  }

  /**
   * Returns a rejection for each argument annotation of a Node that has no effect.
   *
   * @param location the name that errors use for the Node
   * @param labels the keys of the Node's labels
   */
  public static IntentSourceReadResult.Snapshot checkNode(
      String location, String node, Set<String> labels, Map<String, String> annotations) {
    var rejections = new ArrayList<IntentSourceReadResult.Rejection>();
    boolean runsCloudPod =
        labels.contains(IntentAssembler.CONNECTOR_LABEL)
            || labels.contains(NodeManifestParser.AUTHORITY);
    new TreeMap<>(annotations)
        .forEach((key, value) -> {
          if (!key.startsWith(ANNOTATION_PREFIX) || rejections.size() == NODE_WARNINGS_MAX) {

            return;
          }
          var reason =
              runsCloudPod
                  ? "the Helm values configure the pods of connectors and authority nodes"
                  : reasonToIgnore(key.substring(ANNOTATION_PREFIX.length()), value);
          if (reason != null) {
            var warning =
                new SourceLocation(location, 0, 0, "metadata.annotations." + key)
                    .warning("is ignored: " + reason, "correct or remove the annotation");
            rejections.add(
                new IntentSourceReadResult.Rejection(
                    DeclaredManifestObject.key("Node", node), warning));
          }
        });
    return new IntentSourceReadResult.Snapshot(List.of(), rejections);
  }

  private static @Nullable String reasonToIgnore(String name, String value) {
    var setting = SUPPORTED.get(name);
    if (setting == null) {
      return "Selvedge has no such setting";
    }
    return value.matches(setting.valuePattern())
        ? null
        : "the value must match " + setting.valuePattern();
  }
}
