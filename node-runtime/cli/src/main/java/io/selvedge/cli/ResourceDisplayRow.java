// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.api.HistoryReply;
import io.selvedge.api.StatusReply;
import io.selvedge.apply.ManifestObjectStatus;
import io.selvedge.apply.ObjectKindNames;
import io.selvedge.cli.support.RemoteClusterTable;
import io.selvedge.cli.support.Terminal;
import io.selvedge.enrollment.NodeInventoryEntry;
import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.model.CommunityNodeSelector;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.diagnostics.PodsReply;
import io.selvedge.node.diagnostics.RemoteClusterReport;
import io.selvedge.node.diagnostics.ServiceImportsReply.ServiceImport;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An object as {@code get} and {@code describe} show it.
 *
 * @param declared the object in the desired state, or null if it is not declared
 * @param live the current state that the authority reports, or null if there is none
 */
record ResourceDisplayRow(
    String kind, String name, @Nullable ManifestObjectStatus declared, @Nullable Record live) {
  /** The {@link ManifestObjectStatus.Acceptance} of an object, or that it has no manifest. */
  enum DeclarationStatus {
    ACCEPTED,
    PARTLY_ACCEPTED,
    LAST_GOOD,
    REJECTED,
    UNDECLARED
  }

  /**
   * The name and labels of an object, as in Kubernetes.
   *
   * @param namespace empty for a kind without namespaces
   */
  record Metadata(String name, String namespace, Map<String, String> labels) {}

  private record NodeEnrollment(
      NodeInventoryEntry.Stage state,
      List<NodeRole> roles,
      @Nullable IpAddress fabricAddress,
      @Nullable Instant certificateUntil,
      String recordKey,
      @Nullable String ikeKeySha256) {}

  static ResourceDisplayRow of(NodeInventoryEntry node) {
    return new ResourceDisplayRow(
        ObjectKindNames.ENROLLMENT,
        node.name(),
        null,
        new NodeEnrollment(
            node.stage(),
            List.copyOf(node.roles()),
            node.fabricAddress(),
            node.certificateUntil(),
            Objects.toString(node.recordKey(), ""),
            node.ikeFingerprint()));
  }

  /** Returns the name in the form {@code KIND/NAME}, which all commands accept. */
  String reference() {
    return kind.toLowerCase(Locale.ROOT) + "/" + name;
  }

  Metadata metadata() {
    int slash = ObjectKindNames.isNamespaced(kind) ? name.indexOf('/') : -1;
    var labels = new TreeMap<String, String>();
    if (field(field(manifest(), "metadata"), "labels") instanceof Map<?, ?> all) {
      all.forEach((key, value) -> labels.put(text(key), text(value)));
    }
    return new Metadata(name.substring(slash + 1), name.substring(0, Math.max(0, slash)), labels);
  }

  /** Returns the references of the declared objects whose labels a selector tests for this one. */
  Stream<String> labelSources() {
    return switch (kind) {
      case ObjectKindNames.TUNNEL, ObjectKindNames.ENROLLMENT ->
          Stream.of(name.split(":", -1)).map("node/"::concat);
      case ObjectKindNames.SITE ->
          live(SiteStatus.class).orElseThrow().nodes().stream().map("node/"::concat);
      case ObjectKindNames.EVENT ->
          Stream.of(
              CommunityNodeSelector.declaredName(
                  HistoryCommand.object(live(HistoryReply.Entry.class).orElseThrow())));
      default -> Stream.of(CommunityNodeSelector.declaredName(reference()));
    };
  }

  /** Returns the selection if this is a declared Community. */
  CommunityNodeSelector selection() {
    return declared != null
            && declared.effective() instanceof DeclaredManifestObject.OfCommunity community
        ? community.selection()
        : CommunityNodeSelector.NONE;
  }

  String status() {
    return declared == null ? "" : declared.acceptance().toString();
  }

  DeclarationStatus declarationStatus() {
    return declared == null
        ? DeclarationStatus.UNDECLARED
        : DeclarationStatus.valueOf(declared.acceptance().name());
  }

  String file() {
    return declared == null ? "" : declared.file();
  }

  @Nullable Integer line() {
    return declared == null || declared.line() == 0 ? null : declared.line();
  }

  String source() {
    return file() + (line() == null ? "" : ":" + line());
  }

  /** Returns the manifest that is in effect, or null if there is none. */
  @Nullable Map<String, Object> manifest() {
    return declared == null ? null : declared.manifest();
  }

  Map<?, ?> spec() {
    return field(manifest(), "spec") instanceof Map<?, ?> spec ? spec : Map.of();
  }

  <T> Optional<T> live(Class<T> type) {
    return Optional.ofNullable(live).filter(type::isInstance).map(type::cast);
  }

  /** Returns the cells of this object in the table of its kind, by column header. */
  Map<String, String> cells() {
    var cells = new LinkedHashMap<String, String>();
    cells.put("NAME", name);
    var spec = spec();
    switch (kind) {
      case "Node" -> {
        var node = live(StatusReply.Node.class);
        cells.put(
            "HEALTH",
            text(node.map(StatusReply.Node::health).map(FabricStatus.NodeHealthPeriod::state)));
        cells.put("ROLES", text(node.map(StatusReply.Node::roles)));
        cells.put("SITE", text(node.map(StatusReply.Node::site)));
        cells.put("VERSION", text(node.map(StatusReply.Node::version)));
        cells.put("POD CIDRS", text(node.map(StatusReply.Node::podCidrs)));
        cells.put("COMMUNITIES", text(node.map(StatusReply.Node::communities)));
        cells.put("FABRIC ADDRESS", text(node.map(StatusReply.Node::fabricAddress)));
        cells.put("ZONE", text(node.map(StatusReply.Node::zone)));
        cells.put("LAST SEEN", text(node.map(StatusReply.Node::lastSeen)));
        cells.put("LABELS", text(metadata().labels()));
        cells.put("PROBLEM", text(node.map(StatusReply.Node::problem)));
      }
      case ObjectKindNames.TUNNEL -> {
        var tunnel = live(FabricStatus.Tunnel.class).orElseThrow();
        cells.put("STATE", text(tunnel.state()));
        cells.put("SINCE", text(tunnel.since()));
        cells.put("DETAIL", StatusCommand.detail(tunnel));
        cells.put("CAUSE", text(tunnel.cause()));
      }
      case ObjectKindNames.SITE -> {
        var site = live(SiteStatus.class).orElseThrow();
        cells.put("HEALTH", site.health().toString());
        cells.put("ONLINE", site.online() + "/" + site.nodes().size());
        cells.put("SINCE", text(site.since()));
        cells.put("REGION", site.region());
        cells.put("NODES", text(site.nodes()));
      }
      case ObjectKindNames.EVENT -> {
        var event = live(HistoryReply.Entry.class).orElseThrow();
        cells.put("TIME", text(event.happened()));
        cells.put("EVENT", event.event());
        cells.put("OBJECT", HistoryCommand.object(event));
        cells.put("MESSAGE", event.message());
      }
      case ObjectKindNames.ENROLLMENT -> {
        var node = live(NodeEnrollment.class).orElseThrow();
        cells.put("STATE", text(node.state()));
        cells.put("ROLES", text(node.roles()));
        cells.put("ADDRESS", text(node.fabricAddress()));
        // The year 9999 marks a certificate that never expires (RFC 5280, section 4.1.2.5).
        cells.put(
            "CERTIFICATE UNTIL",
            String.valueOf(node.certificateUntil()).startsWith("9999")
                ? "no expiry"
                : text(node.certificateUntil()));
        cells.put("RECORD KEY", "%.8s".formatted(node.recordKey()));
        cells.put("IKE KEY", "%.8s".formatted(text(node.ikeKeySha256())));
      }
      case "Community" -> {
        cells.put(
            "MEMBERS",
            text(declared == null || !selection().isNone() ? members() : spec.get("members")));
        cells.put("SELECTS", text(selection()));
      }
      case "Service" -> {
        var service = live(FabricStatus.Service.class);
        cells.put("ADDRESSES", text(service.map(FabricStatus.Service::clusterIps)));
        cells.put("PORTS", text(service.map(FabricStatus.Service::ports)));
        cells.put("PODS", text(service.map(FabricStatus.Service::pods)));
      }
      case ObjectKindNames.SERVICE_IMPORT -> {
        var service = live(ServiceImport.class);
        cells.put("TYPE", text(service.map(ServiceImport::type)));
        cells.put("ADDRESSES", text(service.map(ServiceImport::ips)));
        cells.put("PORTS", text(service.map(ServiceImport::ports)));
        cells.put("CLUSTERS", text(service.map(ServiceImport::clusters)));
        cells.put("CONFLICTS", text(service.map(ServiceImport::conflicts)));
      }
      case "Pod" -> {
        var pod = live(PodsReply.Pod.class);
        var node = text(pod.map(PodsReply.Pod::node));
        cells.put("NODE", node.isEmpty() ? text(spec.get("nodeName")) : node);
        cells.put("ADDRESSES", text(pod.map(PodsReply.Pod::addresses)));
        cells.put("LABELS", text(metadata().labels()));
      }
      case "NetworkPolicy" -> {
        var selector =
            declared != null
                    && declared.effective() instanceof DeclaredManifestObject.OfPolicy policy
                ? policy.policy().subject().pods().text()
                : "";
        cells.put("POD SELECTOR", selector.isEmpty() ? "all pods" : selector);
        var types = text(spec.get("policyTypes"));
        var byDefault = items(spec.get("egress")).isEmpty() ? "Ingress" : "Ingress,Egress";
        cells.put("TYPES", types.isEmpty() && manifest() != null ? byDefault : types);
      }
      case "Cluster" -> {
        var cluster = live(RemoteClusterReport.class);
        cells.put("STATE", text(cluster.map(RemoteClusterTable::state)));
        cells.put("CIDRS", text(spec.get("cidrs")));
        cells.put("SINCE", text(cluster.map(RemoteClusterReport::since)));
        cells.put("PROBLEM", text(cluster.map(RemoteClusterReport::problem)));
      }
      case "Fabric" -> {
        cells.put("CLUSTER CIDRS", text(spec.get("clusterCIDRs")));
        cells.put("SERVICE CIDRS", text(spec.get("serviceCIDRs")));
        cells.put("POD POOLS", column(spec.get("podPools"), "cidr"));
        cells.put("CLOUD CNI", text(spec.get("cloudCNI")));
        cells.put("CONNECTORS", column(spec.get("connectors"), "node"));
        cells.put("PUBLIC ADDRESSES", column(spec.get("connectors"), "publicAddresses"));
      }
      default -> {}
    }
    cells.put("SOURCE", source());
    cells.put("STATUS", status());
    return cells;
  }

  /** Returns the current members if this is a Community. */
  List<String> members() {
    return live(FabricStatus.Community.class)
        .map(FabricStatus.Community::members)
        .orElse(List.of());
  }

  /** Reads a field of a manifest, whose ignored parts may have any form. */
  private static @Nullable Object field(@Nullable Object parent, String name) {
    return parent instanceof Map<?, ?> fields ? fields.get(name) : null;
  }

  private static List<?> items(@Nullable Object value) {
    return value instanceof List<?> items ? items : List.of();
  }

  private static String column(@Nullable Object list, String name) {
    return text(items(list).stream().map(each -> text(field(each, name))).toList());
  }

  /** Formats a value for a cell. */
  private static String text(@Nullable Object value) {
    return switch (value) {
      case null -> "";
      case Optional<?> optional -> text(optional.orElse(null));
      case Instant time -> Terminal.time(time);
      case Map<?, ?> labels -> text(labels.entrySet());
      case Collection<?> items -> TextFormatting.join(",", items);
      default -> value.toString();
    };
  }
}
