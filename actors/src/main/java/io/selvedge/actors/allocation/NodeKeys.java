// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.allocation;

import io.selvedge.model.IkeKey;
import io.selvedge.model.RecordPublicKey;

/** The public keys that a node is registered with. */
public record NodeKeys(RecordPublicKey recordKey, IkeKey ikeKey) {}
