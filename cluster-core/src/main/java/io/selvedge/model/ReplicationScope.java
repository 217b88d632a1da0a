// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A unit of replication that determines which nodes store a record. Nodes subscribe to scopes and
 * compare one digest per scope.
 */
public sealed interface ReplicationScope extends Comparable<ReplicationScope> {
  /** The scope for the trust bundle, settings and revocations. Every node replicates it. */
  record Fabric() implements ReplicationScope {
    @Override
    public String toString() {
      return "fabric";
    }
  }

  /** The scope that the nodes of one site replicate. */
  record Site(String name) implements ReplicationScope {
    @Override
    public String toString() {
      return "site:" + name;
    }
  }

  /** The scope that the members of the named Community replicate. */
  record OfCommunity(String name) implements ReplicationScope {
    @Override
    public String toString() {
      return "community:" + name;
    }
  }

  /** The scope of one of the service {@link #SHARDS}, which all nodes replicate. */
  record OfService(String name) implements ReplicationScope {
    /**
     * The 32 scopes over which all service records are distributed. With this number, each shard is
     * cheap to hash again after a change, and the list of shards still fits in one datagram.
     */
    public static final List<OfService> SHARDS =
        IntStream.range(0, 32).mapToObj(shard -> new OfService("#" + shard)).toList();

    private static final Set<String> SHARD_NAMES =
        SHARDS.stream().map(OfService::name).collect(Collectors.toSet());

    /**
     * Returns the number of the shard that stores all parts of the service with the given {@code
     * namespace/name}.
     */
    public static int shard(String service) {
      return Math.floorMod(ServiceRecordSplitter.serviceOf(service).hashCode(), SHARDS.size());
    }

    public static OfService of(String service) {
      return SHARDS.get(shard(service));
    }

    @Override
    public String toString() {
      return "service:" + name;
    }
  }

  /** The scope for the policies of one namespace. The sites that run its pods replicate it. */
  record OfNamespace(String name) implements ReplicationScope {
    @Override
    public String toString() {
      return "namespace:" + name;
    }
  }

  /**
   * The scope for records about one node. The node and the peers that may communicate with it
   * replicate it.
   */
  record OfNode(RecordSubjectId node) implements ReplicationScope {
    @Override
    public String toString() {
      return "node:" + node;
    }
  }

  /** The scope for the admissions of a cluster set. Every node of its clusters replicates it. */
  record ClusterSet() implements ReplicationScope {
    @Override
    public String toString() {
      return "clusterset";
    }
  }

  /** The scope for the profile of one cluster of a cluster set. */
  record OfMemberCluster(String name) implements ReplicationScope {
    @Override
    public String toString() {
      return "cluster:" + name;
    }
  }

  /** The scope for the Services that one cluster exports. */
  record OfExports(String cluster) implements ReplicationScope {
    @Override
    public String toString() {
      return "exports:" + cluster;
    }
  }

  default boolean isServiceShard() {
    return this instanceof OfService(var name) && OfService.SHARD_NAMES.contains(name);
  }

  /**
   * Returns false for the scopes of Services, policies and exports, which are too large for the
   * view.
   */
  default boolean isInView() {
    return !isServiceShard() && !(this instanceof OfExports) && !(this instanceof OfNamespace);
  }

  /** Returns whether the records of this scope are replicated between clusters. */
  default boolean spansClusters() {
    return this instanceof ClusterSet
        || this instanceof OfMemberCluster
        || this instanceof OfExports;
  }

  static ReplicationScope parse(String text) {
    int colon = text.indexOf(':');
    String kind = colon < 0 ? text : text.substring(0, colon);
    String rest = text.substring(colon + 1);
    return switch (kind) {
      case "fabric" -> new Fabric();
      case "site" -> new Site(rest);
      case "community" -> new OfCommunity(rest);
      case "service" -> new OfService(rest);
      case "namespace" -> new OfNamespace(rest);
      case "clusterset" -> new ClusterSet();
      case "cluster" -> new OfMemberCluster(rest);
      case "exports" -> new OfExports(rest);
      case "node" -> new OfNode(RecordSubjectId.parse(rest));
      default -> throw new IllegalArgumentException("'" + text + "' is not a valid scope");
    };
  }

  /**
   * Orders scopes by their string form. Avoids building the strings for node and service scopes, of
   * which there can be thousands.
   */
  @Override
  default int compareTo(ReplicationScope other) {
    if (this instanceof OfNode(var one)
        && other instanceof OfNode(var another)
        && one.cluster().equals(another.cluster())) {
      return one.uid().compareTo(another.uid());
    }
    if (this instanceof OfService(var one) && other instanceof OfService(var another)) {
      return one.compareTo(another);
    }
    int byKind = Integer.compare(rank(this), rank(other));
    return byKind != 0 ? byKind : toString().compareTo(other.toString());
  }

  /** Orders the kinds of scopes as their text forms do, without creating the text. */
  private static int rank(ReplicationScope scope) {
    if (scope instanceof OfNode) {
      return 2;
    }
    if (scope instanceof OfService || scope instanceof Site) {
      return 3;
    }
    return scope instanceof Fabric || scope instanceof OfNamespace ? 1 : 0;
  }
}
