// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * From a change that somebody wants in an authority's manifests to nodes that carry it: judged
 * before anything is written ({@link io.selvedge.apply.ProposedChange}), put in place and waited
 * for ({@link io.selvedge.apply.Rollout}).
 */
@NullMarked
package io.selvedge.apply;

import org.jspecify.annotations.NullMarked;
