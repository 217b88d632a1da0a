// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * What a node believes of the records it holds, under the offline root as the one anchor. {@link
 * io.selvedge.replication.trust.View} is the way in, and what planning reads. Pure.
 */
@NullMarked
package io.selvedge.replication.trust;

import org.jspecify.annotations.NullMarked;
