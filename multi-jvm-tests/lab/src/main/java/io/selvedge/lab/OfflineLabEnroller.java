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
import io.selvedge.model.Intent;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Enrolls all nodes of a lab offline, with the same three steps that an administrator runs with
 * {@code selvedge enroll}: create the root, create the authority, and enroll the nodes.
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
    intent.nodes().keySet().forEach(node -> directories.put(node, paths.enrollment(node)));
    try {
      var root = RootKeyDirectory.create(paths.offlineRoot(), random);
      var authority =
          AuthorityDirectory.create(
              paths.authority(authorityNode), root.signer(), intent.fabric().cluster(), random);
      var grantIssuer =
          new OfflineNodeGrantIssuer(paths.journal(authorityNode), underlay(topology));
      var enrolled =
          new NodeEnrollmentAdmin(authority, paths.intent(), grantIssuer).enroll(directories);
      if (!enrolled.problems().isEmpty()) {
        throw toException(enrolled.problems());
      }
      return fabric(authorityNode, intent, enrolled);
    } catch (IOException failed) {
      throw new LabException("failed to enroll the nodes: " + failed.getMessage(), failed);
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
      String authorityNode, Intent intent, NodeEnrollmentAdmin.EnrollmentResult enrolled) {
    var members = new TreeMap<String, LabFabricDescription.Member>();
    for (var grant : enrolled.grants()) {
      members.put(grant.name(), member(intent, grant));
    }
    return new LabFabricDescription(authorityNode, protectedCidrs(enrolled.published()), members);
  }

  private static LabFabricDescription.Member member(Intent intent, NodeGrant grant) {
    var name = intent.fabric().cluster() + "." + grant.name();
    var communities =
        intent.communities().values().stream()
            .filter(one -> one.members().contains(name))
            .map(Intent.CommunityIntent::name)
            .toList();
    return new LabFabricDescription.Member(
        grant.name(),
        grant.roles().stream().map(NodeRole::toString).toList(),
        grant.site(),
        grant.fabricAddress().toString(),
        communities);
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
