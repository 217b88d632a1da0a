// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.Endpoint;
import io.selvedge.model.Payload.FabricSettings;
import org.jspecify.annotations.Nullable;

/**
 * Matches the addresses that cannot be a node's underlay address: fabric, pod and service
 * addresses, and non-routable addresses.
 */
record ReservedAddressMatcher(@Nullable FabricSettings settings) {
  boolean covers(IpAddress address) {
    return !address.isRoutable()
        || (settings != null
            && (settings.fabricCidr().contains(address)
                || address.isWithin(settings.clusterCidrs())
                || address.isWithin(settings.serviceCidrs())));
  }

  Endpoint removeFrom(Endpoint endpoint) {
    var underlay = endpoint.addresses().stream().filter(a -> !covers(a)).toList();
    return new Endpoint(underlay, endpoint.port(), endpoint.capability());
  }
}
