// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * The services that a node believes: tens of thousands, so they are kept apart from the view, and
 * as bytes.
 */
@NullMarked
package io.selvedge.replication.service;

import org.jspecify.annotations.NullMarked;
