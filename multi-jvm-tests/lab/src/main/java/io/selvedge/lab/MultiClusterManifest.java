// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.intent.manifest.ManifestException;
import io.selvedge.intent.manifest.UnvalidatedManifestObject;
import io.selvedge.intent.manifest.YamlField;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;

/**
 * Reads the {@code MultiClusterLab} document, which names the host and the members of a lab with
 * several clusters. The manifests of each cluster are in a subdirectory with the cluster's name.
 */
final class MultiClusterManifest {
  /** The pattern of a cluster name. The name is short because it is part of socket paths. */
  static final String NAME = "[a-z0-9]([a-z0-9-]{0,18}[a-z0-9])?";

  private static final String KIND = "MultiClusterLab";

  private MultiClusterManifest() {}

  /** Returns whether the manifests at a path describe a lab with several clusters. */
  static boolean isIn(Path path) {
    return !LabManifests.read(path).names(KIND).isEmpty();
  }

  /**
   * Returns the manifests of each cluster by name, with the host first.
   *
   * @throws LabException if the document is invalid, or the clusters cannot share one WAN
   */
  static SequencedMap<String, LabManifests> read(Path path) {
    var files = LabManifests.read(path).files();
    var objects = files.values().stream().flatMap(List::stream).toList();
    if (objects.size() != 1 || !objects.getFirst().kind().equals(KIND)) {
      throw new LabException(
          ("%s must contain one %s document and no other object; move the other objects"
                  + " to the subdirectory of their cluster")
              .formatted(path, KIND));
    }
    var clusters = new LinkedHashMap<String, LabManifests>();
    try {
      for (var field : clusterFields(objects.getFirst())) {
        var name = name(field, clusters.keySet());
        var directory = files.firstKey().resolveSibling(name);
        if (!Files.isDirectory(directory)) {
          throw field.fault(
              "the directory %s does not exist".formatted(directory),
              "create it, with the cluster's manifests and its Lab document");
        }
        var manifests = LabManifests.read(directory);
        if (!manifests.names("Fabric").equals(List.of(name))) {
          throw field.fault(
              "%s contains no Fabric named '%s'".formatted(directory, name),
              "use the same name for the cluster, its directory and its Fabric");
        }
        clusters.put(name, manifests);
      }
    } catch (ManifestException invalid) {
      throw new LabException(invalid.error().toString(), invalid);
    }
    requireSeparateSubnets(clusters);
    return clusters;
  }

  private static List<YamlField> clusterFields(UnvalidatedManifestObject document)
      throws ManifestException {
    var spec = document.fields().get("spec", "spec: { host: beijing, members: [shanghai] }");
    var unknown = spec.unknownFields(Set.of("host", "members"));
    if (!unknown.isEmpty()) {
      throw unknown.getFirst();
    }
    var members = spec.get("members", "members: [shanghai]");
    if (members.items().isEmpty()) {
      throw members.fault("is empty", "add at least one member");
    }
    var fields = new ArrayList<>(List.of(spec.get("host", "host: beijing")));
    fields.addAll(members.items());
    return fields;
  }

  private static String name(YamlField field, Set<String> taken) throws ManifestException {
    var name = field.text();
    if (!name.matches(NAME) || (name + "-").startsWith("box-")) {
      throw field.fault(
          "'%s' is not a valid name for a lab cluster".formatted(name),
          "use at most 20 lower-case letters, digits and hyphens, without the prefix 'box'");
    }
    for (var other : taken) {
      if ((name + "-").startsWith(other + "-") || other.startsWith(name + "-")) {
        throw field.fault(
            "the network namespaces of '%s' and '%s' would have the same prefix"
                .formatted(name, other),
            "choose another name");
      }
    }
    return name;
  }

  private static void requireSeparateSubnets(Map<String, LabManifests> clusters) {
    var seen = new LinkedHashMap<String, LabTopology.Site>();
    clusters.forEach((cluster, manifests) -> {
      for (var site : manifests.topology().sites()) {
        var name = "site %s of %s".formatted(site.name(), cluster);
        seen.forEach((otherName, other) -> {
          if (other.subnet().overlaps(site.subnet()) && !(site.nat() && other.nat())) {
            throw new LabException(
                ("%s: the subnet %s of %s overlaps the subnet of %s; choose"
                        + " another subnet, because subnets may overlap"
                        + " only if both sites are behind NAT")
                    .formatted(manifests.labFile(), site.subnet(), name, otherName));
          }
        });
        seen.put(name, site);
      }
    });
  }
}
