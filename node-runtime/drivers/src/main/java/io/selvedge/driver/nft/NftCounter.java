// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

/**
 * The packets and bytes that a named nftables counter has counted since the table was first
 * created.
 */
public record NftCounter(long packets, long bytes) {}
