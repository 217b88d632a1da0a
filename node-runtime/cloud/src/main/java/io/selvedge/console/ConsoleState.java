// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import io.selvedge.node.diagnostics.RemoteClusterReport;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The data from which the console answers requests for one time.
 *
 * @param at the past time, or null for the present
 * @param asOf the time at which the audit log was read
 * @param version a number that increases when the present state changes; 0 for a past time
 * @param clusters the remote clusters, which are known only for the present
 * @param checkedAt the time of the health checks whose findings are included, or null
 */
record ConsoleState(
    @Nullable Instant at,
    Instant asOf,
    long version,
    ConsoleSnapshot snapshot,
    List<ConsoleProblem> problems,
    List<RemoteClusterReport> clusters,
    @Nullable Instant checkedAt) {}
