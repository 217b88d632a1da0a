// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * What a change of intent would do to a fabric, before anybody is told of it: the authority and the
 * nodes' planners, rehearsed in memory. {@link io.selvedge.dryrun.WhatIf} is the way in. Pure.
 */
@NullMarked
package io.selvedge.dryrun;

import org.jspecify.annotations.NullMarked;
