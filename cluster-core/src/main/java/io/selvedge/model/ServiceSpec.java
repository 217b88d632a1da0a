// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A Kubernetes Service and its endpoints, as last read from the Kubernetes API. Each node reports
 * in {@link LocalServicePods} whether its pods still exist and at which addresses. A service with
 * many endpoints is published in parts that differ only in their endpoints.
 *
 * @param clusterIps at most one address per IP family; empty for a headless service
 * @param affinitySeconds the session affinity timeout; 0 disables session affinity
 */
public record ServiceSpec(
    String namespace,
    String name,
    List<IpAddress> clusterIps,
    SortedSet<Port> ports,
    int affinitySeconds,
    TrafficDistribution distribution,
    SortedSet<Pod> pods,
    Options options)
    implements Payload {

  /** The {@link #id} of the Service through which pods reach the Kubernetes API server. */
  public static final String API_SERVER = "default/kubernetes";

  public ServiceSpec {
    clusterIps = List.copyOf(clusterIps);
    ports = ImmutableCopies.sortedSet(ports);
    pods = ImmutableCopies.sortedSet(pods);
    options = Options.DEFAULT.equals(options) ? Options.DEFAULT : options; // saves memory
    if (affinitySeconds < 0) {
      throw new IllegalArgumentException("the session affinity timeout must not be negative");
    }
  }

  /** Returns the tombstone for a deleted service, which has no addresses, ports or pods. */
  public static ServiceSpec tombstone(String namespace, String name) {
    return new ServiceSpec(
        namespace,
        name,
        List.of(),
        new TreeSet<>(),
        0,
        TrafficDistribution.EVEN,
        new TreeSet<>(),
        Options.DEFAULT);
  }

  /** Returns the service's {@code namespace/name}. */
  public String id() {
    return namespace + "/" + name;
  }

  public ServiceSpec withPods(Collection<Pod> newPods) {
    return copy(clusterIps, ports, new TreeSet<>(newPods), options());
  }

  public ServiceSpec withFrontend(List<IpAddress> addresses, SortedSet<Port> newPorts) {
    return copy(addresses, newPorts, pods, options());
  }

  public ServiceExposure exposure() {
    return options.exposure();
  }

  public boolean hasExposure() {
    return !exposure().equals(ServiceExposure.NONE);
  }

  public ServiceSpec withExposure(ServiceExposure exposure) {
    return copy(clusterIps, ports, pods, options().with(exposure, options().export()));
  }

  /** Returns this service with the given ServiceExport, or without one if it is null. */
  public ServiceSpec withExport(@Nullable ServiceExportSettings export) {
    return copy(clusterIps, ports, pods, options().with(exposure(), export));
  }

  private ServiceSpec copy(
      List<IpAddress> ips, SortedSet<Port> newPorts, SortedSet<Pod> newPods, Options other) {
    return new ServiceSpec(
        namespace, name, ips, newPorts, affinitySeconds, distribution, newPods, other);
  }

  @Override
  public RecordType type() {
    return RecordType.SERVICE_SPEC;
  }

  /** The policy for distributing connections over the pods of a service. */
  public enum TrafficDistribution {
    /** Prefers the pods closest to the client, according to {@link Options#topologyLevels}. */
    NEAREST,
    /** Distributes connections evenly, or according to the pods' topology hints (KEP-3015). */
    EVEN;

    @Override
    public String toString() {
      return EnumNames.lower(this);
    }
  }

  /** A topology level that a client and a pod can share, from narrowest to widest. */
  public enum TopologyLevel {
    NODE,
    SITE,
    ZONE,
    REGION,
    ALL;

    @Override
    public String toString() {
      return EnumNames.lower(this);
    }
  }

  /**
   * The optional settings of a service.
   *
   * @param selector the label selector for its pods; empty if the endpoints are managed externally
   * @param topologyLevels the topology levels in which to search for pods, in order; empty for all
   *     five
   * @param internalLocal whether the ClusterIP routes only to pods on the client's node
   * @param externalLocal whether NodePorts and external addresses route clients outside the cluster
   *     only to pods on the receiving node
   * @param publishNotReady the value of {@code publishNotReadyAddresses}
   * @param externalName the DNS name for which the service is an alias; otherwise empty
   * @param global whether the service also has DNS names in the zone {@code global}
   * @param otherProxy whether nodes leave the service's addresses to another proxy
   * @param export null unless the service also has DNS names in the zone {@code clusterset.local}
   */
  public record Options(
      SortedMap<String, String> selector,
      List<TopologyLevel> topologyLevels,
      boolean internalLocal,
      boolean externalLocal,
      boolean publishNotReady,
      String externalName,
      boolean global,
      boolean otherProxy,
      ServiceExposure exposure,
      @Nullable ServiceExportSettings export) {
    public static final Options DEFAULT =
        new Options(
            new TreeMap<>(),
            List.of(),
            false,
            false,
            false,
            "",
            false,
            false,
            ServiceExposure.NONE,
            null);

    public Options {
      selector = ImmutableCopies.sortedMap(selector);
      topologyLevels = List.copyOf(topologyLevels);
      exposure = ServiceExposure.NONE.equals(exposure) ? ServiceExposure.NONE : exposure;
    }

    public Options withRouting(List<TopologyLevel> levels, boolean nodeLocal) {
      return new Options(
          selector,
          levels,
          nodeLocal,
          externalLocal,
          publishNotReady,
          externalName,
          global,
          otherProxy,
          exposure,
          export);
    }

    public Options withDns(boolean listsUnready, boolean isGlobal) {
      return new Options(
          selector,
          topologyLevels,
          internalLocal,
          externalLocal,
          listsUnready,
          externalName,
          isGlobal,
          otherProxy,
          exposure,
          export);
    }

    private Options with(ServiceExposure newExposure, @Nullable ServiceExportSettings newExport) {
      return new Options(
          selector,
          topologyLevels,
          internalLocal,
          externalLocal,
          publishNotReady,
          externalName,
          global,
          otherProxy,
          newExposure,
          newExport);
    }
  }

  /**
   * A port of a Kubernetes Service.
   *
   * @param protocol {@code TCP}, {@code UDP} or {@code SCTP}
   * @param nodePort the NodePort, or 0 if there is none
   */
  public record Port(String name, String protocol, int port, int targetPort, int nodePort)
      implements Comparable<Port> {
    private static final Comparator<Port> ORDER =
        Comparator.comparingInt(Port::port)
            .thenComparing(Port::protocol)
            .thenComparing(Port::name)
            .thenComparingInt(Port::targetPort)
            .thenComparingInt(Port::nodePort);

    @Override
    public int compareTo(Port other) {
      return ORDER.compare(this, other);
    }
  }

  /** The readiness of a pod to accept connections (KEP-1672). */
  public enum EndpointCondition {
    READY,
    /** The pod is terminating and receives connections only if no other pod is ready. */
    DRAINING,
    UNREADY
  }

  /**
   * One endpoint address of a service, usually that of a pod. The natural order is consistent with
   * {@code equals}, so sorted sets of endpoints are equal only if all fields match.
   *
   * @param node null if the endpoint does not run on a fabric node
   * @param name the pod name; empty if the endpoint is not a pod
   * @param address null if the pod's node reports the address
   */
  public record Pod(
      @Nullable RecordSubjectId node,
      String name,
      @Nullable IpAddress address,
      PodAttributes attributes)
      implements Comparable<Pod> {
    private static final Comparator<Pod> ORDER =
        Comparator.comparing(
                Pod::node, Comparator.nullsFirst(Comparator.<RecordSubjectId>naturalOrder()))
            .thenComparing(Pod::name)
            .thenComparing(
                Pod::address, Comparator.nullsFirst(Comparator.<IpAddress>naturalOrder()));

    public Pod {
      // Most pods can share one instance, which saves memory.
      attributes = PodAttributes.DEFAULT.equals(attributes) ? PodAttributes.DEFAULT : attributes;
    }

    public Pod withNode(@Nullable RecordSubjectId other) {
      return new Pod(other, name, address, attributes);
    }

    public Pod withAttributes(PodAttributes attributes) {
      return new Pod(node, name, address, attributes);
    }

    /**
     * Returns this pod's target port for a service port, or 0 if the pod does not serve that port.
     */
    public int target(Port port) {
      var targets = attributes.targets();
      return targets.getOrDefault(
          port.name(), targets.getOrDefault(PodAttributes.OTHER_PORTS, port.targetPort()));
    }

    @Override
    public int compareTo(Pod other) {
      int order = ORDER.compare(this, other);
      return order != 0 || attributes.equals(other.attributes)
          ? order
          : attributes.toString().compareTo(other.attributes().toString());
    }
  }

  /** A fact about an endpoint that its {@link EndpointCondition} does not express. */
  public enum EndpointFlag {
    /** The pod is not ready and is being deleted. */
    TERMINATING,
    /** The pod is listed as not ready only because the Ready condition of its Node is Unknown. */
    NODE_UNKNOWN,
    /** The Node is no longer Unknown, but its kubelet may not have reported the pod yet. */
    NODE_RETURNED,
    /** The address belongs to a device on the node's LAN, and not to the node or its pods. */
    LAN_DEVICE
  }

  /**
   * The attributes of a pod from its EndpointSlice. Strings are empty if unset.
   *
   * @param forNodes the node names from the pod's topology hints
   * @param targets the target ports, by service port name, that differ from those of the service's
   *     other pods
   */
  public record PodAttributes(
      EndpointCondition condition,
      String zone,
      String hostname,
      List<String> forNodes,
      List<String> forZones,
      SortedMap<String, Integer> targets,
      SortedSet<EndpointFlag> flags) {
    /** The key in {@link #targets} that applies to all ports without an entry. */
    public static final String OTHER_PORTS = "*";

    public static final PodAttributes DEFAULT =
        new PodAttributes(
            EndpointCondition.READY,
            "",
            "",
            List.of(),
            List.of(),
            Collections.emptySortedMap(),
            Collections.emptySortedSet());

    public PodAttributes {
      forNodes = List.copyOf(forNodes);
      forZones = List.copyOf(forZones);
      targets =
          targets.isEmpty() ? Collections.emptySortedMap() : ImmutableCopies.sortedMap(targets);
      flags = flags.isEmpty() ? Collections.emptySortedSet() : ImmutableCopies.sortedSet(flags);
    }

    public boolean has(EndpointFlag flag) {
      return flags.contains(flag);
    }

    /** Returns whether the pod is being deleted, whether or not it still serves. */
    public boolean terminating() {
      return condition == EndpointCondition.DRAINING || has(EndpointFlag.TERMINATING);
    }

    /** Returns whether the pod is listed as not ready only because of its Node's outage. */
    public boolean unreadyByOutage() {
      return has(EndpointFlag.NODE_UNKNOWN) || has(EndpointFlag.NODE_RETURNED);
    }

    public PodAttributes withFlag(EndpointFlag flag) {
      var all = new TreeSet<>(flags);
      all.add(flag);
      return new PodAttributes(condition, zone, hostname, forNodes, forZones, targets, all);
    }

    public PodAttributes withCondition(EndpointCondition other) {
      return new PodAttributes(other, zone, hostname, forNodes, forZones, targets, flags);
    }

    public PodAttributes withHints(List<String> nodes, List<String> zones) {
      return new PodAttributes(condition, zone, hostname, nodes, zones, targets, flags);
    }

    public PodAttributes withTargets(SortedMap<String, Integer> newTargets) {
      return new PodAttributes(condition, zone, hostname, forNodes, forZones, newTargets, flags);
    }
  }
}
