// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Reliable delivery of a node's reports to the authority. {@link
 * io.selvedge.report.PlanAndPathChangeReporter} detects what to report, {@link
 * io.selvedge.report.AuditReportOutbox} numbers the reports and stores them until they are
 * acknowledged, and {@link io.selvedge.report.ReceivedReportTracker} accepts each number exactly
 * once. The package has no side effects: time is passed as an argument, and the caller does the
 * disk and network I/O.
 */
@NullMarked
package io.selvedge.report;

import org.jspecify.annotations.NullMarked;
