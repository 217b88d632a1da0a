// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The wire format of records, gossip and reports. This is the only package that uses the protobuf
 * classes. It maps them to {@code model} values and validates all input, and it does not use
 * private keys, I/O or clocks. Start with {@link io.selvedge.wire.RecordCodec} and {@link
 * io.selvedge.wire.GossipCodec}.
 */
@NullMarked
package io.selvedge.wire;

import org.jspecify.annotations.NullMarked;
