// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import io.selvedge.model.Problem;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The status information that the authority has only in memory. It is not recorded in the journal,
 * so it is unavailable for queries about the past.
 *
 * @param seen the time at which each node last responded, by node name
 * @param problems the errors in the desired state or in the journal's retention
 * @param wanted the hash that identifies the authority's current desired state; null on a node that
 *     reads no manifests
 */
public record InMemoryAuthorityStatus(
    Map<String, Instant> seen,
    List<Problem> problems,
    @Nullable String wanted,
    List<Authority> authorities) {
  /**
   * A node that runs the authority.
   *
   * @param state the status of its Akka cluster member, such as Up, or Unreachable, or Absent
   * @param active whether it runs the singletons, such as the operator
   */
  public record Authority(String node, String state, boolean active) {}

  static final InMemoryAuthorityStatus UNKNOWN =
      new InMemoryAuthorityStatus(Map.of(), List.of(), null, List.of());

  public InMemoryAuthorityStatus {
    seen = Map.copyOf(seen);
    problems = List.copyOf(problems);
  }
}
