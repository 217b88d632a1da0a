// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The read-only HTTP API that the authority serves on cloud nodes, as described in {@code
 * openapi.json}. {@link io.selvedge.api.AuthorityApiHandler} handles the requests, which arrive
 * over mutual TLS or on the node's local socket.
 */
@NullMarked
package io.selvedge.api;

import org.jspecify.annotations.NullMarked;
