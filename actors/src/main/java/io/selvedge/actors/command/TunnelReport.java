// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.command;

import io.selvedge.model.Report.Stage;

/**
 * A node's report that one of its tunnels changed state.
 *
 * @param account the reporting node, the cause and the timestamps
 */
public record TunnelReport(Stage stage, ReportOrigin account) {}
