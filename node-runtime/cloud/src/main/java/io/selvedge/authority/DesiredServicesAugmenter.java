// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.imports.DerivedServiceIpAllocator;
import io.selvedge.model.Intent;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordType;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.service.UnreachableNodeEndpointTracker;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/**
 * Adds the derived Services to the intent, and flags the pods that are not ready only because of
 * their Node. Not thread-safe, except for {@link #updateDerivedServices}.
 */
final class DesiredServicesAugmenter {
  private final JournalLossCheck lossCheck;
  private final boolean resumesDerivedServices;
  private final LongSupplier uptimeMillis;
  private final UnreachableNodeEndpointTracker outages = new UnreachableNodeEndpointTracker();
  private final DerivedServiceIpAllocator derivedServices = new DerivedServiceIpAllocator();
  private volatile DerivedServiceIpAllocator.DesiredServices derivedRequest =
      DerivedServiceIpAllocator.DesiredServices.UNKNOWN;
  private boolean resumed;
  private long due = Long.MAX_VALUE;

  /**
   * Creates the adjuster.
   *
   * @param resumesDerivedServices whether only the published records store the addresses of derived
   *     Services, as with a manifest directory
   */
  DesiredServicesAugmenter(
      JournalLossCheck lossCheck, boolean resumesDerivedServices, LongSupplier uptimeMillis) {
    this.lossCheck = lossCheck;
    this.resumesDerivedServices = resumesDerivedServices;
    this.uptimeMillis = uptimeMillis;
  }

  void updateDerivedServices(DerivedServiceIpAllocator.DesiredServices request) {
    derivedRequest = request;
  }

  /**
   * Returns the adjusted intent. The first call continues from the published records, so that a
   * restart changes no address or flag.
   *
   * @param unknownNodes the names of the Nodes whose Ready condition is Unknown
   */
  Intent adjust(Intent desired, Set<String> unknownNodes)
      throws InterruptedException, ExecutionException, TimeoutException {
    if (!resumed) {
      for (var record : lossCheck.storedRecords(RecordType.SERVICE_SPEC)) {
        if (record.decodePayload() instanceof ServiceSpec part) {
          outages.resume(part);
          if (resumesDerivedServices) {
            derivedServices.resume(part);
          }
        }
      }
      resumed = true;
    }
    var services =
        derivedServices.addTo(
            outages.next(desired.services(), unknownNodes, uptimeMillis.getAsLong()),
            desired.fabric().serviceCidrs(),
            derivedRequest);
    due = outages.due();
    return desired.withServices(services);
  }

  Collection<Problem> problems() {
    return derivedServices.problems();
  }

  /**
   * Returns and clears the uptime at which the flags next change, which is {@link Long#MAX_VALUE}
   * if no change is pending.
   */
  long takeDue() {
    long result = due;
    due = Long.MAX_VALUE;
    return result;
  }
}
