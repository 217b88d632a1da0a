// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.ValueWithLocation;
import io.selvedge.intent.manifest.ManifestException;
import io.selvedge.intent.manifest.ManifestValueParser;
import io.selvedge.intent.manifest.YamlField;
import io.selvedge.lab.LabTopology.HostKind;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.PodIdentity.NamedPort;
import io.selvedge.model.TransportProtocol;
import io.selvedge.sim.link.LinkProfile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Parses and validates the {@code selvedge.io/v1alpha1 Lab} document, which describes a lab's
 * sites, nodes and pods. Unknown fields are rejected. All errors are reported together, each with
 * its file, line, field and a suggested fix.
 */
final class LabManifestParser {
  private static final Pattern NAME = Pattern.compile("[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?");
  private static final Pattern PACKAGE = Pattern.compile("[a-z0-9][a-z0-9+.-]+");
  private static final Cidr WAN_CIDR = Cidr.parse("10.98.0.0/16");
  private static final String API_VERSION = "selvedge.io/v1alpha1";

  private final SortedSet<ManifestError> errors = new TreeSet<>();
  private final List<LabTopology.Site> sites = new ArrayList<>();
  private final List<LabTopology.Node> nodes = new ArrayList<>();
  private final List<LabTopology.Pod> pods = new ArrayList<>();

  private LabManifestParser() {}

  static LabTopology parse(YamlField document) {
    return new LabManifestParser().read(document);
  }

  /** A parsing step that returns a value or fails with a {@link ManifestException}. */
  private interface ParseStep<T> {
    T read() throws ManifestException;
  }

  /**
   * Runs a parsing step. If the step fails, records the error and returns null, so that all errors
   * can be reported together.
   */
  private <T> @Nullable T tryParse(ParseStep<T> step) {
    try {
      return step.read();
    } catch (ManifestException fault) {
      errors.add(fault.error());
      return null;
    }
  }

  private LabTopology read(YamlField document) {
    allowOnly(document, Set.of("apiVersion", "kind", "metadata", "spec"));
    tryParse(() -> requireValue(document, "apiVersion", API_VERSION));
    tryParse(() -> requireValue(document, "kind", "Lab"));
    var spec = tryParse(() -> document.get("spec", "spec: { sites: ..., nodes: ..., pods: ... }"));
    if (spec != null) {
      allowOnly(spec, Set.of("sites", "nodes", "pods"));
      forEachEntry(spec, "sites", this::site);
      forEachEntry(spec, "nodes", this::node);
      forEachEntry(spec, "pods", this::pod);
      if (errors.isEmpty()) {
        tryParse(() -> requireNodesAtEachSite(spec.get("sites", "sites: [{ name: cloud, ... }]")));
      }
    }
    if (!errors.isEmpty()) {
      throw new LabException(
          errors.stream().map(ManifestError::toString).collect(Collectors.joining("\n")));
    }
    return new LabTopology(sites, nodes, pods);
  }

  private List<LabTopology.Site> requireNodesAtEachSite(YamlField field) throws ManifestException {
    if (sites.isEmpty()) {
      throw field.fault("is empty", "add at least one site with one node");
    }
    for (var site : sites) {
      if (nodes.stream().noneMatch(node -> node.site().equals(site.name()))) {
        throw field.fault(
            "site '%s' has no nodes".formatted(site.name()),
            "add a node to the site or remove the site");
      }
    }
    return sites;
  }

  private void site(YamlField entry) {
    allowOnly(entry, Set.of("name", "nat", "subnet", "link"));
    var name = tryParse(() -> name(entry.get("name", "name: plant-a")));
    var nat = tryParse(() -> nat(entry.find("nat")));
    var subnet = tryParse(() -> subnet(entry.get("subnet", "subnet: 192.168.1.0/24")));
    var link = tryParse(() -> link(entry.find("link")));
    if (name == null || subnet == null || link == null) {
      return;
    }
    var site =
        new LabTopology.Site(name, Objects.requireNonNullElse(nat, NatType.NONE), subnet, link);
    for (var other : sites) {
      if (other.name().equals(name)) {
        problem(
            entry,
            "name",
            "site name '%s' is already in use".formatted(name),
            "choose another name");
      }
      if (other.subnet().overlaps(subnet) && !(site.nat() && other.nat())) {
        problem(
            entry,
            "subnet",
            "%s overlaps the subnet of site %s".formatted(subnet, other.name()),
            "choose another subnet, because subnets may overlap only if"
                + " both sites are behind NAT");
      }
    }
    sites.add(site);
  }

  private static Cidr subnet(YamlField field) throws ManifestException {
    var subnet = ManifestValueParser.cidr(field).value();
    if (subnet.isV6() || subnet.length() > 29 || subnet.overlaps(WAN_CIDR)) {
      throw field.fault(
          subnet + " cannot be used as a site subnet",
          ("use an IPv4 subnet of size /29 or larger outside %s, which is"
                  + " reserved for the lab's WAN")
              .formatted(WAN_CIDR));
    }
    return subnet;
  }

  private void node(YamlField entry) {
    allowOnly(entry, Set.of("name", "site", "address", "link", "host", "release", "packages"));
    var name = tryParse(() -> name(entry.get("name", "name: edge1")));
    var site = tryParse(() -> name(entry.get("site", "site: plant-a")));
    var address = tryParse(() -> address(entry.get("address", "address: 192.168.1.2")));
    var link = tryParse(() -> link(entry.find("link")));
    var host = tryParse(() -> host(entry));
    if (name == null || site == null || address == null || link == null || host == null) {
      return;
    }
    requireUnusedName(entry, name);
    var nodeSite = sites.stream().filter(one -> one.name().equals(site)).findFirst();
    if (nodeSite.isEmpty()) {
      problem(
          entry,
          "site",
          "site '%s' not found".formatted(site),
          "use one of " + sites.stream().map(LabTopology.Site::name).toList());
    } else if (!nodeSite.get().subnet().contains(address)
        || address.equals(nodeSite.get().subnet().base())
        || address.equals(nodeSite.get().gateway())) {
      problem(
          entry,
          "address",
          "%s is not a usable host address in %s".formatted(address, nodeSite.get().subnet()),
          "use an address in the subnet above the gateway address " + nodeSite.get().gateway());
    }
    for (var other : nodes) {
      if (other.site().equals(site) && other.address().equals(address)) {
        problem(
            entry,
            "address",
            "the address is already used by node %s".formatted(other.name()),
            "choose another address");
      }
      if (sites.stream().anyMatch(one -> one.name().equals(other.name()))
          && other.site().equals(site)) {
        problem(
            entry,
            "site",
            ("node %s has the same name as a site, so it must be the" + " only node at its site")
                .formatted(other.name()),
            "rename the site");
      }
    }
    nodes.add(new LabTopology.Node(name, site, address, link, host));
  }

  private static LabTopology.Host host(YamlField node) throws ManifestException {
    var kind = hostKind(node.find("host"));
    var release = node.find("release");
    var list = node.find("packages");
    var bootedOnly = release != null ? release : list;
    if (kind == HostKind.NAMESPACE && bootedOnly != null) {
      throw bootedOnly.fault("needs a booted host", "add 'host: container' or 'host: qemu'");
    }
    var packages = new ArrayList<String>();
    for (var item : items(list)) {
      if (!PACKAGE.matcher(item.text()).matches()) {
        throw item.fault("'%s' is not a valid package name".formatted(item.text()), "");
      }
      packages.add(item.text());
    }
    return new LabTopology.Host(
        kind, release == null ? LabTopology.Host.DEFAULT.release() : name(release), packages);
  }

  private static HostKind hostKind(@Nullable YamlField field) throws ManifestException {
    if (field == null) {
      return HostKind.NAMESPACE;
    }
    for (var kind : HostKind.values()) {
      if (kind.toString().equals(field.text())) {
        return kind;
      }
    }
    throw field.fault(
        "'%s' is not a valid kind of host".formatted(field.text()),
        "use one of " + List.of(HostKind.values()));
  }

  private void pod(YamlField entry) {
    allowOnly(entry, Set.of("name", "node", "namespace", "labels", "ports"));
    var name = tryParse(() -> name(entry.get("name", "name: sensor")));
    var node = tryParse(() -> name(entry.get("node", "node: edge1")));
    var namespace = tryParse(() -> namespace(entry.find("namespace")));
    var labels = tryParse(() -> labels(entry.find("labels")));
    var ports = new ArrayList<NamedPort>();
    forEachEntry(entry, "ports", port -> tryParse(() -> ports.add(port(port))));
    if (name == null || node == null || namespace == null || labels == null) {
      return;
    }
    requireUnusedName(entry, name);
    if (nodes.stream().noneMatch(one -> one.name().equals(node))) {
      problem(
          entry,
          "node",
          "node '%s' not found".formatted(node),
          "use one of " + nodes.stream().map(LabTopology.Node::name).toList());
    }
    pods.add(new LabTopology.Pod(name, node, namespace, labels, ports));
  }

  private static String namespace(@Nullable YamlField field) throws ManifestException {
    return field == null ? LabTopology.Pod.DEFAULT_NAMESPACE : name(field);
  }

  private static Map<String, String> labels(@Nullable YamlField field) throws ManifestException {
    var labels = new TreeMap<String, String>();
    if (field != null) {
      field.texts().forEach((key, value) -> labels.put(key, value.value()));
    }
    return labels;
  }

  private NamedPort port(YamlField entry) throws ManifestException {
    allowOnly(entry, Set.of("name", "containerPort", "protocol"));
    var number = entry.get("containerPort", "containerPort: 8080");
    if (number.number() < 1 || number.number() > 65_535) {
      throw number.fault("is not a valid port", "use a number from 1 to 65535");
    }
    return new NamedPort(
        name(entry.get("name", "name: web")), protocol(entry.find("protocol")), number.number());
  }

  private static TransportProtocol protocol(@Nullable YamlField field) throws ManifestException {
    if (field == null) {
      return TransportProtocol.TCP;
    }
    for (var protocol : TransportProtocol.values()) {
      if (protocol.name().equals(field.text())) {
        return protocol;
      }
    }
    throw field.fault(
        "'%s' is not a valid protocol".formatted(field.text()), "use TCP, UDP or SCTP");
  }

  static boolean isValidName(String name) {
    return NAME.matcher(name).matches();
  }

  private void requireUnusedName(YamlField entry, String name) {
    var nameProblem = nameProblem(name, nodes, pods);
    if (nameProblem != null) {
      problem(entry, "name", nameProblem, "choose another name");
    }
  }

  /**
   * Returns the reason why a name cannot be used for a new node or pod, or null if it can be used.
   * A node and a pod must not share a name, because both names become network namespace names.
   */
  static @Nullable String nameProblem(
      String name, List<LabTopology.Node> nodes, List<LabTopology.Pod> pods) {
    if (!NAME.matcher(name).matches()) {
      return "'%s' is not a valid name".formatted(name);
    }
    if (name.equals(LabTopology.WAN) || name.startsWith("box-")) {
      return "'%s' is reserved for the lab's routers".formatted(name);
    }
    if (nodes.stream().anyMatch(node -> name.equals(node.name() + "-probe"))) {
      return "'%s' is reserved for the probe pod of a node".formatted(name);
    }
    boolean taken =
        nodes.stream().anyMatch(node -> node.name().equals(name))
            || pods.stream().anyMatch(pod -> pod.name().equals(name));
    return taken ? "'%s' is taken by another node or pod".formatted(name) : null;
  }

  /** Serializes a topology as a Lab document. The output is JSON, which is also valid YAML. */
  static String text(String lab, LabTopology topology) {
    var sites = new ArrayList<Map<String, Object>>();
    for (var site : topology.sites()) {
      sites.add(
          Map.of(
              "name",
              site.name(),
              "nat",
              site.natType().toString(),
              "subnet",
              site.subnet().toString(),
              "link",
              site.link().toString()));
    }
    var nodes = new ArrayList<Map<String, Object>>();
    for (var node : topology.nodes()) {
      var fields = new TreeMap<String, Object>();
      fields.put("name", node.name());
      fields.put("site", node.site());
      fields.put("address", node.address().toString());
      fields.put("link", node.link().toString());
      if (node.isBooted()) {
        fields.put("host", node.host().kind().toString());
        fields.put("release", node.host().release());
        fields.put("packages", node.host().packages());
      }
      nodes.add(fields);
    }
    var pods = new ArrayList<Map<String, Object>>();
    for (var pod : topology.pods()) {
      pods.add(
          pod.isDeclared()
              ? Map.of(
                  "name", pod.name(),
                  "node", pod.node(),
                  "namespace", pod.namespace(),
                  "labels", pod.labels(),
                  "ports", LabPodManifests.ports(pod))
              : Map.of("name", pod.name(), "node", pod.node()));
    }
    var spec = Map.of("sites", sites, "nodes", nodes, "pods", pods);
    try {
      return JSON.std.asString(
          Map.of(
              "apiVersion",
              API_VERSION,
              "kind",
              "Lab",
              "metadata",
              Map.of("name", lab),
              "spec",
              spec));
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  private void allowOnly(YamlField mapping, Set<String> known) {
    var others = tryParse(() -> mapping.unknownFields(known));
    if (others != null) {
      others.forEach(fault -> errors.add(fault.error()));
    }
  }

  private void forEachEntry(YamlField spec, String name, Consumer<YamlField> entry) {
    var entries = tryParse(() -> items(spec.find(name)));
    if (entries != null) {
      entries.forEach(entry);
    }
  }

  private static NatType nat(@Nullable YamlField field) throws ManifestException {
    if (field == null) {
      return NatType.NONE;
    }
    var value = field.isText() ? field.text() : String.valueOf(field.flag());
    for (var kind : NatType.values()) {
      if (kind.toString().equals(value)) {
        return kind;
      }
    }
    throw field.fault(
        "'%s' is not a valid NAT type".formatted(value), "use one of " + List.of(NatType.values()));
  }

  private static LinkProfile link(@Nullable YamlField field) throws ManifestException {
    try {
      return field == null ? LinkProfile.NONE : LinkProfile.parse(field.text());
    } catch (IllegalArgumentException invalid) {
      throw Objects.requireNonNull(field).fault(String.valueOf(invalid.getMessage()), "");
    }
  }

  private static List<YamlField> items(@Nullable YamlField list) throws ManifestException {
    return list == null ? List.of() : list.items();
  }

  private void problem(YamlField entry, String field, String problem, String fix) {
    tryParse(() -> {
      throw entry.get(field, fix).fault(problem, fix);
    });
  }

  private static String name(YamlField field) throws ManifestException {
    var text = field.text();
    if (!NAME.matcher(text).matches()) {
      throw field.fault(
          "'%s' is not a valid name".formatted(text),
          "use at most 40 lower-case letters, digits and hyphens");
    }
    return text;
  }

  private static IpAddress address(YamlField field) throws ManifestException {
    return ManifestValueParser.address(new ValueWithLocation<>(field.text(), field.location()));
  }

  private static String requireValue(YamlField document, String name, String expected)
      throws ManifestException {
    var field = document.get(name, name + ": " + expected);
    if (!field.text().equals(expected)) {
      throw field.fault("'" + field.text() + "' is not supported", "use " + expected);
    }
    return expected;
  }
}
