// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import static io.selvedge.wire.ProtobufFieldConverter.cidr;
import static io.selvedge.wire.ProtobufFieldConverter.cidrs;
import static io.selvedge.wire.ProtobufFieldConverter.list;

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
import io.selvedge.wire.proto.LabelRequirementProto;
import io.selvedge.wire.proto.NetworkPolicyProto;
import io.selvedge.wire.proto.PodSelectorProto;
import io.selvedge.wire.proto.PolicyPeerProto;
import io.selvedge.wire.proto.PolicyPortProto;
import io.selvedge.wire.proto.PolicyRuleProto;
import io.selvedge.wire.proto.PolicyRulesProto;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes one network policy. A value from a newer version fails closed: the decoded
 * policy allows no connection that the original policy could deny.
 */
final class NetworkPolicyCodec {
  // The number of a value on the wire is its position in one of these lists, starting at 1.
  private static final List<Tier> TIERS = List.of(Tier.ADMIN, Tier.NAMESPACE, Tier.BASELINE);
  private static final List<Action> ACTIONS = List.of(Action.ACCEPT, Action.DENY, Action.PASS);
  private static final List<TransportProtocol> PROTOCOLS =
      List.of(TransportProtocol.TCP, TransportProtocol.UDP, TransportProtocol.SCTP);
  private static final List<LabelSelector.Operator> OPERATORS =
      List.of(
          LabelSelector.Operator.IN,
          LabelSelector.Operator.NOT_IN,
          LabelSelector.Operator.EXISTS,
          LabelSelector.Operator.DOES_NOT_EXIST);

  private NetworkPolicyCodec() {}

  static int number(@Nullable TransportProtocol protocol) {
    return protocol == null ? 0 : PROTOCOLS.indexOf(protocol) + 1;
  }

  static @Nullable TransportProtocol protocol(int number) {
    return valueOf(PROTOCOLS, number);
  }

  private static <T> @Nullable T valueOf(List<T> values, int number) {
    return number >= 1 && number <= values.size() ? values.get(number - 1) : null;
  }

  static NetworkPolicyProto policy(NetworkPolicy policy) {
    var proto =
        NetworkPolicyProto.newBuilder()
            .setTier(TIERS.indexOf(policy.tier()) + 1)
            .setNamespace(policy.namespace())
            .setName(policy.name())
            .setPriority(policy.priority())
            .setSubject(selector(policy.subject()));
    policy
        .rules()
        .forEach((direction, rules) -> {
          var encoded = PolicyRulesProto.newBuilder();
          rules.forEach(rule -> encoded.addRules(rule(rule)));
          switch (direction) {
            case INGRESS -> proto.setIngress(encoded);
            case EGRESS -> proto.setEgress(encoded);
          }
        });
    return proto.build();
  }

  /**
   * Decodes a policy. If its tier or a requirement of its subject is unknown, it applies in the
   * first tier or to more pods, and none of its rules accepts a connection.
   */
  static NetworkPolicy policy(NetworkPolicyProto proto) throws MalformedRecordException {
    var knownTier = valueOf(TIERS, proto.getTier());
    var tier = knownTier == null ? Tier.ADMIN : knownTier;
    var unknown = knownTier == null ? "tier" : isKnown(proto.getSubject()) ? null : "subject";
    var rules = new TreeMap<Direction, List<Rule>>();
    if (proto.hasIngress()) {
      rules.put(Direction.INGRESS, rules(proto.getIngress(), tier, unknown));
    }
    if (proto.hasEgress()) {
      rules.put(Direction.EGRESS, rules(proto.getEgress(), tier, unknown));
    }
    if (knownTier == null) {
      // The unknown tier may isolate its pods, as a NetworkPolicy does.
      rules.replaceAll((_, _) -> List.of(unsupported("", Action.DENY, "tier")));
    }
    return new NetworkPolicy(
        tier,
        proto.getNamespace().intern(),
        proto.getName(),
        knownTier == null ? 0 : proto.getPriority(),
        selector(proto.getSubject()),
        rules);
  }

  private static PolicyRuleProto rule(Rule rule) {
    return PolicyRuleProto.newBuilder()
        .setName(rule.name())
        .setAction(ACTIONS.indexOf(rule.action()) + 1)
        .addAllPeers(rule.peers().stream().map(NetworkPolicyCodec::peer).toList())
        .addAllPorts(rule.ports().stream().map(NetworkPolicyCodec::port).toList())
        .build();
  }

  private static List<Rule> rules(PolicyRulesProto proto, Tier tier, @Nullable String unknown)
      throws MalformedRecordException {
    return list("policy.rules", proto.getRulesList(), (_, rule) -> rule(rule, tier, unknown));
  }

  private static Rule rule(PolicyRuleProto proto, Tier tier, @Nullable String unknown)
      throws MalformedRecordException {
    var action = valueOf(ACTIONS, proto.getAction());
    if (action == null) {
      // A NetworkPolicy denies a connection by not accepting it.
      var closed = tier == Tier.NAMESPACE ? Action.ACCEPT : Action.DENY;
      return unsupported(proto.getName(), closed, "action");
    }
    if (unknown != null) {
      return unsupported(proto.getName(), action, unknown);
    }
    var ports = new ArrayList<Port>();
    for (var each : proto.getPortsList()) {
      var port = port(each);
      if (port != null) {
        ports.add(port);
      }
    }
    if (ports.size() < proto.getPortsCount() && (ports.isEmpty() || action != Action.ACCEPT)) {
      return unsupported(proto.getName(), action, "ports");
    }
    var peers = list("policy.peers", proto.getPeersList(), (_, peer) -> peer(peer));
    return new Rule(proto.getName(), action, peers, ports);
  }

  private static Rule unsupported(String name, Action action, String field) {
    return new Rule(name, action, List.of(new Peer.UnsupportedPeer(field)), List.of());
  }

  private static PolicyPeerProto peer(Peer peer) {
    var proto = PolicyPeerProto.newBuilder();
    switch (peer) {
      case Peer.PodSelectorPeer(var selector) -> proto.setPods(selector(selector));
      case Peer.CidrPeer(var cidr, var except) ->
          proto.setNetwork(cidr(cidr)).addAllExcept(cidrs(except));
      case Peer.UnsupportedPeer(var field) -> proto.setUnsupported(field);
    }
    return proto.build();
  }

  private static Peer peer(PolicyPeerProto proto) throws MalformedRecordException {
    return switch (proto.getKindCase()) {
      case PODS ->
          isKnown(proto.getPods())
              ? new Peer.PodSelectorPeer(selector(proto.getPods()))
              : new Peer.UnsupportedPeer("operator");
      case NETWORK ->
          new Peer.CidrPeer(
              cidr("policy.peers.network", proto.getNetwork()),
              cidrs("policy.peers.except", proto.getExceptList()));
      case UNSUPPORTED -> new Peer.UnsupportedPeer(proto.getUnsupported());
      case KIND_NOT_SET -> new Peer.UnsupportedPeer("peer");
    };
  }

  private static PolicyPortProto port(Port port) {
    var proto = PolicyPortProto.newBuilder();
    switch (port) {
      case Port.NumericPortRange(var protocol, var first, var last) ->
          proto.setProtocol(number(protocol)).setFirst(first).setLast(last);
      case Port.NamedContainerPort named ->
          proto.setProtocol(number(named.protocol())).setName(named.name());
    }
    return proto.build();
  }

  /** Decodes a port, or returns null if this version cannot evaluate it. */
  private static @Nullable Port port(PolicyPortProto proto) {
    var protocol = protocol(proto.getProtocol());
    int first = proto.getFirst();
    int last = proto.getLast();
    return switch (proto.getKindCase()) {
      case FIRST ->
          protocol != null && 0 <= first && first <= last && last <= 0xffff
              ? new Port.NumericPortRange(protocol, first, last)
              : null;
      case NAME ->
          protocol != null || proto.getProtocol() == 0
              ? new Port.NamedContainerPort(protocol, proto.getName().intern())
              : null;
      case KIND_NOT_SET -> null;
    };
  }

  private static PodSelectorProto selector(PodSelector selector) {
    return PodSelectorProto.newBuilder()
        .addAllNamespaces(requirements(selector.namespaces()))
        .addAllPods(requirements(selector.pods()))
        .build();
  }

  private static List<LabelRequirementProto> requirements(LabelSelector selector) {
    return selector.requirements().stream()
        .map(each ->
            LabelRequirementProto.newBuilder()
                .setKey(each.key())
                .setOperator(OPERATORS.indexOf(each.operator()) + 1)
                .addAllValues(each.values())
                .build())
        .toList();
  }

  private static boolean isKnown(PodSelectorProto proto) {
    return Stream.concat(proto.getNamespacesList().stream(), proto.getPodsList().stream())
        .allMatch(each -> valueOf(OPERATORS, each.getOperator()) != null);
  }

  /** Decodes a selector without the requirements whose operator is unknown. */
  private static PodSelector selector(PodSelectorProto proto) {
    return new PodSelector(labels(proto.getNamespacesList()), labels(proto.getPodsList()));
  }

  private static LabelSelector labels(List<LabelRequirementProto> protos) {
    var requirements = new ArrayList<LabelSelector.Requirement>();
    for (var proto : protos) {
      var operator = valueOf(OPERATORS, proto.getOperator());
      if (operator != null) {
        var values = new TreeSet<String>();
        proto.getValuesList().forEach(value -> values.add(value.intern()));
        requirements.add(new LabelSelector.Requirement(proto.getKey().intern(), operator, values));
      }
    }
    return requirements.isEmpty() ? LabelSelector.ALL : new LabelSelector(requirements);
  }
}
