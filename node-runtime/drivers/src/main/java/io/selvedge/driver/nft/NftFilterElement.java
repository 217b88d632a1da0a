// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.PacketFilterResource;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An element of one of the packet filter's nftables sets, either planned or read from the kernel.
 */
record NftFilterElement(PacketFilterPrefixSet set, NftSetElementCidrs tuple) {
  /**
   * Returns the set element for a filter resource. The fixed rules and the members of {@link
   * CommunityNftSets} have none.
   */
  static Stream<NftFilterElement> of(PacketFilterResource resource) {
    return switch (resource) {
      case PacketFilterResource.AllowedCidrPair(var source, var destination) ->
          of(PacketFilterPrefixSet.ALLOWED_PAIRS, source, destination);
      case PacketFilterResource.LocalPodCidr(var cidr) -> of(PacketFilterPrefixSet.OWN_PODS, cidr);
      case PacketFilterResource.EndToEndCidr(var cidr) ->
          of(PacketFilterPrefixSet.END_TO_END, cidr);
      case PacketFilterResource.ClusterCidr(var cidr) -> of(PacketFilterPrefixSet.CLUSTER, cidr);
      case PacketFilterResource.FabricCidr(var cidr) -> of(PacketFilterPrefixSet.FABRIC, cidr);
      case PacketFilterResource.OverlappingUnderlayPrefix(var cidr) ->
          of(PacketFilterPrefixSet.UNDERLAY, cidr);
      case PacketFilterResource.CloudPodCidr(var cidr) ->
          of(PacketFilterPrefixSet.CLOUD_PODS, cidr);
      case PacketFilterResource.CloudReachableEdgeCidr(var cidr) ->
          of(PacketFilterPrefixSet.OPEN_EDGES, cidr);
      case PacketFilterResource.RemoteClusterCidr(var cidr) ->
          of(PacketFilterPrefixSet.REMOTE, cidr);
      case PacketFilterResource.AllowedOverlaySender(var sender, var source) ->
          of(
              source.isV6() ? PacketFilterPrefixSet.IP6_SENDERS : PacketFilterPrefixSet.IP_SENDERS,
              sender.asCidr(),
              source);
      case PacketFilterResource.UnallocatedLanOverlap(var cidr) ->
          of(PacketFilterPrefixSet.LAN, cidr);
      case PacketFilterResource.ServiceCidr(var cidr) -> of(PacketFilterPrefixSet.SERVICES, cidr);
      case PacketFilterResource.FixedRules _, PacketFilterResource.CommunityCidr _ -> Stream.of();
    };
  }

  private static Stream<NftFilterElement> of(PacketFilterPrefixSet set, Cidr... sides) {
    return Stream.of(new NftFilterElement(set, NftSetElementCidrs.of(sides)));
  }

  /**
   * Decodes an element, or returns null if another program has added one that no plan can contain.
   */
  static @Nullable NftFilterElement decode(
      PacketFilterPrefixSet set, boolean v6, NftElement element) {
    var first = element.key().toArray();
    var last = element.value().toArray();
    if (element.kind() == NftElement.ValueKind.INTERVAL_END) {
      // Subtract one from the end.
      int at = last.length - 1;
      while (last[at]-- == 0 && at > 0) {
        at--;
      }
    } else if (last.length == 0) {
      last = first.clone();
      if (!set.hasPairs()) {
        Arrays.fill(last, (byte) -1);
      }
    }
    int size = v6 ? 16 : 4;
    int secondSize =
        set.listsSenders() ? (set == PacketFilterPrefixSet.IP6_SENDERS ? 16 : 4) : size;
    if (first.length != (set.hasPairs() ? size + secondSize : size)
        || last.length != first.length) {
      return null;
    }
    var source = prefix(first, last, 0, size);
    var tuple =
        set.hasPairs()
            ? NftSetElementCidrs.of(source, prefix(first, last, size, first.length))
            : NftSetElementCidrs.of(source);
    var decoded = new NftFilterElement(set, tuple);
    var encoded = decoded.encode();
    boolean exact =
        encoded.equals(element)
            || (element.value().size() == 0 && encoded.key().equals(encoded.value()));
    return exact && !(set.listsSenders() && source.length() < source.base().bits())
        ? decoded
        : null;
  }

  /** Decodes an element of an interval set of addresses, or returns null if it is no prefix. */
  static @Nullable Cidr decodePrefix(NftElement element) {
    var decoded = decode(PacketFilterPrefixSet.CLUSTER, element.key().size() > 4, element);
    return decoded == null ? null : decoded.tuple().sides().getFirst();
  }

  /** Returns the longest prefix that contains the two addresses at the given bytes of two keys. */
  private static Cidr prefix(byte[] first, byte[] last, int from, int to) {
    var base = IpAddress.of(Arrays.copyOfRange(first, from, to));
    var differences = base.toBigInteger().xor(new BigInteger(1, last, from, to - from));
    return Cidr.of(base, base.bits() - differences.bitLength());
  }

  NftFilterElement with(int side, Cidr prefix) {
    var sides = new ArrayList<>(tuple.sides());
    sides.set(side, prefix);
    return new NftFilterElement(set, new NftSetElementCidrs(sides));
  }

  NftElement encode() {
    return set.hasPairs()
        ? NftElement.range(Bytes.EMPTY, tuple.sides())
        : NftElement.interval(tuple.sides().getFirst());
  }

  PacketFilterResource resource() {
    return set.resource(tuple.sides());
  }

  String setName() {
    return set.nftName(tuple.isV6());
  }

  /** Formats the element in nft syntax, in which raw packet bytes are numbers. */
  String text() {
    if (!set.listsSenders()) {
      return tuple.toString();
    }
    var source = tuple.sides().getLast();
    var first = source.base().toBigInteger();
    var size = BigInteger.ONE.shiftLeft(source.base().bits() - source.length());
    var last = first.add(size).subtract(BigInteger.ONE);
    return "%s . 0x%x".formatted(tuple.sides().getFirst(), first)
        + (last.equals(first) ? "" : "-0x%x".formatted(last));
  }
}
