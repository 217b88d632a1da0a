// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.SortedMap;
import java.util.SortedSet;
import java.util.regex.Pattern;

/**
 * Admits a cluster to a cluster set, and limits what the cluster may claim. The host's authority
 * publishes one admission for each cluster, including the host, in the {@link
 * ReplicationScope.ClusterSet} scope.
 *
 * @param root the cluster's own root key, from which all its records derive their trust
 * @param podCidrs the only prefixes in which the cluster may claim addresses. In a record, they
 *     have the exposed form of {@link ClusterCidrTranslation}.
 * @param reservedCidrs the cluster's Service and fabric CIDRs, which are not routed between
 *     clusters but which no cluster's pod CIDRs may overlap
 * @param controlCidr the /16 within {@link #CONTROL_RANGE} that contains the control addresses of
 *     the cluster's connectors
 * @param exportNamespaces the namespaces from which the cluster may export Services; if empty, all
 *     namespaces that do not start with {@code kube-}
 * @param communities this cluster's members of each shared Community, by Community name. A member
 *     is the name of an edge or {@link #CLOUD_MEMBER}.
 * @param removed whether the membership has ended. The pod CIDRs then stay unreachable, so that
 *     packets for them do not leave a node unencrypted.
 * @param retainedCidrs the pod CIDRs that the cluster had earlier, which stay unreachable for the
 *     same reason. They give the cluster no rights.
 * @param left whether the membership was ended by the member and not by the host
 * @param generation the number of joins under this name
 * @param translation the prefixes that the cluster's connectors translate
 */
public record ClusterSetAdmission(
    String name,
    RecordPublicKey root,
    SortedSet<Cidr> podCidrs,
    SortedSet<Cidr> reservedCidrs,
    Cidr controlCidr,
    SortedSet<String> exportNamespaces,
    SortedMap<String, SortedSet<String>> communities,
    boolean removed,
    SortedSet<Cidr> retainedCidrs,
    boolean left,
    int generation,
    ClusterCidrTranslation translation)
    implements Payload {

  /** The range of all control addresses, from the reserved class E (RFC 1112, section 4). */
  public static final Cidr CONTROL_RANGE = Cidr.parse("244.0.0.0/6");

  public static final int CONTROL_LENGTH = 16;

  /**
   * The limit on the pod CIDRs of a cluster, because nodes compare and pair the CIDRs of all
   * clusters. An admission with more is still readable, so that its CIDRs can be blocked.
   */
  public static final int MAX_POD_CIDRS = 16;

  /** The limit on the retained CIDRs of a cluster, and on the pod CIDRs that nodes block. */
  public static final int MAX_BLOCKED_CIDRS = 32;

  /** The limit on the admissions that a node processes, which is the number of control CIDRs. */
  public static final int MAX_CLUSTERS = (int) CONTROL_RANGE.blocks(CONTROL_LENGTH);

  /** The Community member that represents all cloud pods of a cluster, as in FabEdge. */
  public static final String CLOUD_MEMBER = "connector";

  private static final Pattern LABEL = Pattern.compile("[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?");
  private static final Pattern OBJECT_NAME = Pattern.compile("[-.a-z0-9]+");
  private static final int MAX_OBJECT_NAME = 253;

  public ClusterSetAdmission {
    requireLabel("cluster", name);
    if (controlCidr.length() != CONTROL_LENGTH || !CONTROL_RANGE.contains(controlCidr)) {
      throw new IllegalArgumentException(
          "the control CIDR must be a /%d in %s, got %s"
              .formatted(CONTROL_LENGTH, CONTROL_RANGE, controlCidr));
    }
    exportNamespaces.forEach(namespace -> requireName("namespace", namespace, MAX_OBJECT_NAME));
    communities.forEach((community, members) -> {
      requireName("Community", community, ClusterSetIntent.MAX_COMMUNITY_NAME);
      members.forEach(member -> requireName("Community member", member, MAX_OBJECT_NAME));
    });
    retainedCidrs = ImmutableCopies.sortedSet(retainedCidrs);
    podCidrs = ImmutableCopies.sortedSet(podCidrs);
    reservedCidrs = ImmutableCopies.sortedSet(reservedCidrs);
    exportNamespaces = ImmutableCopies.sortedSet(exportNamespaces);
    communities = ImmutableCopies.sortedMap(communities, ImmutableCopies::sortedSet);
  }

  /** Returns this admission with other pod CIDRs, retained CIDRs and translation. */
  public ClusterSetAdmission withAddresses(
      SortedSet<Cidr> pods, SortedSet<Cidr> retained, ClusterCidrTranslation translation) {
    return new ClusterSetAdmission(
        name,
        root,
        pods,
        reservedCidrs,
        controlCidr,
        exportNamespaces,
        communities,
        removed,
        retained,
        left,
        generation,
        translation);
  }

  /** Returns whether another admission of this cluster reflects a later join or removal. */
  public boolean precedes(ClusterSetAdmission other) {
    return generation == other.generation
        ? !removed && other.removed
        : generation < other.generation;
  }

  /** The names reach journals, conditions and terminals of clusters that did not choose them. */
  private static void requireName(String kind, String name, int maxLength) {
    if (name.length() > maxLength || !OBJECT_NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "the name of a %s must have at most %d lower-case letters, digits, '-' and '.'"
              .formatted(kind, maxLength));
    }
  }

  private static void requireLabel(String kind, String name) {
    if (!LABEL.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "the name of a %s must be a DNS label (RFC 1123)".formatted(kind));
    }
  }

  /** Returns the subject under which a host publishes the admission of a cluster. */
  public static RecordSubjectId subject(String host, String cluster) {
    return new RecordSubjectId(host, "admission:" + cluster);
  }

  /** Returns whether the prefix is entirely within the cluster's pod CIDRs. */
  public boolean permits(Cidr prefix) {
    return prefix.isWithin(Cidr.merged(podCidrs));
  }

  public boolean mayExport(String namespace) {
    return exportNamespaces.isEmpty()
        ? !namespace.startsWith("kube-")
        : exportNamespaces.contains(namespace);
  }

  /** Returns the address at which other clusters probe a connector and send it gossip. */
  public IpAddress controlAddress(MemberClusterProfile.Connector connector) {
    return controlCidr.address(connector.offset());
  }

  @Override
  public RecordType type() {
    return RecordType.CLUSTER_ADMISSION;
  }
}
