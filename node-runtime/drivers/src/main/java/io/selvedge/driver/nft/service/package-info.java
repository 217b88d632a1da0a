// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * Implements Kubernetes Service load balancing with an nftables table. The few rules are written
 * through nft(8). The set elements, of which there can be tens of thousands, are written over
 * netlink.
 */
@NullMarked
package io.selvedge.driver.nft.service;

import org.jspecify.annotations.NullMarked;
