// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.RecordSubjectId;
import java.util.SortedSet;

/**
 * The differences between two views, excluding settings and trust.
 *
 * @param changedGrants the nodes whose grant was added, removed or modified
 * @param changedEndpoints the nodes whose endpoint, observed address, NAT mapping or active
 *     connectors changed
 * @param communities the names of the Communities that were added, removed or modified
 */
public record FabricViewChanges(
    SortedSet<RecordSubjectId> changedGrants,
    SortedSet<RecordSubjectId> changedEndpoints,
    SortedSet<String> communities) {}
