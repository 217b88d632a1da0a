// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.IpAddress;

/** The underlay address and port that an association comes from, as a connector sees it. */
public record ObservedEndpoint(IpAddress address, int port) {}
