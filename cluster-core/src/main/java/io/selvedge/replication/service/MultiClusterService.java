// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.service;

import java.util.List;

/** The Services of one name in several clusters. The first exporter determines the properties. */
public sealed interface MultiClusterService permits GlobalService, ClusterSetService {
  /** Returns the exporting clusters in the order of precedence; never empty. */
  List<GlobalService.Exporter> exporters();

  default String namespace() {
    return exporters().getFirst().spec().namespace();
  }

  default String name() {
    return exporters().getFirst().spec().name();
  }

  default boolean isHeadless() {
    return exporters().getFirst().isHeadless();
  }

  /** Returns the session affinity timeout in seconds, or 0 if there is no session affinity. */
  default int affinitySeconds() {
    return exporters().getFirst().spec().affinitySeconds();
  }
}
