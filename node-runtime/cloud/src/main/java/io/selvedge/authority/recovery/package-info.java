// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Disaster recovery for the authority. {@link io.selvedge.authority.recovery.AuthorityStorage}
 * exports and imports backups, and {@link io.selvedge.authority.recovery.AuthorityRebuilder}
 * rebuilds a lost journal from the records that nodes store.
 */
@NullMarked
package io.selvedge.authority.recovery;

import org.jspecify.annotations.NullMarked;
