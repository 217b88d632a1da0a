// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The Prometheus metrics and health endpoints of a node. {@link
 * io.selvedge.node.metrics.MetricsServer} serves them, and {@link io.selvedge.node.metrics.Metric}
 * lists the metrics. The metrics classes are only loaded on the first request.
 */
@NullMarked
package io.selvedge.node.metrics;

import org.jspecify.annotations.NullMarked;
