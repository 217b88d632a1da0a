// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The minimal set of changes that brings the host's resources in line with the plan. Applying it to
 * the observed state gives the desired state, and it is empty if the two are equal.
 *
 * @param remove the resources that exist but are not planned, sorted by key
 * @param add the resources that are planned but do not exist, sorted by key
 */
public record HostResourceDiff<R extends HostNetworkResource>(
    List<HostNetworkResource> remove, List<PlannedHostResource<R>> add) {

  public HostResourceDiff {
    remove = List.copyOf(remove);
    add = List.copyOf(add);
  }

  /** Compares the observed resources with the desired resources by their keys. */
  public static <R extends HostNetworkResource> HostResourceDiff<R> between(
      Collection<? extends HostNetworkResource> observed,
      SortedMap<String, PlannedHostResource<R>> desired) {
    var unplanned = new HashMap<String, HostNetworkResource>();
    observed.forEach(each -> unplanned.put(each.key(), each));
    var add = new ArrayList<PlannedHostResource<R>>();
    desired.forEach((key, planned) -> {
      if (unplanned.remove(key) == null) {
        add.add(planned);
      }
    });
    return new HostResourceDiff<>(List.copyOf(new TreeMap<>(unplanned).values()), add);
  }

  /** Returns the resources of one type that must be added. */
  public <T> List<T> added(Class<T> type) {
    return add.stream()
        .map(PlannedHostResource::resource)
        .filter(type::isInstance)
        .map(type::cast)
        .toList();
  }

  /** Returns the resources of one type that must be removed. */
  public <T> List<T> removed(Class<T> type) {
    return remove.stream().filter(type::isInstance).map(type::cast).toList();
  }

  /** Returns the resources that exist once this diff has been applied to the observed ones. */
  public List<R> appliedTo(Collection<? extends R> observed) {
    var after = new ArrayList<R>(observed);
    after.removeIf(Set.copyOf(remove)::contains);
    add.forEach(planned -> after.add(planned.resource()));
    return after;
  }

  public boolean isEmpty() {
    return remove.isEmpty() && add.isEmpty();
  }

  public int size() {
    return remove.size() + add.size();
  }
}
