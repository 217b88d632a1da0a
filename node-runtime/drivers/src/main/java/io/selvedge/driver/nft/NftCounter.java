// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

/** How much a named counter has seen since the table was first made. */
public record NftCounter(long packets, long bytes) {}
