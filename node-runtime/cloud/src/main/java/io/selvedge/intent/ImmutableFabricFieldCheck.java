// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.OfFabric;
import io.selvedge.model.Cidr;
import io.selvedge.model.ImmutableCopies;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Validates the Fabric settings that cannot change after creation: the name and the fabric CIDR.
 *
 * <p>The Fabric entity rejects a whole intent that changes these settings, which would also block
 * unrelated changes such as key revocations. This check therefore rejects only the Fabric object,
 * before the intent is assembled.
 *
 * @param fabricCidr the fabric CIDR, or null if none has been chosen yet
 */
public record ImmutableFabricFieldCheck(String cluster, @Nullable Cidr fabricCidr) {
  /**
   * Returns the declared objects, with the Fabric rejected if it conflicts with the immutable
   * settings.
   */
  public IntentSourceReadResult.Snapshot check(IntentSourceReadResult.Snapshot declared) {
    return declared.check(
        IntentObjectKind.FABRIC, (OfFabric fabric) -> Stream.ofNullable(fault(fabric)).toList());
  }

  /**
   * Adds an error for each address range that overlaps the fabric CIDR, if the authority chose that
   * CIDR automatically. Checks the ranges of other clusters, Kubernetes ServiceCIDRs and Calico
   * IPPools.
   */
  public IntentLoadResult check(IntentLoadResult result) {
    if (fabricCidr != null
        && result instanceof IntentLoadResult.Loaded(var intent, var errors, var good)
        && intent.fabric().fabricCidr() == null) {
      return new IntentLoadResult.Loaded(
          intent,
          ImmutableCopies.concat(errors, new ReservedCidrs(good).overlapping(fabricCidr)),
          good);
    }
    return result;
  }

  private @Nullable ManifestError fault(OfFabric fabric) {
    if (!fabric.cluster().equals(cluster)) {
      return fabric
          .location()
          .error(
              "the Fabric is named %s, but this authority manages fabric %s"
                  .formatted(fabric.cluster(), cluster),
              "restore the original name, or enroll a new fabric");
    }
    var own = fabricCidr;
    var requested = fabric.fabricCidr();
    if (own == null) {
      return null;
    }
    if (requested != null && !requested.value().equals(own)) {
      return requested
          .location()
          .error(
              "the value is %s, but the fabric was created with %s, which cannot be changed"
                  .formatted(requested.value(), own),
              "restore the original value, or enroll a new fabric, because this"
                  + " field is immutable");
    }
    return Stream.concat(fabric.clusterCidrs().stream(), fabric.serviceCidrs().stream())
        .filter(range -> range.value().overlaps(own))
        .map(range -> ManifestConflictErrors.overlapsFabricCidr(range, own))
        .findFirst()
        .orElse(null);
  }
}
