// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * LAN multicast discovery, which lets the nodes of a site find each other without the cloud. This
 * package only transports encrypted bytes; the replication layer decides whether the records in
 * them are trusted.
 */
@NullMarked
package io.selvedge.driver.lan;

import org.jspecify.annotations.NullMarked;
