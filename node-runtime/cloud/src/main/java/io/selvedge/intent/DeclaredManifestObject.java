// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.CommunityNodeSelector;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.Intent.PodPool;
import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NodeRole;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.ServiceSpec;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The object that one manifest document declares, with the source locations of its fields. A
 * declaration is valid on its own but has not been checked against other declarations.
 */
public sealed interface DeclaredManifestObject {
  /** Returns the object's kind and name for use in messages, such as {@code Node edge1}. */
  String title();

  SourceLocation location();

  /** Returns the fields that the parser has used. Parsing them again yields the same content. */
  ManifestJson manifest();

  /**
   * Returns the declared values without their source locations. Two declarations with the same
   * values have equal content.
   */
  Object content();

  /** Returns the DNS host names that the object specifies as public addresses. */
  default Stream<String> hosts() {
    return Stream.of();
  }

  /** Returns the key that identifies the object. Each key may be declared only once in a source. */
  default String key() {
    return title();
  }

  /** Returns whether the object is of a kind that {@link IntentObjectKind#isForPolicies}. */
  default boolean isForPolicies() {
    return this instanceof OfPod || this instanceof OfPolicy || this instanceof OfNamespace;
  }

  /**
   * Returns the key of the object with the given kind and name. All Fabric objects share one key,
   * because only one Fabric may exist.
   */
  static String key(String kind, String name) {
    return kind.equals("Fabric") ? kind : kind + " " + name;
  }

  /**
   * The declaration of a Node.
   *
   * @param node the node, with only those public addresses that are IP literals
   * @param publicHosts the DNS host names of additional public addresses
   * @param readinessUnknown whether the Node's Ready condition is Unknown; not part of {@link
   *     #content}, because it is not a change by a user
   */
  record OfNode(
      NodeIntent node,
      SourceLocation location,
      List<ValueWithLocation<Cidr>> podCidrs,
      List<ValueWithLocation<String>> publicHosts,
      CniMetadata cniMetadata,
      boolean readinessUnknown,
      Map<String, String> labels,
      ManifestJson manifest)
      implements DeclaredManifestObject {

    /**
     * Returns the node's pod CIDRs under the given CNI. Flannel uses the CIDRs that Kubernetes
     * assigns. Calico ignores those CIDRs, so a cloud node has only its overlay tunnel addresses,
     * and an edge has only the CIDRs in FabEdge's annotation.
     */
    List<ValueWithLocation<Cidr>> podCidrsUnder(Cni cni) {
      if (cni == Cni.FLANNEL && !cniMetadata.given().isEmpty()) {
        return cniMetadata.given().stream()
            .map(each -> new ValueWithLocation<>(each, location))
            .toList();
      }
      if (cni != Cni.CALICO || (isEdge() && cniMetadata.subnets())) {
        return podCidrs;
      }
      return isEdge()
          ? List.of()
          : cniMetadata.tunnels().stream()
              .map(each -> new ValueWithLocation<>(each.asCidr(), location))
              .toList();
    }

    /**
     * Returns the node's roles under the given CNI. With Flannel or Calico, an ordinary cloud node
     * gets only the agent role, unless it is labeled to run the authority. Selvedge runs on every
     * node of such a cloud, and not all of them should host the authority.
     */
    Set<NodeRole> rolesUnder(Cni cni) {
      return cni != Cni.SELVEDGE
              && node.roles().equals(Set.of(NodeRole.CLOUD))
              && !cniMetadata.authority()
          ? Set.of(NodeRole.AGENT)
          : node.roles();
    }

    boolean isEdge() {
      return node.roles().contains(NodeRole.EDGE);
    }

    @Override
    public String title() {
      return "Node " + node.name();
    }

    @Override
    public Object content() {
      return List.of(settings(), labels);
    }

    /** Returns the content without the labels that only selectors read. */
    public Object settings() {
      return List.of(node, values(publicHosts), cniMetadata);
    }

    @Override
    public Stream<String> hosts() {
      return publicHosts.stream().map(ValueWithLocation::value);
    }
  }

  /**
   * The labels and annotations of a Node that matter only if the cloud uses Flannel or Calico as
   * its CNI.
   *
   * @param authority whether the node runs the authority instead of being only a cloud agent
   * @param subnets whether the node's pod CIDRs come from the {@code fabedge.io/subnets} annotation
   * @param given the pod CIDRs that Kubernetes assigned, if that annotation overrides them
   * @param tunnels the node's tunnel addresses in the Calico overlay
   */
  record CniMetadata(
      boolean authority, boolean subnets, List<Cidr> given, List<IpAddress> tunnels) {}

  /**
   * The allowed ranges for the host addresses of cloud nodes and of edges. Edge pods can reach a
   * cloud host, and cloud pods can reach an edge host, only at an address in these ranges.
   */
  record NodeCidrs(List<Cidr> cloud, List<Cidr> edges) {
    public static final NodeCidrs NONE = new NodeCidrs(List.of(), List.of());
  }

  /** The declaration of a Community, with its members in the form {@code cluster.node}. */
  record OfCommunity(
      String name,
      SourceLocation location,
      List<ValueWithLocation<String>> members,
      CommunityNodeSelector selection,
      boolean keepConnected,
      ManifestJson manifest)
      implements DeclaredManifestObject {
    public OfCommunity withMembers(List<ValueWithLocation<String>> others) {
      var names = others.stream().map(ValueWithLocation::value).toList();
      return new OfCommunity(
          name,
          location,
          others,
          selection,
          keepConnected,
          manifest.with(names, "spec", "members"));
    }

    OfCommunity withoutSelection() {
      return new OfCommunity(
          name,
          location,
          members,
          CommunityNodeSelector.NONE,
          keepConnected,
          manifest.with(null, "spec", "nodeSelector").with(null, "spec", "splitBy"));
    }

    @Override
    public String title() {
      return "Community " + name;
    }

    @Override
    public Object content() {
      return List.of(values(members), selection, keepConnected);
    }
  }

  /** The declaration of the Fabric, which contains the fabric-wide settings. */
  record OfFabric(
      String cluster,
      SourceLocation location,
      List<ValueWithLocation<Cidr>> clusterCidrs,
      List<ValueWithLocation<Cidr>> serviceCidrs,
      List<ValueWithLocation<PodPool>> podPools,
      @Nullable ValueWithLocation<Cidr> fabricCidr,
      List<Connector> connectors,
      Cni cni,
      NodeCidrs nodeCidrs,
      List<Cidr> remoteCidrs,
      List<Cidr> translationPool,
      ConnectorPorts ports,
      FabricDnsSettings dns,
      boolean requirePostQuantum,
      String zone,
      String region,
      Duration revokeAfterOffline,
      boolean enforcesPolicies,
      boolean fromKubernetes,
      ManifestJson manifest)
      implements DeclaredManifestObject {
    @Override
    public String title() {
      return "Fabric " + cluster;
    }

    @Override
    public String key() {
      return DeclaredManifestObject.key("Fabric", cluster);
    }

    @Override
    public Object content() {
      return Arrays.asList(
          cluster,
          values(clusterCidrs),
          values(serviceCidrs),
          values(podPools),
          cni,
          nodeCidrs,
          remoteCidrs,
          translationPool,
          ports,
          dns,
          requirePostQuantum,
          zone,
          region,
          revokeAfterOffline,
          enforcesPolicies,
          fabricCidr == null ? null : fabricCidr.value(),
          connectors.stream().map(Connector::content).collect(Collectors.toSet()));
    }

    @Override
    public Stream<String> hosts() {
      return connectors.stream()
          .flatMap(each -> each.publicHosts().stream())
          .map(ValueWithLocation::value);
    }
  }

  /**
   * The declaration of a Kubernetes Service. A headless service has no cluster IPs and is reached
   * only through its pods.
   *
   * @param spec the service without its pods; their target ports may differ and come from the
   *     EndpointSlices
   * @param prefers the service's {@code trafficDistribution}: same node, same zone, or no
   *     preference
   * @param exportable the properties that matter only if the service has a ServiceExport
   */
  record OfService(
      ServiceSpec spec,
      SourceLocation location,
      List<ValueWithLocation<IpAddress>> clusterIps,
      ServiceSpec.TopologyLevel prefers,
      ExportableProperties exportable,
      ManifestJson manifest)
      implements DeclaredManifestObject {
    @Override
    public String title() {
      return "Service " + spec.id();
    }

    @Override
    public Object content() {
      return List.of(spec, prefers, exportable);
    }
  }

  /**
   * The properties of a Service that only a ServiceImport uses.
   *
   * @param appProtocols the application protocol of each port that has one, by port name
   * @param headlessFamilies the {@code ipFamilies} of a headless Service; empty for other Services,
   *     whose cluster IPs determine their families
   * @param trafficDistribution the value as written; empty if it is absent or unknown
   */
  record ExportableProperties(
      SortedMap<String, String> appProtocols,
      List<IpFamily> headlessFamilies,
      String trafficDistribution) {
    public static final ExportableProperties NONE =
        new ExportableProperties(Collections.emptySortedMap(), List.of(), "");
  }

  /**
   * The declaration of a ServiceExport, which exports the Service of the same name (KEP-1645).
   *
   * @param id the {@code namespace/name} of the ServiceExport and of its Service
   * @param createdAt the creation time in seconds since 1970, or 0 if the manifest has none
   */
  record OfServiceExport(
      String id,
      SourceLocation location,
      long createdAt,
      SortedMap<String, String> labels,
      SortedMap<String, String> annotations,
      ManifestJson manifest)
      implements DeclaredManifestObject {
    @Override
    public String title() {
      return "ServiceExport " + id;
    }

    @Override
    public Object content() {
      return List.of(createdAt, labels, annotations);
    }
  }

  /**
   * The declaration of a Kubernetes EndpointSlice, which lists some of the pods of a service.
   *
   * @param service the service, as {@code namespace/name}
   * @param ports the ports that the pods listen on, by service port name
   * @param podsByNode the pods by node name, as in {@link io.selvedge.model.Intent.ServiceIntent}
   */
  record OfEndpointSlice(
      String id,
      SourceLocation location,
      String service,
      SortedMap<String, Integer> ports,
      SortedMap<String, SortedSet<ServiceSpec.Pod>> podsByNode,
      ManifestJson manifest)
      implements DeclaredManifestObject {
    @Override
    public String title() {
      return "EndpointSlice " + id;
    }

    int size() {
      return podsByNode.values().stream().mapToInt(Set::size).sum();
    }

    @Override
    public Object content() {
      return List.of(
          service,
          ports,
          podsByNode.entrySet().stream()
              .map(node -> List.of(node.getKey(), List.copyOf(node.getValue())))
              .toList());
    }
  }

  /**
   * The declaration of a Kubernetes ServiceCIDR (KEP-1880), from which cluster IPs are allocated.
   * ServiceCIDRs may overlap each other.
   */
  record OfServiceCidr(
      String name,
      SourceLocation location,
      List<ValueWithLocation<Cidr>> cidrs,
      ManifestJson manifest)
      implements DeclaredManifestObject {
    @Override
    public String title() {
      return "ServiceCIDR " + name;
    }

    @Override
    public Object content() {
      return values(cidrs);
    }
  }

  /**
   * The declaration of a cluster that may be in this cluster's cluster set.
   *
   * @param cidrs the limit for the cluster's pod CIDRs; may be empty
   * @param exportNamespaces the namespaces from which the cluster may export Services; empty if the
   *     object sets no limit
   * @param translateCidrs whether the cluster's CIDRs may overlap those of other clusters
   */
  record OfMemberCluster(
      String name,
      SourceLocation location,
      List<ValueWithLocation<Cidr>> cidrs,
      SortedSet<String> exportNamespaces,
      boolean translateCidrs,
      ManifestJson manifest)
      implements DeclaredManifestObject {
    @Override
    public String title() {
      return "Cluster " + name;
    }

    @Override
    public Object content() {
      return List.of(values(cidrs), exportNamespaces, translateCidrs);
    }
  }

  /**
   * The declaration of a Calico IPPool, from which Calico allocates address blocks to nodes.
   *
   * @param cidr the pool's range, or null if Calico allocates nothing from the pool
   */
  record OfCalicoPool(
      String name,
      SourceLocation location,
      @Nullable ValueWithLocation<Cidr> cidr,
      ManifestJson manifest)
      implements DeclaredManifestObject {
    @Override
    public String title() {
      return "IPPool " + name;
    }

    @Override
    public Object content() {
      return cidr == null ? "" : cidr.value();
    }
  }

  /**
   * The declaration of a Calico IPAMBlock, which contains the addresses for the pods of one node.
   *
   * @param node the name of the node, or empty if the block is not assigned to a node
   */
  record OfCalicoBlock(
      String name,
      SourceLocation location,
      String node,
      ValueWithLocation<Cidr> cidr,
      ManifestJson manifest)
      implements DeclaredManifestObject {
    @Override
    public String title() {
      return "IPAMBlock " + name;
    }

    @Override
    public Object content() {
      return List.of(node, cidr.value());
    }
  }

  /**
   * The declaration of a NetworkPolicy or a ClusterNetworkPolicy.
   *
   * @param isSubstitute whether this policy replaces an invalid policy that has no valid version
   */
  record OfPolicy(
      NetworkPolicy policy, SourceLocation location, boolean isSubstitute, ManifestJson manifest)
      implements DeclaredManifestObject {
    public IntentObjectKind kind() {
      return policy.namespace().isEmpty()
          ? IntentObjectKind.CLUSTER_POLICY
          : IntentObjectKind.POLICY;
    }

    @Override
    public String title() {
      return policy.title();
    }

    @Override
    public Object content() {
      return List.of(policy, isSubstitute);
    }
  }

  /** The declaration of a Namespace. Its labels include the label with its name. */
  record OfNamespace(
      String name, SourceLocation location, SortedMap<String, String> labels, ManifestJson manifest)
      implements DeclaredManifestObject {
    public OfNamespace {
      labels = ImmutableCopies.sortedMap(labels);
    }

    @Override
    public String title() {
      return "Namespace " + name;
    }

    @Override
    public Object content() {
      return labels;
    }
  }

  /**
   * The declaration of a Pod.
   *
   * @param node empty if the pod is not scheduled, has finished or uses the host network
   */
  record OfPod(PodIdentity pod, SourceLocation location, String node, ManifestJson manifest)
      implements DeclaredManifestObject {
    @Override
    public String title() {
      return "Pod " + pod.id();
    }

    @Override
    public Object content() {
      return List.of(pod, node);
    }
  }

  /** A Lab document. Intent assembly ignores it, because the lab tool reads it directly. */
  record OfLab(String name, SourceLocation location) implements DeclaredManifestObject {
    @Override
    public String title() {
      return "Lab " + name;
    }

    @Override
    public ManifestJson manifest() {
      return ManifestJson.EMPTY;
    }

    @Override
    public Object content() {
      return name;
    }
  }

  /**
   * An entry in the connector list of a Fabric.
   *
   * @param publicHosts the DNS host names of additional public addresses
   * @param publicPort the port at all public addresses, or 0 for the Fabric's default port
   * @param drain whether nodes should move to other connectors
   */
  record Connector(
      ValueWithLocation<String> node,
      List<IpAddress> publicAddresses,
      List<ValueWithLocation<String>> publicHosts,
      int publicPort,
      boolean drain) {
    /**
     * Returns whether the connector has an address or a host name. A connector without either only
     * initiates tunnels to other clusters.
     */
    public boolean isPublic() {
      return !publicAddresses.isEmpty() || !publicHosts.isEmpty();
    }

    /**
     * Returns whether two connectors share a public address or host name and differ only in their
     * ports.
     */
    public boolean sharesAddressWith(Connector other) {
      return publicPort != other.publicPort
          && !(Collections.disjoint(publicAddresses, other.publicAddresses)
              && Collections.disjoint(values(publicHosts), values(other.publicHosts)));
    }

    Object content() {
      return List.of(node.value(), publicAddresses, values(publicHosts), publicPort, drain);
    }
  }

  private static <T> Set<T> values(Collection<ValueWithLocation<T>> located) {
    return located.stream().map(ValueWithLocation::value).collect(Collectors.toSet());
  }
}
