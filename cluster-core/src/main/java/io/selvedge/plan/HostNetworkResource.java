// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import java.util.Collection;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * An item of host configuration that a driver manages, such as a route, a filter rule or an IKE
 * connection. Its key is a human-readable description of all relevant properties, so two resources
 * with equal keys are equivalent. Each type starts its keys with its own word, so that its
 * resources sort together.
 */
public interface HostNetworkResource {
  String key();

  /** Returns the keys of the resources. */
  static SortedSet<String> keys(Collection<? extends HostNetworkResource> resources) {
    var keys = new TreeSet<String>();
    resources.forEach(each -> keys.add(each.key()));
    return keys;
  }
}
