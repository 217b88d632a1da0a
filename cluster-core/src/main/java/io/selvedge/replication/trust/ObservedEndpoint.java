// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.IpAddress;

/** The underlay source address and port of a peer's IKE SA, as observed by a connector. */
public record ObservedEndpoint(IpAddress address, int port) {}
