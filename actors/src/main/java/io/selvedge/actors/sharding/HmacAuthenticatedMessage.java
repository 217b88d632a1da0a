// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.sharding;

/**
 * Marks the commands and replies that entities exchange between cloud nodes. These messages are
 * authenticated with an HMAC.
 */
public interface HmacAuthenticatedMessage {}
