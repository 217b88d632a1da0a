// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import io.selvedge.model.Header;
import io.selvedge.model.Payload;

/** The header and decoded payload of a verified record. */
public record DecodedRecord(Header header, Payload payload) {}
