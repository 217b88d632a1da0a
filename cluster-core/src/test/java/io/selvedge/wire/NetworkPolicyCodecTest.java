// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.LabelSelector;
import io.selvedge.model.NetworkPolicy.Action;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.NetworkPolicy.Peer;
import io.selvedge.model.NetworkPolicy.Port;
import io.selvedge.model.NetworkPolicy.Rule;
import io.selvedge.model.TransportProtocol;
import io.selvedge.wire.proto.LabelRequirementProto;
import io.selvedge.wire.proto.NetworkPolicyProto;
import io.selvedge.wire.proto.PodSelectorProto;
import io.selvedge.wire.proto.PolicyPeerProto;
import io.selvedge.wire.proto.PolicyPortProto;
import io.selvedge.wire.proto.PolicyRuleProto;
import io.selvedge.wire.proto.PolicyRulesProto;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Tests that the values of a newer version fail closed. */
class NetworkPolicyCodecTest {
  private static final int UNKNOWN = 99;
  private static final PodSelectorProto UNKNOWN_OPERATOR =
      PodSelectorProto.newBuilder()
          .addPods(LabelRequirementProto.newBuilder().setKey("app").setOperator(UNKNOWN))
          .build();
  private static final PolicyPortProto HTTP =
      PolicyPortProto.newBuilder().setProtocol(1).setFirst(80).setLast(80).build();
  private static final PolicyPortProto UNKNOWN_PORT = HTTP.toBuilder().setProtocol(UNKNOWN).build();

  @Test
  void unknownPeerOrOperatorIsUnsupported() throws MalformedRecordException {
    var rule =
        rule(1)
            .addPeers(PolicyPeerProto.getDefaultInstance())
            .addPeers(PolicyPeerProto.newBuilder().setPods(UNKNOWN_OPERATOR));

    assertThat(decode(policy(2, rule)).peers())
        .containsExactly(new Peer.UnsupportedPeer("peer"), new Peer.UnsupportedPeer("operator"));
  }

  @Test
  void unknownPortNeverWidensAcceptOrNarrowsDeny() throws MalformedRecordException {
    assertThat(decode(policy(2, rule(1).addPorts(UNKNOWN_PORT).addPorts(HTTP))).ports())
        .containsExactly(new Port.NumericPortRange(TransportProtocol.TCP, 80, 80));
    assertThat(decode(policy(2, rule(1).addPorts(PolicyPortProto.getDefaultInstance()))))
        .isEqualTo(closed(Action.ACCEPT, "ports"));
    assertThat(decode(policy(1, rule(2).addPorts(UNKNOWN_PORT).addPorts(HTTP))))
        .isEqualTo(closed(Action.DENY, "ports"));
  }

  @Test
  void unknownActionAcceptsNothing() throws MalformedRecordException {
    assertThat(decode(policy(1, rule(UNKNOWN)))).isEqualTo(closed(Action.DENY, "action"));
    assertThat(decode(policy(2, rule(UNKNOWN)))).isEqualTo(closed(Action.ACCEPT, "action"));
  }

  @Test
  void unknownSubjectOrTierAcceptsNothing() throws MalformedRecordException {
    var unknownSubject = policy(2, rule(1)).setSubject(UNKNOWN_OPERATOR);

    assertThat(NetworkPolicyCodec.policy(unknownSubject.build()).subject().pods())
        .isEqualTo(LabelSelector.ALL);
    assertThat(decode(unknownSubject)).isEqualTo(closed(Action.ACCEPT, "subject"));
    assertThat(decode(policy(UNKNOWN, rule(1)))).isEqualTo(closed(Action.DENY, "tier"));
  }

  private static Rule closed(Action action, String field) {
    return new Rule("", action, List.of(new Peer.UnsupportedPeer(field)), List.of());
  }

  private static PolicyRuleProto.Builder rule(int action) {
    return PolicyRuleProto.newBuilder().setAction(action);
  }

  private static NetworkPolicyProto.Builder policy(int tier, PolicyRuleProto.Builder rule) {
    return NetworkPolicyProto.newBuilder()
        .setTier(tier)
        .setIngress(PolicyRulesProto.newBuilder().addRules(rule));
  }

  private static Rule decode(NetworkPolicyProto.Builder proto) throws MalformedRecordException {
    var rules = NetworkPolicyCodec.policy(proto.build()).rules();
    return Objects.requireNonNull(rules.get(Direction.INGRESS)).getFirst();
  }
}
