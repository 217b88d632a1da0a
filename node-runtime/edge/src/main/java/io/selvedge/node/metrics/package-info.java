// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * What monitoring asks of a node: {@link io.selvedge.node.metrics.MetricsServer} answers it, {@link
 * io.selvedge.node.metrics.Metric} lists what there is. Nothing here is made, nor loaded, before
 * somebody asks.
 */
@NullMarked
package io.selvedge.node.metrics;

import org.jspecify.annotations.NullMarked;
