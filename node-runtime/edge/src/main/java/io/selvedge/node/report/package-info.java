// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Delivers a node's reports to the authority. The package contains the on-disk outbox, the datagram
 * transport to a gateway, and the gateway that runs on connectors. {@link
 * io.selvedge.node.report.ReportOutboxActor} is the entry point. Planning and gossip never wait for
 * this package: they submit reports to a non-blocking {@link io.selvedge.node.report.ReportQueue}.
 */
@NullMarked
package io.selvedge.node.report;

import org.jspecify.annotations.NullMarked;
