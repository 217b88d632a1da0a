// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/** Derives the trusted network policies and pod identities from the stored records. */
@NullMarked
package io.selvedge.replication.policy;

import org.jspecify.annotations.NullMarked;
