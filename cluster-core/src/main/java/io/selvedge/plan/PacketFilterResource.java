// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.Digests;
import io.selvedge.model.EnumNames;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.TextFormatting;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A resource that Selvedge manages in its own nftables table. */
public sealed interface PacketFilterResource extends HostNetworkResource {

  /**
   * The fixed chains and rules of the nftables table. They change only with the software version, a
   * setting, the set of nodes that run the authority, or the translated prefixes.
   *
   * @param tunnelDevices the devices that deliver decrypted packets and accept packets for
   *     encryption
   * @param localDevices the devices with local pods and local addresses: Selvedge's own device and
   *     the CNI bridge
   * @param controlPort the UDP port for gossip between fabric addresses
   * @param gatewayPort the UDP port for reports between fabric addresses
   * @param clusterPort the TCP port of the Akka cluster between fabric addresses
   * @param authorityPorts the TCP ports of the authority that are open between fabric addresses
   * @param asymmetric whether replies to traffic that this node relays may return through another
   *     connector
   * @param protectedCidrs the prefixes that cover all protected addresses, so that other packets
   *     can be accepted early; empty if they are not known
   * @param rateLimitExempt on a connector or cloud node, the fabric addresses that are exempt from
   *     the TCP rate limit: the node's own, those of the authority nodes and, on a connector, those
   *     of the other connectors, which may also forward packets to it; empty on other nodes, which
   *     have no such limit
   * @param overlay whether the node has the {@link KernelIpResource.OverlayDevice}
   * @param translation the addresses that the node rewrites in the overlay; null except on the
   *     connectors of a cluster with translated CIDRs
   * @param probeAddresses the local addresses of the health probes
   */
  record FixedRules(
      SortedSet<String> tunnelDevices,
      SortedSet<String> localDevices,
      int controlPort,
      int gatewayPort,
      int clusterPort,
      List<Integer> authorityPorts,
      boolean asymmetric,
      SortedSet<Cidr> protectedCidrs,
      SortedSet<IpAddress> rateLimitExempt,
      boolean overlay,
      @Nullable OverlayAddressTranslation translation,
      List<IpAddress> probeAddresses)
      implements PacketFilterResource {
    public FixedRules {
      rateLimitExempt = ImmutableCopies.sortedSet(rateLimitExempt);
      protectedCidrs = ImmutableCopies.sortedSet(protectedCidrs);
      tunnelDevices = ImmutableCopies.sortedSet(tunnelDevices);
      localDevices = ImmutableCopies.sortedSet(localDevices);
    }

    /** Creates the rules of a node without the overlay. */
    public FixedRules(
        SortedSet<String> tunnelDevices,
        SortedSet<String> localDevices,
        int controlPort,
        int gatewayPort,
        int clusterPort,
        List<Integer> authorityPorts,
        boolean asymmetric,
        SortedSet<Cidr> protectedCidrs,
        SortedSet<IpAddress> rateLimitExempt) {
      this(
          tunnelDevices,
          localDevices,
          controlPort,
          gatewayPort,
          clusterPort,
          authorityPorts,
          asymmetric,
          protectedCidrs,
          rateLimitExempt,
          false,
          null,
          List.of());
    }

    /**
     * Returns whether the {@link RemoteClusterCidr}s are protected in addition to {@link
     * #protectedCidrs}. They are not listed, because there can be hundreds of them.
     */
    public boolean protectsRemoteCidrs() {
      return protectedCidrs.contains(ClusterSetAdmission.CONTROL_RANGE);
    }

    /** Returns a copy for a node in a cluster set, which also protects the control range. */
    public FixedRules inClusterSet(
        boolean withOverlay, @Nullable OverlayAddressTranslation translated) {
      var allProtected = new TreeSet<>(protectedCidrs);
      if (!allProtected.isEmpty()) {
        allProtected.add(ClusterSetAdmission.CONTROL_RANGE);
      }
      return new FixedRules(
          tunnelDevices,
          localDevices,
          controlPort,
          gatewayPort,
          clusterPort,
          authorityPorts,
          asymmetric,
          allProtected,
          rateLimitExempt,
          withOverlay,
          translated,
          probeAddresses);
    }

    public boolean limitsTcpRate() {
      return !rateLimitExempt.isEmpty();
    }

    @Override
    public String key() {
      return "static rules tunnel %s local %s control %d gateway %d cluster %d api %s"
              .formatted(
                  String.join(",", tunnelDevices),
                  String.join(",", localDevices),
                  controlPort,
                  gatewayPort,
                  clusterPort,
                  authorityPorts)
          + (asymmetric ? " one-way" : "")
          + (overlay ? " overlay" : "")
          + (translation == null ? "" : " " + translation)
          + TextFormatting.join("", protectedCidrs, prefix -> " " + prefix)
          + (limitsTcpRate() ? " unlimited " + rateLimitExempt : "");
    }
  }

  /**
   * Allows packets from one prefix to another. Each pair covers one direction, so two nodes need
   * two pairs.
   */
  record AllowedCidrPair(Cidr source, Cidr destination) implements PacketFilterResource {
    public AllowedCidrPair {
      if (source.isV6() != destination.isV6()) {
        throw new IllegalArgumentException(
            "source " + source + " and destination " + destination + " have different IP families");
      }
    }

    @Override
    public String key() {
      return key(source.toString(), destination.toString());
    }

    /** Returns the pair for the opposite direction. */
    AllowedCidrPair reversed() {
      return new AllowedCidrPair(/* source= */ destination, /* destination= */ source);
    }

    /** Returns the pairs of a filter that have the given source, which are adjacent. */
    public static List<AllowedCidrPair> from(
        Cidr source,
        PersistentSortedMap<String, PlannedHostResource<PacketFilterResource>> filter) {
      var pairs = new ArrayList<AllowedCidrPair>();
      for (var planned : filter.tailMap(key(source.toString(), "")).values()) {
        if (!(planned.resource() instanceof AllowedCidrPair pair && pair.source.equals(source))) {
          break;
        }
        pairs.add(pair);
      }
      return pairs;
    }

    /** Returns the resource key of a pair, given the text form of its two prefixes. */
    static String key(String source, String destination) {
      return "pair " + source + " " + destination;
    }
  }

  /**
   * A prefix in a Community whose traffic this node relays. Packets pass from the prefix to every
   * prefix in the {@link Side#partner} of its side. The prefixes of one side must not overlap.
   *
   * @param community the name of the Community, or a digest if the name cannot be part of the name
   *     of an nftables set
   */
  record CommunityCidr(String community, Side side, Cidr cidr) implements PacketFilterResource {
    private static final Pattern USABLE_NAME = Pattern.compile("[a-z0-9.-]{1,100}");

    /** The part of a Community to which a prefix belongs. */
    public enum Side {
      /** The fabric addresses of the edges of a Community within this cluster. */
      EDGES,
      /** This cluster's part of a shared Community. */
      LOCAL,
      /** The other clusters' part of a shared Community. */
      REMOTE,
      /** The member clusters of a shared Community, between which the host cluster relays. */
      RELAYED;

      /** Returns the side with which this side may exchange traffic. */
      public Side partner() {
        return this == LOCAL ? REMOTE : this == REMOTE ? LOCAL : this;
      }
    }

    /** Returns the resource for a Community with any name. */
    public static CommunityCidr of(String name, Side side, Cidr cidr) {
      return new CommunityCidr(
          USABLE_NAME.matcher(name).matches()
              ? name
              : "_"
                  + HexFormat.of()
                      .formatHex(Digests.sha256().digest(name.getBytes(StandardCharsets.UTF_8))),
          side,
          cidr);
    }

    /** Returns whether packets pass between this prefix and another. */
    public boolean reaches(CommunityCidr other) {
      return community.equals(other.community)
          && side.partner() == other.side
          && cidr.hasFamilyOf(other.cidr);
    }

    @Override
    public String key() {
      return "member " + community + " " + EnumNames.lower(side) + " " + cidr;
    }
  }

  /**
   * A pod CIDR of another edge. Its packets never pass a tunnel to a connector, which could read or
   * forge them.
   */
  record EndToEndCidr(Cidr cidr) implements PacketFilterResource {
    @Override
    public String key() {
      return "end-to-end " + cidr;
    }
  }

  /** A pod CIDR of the local node. */
  record LocalPodCidr(Cidr cidr) implements PacketFilterResource {
    @Override
    public String key() {
      return "own " + cidr;
    }
  }

  /**
   * A cluster CIDR that the filter protects. Packets to or from it pass only if an {@link
   * AllowedCidrPair} or a {@link CommunityCidr} allows them, and never outside a tunnel.
   */
  record ClusterCidr(Cidr cidr) implements PacketFilterResource {
    @Override
    public String key() {
      return "cluster " + cidr;
    }
  }

  /**
   * The prefix of all fabric addresses. The filter allows control traffic, Akka cluster traffic and
   * ICMP echo within it.
   */
  record FabricCidr(Cidr cidr) implements PacketFilterResource {
    @Override
    public String key() {
      return "fabric " + cidr;
    }
  }

  /**
   * A prefix of the host's own network that overlaps a prefix of the fabric. The host may exchange
   * traffic with it outside the tunnels.
   */
  record OverlappingUnderlayPrefix(Cidr cidr) implements PacketFilterResource {
    @Override
    public String key() {
      return "underlay " + cidr;
    }
  }

  /**
   * A prefix of the host's own network that overlaps the fabric's ranges but contains no allocated
   * pod or fabric addresses. Both the host and its pods may exchange traffic with the prefix
   * outside the tunnels.
   */
  record UnallocatedLanOverlap(Cidr cidr) implements PacketFilterResource {
    @Override
    public String key() {
      return "lan " + cidr;
    }
  }

  /**
   * A prefix of cloud pods that use another CNI plugin. These pods may exchange traffic with every
   * {@link CloudReachableEdgeCidr}.
   */
  record CloudPodCidr(Cidr cidr) implements PacketFilterResource {
    @Override
    public String key() {
      return "cloud " + cidr;
    }
  }

  /** A pod CIDR of an edge that allows traffic with the cloud. */
  record CloudReachableEdgeCidr(Cidr cidr) implements PacketFilterResource {
    @Override
    public String key() {
      return "open " + cidr;
    }
  }

  /**
   * A pod CIDR of a remote cluster. Every packet from the overlay must have such a source or
   * destination. A {@link ClusterCidr} with the same prefix protects it.
   */
  record RemoteClusterCidr(Cidr cidr) implements PacketFilterResource {
    @Override
    public String key() {
      return "remote " + cidr;
    }
  }

  /**
   * Allows the node with a fabric or control address to send packets with the given source prefix
   * through the overlay. The two may have different IP families. The prefixes of one sender must
   * not overlap.
   */
  record AllowedOverlaySender(IpAddress sender, Cidr source) implements PacketFilterResource {
    @Override
    public String key() {
      return "sender " + sender.asCidr() + " " + source;
    }
  }

  /** A service CIDR. The filter drops packets to it that no service rule has translated. */
  record ServiceCidr(Cidr cidr) implements PacketFilterResource {
    @Override
    public String key() {
      return "services " + cidr;
    }
  }
}
