// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Immutable domain values: addresses, subjects, scopes, versions and record payloads. The package
 * does not use Akka, clocks, I/O or randomness. Start with {@link io.selvedge.model.Payload}.
 */
@NullMarked
package io.selvedge.model;

import org.jspecify.annotations.NullMarked;
