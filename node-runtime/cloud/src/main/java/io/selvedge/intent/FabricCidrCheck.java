// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.OfFabric;
import io.selvedge.intent.DeclaredManifestObject.OfNode;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.IpAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Validates the CIDRs of a Fabric, and checks that the pod CIDRs of its nodes are within them. */
record FabricCidrCheck(OfFabric fabric) {
  /** Returns the errors in the Fabric's own CIDRs and pod pools. */
  List<ManifestError> errors() {
    var errors = new ArrayList<ManifestError>();
    var seen = new ArrayList<ValueWithLocation<Cidr>>();
    var all = new ArrayList<>(fabric.clusterCidrs());
    all.addAll(fabric.serviceCidrs());
    if (fabric.fabricCidr() != null) {
      all.add(fabric.fabricCidr());
    }
    for (var cidr : all) {
      var other = overlapping(cidr, seen);
      if (other != null) {
        errors.add(overlap(cidr, other));
      }
      seen.add(cidr);
    }
    addPoolErrors(errors);
    if (fabric.cni() == Cni.CALICO && fabric.podPools().isEmpty()) {
      errors.add(
          fabric
              .location()
              .error(
                  "spec.podPools is empty, but edges need it for"
                      + " their pod CIDRs when the cloud uses Calico",
                  "add a pod pool that does not overlap any Calico IPPool"));
    }
    Stream.concat(fabric.nodeCidrs().cloud().stream(), fabric.nodeCidrs().edges().stream())
        .filter(nodes -> all.stream().anyMatch(other -> other.value().overlaps(nodes)))
        .forEach(nodes ->
            errors.add(
                fabric
                    .location()
                    .error(
                        nodes
                            + " in spec.nodeCIDRs overlaps a cluster CIDR, a"
                            + " service CIDR or the fabric CIDR",
                        "in spec.nodeCIDRs, list only the ranges that contain the nodes' host"
                            + " addresses")));
    return errors;
  }

  private void addPoolErrors(List<ManifestError> errors) {
    var seen = new ArrayList<ValueWithLocation<Cidr>>();
    for (var pool : fabric.podPools()) {
      var cidr = new ValueWithLocation<>(pool.value().cidr(), pool.location());
      var other = overlapping(cidr, seen);
      if (other != null) {
        errors.add(overlap(cidr, other));
      } else if (!isInClusterCidr(cidr.value())) {
        errors.add(outside(cidr));
      }
      seen.add(cidr);
    }
  }

  /**
   * Returns the errors in a node's pod CIDRs: a pod CIDR is missing or outside the Fabric's ranges.
   */
  List<ManifestError> podCidrErrors(OfNode node) {
    var podCidrs = node.podCidrsUnder(fabric.cni());
    boolean usesPool = !fabric.podPools().isEmpty() && node.isEdge();
    if (podCidrs.isEmpty() && !usesPool) {
      return List.of(
          node.location()
              .error(
                  node.title() + " has no pod CIDR yet",
                  "set spec.podCIDRs, for example to [10.244.1.0/24], or wait until Kubernetes"
                      + " assigns a pod CIDR; an edge gets its pod CIDR from spec.podPools if the"
                      + " Fabric defines any"));
    }
    if (fabric.cni() == Cni.CALICO && node.isEdge()) {
      return podCidrs.stream()
          .filter(cidr ->
              fabric.podPools().stream()
                  .noneMatch(pool -> pool.value().cidr().contains(cidr.value())))
          .map(cidr ->
              cidr.location()
                  .error(
                      cidr.value()
                          + " is outside the Fabric's podPools, and Calico"
                          + " manages all other pod addresses",
                      "remove the fabedge.io/subnets annotation so that"
                          + " the edge gets a pod CIDR from a pod pool"))
          .toList();
    }
    return podCidrs.stream()
        .filter(cidr -> !isInClusterCidr(cidr.value()))
        .map(this::outside)
        .toList();
  }

  /** Returns whether a service address is within one of the Fabric's service CIDRs. */
  boolean isInServiceCidr(IpAddress address) {
    return fabric.serviceCidrs().stream().anyMatch(cidr -> cidr.value().contains(address));
  }

  private boolean isInClusterCidr(Cidr cidr) {
    return fabric.clusterCidrs().stream().anyMatch(each -> each.value().contains(cidr));
  }

  private ManifestError outside(ValueWithLocation<Cidr> cidr) {
    return cidr.location()
        .error(
            "%s is outside the cluster CIDRs of the Fabric".formatted(cidr.value()),
            "choose a range within a cluster CIDR, or extend spec.clusterCIDRs at "
                + fabric.location().brief());
  }

  private static @Nullable ValueWithLocation<Cidr> overlapping(
      ValueWithLocation<Cidr> cidr, List<ValueWithLocation<Cidr>> others) {
    return others.stream()
        .filter(other -> cidr.value().overlaps(other.value()))
        .findFirst()
        .orElse(null);
  }

  private static ManifestError overlap(
      ValueWithLocation<Cidr> cidr, ValueWithLocation<Cidr> other) {
    return cidr.location()
        .error(
            "%s overlaps %s in %s".formatted(cidr.value(), other.value(), other.location().field()),
            "use ranges that do not overlap");
  }
}
