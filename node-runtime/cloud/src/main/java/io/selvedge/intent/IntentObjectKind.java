// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A kind of Kubernetes object from which the intent is built, or which is read only to report that
 * it is not supported. The Fabric is declared first.
 */
public enum IntentObjectKind implements WatchedKubernetesKind {
  FABRIC("selvedge.io", "v1alpha1", "Fabric", "fabrics", DeletionRate.LOW),
  NODE("", "v1", "Node", "nodes", DeletionRate.LOW),
  COMMUNITY("fabedge.io", "v1alpha1", "Community", "communities", DeletionRate.LOW),
  CLUSTER("fabedge.io", "v1alpha1", "Cluster", "clusters", DeletionRate.LOW),
  SERVICE("", "v1", "Service", "services", DeletionRate.HIGH),
  ENDPOINTS("discovery.k8s.io", "v1", "EndpointSlice", "endpointslices", DeletionRate.HIGH),
  SERVICE_EXPORT(
      IntentObjectKind.MCS_API, "v1beta1", "ServiceExport", "serviceexports", DeletionRate.HIGH),
  SERVICE_CIDR("networking.k8s.io", "v1", "ServiceCIDR", "servicecidrs", DeletionRate.HIGH),
  POOL(IntentObjectKind.CALICO, "v1", "IPPool", "ippools", DeletionRate.LOW),
  BLOCK(IntentObjectKind.CALICO, "v1", "IPAMBlock", "ipamblocks", DeletionRate.HIGH),
  GLOBAL_SERVICE(
      "dns.fabedge.io", "v1alpha1", "GlobalService", "globalservices", DeletionRate.HIGH),
  POLICY("networking.k8s.io", "v1", "NetworkPolicy", "networkpolicies", DeletionRate.HIGH),
  ADMIN_POLICY(
      IntentObjectKind.POLICY_API,
      "v1alpha1",
      "AdminNetworkPolicy",
      "adminnetworkpolicies",
      DeletionRate.HIGH),
  BASELINE_POLICY(
      IntentObjectKind.POLICY_API,
      "v1alpha1",
      "BaselineAdminNetworkPolicy",
      "baselineadminnetworkpolicies",
      DeletionRate.HIGH),
  CLUSTER_POLICY(
      IntentObjectKind.POLICY_API,
      "v1beta1",
      "ClusterNetworkPolicy",
      "clusternetworkpolicies",
      DeletionRate.HIGH),
  NAMESPACE("", "v1", "Namespace", "namespaces", DeletionRate.HIGH),
  POD("", "v1", "Pod", "pods", DeletionRate.HIGH);

  /** The earlier API version of ClusterNetworkPolicy, which has the same fields. */
  public static final String ALPHA_CLUSTER_POLICY = IntentObjectKind.POLICY_API + "/v1alpha2";

  /**
   * The label on the objects that Selvedge writes for a global service. Its value is the name of
   * that service.
   */
  public static final String IMPORT_LABEL = "selvedge.io/global-service";

  /** The group of the Multi-Cluster Services API (KEP-1645). */
  public static final String MCS_API = "multicluster.x-k8s.io";

  /** The label that names the ServiceImport to which an imported EndpointSlice belongs. */
  public static final String MCS_SERVICE_LABEL = "multicluster.kubernetes.io/service-name";

  /** The label that names the cluster from which an EndpointSlice was imported. */
  public static final String MCS_CLUSTER_LABEL = "multicluster.kubernetes.io/source-cluster";

  private static final String POLICY_API = "policy.networking.k8s.io";
  private static final String CALICO = "crd.projectcalico.org";

  private static final List<String> POLICY_KEY_PREFIXES =
      Stream.of(values())
          .filter(IntentObjectKind::isForPolicies)
          .map(IntentObjectKind::keyPrefix)
          .toList();

  private final String group;
  private final String version;
  private final String kindName;
  private final String keyPrefix;
  private final String plural;
  private final DeletionRate churn;

  /** The rate at which objects of a kind are normally created and deleted. */
  private enum DeletionRate {
    /** Objects are rarely deleted. */
    LOW,
    /**
     * Mass deletions are routine, for example when a namespace is deleted or a controller cleans
     * up.
     */
    HIGH
  }

  IntentObjectKind(
      String group, String version, String kindName, String plural, DeletionRate churn) {
    this.group = group;
    this.version = version;
    this.kindName = kindName;
    this.keyPrefix = DeclaredManifestObject.key(kindName, "");
    this.plural = plural;
    this.churn = churn;
  }

  /**
   * Returns all kinds except Service, EndpointSlice and ServiceExport, for a fabric that does not
   * handle Services.
   */
  public static Set<IntentObjectKind> withoutServices() {
    return EnumSet.complementOf(EnumSet.of(SERVICE, ENDPOINTS, SERVICE_EXPORT));
  }

  /** Returns the kinds that define the nodes, Communities and address ranges of a fabric. */
  public static List<IntentObjectKind> topologyKinds() {
    return withoutServices().stream()
        .filter(kind -> kind.isSupported() && !kind.isForPolicies())
        .toList();
  }

  /** Returns false for a kind whose objects have no effect and are only reported. */
  public boolean isSupported() {
    return this != GLOBAL_SERVICE && this != ADMIN_POLICY && this != BASELINE_POLICY;
  }

  /** Returns whether this kind is NetworkPolicy or ClusterNetworkPolicy. */
  public boolean isPolicy() {
    return this == POLICY || this == CLUSTER_POLICY;
  }

  /** Returns whether this kind is read only to enforce network policies. */
  public boolean isForPolicies() {
    return isPolicy() || this == NAMESPACE || this == POD;
  }

  /**
   * Returns whether a {@link DeclaredManifestObject#key} is of a kind that {@link #isForPolicies}.
   */
  public static boolean isPolicyKey(String key) {
    for (var prefix : POLICY_KEY_PREFIXES) {
      if (key.startsWith(prefix)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether a {@link DeclaredManifestObject#key} is of a Service, EndpointSlice or
   * ServiceExport.
   */
  public static boolean isServiceKey(String key) {
    return key.startsWith(SERVICE.keyPrefix)
        || key.startsWith(ENDPOINTS.keyPrefix)
        || key.startsWith(SERVICE_EXPORT.keyPrefix);
  }

  /** Returns whether a {@link DeclaredManifestObject#key} is of a Node or a Community. */
  public static boolean isNodeOrCommunityKey(String key) {
    return key.startsWith(NODE.keyPrefix) || key.startsWith(COMMUNITY.keyPrefix);
  }

  /** Returns the text with which the keys and titles of all objects of this kind start. */
  String keyPrefix() {
    return keyPrefix;
  }

  /** Returns whether objects of this kind are created and deleted constantly. */
  public boolean hasHighChurn() {
    return churn == DeletionRate.HIGH;
  }

  /** Returns whether objects of this kind belong to a namespace. */
  @Override
  public boolean isNamespaced() {
    return this == SERVICE
        || this == ENDPOINTS
        || this == SERVICE_EXPORT
        || this == POLICY
        || this == POD
        || this == GLOBAL_SERVICE;
  }

  /**
   * Excludes the objects that Selvedge writes for global services. They are output, so they must
   * not become endpoints or warnings. A derived Service is included, because it provides an
   * address. The EndpointSlices that any implementation of the Multi-Cluster Services API has
   * imported are excluded too.
   */
  @Override
  public @Nullable String selector() {
    return switch (this) {
      case ENDPOINTS -> "!%s,!%s,!%s".formatted(IMPORT_LABEL, MCS_SERVICE_LABEL, MCS_CLUSTER_LABEL);
      case GLOBAL_SERVICE -> "!" + IMPORT_LABEL;
      default -> null;
    };
  }

  @Override
  public @Nullable String earlierApiVersion() {
    return switch (this) {
      case CLUSTER_POLICY -> ALPHA_CLUSTER_POLICY;
      case SERVICE_EXPORT -> MCS_API + "/v1alpha1";
      default -> null;
    };
  }

  /** Returns whether the kind is optional: a cluster may lack it and install it later. */
  public boolean isOptional() {
    return group.equals(CALICO)
        || this == SERVICE_CIDR
        || this == SERVICE_EXPORT
        || this == CLUSTER
        || this == CLUSTER_POLICY
        || !isSupported();
  }

  /**
   * Returns whether this kind is required to build the desired state, so that missing permission to
   * read it is a fatal error. This is true for Fabric, Node and Community.
   */
  public boolean isEssential() {
    return this == FABRIC || this == NODE || this == COMMUNITY;
  }

  @Override
  public String apiVersion() {
    return group.isEmpty() ? version : group + "/" + version;
  }

  /** Returns the kind as written in manifests, such as {@code Node}. */
  @Override
  public String kindName() {
    return kindName;
  }

  /** Returns the resource name used in API paths and by kubectl, such as {@code nodes}. */
  @Override
  public String plural() {
    return plural;
  }

  /** Returns the fully qualified resource name, such as {@code fabrics.selvedge.io}. */
  public String fullName() {
    return group.isEmpty() ? plural : plural + "." + group;
  }

  /** Returns the kind with the given {@link #kindName}, or null if intent has no such kind. */
  public static @Nullable IntentObjectKind ofTitle(String kindName) {
    return Stream.of(values())
        .filter(kind -> kind.kindName.equals(kindName))
        .findAny()
        .orElse(null);
  }
}
