// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import io.selvedge.enrollment.OfflineNodeGrantIssuer;
import io.selvedge.enrollment.RootKeyDirectory;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.directory.ManifestDirectoryReader;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.Intent;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Enrolls the nodes of a lab offline, with the same three steps that an administrator runs with
 * {@code selvedge enroll}: create the root, create the authority, and enroll the nodes. Booted
 * hosts join later, with an invitation.
 */
final class OfflineLabEnroller {
  private OfflineLabEnroller() {}

  /**
   * Generates the keys and credentials of all nodes in the manifests. The address range for the
   * overlay (the fabric CIDR) is chosen so that it does not overlap the lab's site and WAN subnets.
   *
   * @throws LabException if the manifests are invalid
   */
  static LabFabricDescription enroll(LabPaths paths, LabTopology topology) {
    var intent = intent(paths);
    var authorityNode = authorityNode(intent);
    var random = new SecureRandom();
    var directories = new TreeMap<String, Path>();
    var invited = new TreeMap<String, LabFabricDescription.Member>();
    for (var node : intent.nodes().values()) {
      if (topology.hasNode(node.name()) && topology.node(node.name()).isBooted()) {
        requireBootable(intent, node);
        invited.put(node.name(), member(intent, node.name(), node.roles(), node.site(), ""));
      } else {
        directories.put(node.name(), paths.enrollment(node.name()));
      }
    }
    try {
      var root = RootKeyDirectory.create(paths.offlineRoot(), random);
      var authority =
          AuthorityDirectory.create(
              paths.authority(authorityNode), root.signer(), intent.fabric().cluster(), random);
      var grantIssuer =
          new OfflineNodeGrantIssuer(paths.journal(authorityNode), underlay(topology));
      var enrolled =
          new NodeEnrollmentAdmin(authority, paths.intent(), grantIssuer).enroll(directories);
      var problems =
          enrolled.problems().stream()
              .filter(each -> !each.contains("has no registered keys yet"))
              .toList();
      if (!problems.isEmpty()) {
        throw toException(problems);
      }
      return fabric(authorityNode, intent, enrolled, invited);
    } catch (IOException failed) {
      throw new LabException("failed to enroll the nodes: " + failed.getMessage(), failed);
    }
  }

  private static void requireBootable(Intent intent, Intent.NodeIntent node) {
    var cloud = intent.fabric().cloud();
    boolean hasOtherCni = cloud != null && cloud.cni() != Cni.SELVEDGE;
    if (node.roles().contains(NodeRole.CLOUD)
        || (hasOtherCni && !node.roles().contains(NodeRole.EDGE))) {
      throw new LabException(
          ("%s cannot be a booted host, because it may run the authority or uses the cloud's CNI;"
                  + " remove its field 'host'")
              .formatted(node.name()));
    }
  }

  static Intent intent(LabPaths paths) {
    return switch (new ManifestDirectoryReader(paths.intent()).read()) {
      case IntentLoadResult.Loaded(var intent, _, _) -> intent;
      case IntentLoadResult.Rejected(var errors) -> throw toException(errors);
      case IntentLoadResult.Unreadable(var reason) -> throw new LabException(reason);
    };
  }

  private static LabException toException(Collection<?> errors) {
    return new LabException(
        errors.stream().map(Object::toString).collect(Collectors.joining("\n")));
  }

  /**
   * Selects the node that runs the authority: the first cloud node that is a connector, or
   * otherwise the first cloud node.
   */
  private static String authorityNode(Intent intent) {
    var cloud =
        intent.nodes().values().stream()
            .filter(node -> node.roles().contains(NodeRole.CLOUD))
            .toList();
    return cloud.stream()
        .filter(node -> intent.fabric().connectors().containsKey(node.name()))
        .findFirst()
        .or(() -> cloud.stream().findFirst())
        .map(Intent.NodeIntent::name)
        .orElseThrow(() ->
            new LabException(
                "the manifests declare no cloud node to run the"
                    + " authority; add a Node without the edge label"));
  }

  private static SortedSet<Cidr> underlay(LabTopology topology) {
    var routes = new TreeSet<Cidr>();
    topology.sites().forEach(site -> routes.add(site.subnet()));
    topology.sites().forEach(site -> routes.add(topology.uplinkSubnet(site)));
    return routes;
  }

  private static LabFabricDescription fabric(
      String authorityNode,
      Intent intent,
      NodeEnrollmentAdmin.EnrollmentResult enrolled,
      Map<String, LabFabricDescription.Member> invited) {
    var members = new TreeMap<>(invited);
    for (var grant : enrolled.grants()) {
      var address = grant.fabricAddress().toString();
      members.put(grant.name(), member(intent, grant.name(), grant.roles(), grant.site(), address));
    }
    return new LabFabricDescription(authorityNode, protectedCidrs(enrolled.published()), members);
  }

  private static LabFabricDescription.Member member(
      Intent intent, String node, Set<NodeRole> roles, String site, String fabricAddress) {
    var name = intent.fabric().cluster() + "." + node;
    var communities =
        intent.communities().values().stream()
            .filter(one -> one.members().contains(name))
            .map(Intent.CommunityIntent::name)
            .toList();
    return new LabFabricDescription.Member(
        node, roles.stream().map(NodeRole::toString).toList(), site, fabricAddress, communities);
  }

  private static List<Cidr> protectedCidrs(List<SignedRecord> published) {
    var protectedCidrs = new ArrayList<Cidr>();
    for (var record : published) {
      if (record.decode().map(DecodedRecord::payload).orElse(null)
          instanceof FabricSettings settings) {
        protectedCidrs.addAll(settings.clusterCidrs());
        protectedCidrs.addAll(settings.serviceCidrs());
        protectedCidrs.add(settings.fabricCidr());
      }
    }
    return protectedCidrs;
  }
}
