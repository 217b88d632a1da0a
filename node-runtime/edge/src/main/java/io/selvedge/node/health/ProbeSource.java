// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.IpAddress;

/**
 * The origin of health probes: a source address and its network namespace.
 *
 * @param commands runs programs in that network namespace
 */
record ProbeSource(IpAddress source, CommandRunner commands) {}
