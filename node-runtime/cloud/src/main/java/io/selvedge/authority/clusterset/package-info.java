// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Derives the admissions, the membership and the profile of a cluster from its desired state and
 * from the clusters that have joined. The code performs no I/O.
 */
@NullMarked
package io.selvedge.authority.clusterset;

import org.jspecify.annotations.NullMarked;
