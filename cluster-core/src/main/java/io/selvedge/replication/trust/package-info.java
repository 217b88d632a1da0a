// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Derives a node's trusted state from its records, with the offline root key as the only trust
 * anchor. Start with {@link io.selvedge.replication.trust.TrustedFabricView}, which is the input to
 * planning. The package performs no I/O.
 */
@NullMarked
package io.selvedge.replication.trust;

import org.jspecify.annotations.NullMarked;
