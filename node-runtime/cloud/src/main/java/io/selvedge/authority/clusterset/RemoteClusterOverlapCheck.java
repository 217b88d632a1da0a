// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.clusterset;

import io.selvedge.intent.DeclaredObject;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.model.AddressTranslation;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.replication.trust.ClusterSetView;
import io.selvedge.replication.trust.View;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Rejects a change of the Fabric that would make its ranges overlap those of an admitted cluster.
 */
public final class RemoteClusterOverlapCheck {
  private RemoteClusterOverlapCheck() {}

  /**
   * Returns the declared objects, with the Fabric rejected if it adds an overlapping range. Ranges
   * that are already in effect are not checked, so another cluster cannot block unrelated changes.
   *
   * @param current the desired state in effect
   */
  public static IntentSourceReadResult.Snapshot check(
      IntentSourceReadResult.Snapshot declared, View view, ClusterSetIntent current) {
    var settings = view.fabricSettings();
    if (settings == null || view.clusterSet().clusters().size() < 2) {
      return declared;
    }
    var before = MemberClusterRanges.of(settings, current);
    var others =
        view.clusterSet().clusters().values().stream()
            .map(each -> MemberClusterRanges.of(each.published()))
            .toList();
    var fix = "use a range that no other cluster of the cluster set uses";
    return declared.checkFabrics(fabric ->
        overlaps(fabric, before, others, view.clusterSet()).stream()
            .map(overlap -> fabric.location().error(overlap, fix))
            .toList());
  }

  private static List<String> overlaps(
      DeclaredObject.OfFabric fabric,
      MemberClusterRanges before,
      List<MemberClusterRanges> others,
      ClusterSetView set) {
    var overlaps = new ArrayList<>(added(fabric, before, set.translation()).overlaps(others));
    // Nodes would stop routing and blocking a pod CIDR that contains one of their DNS servers.
    for (var server : fabric.dns().serverAddresses()) {
      for (var other : set.clusters().values()) {
        if (!other.name().equals(before.name()) && other.admission().permits(server.asCidr())) {
          overlaps.add(
              "server %s in spec.dns is in a pod CIDR of cluster %s"
                  .formatted(server, other.name()));
        }
      }
    }
    return overlaps;
  }

  private static MemberClusterRanges added(
      DeclaredObject.OfFabric fabric, MemberClusterRanges before, AddressTranslation translation) {
    var pods = new TreeSet<Cidr>();
    fabric.clusterCidrs().forEach(cidr -> pods.add(cidr.value()));
    pods.removeAll(before.podCidrs());
    var reserved = new TreeSet<>(fabric.nodeCidrs().cloud());
    reserved.addAll(fabric.nodeCidrs().edges());
    fabric.serviceCidrs().forEach(cidr -> reserved.add(cidr.value()));
    reserved.removeAll(before.reservedCidrs());
    var own = new AddressTranslation(translation.own(), new TreeMap<>());
    return new MemberClusterRanges(before.name(), own.toExposed(pods), reserved, translation);
  }
}
