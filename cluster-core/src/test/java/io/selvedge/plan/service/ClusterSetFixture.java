// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.IpFamily;
import io.selvedge.model.ServiceExportSettings;
import io.selvedge.model.ServiceSpec;
import io.selvedge.testing.TestCluster;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Builds Services that have a ServiceExport. */
public final class ClusterSetFixture {
  private ClusterSetFixture() {}

  /** Returns an IPv4 export with the default policies and without metadata. */
  public static ServiceExportSettings export(long createdAt) {
    return export(createdAt, false, "");
  }

  public static ServiceExportSettings export(
      long createdAt, boolean internalLocal, String trafficDistribution) {
    return new ServiceExportSettings(
        createdAt,
        new TreeMap<>(),
        new TreeMap<>(),
        new TreeMap<>(),
        List.of(IpFamily.IPV4),
        internalLocal,
        trafficDistribution);
  }

  public static ServiceExportSettings export(
      Map<String, String> labels,
      Map<String, String> annotations,
      Map<String, String> appProtocols) {
    return new ServiceExportSettings(
        1,
        new TreeMap<>(labels),
        new TreeMap<>(annotations),
        new TreeMap<>(appProtocols),
        List.of(IpFamily.IPV4),
        false,
        "");
  }

  public static ServiceSpec exported(ServiceSpec service, long createdAt) {
    return exported(service, export(createdAt));
  }

  /** Returns the Service with a ServiceExport and without the label of a global Service. */
  public static ServiceSpec exported(ServiceSpec service, ServiceExportSettings export) {
    return new ServiceSpec(
            service.namespace(),
            service.name(),
            service.clusterIps(),
            service.ports(),
            service.affinitySeconds(),
            service.distribution(),
            service.pods(),
            ServiceSpec.Options.DEFAULT)
        .withExport(export);
  }

  /**
   * Returns the exported Service {@code shop/till} with the given IP families. It lists the IPv4
   * and the IPv6 address of one pod on the edge, whatever these families are.
   */
  public static ServiceSpec withBothAddresses(TestCluster cluster, IpFamily... families) {
    var v4 = GlobalServiceFixture.pod(cluster, GlobalServiceFixture.EDGE);
    var address = cluster.podsV6(GlobalServiceFixture.EDGE).address(7);
    var v6 = new ServiceSpec.Pod(v4.node(), v4.name(), address, v4.attributes());
    var none = new TreeMap<String, String>();
    return exported(
        GlobalServiceFixture.till(v4, v6),
        new ServiceExportSettings(1, none, none, none, List.of(families), false, ""));
  }

  public static ServiceSpec asHeadless(ServiceSpec service) {
    return service.withFrontend(List.of(), service.ports());
  }

  public static ServiceSpec withAffinity(ServiceSpec service, int seconds) {
    return new ServiceSpec(
        service.namespace(),
        service.name(),
        service.clusterIps(),
        service.ports(),
        seconds,
        service.distribution(),
        service.pods(),
        service.options());
  }
}
