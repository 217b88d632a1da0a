// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Tests for the nftables driver: the generated scripts, the driver contract for the fake and the
 * real driver, and the effect on packets.
 */
@NullMarked
package io.selvedge.driver.nft;

import org.jspecify.annotations.NullMarked;
