// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Smooths successive IKE SA listings from an IKE daemon. During a rekey, one listing may show
 * neither the old nor the new CHILD_SA, so a CHILD_SA is considered deleted only when two
 * consecutive listings omit it. Not thread-safe.
 */
public final class SaListDebouncer {
  private List<IkeSa> listed = List.of();
  private List<IkeSa> debounced = List.of();

  /**
   * Processes the next listing. Returns false if a CHILD_SA has just disappeared, in which case the
   * caller should list the SAs again soon.
   */
  public boolean update(List<IkeSa> next) {
    var before =
        listed.stream().collect(Collectors.toMap(IkeSa::id, Function.identity(), (one, _) -> one));
    listed = next;
    debounced =
        next.stream()
            .map(each -> {
              var earlier = before.get(each.id());
              return earlier != null && hasLostChild(earlier, each) ? earlier : each;
            })
            .toList();
    return debounced.equals(listed);
  }

  /**
   * Returns the debounced IKE SAs as of the last listing, or an empty list before the first
   * listing.
   */
  public List<IkeSa> debounced() {
    return debounced;
  }

  private static boolean hasLostChild(IkeSa earlier, IkeSa later) {
    // A restarted daemon reuses ids for other connections.
    return later.connection().equals(earlier.connection())
        && later.state() == IkeSa.State.ESTABLISHED
        && earlier.children().stream()
            .anyMatch(child ->
                later.children().stream()
                    .noneMatch(other ->
                        other.local().equals(child.local())
                            && other.remote().equals(child.remote())));
  }
}
