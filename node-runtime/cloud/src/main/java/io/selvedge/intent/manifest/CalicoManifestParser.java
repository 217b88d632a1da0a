// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.DeclaredManifestObject;

/**
 * Parses Calico's IPPool and IPAMBlock objects, which describe how Calico allocates pod addresses.
 */
final class CalicoManifestParser {
  /** The prefix of the {@code affinity} value of an IPAMBlock that is assigned to a node. */
  private static final String HOST_PREFIX = "host:";

  private CalicoManifestParser() {}

  static DeclaredManifestObject block(YamlField document) throws ManifestException {
    var name = name(document);
    var spec = document.get("spec", "spec: { cidr: 10.244.0.0/26, affinity: \"host:cloud1\" }");
    var node = spec.text("affinity");
    return new DeclaredManifestObject.OfCalicoBlock(
        ManifestValueParser.name(name),
        name.location(),
        node.startsWith(HOST_PREFIX) ? node.substring(HOST_PREFIX.length()) : "",
        ManifestValueParser.cidr(spec.get("cidr", "cidr: 10.244.0.0/26")),
        document.usedManifest());
  }

  static DeclaredManifestObject pool(YamlField document) throws ManifestException {
    var name = name(document);
    var spec = document.get("spec", "spec: { cidr: 10.244.0.0/16 }");
    return new DeclaredManifestObject.OfCalicoPool(
        ManifestValueParser.name(name),
        name.location(),
        spec.flag("disabled", false)
            ? null
            : ManifestValueParser.cidr(spec.get("cidr", "cidr: 10.244.0.0/16")),
        document.usedManifest());
  }

  private static YamlField name(YamlField document) throws ManifestException {
    return document.get("metadata", "metadata: { name: ... }").get("name", "name: ...");
  }
}
