// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/** The shell of services: keeps their rules, and tells others which pods run here. */
@NullMarked
package io.selvedge.node.services;

import org.jspecify.annotations.NullMarked;
