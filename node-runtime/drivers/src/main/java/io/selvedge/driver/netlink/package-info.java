// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/** A netlink socket to netfilter, for what is too much or too frequent to start a program for. */
@NullMarked
package io.selvedge.driver.netlink;

import org.jspecify.annotations.NullMarked;
