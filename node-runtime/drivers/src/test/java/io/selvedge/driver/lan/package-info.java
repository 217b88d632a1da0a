// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** Tests for the encryption of LAN announcements. */
@NullMarked
package io.selvedge.driver.lan;

import org.jspecify.annotations.NullMarked;
