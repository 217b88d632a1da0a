// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * The table of services. Its few rules are text for nft(8); its elements, of which there are tens
 * of thousands, go over netlink.
 */
@NullMarked
package io.selvedge.driver.nft.service;

import org.jspecify.annotations.NullMarked;
