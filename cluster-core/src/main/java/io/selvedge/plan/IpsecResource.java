// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.Digests;
import io.selvedge.model.IkeKey;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A key or connection that Selvedge loads into an IKE daemon. Security associations are runtime
 * state and are not planned resources.
 */
public sealed interface IpsecResource extends HostNetworkResource {

  /** The node's private IKE key, identified by its public key. */
  record LocalPrivateKey(IkeKey publicKey) implements IpsecResource {
    @Override
    public String key() {
      return "key " + digest(publicKey);
    }
  }

  /**
   * The IKE configuration for one peer, with one or two CHILD_SAs. The name contains a hash of all
   * settings, so any change produces a new connection. The new connection is loaded in addition to
   * the old one, which is removed once the new one is established.
   *
   * @param localId the name of this node; the IKE identity is derived from the key
   * @param remoteAddresses the addresses to connect to, in order; empty if the peer initiates, from
   *     any address
   * @param localAddress the local address to initiate from or listen on; null to follow the host's
   *     routes
   * @param initiator whether this end initiates the tunnel and re-establishes it when it goes down;
   *     both ends of an end-to-end tunnel do so, and this one resolves conflicts
   * @param localSelectors the local traffic selectors; userspace ESP requires each to contain an
   *     address of this node
   * @param transit the selectors of a second CHILD_SA for relayed traffic; null if the first
   *     CHILD_SA covers relayed traffic or nothing is relayed
   * @param trial on a connector, the selectors of a CHILD_SA with which the peer tests another
   *     endpoint; they follow from the other selectors, and are null on other nodes
   * @param postQuantumOnly whether the Fabric requires a post-quantum key exchange
   * @param name the connection name in the IKE daemon: the peer's name, a hash of both keys, and a
   *     hash of all settings
   */
  record Connection(
      String localId,
      IkeKey localKey,
      String remoteId,
      IkeKey remoteKey,
      List<IpAddress> remoteAddresses,
      int remotePort,
      boolean initiator,
      SortedSet<Cidr> localSelectors,
      SortedSet<Cidr> remoteSelectors,
      @Nullable TrafficSelectors transit,
      @Nullable TrafficSelectors trial,
      @Nullable IpAddress localAddress,
      boolean postQuantumOnly,
      String name)
      implements IpsecResource {
    public Connection {
      remoteAddresses = List.copyOf(remoteAddresses);
      localSelectors = ImmutableCopies.sortedSet(localSelectors);
      remoteSelectors = ImmutableCopies.sortedSet(remoteSelectors);
    }

    /** Creates a connection with one CHILD_SA and derives its name from the settings. */
    public Connection(
        String localId,
        IkeKey localKey,
        String remoteId,
        IkeKey remoteKey,
        List<IpAddress> remoteAddresses,
        int remotePort,
        boolean initiator,
        SortedSet<Cidr> localSelectors,
        SortedSet<Cidr> remoteSelectors) {
      this(
          localId,
          localKey,
          remoteId,
          remoteKey,
          remoteAddresses,
          remotePort,
          initiator,
          localSelectors,
          remoteSelectors,
          null,
          null,
          null,
          false,
          remoteId
              + "-"
              + digest(localKey, remoteKey).substring(0, 8)
              + digest(
                  localId,
                  localKey,
                  remoteId,
                  remoteKey,
                  remoteAddresses,
                  remotePort,
                  initiator,
                  localSelectors,
                  remoteSelectors));
    }

    /**
     * The standard IKE port. NAT traversal moves from this port to {@link #NAT_PORT} (RFC 7296,
     * section 2.23).
     */
    public static final int IKE_PORT = 500;

    public static final int NAT_PORT = 4500;

    /**
     * Returns a copy with a second CHILD_SA for relayed (transit) traffic, or this connection if
     * the argument is null. This connection must not have such a CHILD_SA yet.
     */
    public Connection withTransit(@Nullable TrafficSelectors second) {
      if (second == null) {
        return this;
      }
      return new Connection(
          localId,
          localKey,
          remoteId,
          remoteKey,
          remoteAddresses,
          remotePort,
          initiator,
          localSelectors,
          remoteSelectors,
          second,
          trial,
          localAddress,
          postQuantumOnly,
          renamed(second.local(), second.remote()));
    }

    Connection withTrial(TrafficSelectors selectors) {
      return new Connection(
          localId,
          localKey,
          remoteId,
          remoteKey,
          remoteAddresses,
          remotePort,
          initiator,
          localSelectors,
          remoteSelectors,
          transit,
          selectors,
          localAddress,
          postQuantumOnly,
          name);
    }

    /** Returns the connection that has only the CHILD_SA for trials, with the given selectors. */
    public Connection forTrial(TrafficSelectors selectors) {
      return new Connection(
              localId,
              localKey,
              remoteId + ConnectorEndpoints.TRIAL_SUFFIX,
              remoteKey,
              remoteAddresses,
              remotePort,
              initiator,
              selectors.local(),
              selectors.remote())
          .requiringPostQuantum(postQuantumOnly);
    }

    public boolean isTrial() {
      return remoteId.endsWith(ConnectorEndpoints.TRIAL_SUFFIX);
    }

    /**
     * Returns this connection with the given local and remote addresses, renamed if they differ
     * from the current ones.
     */
    public Connection withAddresses(@Nullable IpAddress from, List<IpAddress> to) {
      return Objects.equals(from, localAddress) && to.equals(remoteAddresses)
          ? this
          : new Connection(
              localId,
              localKey,
              remoteId,
              remoteKey,
              to,
              remotePort,
              initiator,
              localSelectors,
              remoteSelectors,
              transit,
              trial,
              from,
              postQuantumOnly,
              renamed(String.valueOf(from), to));
    }

    /**
     * Returns a renamed copy that requires a post-quantum key exchange, if the argument is true.
     */
    public Connection requiringPostQuantum(boolean required) {
      return !required
          ? this
          : new Connection(
              localId,
              localKey,
              remoteId,
              remoteKey,
              remoteAddresses,
              remotePort,
              initiator,
              localSelectors,
              remoteSelectors,
              transit,
              trial,
              localAddress,
              true,
              renamed("post-quantum", true));
    }

    private String renamed(Object one, Object other) {
      var rest = digest(name, one, other);
      return name.substring(0, name.length() - rest.length()) + rest;
    }

    /** Returns a copy that connects to the given addresses and port. */
    Connection withRemote(List<IpAddress> addresses, int port) {
      return new Connection(
              localId,
              localKey,
              remoteId,
              remoteKey,
              addresses,
              port,
              initiator,
              localSelectors,
              remoteSelectors)
          .requiringPostQuantum(postQuantumOnly)
          .withTransit(transit);
    }

    /**
     * Returns whether the peer is a node of a remote cluster. Only such a peer has an identity of
     * the form {@code NODE@CLUSTER}.
     */
    public boolean isToRemoteCluster() {
      return remoteId.contains("@");
    }

    /**
     * Returns the IPsec request id (reqid) of a tunnel to an edge of a remote cluster, or 0 for any
     * other tunnel. No plan contains such an id twice, and userspace ESP uses their range for
     * nothing else. With kernel ESP, the id of a tunnel within the cluster can be equal, but the
     * kernel also compares the outer addresses.
     */
    public int remoteEdgeReqid() {
      return !isToRemoteCluster()
              || ClusterSetAdmission.CONTROL_RANGE.contains(remoteSelectors.first())
          ? 0
          : 0x2000_0000
              | (Integer.parseUnsignedInt(digest(remoteSelectors.first()), 0, 8, 16) >>> 3);
    }

    /** Returns the UDP ports that must be reachable at {@link #remoteAddresses}. */
    public List<Integer> remotePorts() {
      return portsFrom(remotePort);
    }

    static List<Integer> portsFrom(int first) {
      return first == IKE_PORT ? List.of(IKE_PORT, NAT_PORT) : List.of(first);
    }

    @Override
    public String key() {
      return key(name);
    }

    /** Returns the resource key of the connection with the given name. */
    public static String key(String name) {
      return "connection " + name;
    }

    /** Returns the name of the first CHILD_SA, which contains a hash of its traffic selectors. */
    public String child() {
      return "net-" + digest(localSelectors, remoteSelectors);
    }

    /** Returns the name of the CHILD_SA for relayed (transit) traffic. */
    public String transitChild() {
      return "transit-" + digest(name);
    }

    /**
     * Returns whether the given traffic selectors are exactly those planned for the first CHILD_SA.
     */
    public boolean hasSelectors(SortedSet<Cidr> local, SortedSet<Cidr> remote) {
      return local.equals(localSelectors) && remote.equals(remoteSelectors);
    }

    /**
     * Returns whether the given traffic selectors are those planned for the first CHILD_SA, either
     * completely or narrowed to one IP family because the peer's host supports only that family.
     */
    public boolean accepts(SortedSet<Cidr> local, SortedSet<Cidr> remote) {
      return hasSelectors(local, remote)
          || new TrafficSelectors(localSelectors, remoteSelectors).accepts(local, remote);
    }
  }

  /**
   * The traffic selectors of a CHILD_SA. They match packets between any local prefix and any remote
   * prefix, in both directions (RFC 7296, section 2.9).
   */
  record TrafficSelectors(SortedSet<Cidr> local, SortedSet<Cidr> remote) {
    public TrafficSelectors {
      local = ImmutableCopies.sortedSet(local);
      remote = ImmutableCopies.sortedSet(remote);
    }

    /**
     * Returns selectors restricted to the IP families that both ends have, because no other traffic
     * could pass.
     */
    static TrafficSelectors ofCommonFamilies(SortedSet<Cidr> local, SortedSet<Cidr> remote) {
      return new TrafficSelectors(ofFamilies(local, remote), ofFamilies(remote, local));
    }

    /**
     * Returns whether the given prefixes equal these selectors, either completely or narrowed to
     * one IP family.
     */
    public boolean accepts(SortedSet<Cidr> here, SortedSet<Cidr> there) {
      return !here.isEmpty()
          && here.equals(ofFamilies(local, here))
          && there.equals(ofFamilies(remote, here));
    }

    private static SortedSet<Cidr> ofFamilies(SortedSet<Cidr> some, SortedSet<Cidr> others) {
      return some.stream()
          .filter(each -> others.stream().anyMatch(each::hasFamilyOf))
          .collect(Collectors.toCollection(TreeSet::new));
    }
  }

  /**
   * Returns the first 8 bytes, in hex, of the SHA-256 hash of the parts' text forms, each followed
   * by a newline.
   */
  private static String digest(Object... parts) {
    var text = new StringBuilder();
    for (Object part : parts) {
      text.append(part).append('\n');
    }
    return Digests.shortHex(text.toString());
  }
}
