// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.ValueWithLocation;
import io.selvedge.model.AllowedRemoteClusterCidrs;
import io.selvedge.model.Cidr;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses the fields of a Fabric that list address ranges for other clusters. */
final class RemoteClusterCidrParser {
  private RemoteClusterCidrParser() {}

  static List<Cidr> remoteCidrs(@Nullable YamlField field) throws ManifestException {
    return ranges(field, "allow the private ranges");
  }

  static List<Cidr> translationPool(@Nullable YamlField field, List<Cidr> remoteCidrs)
      throws ManifestException {
    var pool = ranges(field, "use the default pool");
    var limits = new AllowedRemoteClusterCidrs("", remoteCidrs, List.of());
    for (var range : pool) {
      if (field != null && !limits.permits(range)) {
        throw field.fault(
            "%s is outside %s (by default, the private ranges)"
                .formatted(range, AllowedRemoteClusterCidrs.FIELD),
            "use a private range, or list the range in that field in every cluster");
      }
    }
    return pool;
  }

  private static List<Cidr> ranges(@Nullable YamlField field, String byDefault)
      throws ManifestException {
    if (field == null) {
      return List.of();
    }
    if (field.items().isEmpty() || field.items().size() > AllowedRemoteClusterCidrs.MAX_ALLOWED) {
      throw field.fault(
          "must list from 1 to %d CIDRs".formatted(AllowedRemoteClusterCidrs.MAX_ALLOWED),
          "list fewer, larger CIDRs, or remove the field to " + byDefault);
    }
    return ManifestValueParser.cidrs(field).stream().map(ValueWithLocation::value).toList();
  }
}
