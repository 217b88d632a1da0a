// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * Stores the services that a node trusts. There can be tens of thousands, so they are stored in
 * encoded form and separately from the view.
 */
@NullMarked
package io.selvedge.replication.service;

import org.jspecify.annotations.NullMarked;
