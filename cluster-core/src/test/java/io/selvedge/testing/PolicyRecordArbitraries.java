// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testing;

import static io.selvedge.testing.Arbitraries.addresses;
import static io.selvedge.testing.Arbitraries.bytesOf;
import static io.selvedge.testing.Arbitraries.cidrs;
import static io.selvedge.testing.Arbitraries.names;
import static io.selvedge.testing.Arbitraries.texts;
import static net.jqwik.api.Arbitraries.integers;
import static net.jqwik.api.Arbitraries.longs;
import static net.jqwik.api.Arbitraries.maps;
import static net.jqwik.api.Arbitraries.oneOf;
import static net.jqwik.api.Combinators.combine;

import io.selvedge.model.Bytes;
import io.selvedge.model.LabelSelector;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Action;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.NetworkPolicy.Peer;
import io.selvedge.model.NetworkPolicy.Port;
import io.selvedge.model.NetworkPolicy.Rule;
import io.selvedge.model.NetworkPolicy.Tier;
import io.selvedge.model.NodePods;
import io.selvedge.model.PodAddresses;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PodSelector;
import io.selvedge.model.PolicySnapshotBucket;
import io.selvedge.model.PolicySnapshotIndex;
import io.selvedge.model.TransportProtocol;
import io.selvedge.wire.PolicyRecordCodec;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;

/** Generators of the records for network policies, covering all values of the wire format. */
public final class PolicyRecordArbitraries {
  private PolicyRecordArbitraries() {}

  static Arbitrary<PolicySnapshotIndex> indexes() {
    return combine(
            net.jqwik.api.Arbitraries.of("", "shop"),
            net.jqwik.api.Arbitraries.of(true, false),
            net.jqwik.api.Arbitraries.of(true, false),
            longs().greaterOrEqual(0),
            bytesOf(PolicySnapshotIndex.DIGEST_SIZE))
        .as(PolicySnapshotIndex::new);
  }

  static Arbitrary<PolicySnapshotBucket> buckets() {
    return combine(
            net.jqwik.api.Arbitraries.of("", "shop"),
            integers().between(0, PolicySnapshotBucket.COUNT - 1),
            integers().between(0, 9),
            contents().map(PolicyRecordCodec::encode).map(Bytes::of))
        .as(PolicySnapshotBucket::new);
  }

  static Arbitrary<NodePods> nodePods() {
    return combine(pods(), integers().between(0, 7), net.jqwik.api.Arbitraries.of(0, 8))
        .as(NodePods::new);
  }

  static Arbitrary<PodAddresses> podAddresses() {
    var entries = combine(names(), texts(), few(addresses())).as(PodAddresses.Entry::new);
    var withdrawn = Arbitraries.of(false, true);
    return combine(few(entries), integers().between(0, 3), integers().between(4, 16), withdrawn)
        .as(PodAddresses::new);
  }

  public static Arbitrary<PolicySnapshotBucket.Content> contents() {
    return combine(
            few(policies()).map(all -> byId(all, NetworkPolicy::id)),
            sorted(names(), sorted(names(), texts())),
            pods(),
            names().set().ofMaxSize(3))
        .as(PolicySnapshotBucket.Content::new);
  }

  private static Arbitrary<SortedMap<String, PodIdentity>> pods() {
    var ports =
        combine(
                names(),
                net.jqwik.api.Arbitraries.of(TransportProtocol.class),
                integers().between(1, 0xffff))
            .as(PodIdentity.NamedPort::new);
    var pods =
        combine(names(), names(), texts(), sorted(names(), texts()), few(ports), few(addresses()))
            .as(PodIdentity::new);
    return few(pods).map(all -> byId(all, PodIdentity::id));
  }

  private static Arbitrary<NetworkPolicy> policies() {
    Arbitrary<Peer> peers =
        oneOf(
            selectors().map(Peer.PodSelectorPeer::new),
            combine(cidrs(), few(cidrs()))
                .as((cidr, except) -> new Peer.CidrPeer(cidr, new TreeSet<>(except))),
            names().map(Peer.UnsupportedPeer::new));
    var protocols = net.jqwik.api.Arbitraries.of(TransportProtocol.class);
    var numbers = integers().between(0, 0xffff);
    Arbitrary<Port> ports =
        oneOf(
            combine(protocols, numbers, numbers)
                .as((protocol, a, b) ->
                    new Port.NumericPortRange(protocol, Math.min(a, b), Math.max(a, b))),
            combine(protocols, names()).as(Port.NamedContainerPort::new),
            names().map(name -> new Port.NamedContainerPort(null, name)));
    var rules =
        combine(texts(), net.jqwik.api.Arbitraries.of(Action.class), few(peers), few(ports))
            .as(Rule::new);
    return combine(
            net.jqwik.api.Arbitraries.of(Tier.class),
            texts(),
            names(),
            integers().between(0, 1_000),
            selectors(),
            sorted(net.jqwik.api.Arbitraries.of(Direction.class), few(rules)))
        .as(NetworkPolicy::new);
  }

  private static Arbitrary<PodSelector> selectors() {
    var requirements =
        combine(names(), net.jqwik.api.Arbitraries.of(LabelSelector.Operator.class), few(texts()))
            .as((key, operator, values) ->
                new LabelSelector.Requirement(key, operator, new TreeSet<>(values)));
    var labels = few(requirements).map(LabelSelector::new);
    return combine(labels, labels).as(PodSelector::new);
  }

  private static <T> Arbitrary<List<T>> few(Arbitrary<T> values) {
    return values.list().ofMaxSize(2);
  }

  private static <K extends Comparable<K>, V> Arbitrary<SortedMap<K, V>> sorted(
      Arbitrary<K> keys, Arbitrary<V> values) {
    return maps(keys, values).ofMaxSize(2).map(TreeMap::new);
  }

  private static <T> SortedMap<String, T> byId(List<T> values, Function<T, String> id) {
    var map = new TreeMap<String, T>();
    values.forEach(value -> map.put(id.apply(value), value));
    return map;
  }
}
