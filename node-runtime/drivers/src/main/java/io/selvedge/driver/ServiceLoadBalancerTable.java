// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import io.selvedge.model.Problem;
import io.selvedge.plan.service.ServiceFrontend;
import io.selvedge.plan.service.ServiceProxyNodeConfig;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Manages the host rules that load-balance connections from Kubernetes Service addresses to
 * backends. There are too many rules to read back on every change, so callers pass incremental
 * changes.
 *
 * <p>The methods block and are called by one thread at a time. Methods that modify rules return the
 * number of operations performed. After an {@link IOException}, the caller must resynchronize with
 * {@link #sync}.
 */
public interface ServiceLoadBalancerTable extends AutoCloseable {
  /** Supplies Service frontends one at a time. */
  @FunctionalInterface
  interface FrontendSource {
    void forEach(Consumer<ServiceFrontend> consumer);
  }

  /**
   * Performs a full synchronization: reads the current rules and applies the difference to the
   * given frontends.
   */
  int sync(ServiceProxyNodeConfig baseConfig, FrontendSource all) throws IOException;

  /**
   * Replaces the frontends in {@code before} with those in {@code after}, without reading the
   * current rules.
   */
  int change(List<ServiceFrontend> before, List<ServiceFrontend> after) throws IOException;

  /** Removes all Service rules from the host. */
  int remove() throws IOException;

  /**
   * Returns true if it is certain that no other program has modified the Service rules since this
   * object last synchronized them. False means only that they may have been modified.
   */
  boolean isUntouched() throws IOException;

  /**
   * Describes another Service proxy on the host, such as kube-proxy, and which proxy takes
   * precedence. Returns null if there is no other proxy.
   */
  @Nullable Problem conflictingProxy() throws IOException;

  @Override
  void close();
}
