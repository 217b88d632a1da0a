// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.DeclaredManifestObject.OfPolicy;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.PolicySizeLimit;
import io.selvedge.model.Cidr;
import io.selvedge.model.LabelSelector;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Action;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.NetworkPolicy.Peer;
import io.selvedge.model.NetworkPolicy.Port;
import io.selvedge.model.NetworkPolicy.Rule;
import io.selvedge.model.NetworkPolicy.Tier;
import io.selvedge.model.PodSelector;
import io.selvedge.model.TransportProtocol;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses NetworkPolicies and ClusterNetworkPolicies with the defaults and the validation of the
 * Kubernetes API. An unknown field is an error, because ignoring it could allow more traffic.
 */
final class PolicyManifestParser {
  /** The annotation with which {@link OfPolicy#isSubstitute} is stored. */
  private static final String SUBSTITUTE = "selvedge.io/replaces-invalid-policy";

  private static final Map<Direction, String> DIRECTIONS =
      Map.of(Direction.INGRESS, "Ingress", Direction.EGRESS, "Egress");
  private static final Map<Tier, String> TIERS =
      Map.of(Tier.ADMIN, "Admin", Tier.BASELINE, "Baseline");
  private static final Map<Action, String> ACTIONS =
      Map.of(Action.ACCEPT, "Accept", Action.DENY, "Deny", Action.PASS, "Pass");
  static final int MAX_PORT = 65_535;

  private static final Map<TransportProtocol, String> PROTOCOLS =
      Map.of(
          TransportProtocol.TCP, "TCP",
          TransportProtocol.UDP, "UDP",
          TransportProtocol.SCTP, "SCTP");
  private static final int MAX_PRIORITY = 1_000;
  private static final int MAX_RULE_NAME = 100;
  private static final Pattern PORT_NAME =
      Pattern.compile("(?=.{1,15}$)(?=.*[a-z])[a-z0-9]+(-[a-z0-9]+)*");
  private static final Pattern FIELD_NAME = Pattern.compile("\\w{1,63}");
  private static final Set<String> DOCUMENT_FIELDS =
      Set.of("apiVersion", "kind", "metadata", "spec", "status");
  private static final Set<String> METADATA_FIELDS =
      Set.of(
          "name",
          "namespace",
          "generateName",
          "uid",
          "labels",
          "annotations",
          "creationTimestamp",
          "deletionTimestamp",
          "deletionGracePeriodSeconds",
          "finalizers",
          "generation",
          "managedFields",
          "ownerReferences",
          "resourceVersion",
          "selfLink");
  private static final Set<String> SPEC_FIELDS =
      Set.of("podSelector", "policyTypes", "ingress", "egress");
  private static final Set<String> CLUSTER_SPEC_FIELDS =
      Set.of("tier", "priority", "subject", "ingress", "egress");

  private final YamlField document;
  private final YamlField metadata;
  private final YamlField name;

  /** The namespace of a NetworkPolicy; empty for a ClusterNetworkPolicy. */
  private final String namespace;

  private final List<ManifestError> warnings = new ArrayList<>();

  private interface FieldReader<T> {
    T read() throws ManifestException;
  }

  private PolicyManifestParser(YamlField document, boolean isNamespaced) throws ManifestException {
    this.document = document;
    metadata = document.get("metadata", "metadata: { name: deny-all }");
    metadata.allowOnly(METADATA_FIELDS);
    name = metadata.get("name", "name: deny-all");
    namespace = isNamespaced ? UnvalidatedManifestObject.namespace(metadata) : "";
  }

  /** Parses a policy. Warnings are reported only if the policy is valid. */
  static OfPolicy read(YamlField document, boolean isNamespaced, Consumer<ManifestError> onIgnored)
      throws ManifestException {
    var parser = new PolicyManifestParser(document, isNamespaced);
    document.allowOnly(DOCUMENT_FIELDS);
    var policy = isNamespaced ? parser.networkPolicy() : parser.clusterPolicy();
    int size = PolicySizeLimit.size(policy);
    if (size > PolicySizeLimit.MAX_POLICY_BYTES) {
      throw parser.name.fault(
          "the policy needs about %d bytes on each node, and the limit is %d"
              .formatted(size, PolicySizeLimit.MAX_POLICY_BYTES),
          "split its rules or peers into several policies");
    }
    parser.warnings.forEach(onIgnored);
    return new OfPolicy(
        policy, parser.name.location(), parser.isSubstitute(), document.usedManifest());
  }

  /**
   * Returns the policy that replaces an invalid policy without a valid earlier version, or null if
   * the subject cannot be read. The substitute allows nothing, and denies all traffic that the
   * invalid policy might deny.
   */
  static @Nullable OfPolicy substitute(YamlField document, boolean isNamespaced) {
    try {
      var parser = new PolicyManifestParser(document, isNamespaced);
      var spec = document.get("spec", "");
      var fields = isNamespaced ? isolation(spec) : clusterDenial(spec);
      if (fields == null) {
        return null;
      }
      // The substitute is parsed from a manifest of its own, so that it can be stored.
      var kind = isNamespaced ? IntentObjectKind.POLICY : IntentObjectKind.CLUSTER_POLICY;
      var annotations = YamlField.of("", Map.of(SUBSTITUTE, "true"));
      var manifest =
          YamlField.of(
                  document.file(),
                  Map.of("apiVersion", kind.apiVersion(), "kind", kind.kindName(), "spec", fields))
              .with("metadata", parser.metadata.with("annotations", annotations));
      return (OfPolicy)
          ManifestReader.declaration(new UnvalidatedManifestObject(manifest), false, _ -> {});
    } catch (ManifestException _) {
      return null; // The caller already reports the first error of the policy.
    }
  }

  private static @Nullable Map<String, Object> isolation(YamlField spec) throws ManifestException {
    boolean hasUnknownField = !spec.unknownFields(SPEC_FIELDS).isEmpty();
    var selector = spec.find("podSelector");
    if (hasUnknownField && selector == null) {
      return null; // The selector may be misspelled, so it is not the default.
    }
    var directions =
        hasUnknownField && spec.find("policyTypes") == null
            ? DIRECTIONS.keySet()
            : orElse(() -> policyTypes(spec), DIRECTIONS.keySet());
    var _ = LabelAndSelectorParser.selector(selector);
    return Map.of(
        "podSelector",
        selector == null ? Map.of() : selector.usedValue(),
        "policyTypes",
        directions.stream().sorted().map(DIRECTIONS::get).toList());
  }

  private static Map<String, Object> clusterDenial(YamlField spec) throws ManifestException {
    boolean hasUnknownField = !spec.unknownFields(CLUSTER_SPEC_FIELDS).isEmpty();
    var _ = subject(spec);
    var fields = new TreeMap<String, Object>();
    fields.put("subject", spec.get("subject", "").usedValue());
    fields.put("tier", TIERS.get(orElse(() -> tier(spec), Tier.ADMIN)));
    fields.put("priority", orElse(() -> priority(spec), 0));
    for (var direction : Direction.values()) {
      var field = spec.find(rulesField(direction));
      if (field == null ? hasUnknownField : !orElse(() -> onlyAccepts(field), false)) {
        fields.put(
            rulesField(direction), List.of(Map.of("name", "invalid-policy", "action", "Deny")));
      }
    }
    return fields;
  }

  private static boolean onlyAccepts(YamlField rules) throws ManifestException {
    for (var rule : rules.items()) {
      if (action(rule) != Action.ACCEPT) {
        return false;
      }
    }
    return true;
  }

  private static <T> T orElse(FieldReader<T> reader, T invalid) {
    try {
      return reader.read();
    } catch (ManifestException _) {
      return invalid;
    }
  }

  private boolean isSubstitute() throws ManifestException {
    var annotations = metadata.section("annotations");
    return annotations.find(SUBSTITUTE) != null;
  }

  private static String rulesField(Direction direction) {
    return direction == Direction.INGRESS ? "ingress" : "egress";
  }

  private static String peersField(Direction direction) {
    return direction == Direction.INGRESS ? "from" : "to";
  }

  private NetworkPolicy networkPolicy() throws ManifestException {
    var spec = document.find("spec");
    if (spec == null) {
      return networkPolicy(null, new TreeMap<>(Map.of(Direction.INGRESS, List.of())));
    }
    var types = policyTypes(spec.allowOnly(SPEC_FIELDS));
    var rules = new TreeMap<Direction, List<Rule>>();
    for (var direction : Direction.values()) {
      var list = spec.items(rulesField(direction), item -> rule(item, direction));
      if (types.contains(direction)) {
        rules.put(direction, list);
      } else if (!list.isEmpty()) {
        warnings.add(
            spec.get(rulesField(direction), "")
                .warning(
                    "has no effect, because policyTypes does not list " + DIRECTIONS.get(direction),
                    "add %s to policyTypes, or remove the rules"
                        .formatted(DIRECTIONS.get(direction))));
      }
    }
    return networkPolicy(spec.find("podSelector"), rules);
  }

  private NetworkPolicy networkPolicy(
      @Nullable YamlField podSelector, SortedMap<Direction, List<Rule>> rules)
      throws ManifestException {
    return new NetworkPolicy(
        Tier.NAMESPACE,
        namespace,
        ManifestValueParser.name(name),
        0,
        PodSelector.inNamespace(namespace, LabelAndSelectorParser.selector(podSelector)),
        rules);
  }

  /** Returns the listed directions. The default is ingress, and egress if it has a rule. */
  private static Set<Direction> policyTypes(YamlField spec) throws ManifestException {
    var types =
        new TreeSet<>(
            spec.items("policyTypes", item -> ManifestValueParser.choice(item, DIRECTIONS)));
    if (!types.isEmpty()) {
      return types;
    }
    return spec.items("egress").isEmpty() ? Set.of(Direction.INGRESS) : DIRECTIONS.keySet();
  }

  private Rule rule(YamlField rule, Direction direction) throws ManifestException {
    rule.allowOnly(Set.of(peersField(direction), "ports"));
    return new Rule(
        "",
        Action.ACCEPT,
        rule.items(peersField(direction), this::peer),
        rule.items("ports", PolicyManifestParser::port));
  }

  private Peer peer(YamlField peer) throws ManifestException {
    peer.allowOnly(Set.of("podSelector", "namespaceSelector", "ipBlock"));
    var pods = peer.find("podSelector");
    var namespaces = peer.find("namespaceSelector");
    var block = peer.find("ipBlock");
    if ((block == null) == (pods == null && namespaces == null)) {
      throw peer.fault(
          "must have either selectors or an ipBlock",
          "set podSelector, namespaceSelector or both, or set only ipBlock");
    }
    if (block != null) {
      return ipBlock(block);
    }
    return new Peer.PodSelectorPeer(
        namespaces == null
            ? PodSelector.inNamespace(namespace, LabelAndSelectorParser.selector(pods))
            : new PodSelector(
                LabelAndSelectorParser.selector(namespaces),
                LabelAndSelectorParser.selector(pods)));
  }

  private static Peer ipBlock(YamlField block) throws ManifestException {
    block.allowOnly(Set.of("cidr", "except"));
    var cidr = ManifestValueParser.lenientCidr(block.get("cidr", "cidr: 10.0.0.0/8"));
    var exceptions = new TreeSet<Cidr>();
    for (var item : block.items("except")) {
      var except = ManifestValueParser.lenientCidr(item);
      if (!cidr.contains(except) || cidr.equals(except)) {
        throw item.fault(
            "%s is not a smaller range inside %s".formatted(except, cidr),
            "correct or remove the exception");
      }
      exceptions.add(except);
    }
    return new Peer.CidrPeer(cidr, exceptions);
  }

  private static Port port(YamlField item) throws ManifestException {
    var protocol = protocol(item.allowOnly(Set.of("protocol", "port", "endPort")));
    var port = item.find("port");
    var end = item.find("endPort");
    if (port != null && !port.isText()) {
      return range(protocol, port, end == null ? port : end);
    }
    if (end != null) {
      throw end.fault("needs a numeric port", "set port to the first number of the range");
    }
    return port == null
        ? new Port.NumericPortRange(protocol, 0, MAX_PORT)
        : new Port.NamedContainerPort(protocol, portName(port));
  }

  private static Port range(TransportProtocol protocol, YamlField first, YamlField last)
      throws ManifestException {
    if (portNumber(first) > portNumber(last)) {
      throw last.fault("is less than the first port", "swap the two ports");
    }
    return new Port.NumericPortRange(protocol, first.number(), last.number());
  }

  /** Returns the {@code protocol} of a port, which is TCP by default. */
  static TransportProtocol protocol(YamlField port) throws ManifestException {
    var field = port.find("protocol");
    return field == null ? TransportProtocol.TCP : ManifestValueParser.choice(field, PROTOCOLS);
  }

  static int portNumber(YamlField field) throws ManifestException {
    if (field.number() < 1 || field.number() > MAX_PORT) {
      throw field.fault(field.number() + " is not a port", "use a number from 1 to 65535");
    }
    return field.number();
  }

  static String portName(YamlField field) throws ManifestException {
    if (!PORT_NAME.matcher(field.text()).matches()) {
      throw field.fault(
          "'" + field.text() + "' is not a valid port name",
          "use at most 15 lower-case letters, digits and '-', with at least one letter;"
              + " write a port number without quotes");
    }
    return field.text();
  }

  private NetworkPolicy clusterPolicy() throws ManifestException {
    var spec = document.get("spec", "spec: { tier: Admin, priority: 10, subject: ... }");
    spec.allowOnly(CLUSTER_SPEC_FIELDS);
    var rules = new TreeMap<Direction, List<Rule>>();
    for (var direction : Direction.values()) {
      for (var item : spec.items(rulesField(direction))) {
        var rule = clusterRule(item, direction);
        rules.computeIfAbsent(direction, _ -> new ArrayList<>()).add(rule);
      }
    }
    return new NetworkPolicy(
        tier(spec), "", ManifestValueParser.name(name), priority(spec), subject(spec), rules);
  }

  private static Tier tier(YamlField spec) throws ManifestException {
    return ManifestValueParser.choice(spec.get("tier", "tier: Admin"), TIERS);
  }

  private static Action action(YamlField rule) throws ManifestException {
    return ManifestValueParser.choice(rule.get("action", "action: Deny"), ACTIONS);
  }

  private static int priority(YamlField spec) throws ManifestException {
    var field = spec.get("priority", "priority: 10");
    if (field.number() < 0 || field.number() > MAX_PRIORITY) {
      throw field.fault(field.number() + " is out of range", "use a number from 0 to 1000");
    }
    return field.number();
  }

  private static PodSelector subject(YamlField spec) throws ManifestException {
    var subject = spec.get("subject", "subject: { namespaces: {} }");
    return selector(subject, onlyField(subject, Set.of("namespaces", "pods")));
  }

  /** Returns the name of the only field of a mapping that must have one of several fields. */
  private static String onlyField(YamlField union, Set<String> known) throws ManifestException {
    if (union.allowOnly(known).fields().size() != 1) {
      throw union.fault(
          "must have exactly one field", "set one of " + String.join(", ", new TreeSet<>(known)));
    }
    return union.fields().firstEntry().getKey();
  }

  private static PodSelector selector(YamlField parent, String fieldName) throws ManifestException {
    var field = parent.get(fieldName, fieldName + ": {}");
    if (fieldName.equals("namespaces")) {
      return new PodSelector(LabelAndSelectorParser.selector(field), LabelSelector.ALL);
    }
    field.allowOnly(Set.of("namespaceSelector", "podSelector"));
    return new PodSelector(
        LabelAndSelectorParser.selector(field.find("namespaceSelector")),
        LabelAndSelectorParser.selector(field.get("podSelector", "podSelector: {}")));
  }

  private Rule clusterRule(YamlField rule, Direction direction) throws ManifestException {
    rule.allowOnly(Set.of("name", "action", peersField(direction), "protocols"));
    var ruleName = rule.text("name");
    if (ruleName.codePoints().count() > MAX_RULE_NAME) {
      throw rule.get("name", "").fault("is too long", "use at most 100 characters");
    }
    var action = action(rule);
    var peers = new ArrayList<Peer>();
    if (!isSubstitute() || rule.find(peersField(direction)) != null) {
      var example = peersField(direction) + ": [{ namespaces: {} }]";
      for (var item : rule.get(peersField(direction), example).nonEmptyItems()) {
        peers.addAll(clusterPeers(item, direction, action));
      }
    }
    var ports = new ArrayList<Port>();
    var protocols = rule.find("protocols");
    if (protocols != null) {
      for (var item : protocols.nonEmptyItems()) {
        ports.add(clusterPort(item));
      }
    }
    return new Rule(
        ruleName.replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}\\uFEFF]", " "), action, peers, ports);
  }

  private List<Peer> clusterPeers(YamlField peer, Direction direction, Action action)
      throws ManifestException {
    var fields = peer.fields().sequencedKeySet();
    if (fields.size() > 1) {
      throw peer.fault("must have exactly one field", "list each field as its own peer");
    }
    // The API server removes a field that its CRD lacks, which leaves an empty peer.
    var field = fields.isEmpty() ? "unknown" : fields.getFirst();
    if (field.equals("namespaces") || field.equals("pods")) {
      return List.of(new Peer.PodSelectorPeer(selector(peer, field)));
    }
    if (field.equals("networks") && direction == Direction.EGRESS) {
      return YamlField.readAll(
          peer.get(field, "networks: [10.0.0.0/8]").nonEmptyItems(),
          item -> new Peer.CidrPeer(ManifestValueParser.lenientCidr(item), new TreeSet<>()));
    }
    warnings.add(
        peer.warning(
            "the peer type '%s' is not supported, so %s"
                .formatted(
                    field,
                    action == Action.ACCEPT
                        ? "this peer matches nothing"
                        : "this rule denies all traffic"),
            "use namespaces, pods or, for egress, networks"));
    return List.of(
        new Peer.UnsupportedPeer(FIELD_NAME.matcher(field).matches() ? field : "unknown"));
  }

  private static Port clusterPort(YamlField item) throws ManifestException {
    var fieldName = onlyField(item, Set.of("tcp", "udp", "sctp", "destinationNamedPort"));
    var field = item.get(fieldName, "tcp: { destinationPort: { number: 80 } }");
    if (fieldName.equals("destinationNamedPort")) {
      return new Port.NamedContainerPort(null, portName(field));
    }
    var protocol = TransportProtocol.valueOf(fieldName.toUpperCase(Locale.ROOT));
    var port = field.allowOnly(Set.of("destinationPort")).find("destinationPort");
    if (port == null) {
      return new Port.NumericPortRange(protocol, 0, MAX_PORT);
    }
    if (onlyField(port, Set.of("number", "range")).equals("number")) {
      var number = port.get("number", "number: 80");
      return range(protocol, number, number);
    }
    var range = port.get("range", "range: { start: 80, end: 89 }");
    range.allowOnly(Set.of("start", "end"));
    return range(protocol, range.get("start", "start: 80"), range.get("end", "end: 89"));
  }
}
