// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.DeclaredManifestObject.OfNamespace;
import io.selvedge.intent.DeclaredManifestObject.OfPod;
import io.selvedge.intent.PolicySizeLimit;
import io.selvedge.intent.ValueWithLocation;
import io.selvedge.model.IpAddress;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PodIdentity.NamedPort;
import io.selvedge.model.PodSelector;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Parses the fields of Pods and Namespaces that network policies evaluate. All other fields are
 * ignored.
 */
public final class PodManifestParser {
  /** The annotation of a static pod that contains the UID by which its node identifies it. */
  public static final String MIRROR_ANNOTATION = "kubernetes.io/config.mirror";

  private static final List<String> CONTAINER_LISTS = List.of("containers", "initContainers");
  private static final Set<String> FINISHED_PHASES = Set.of("Succeeded", "Failed");

  private PodManifestParser() {}

  static OfNamespace namespace(YamlField document) throws ManifestException {
    var metadata = document.get("metadata", "metadata: { name: shop }");
    var field = metadata.get("name", "name: shop");
    var name = ManifestValueParser.dnsLabel(field, "namespace");
    var labels = LabelAndSelectorParser.labels(metadata, "labels");
    var manifest = document.usedManifest();
    if (!PolicySizeLimit.canStore(labels, List.of())) {
      labels = new TreeMap<>(Map.of(PodIdentity.OVERSIZED_LABEL, ""));
      manifest = manifest.with(labels, "metadata", "labels");
    }
    labels.put(PodSelector.NAMESPACE_NAME_LABEL, name);
    return new OfNamespace(name, field.location(), labels, manifest);
  }

  static OfPod pod(YamlField document) throws ManifestException {
    var metadata = document.get("metadata", "metadata: { name: till }");
    var name = metadata.get("name", "name: till");
    var spec = document.get("spec", "spec: { nodeName: edge1 }");
    var status = document.section("status");
    // A pod that only changes its phase must yield an equal declaration.
    boolean isIgnored =
        spec.unrecorded().flag("hostNetwork", false)
            || FINISHED_PHASES.contains(status.unrecorded().text("phase"));
    var node =
        isIgnored || spec.text("nodeName").isEmpty()
            ? ""
            : ManifestValueParser.name(spec.get("nodeName", "")).intern();
    var pod =
        new PodIdentity(
            UnvalidatedManifestObject.namespace(metadata).intern(),
            ManifestValueParser.name(name),
            uid(metadata),
            LabelAndSelectorParser.labels(metadata, "labels"),
            ports(spec),
            addresses(status));
    var manifest = document.usedManifest();
    if (!PolicySizeLimit.canStore(pod.labels(), pod.ports())) {
      pod = pod.asOversized();
      manifest =
          manifest.with(pod.labels(), "metadata", "labels").with(Map.of("nodeName", node), "spec");
    }
    return new OfPod(pod, name.location(), node, manifest);
  }

  private static String uid(YamlField metadata) throws ManifestException {
    var mirror = metadata.section("annotations").text(MIRROR_ANNOTATION);
    return ManifestValueParser.labelValue(
        new ValueWithLocation<>(
            mirror.isEmpty() ? metadata.text("uid") : mirror, metadata.location()));
  }

  /** Returns the named ports of the containers and of the sidecars. */
  private static List<NamedPort> ports(YamlField spec) throws ManifestException {
    var containers = new ArrayList<>(spec.items("containers"));
    for (var container : spec.items("initContainers")) {
      if (container.text("restartPolicy").equals("Always")) {
        containers.add(container);
      }
    }
    var ports = new ArrayList<NamedPort>();
    for (var container : containers) {
      for (var port : container.items("ports")) {
        if (!port.text("name").isEmpty()) {
          ports.add(
              new NamedPort(
                  PolicyManifestParser.portName(port.get("name", "name: http")),
                  PolicyManifestParser.protocol(port),
                  PolicyManifestParser.portNumber(port.get("containerPort", "containerPort: 80"))));
        }
      }
    }
    return ports.stream().distinct().toList();
  }

  private static List<IpAddress> addresses(YamlField status) throws ManifestException {
    var fields = new ArrayList<>(status.items("podIPs", item -> item.get("ip", "ip: 10.244.1.2")));
    if (fields.isEmpty() && !status.text("podIP").isEmpty()) {
      fields.add(status.get("podIP", "podIP: 10.244.1.2"));
    }
    var addresses =
        YamlField.readAll(fields, field -> ManifestValueParser.address(field.locatedText()));
    if (addresses.stream().map(IpAddress::isV6).distinct().count() < addresses.size()) {
      throw fields
          .getLast()
          .fault(
              "is a second address of the same IP family",
              "list at most one IPv4 address and one IPv6 address");
    }
    return addresses;
  }

  /**
   * Returns the {@code spec} and {@code status} of a Pod from the API server without the fields
   * that the parser ignores, which are most of the object.
   */
  public static Map<String, Object> usedFields(Map<String, Object> pod) {
    var spec = only(pod.get("spec"), "nodeName", "hostNetwork", "containers", "initContainers");
    for (var list : CONTAINER_LISTS) {
      if (spec.get(list) instanceof List<?> containers) {
        spec.put(
            list, containers.stream().map(each -> only(each, "ports", "restartPolicy")).toList());
      }
    }
    return Map.of("spec", spec, "status", only(pod.get("status"), "phase", "podIP", "podIPs"));
  }

  private static Map<String, Object> only(@Nullable Object mapping, String... names) {
    var used = new TreeMap<String, Object>();
    for (var name : names) {
      var value = mapping instanceof Map<?, ?> fields ? fields.get(name) : null;
      if (value != null) {
        used.put(name, value);
      }
    }
    return used;
  }
}
