// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * What all commands share: how they end, fail, print and are asked for help. Knows none of them.
 */
@NullMarked
package io.selvedge.cli.support;

import org.jspecify.annotations.NullMarked;
