// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import io.selvedge.model.Problem;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.PlannedHostResource;
import java.io.IOException;
import java.util.Collection;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes one kind of host state, such as routes or nftables rules, so that it can be
 * reconciled with the node's plan (its desired state).
 *
 * <p>The methods block and are called by one thread at a time. An {@link IOException} means that
 * the operation failed, and its message explains how to fix the problem. The caller then observes
 * again and retries with backoff, which repairs a partially applied diff. Resources that Selvedge
 * does not manage are neither reported nor changed.
 */
public interface HostConfigDriver<R extends HostNetworkResource> {
  /**
   * Returns the short name that labels this driver's operations in metrics: ip, nft, cni or ipsec.
   */
  String name();

  /**
   * Returns every managed resource that currently exists on the host. A resource that cannot be
   * read back completely may have another type than the planned resource with the same key.
   */
  Collection<? extends HostNetworkResource> observe() throws IOException;

  /** Like {@link #observe()}, for a driver that can recognize a resource only if it is planned. */
  default Collection<? extends HostNetworkResource> observe(
      SortedMap<String, PlannedHostResource<R>> desired) throws IOException {
    return observe();
  }

  /**
   * Returns the changes that the host needs. A driver may find them without listing all resources.
   */
  default HostResourceDiff<R> diff(SortedMap<String, PlannedHostResource<R>> desired)
      throws IOException {
    return HostResourceDiff.between(observe(desired), desired);
  }

  /**
   * Describes foreign configuration on the host that prevents this driver's resources from working,
   * and how to fix it. Called only when the host matches the plan.
   *
   * @return null if there is no conflict
   */
  default @Nullable Problem findConflict() throws IOException {
    return null;
  }

  /**
   * Applies exactly the given diff to the host. Additions are applied before removals wherever the
   * two could overlap.
   */
  void apply(HostResourceDiff<R> diff) throws IOException;
}
