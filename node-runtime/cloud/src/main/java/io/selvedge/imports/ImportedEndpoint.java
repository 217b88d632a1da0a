// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.imports;

import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec;
import java.util.SortedMap;

/**
 * One endpoint address that cloud pods may reach. An address is listed twice if it receives
 * connections on only some of its ports.
 *
 * @param cluster the exporting cluster, or an empty string if the EndpointSlices do not name it
 * @param hostname the endpoint's name in DNS, or an empty string
 * @param targets the target port for each port of the Service that this entry covers
 * @param serving whether the endpoint works and its cluster is reachable
 * @param ready whether kube-proxy may send new connections to the endpoint
 */
public record ImportedEndpoint(
    String cluster,
    IpAddress address,
    String hostname,
    Location location,
    SortedMap<ServiceSpec.Port, Integer> targets,
    boolean serving,
    boolean ready) {
  /** Returns a ready endpoint of which only the address and the ports are published. */
  public static ImportedEndpoint of(
      IpAddress address, SortedMap<ServiceSpec.Port, Integer> targets) {
    return new ImportedEndpoint(
        "", address, "", Location.UNKNOWN, targets, /* serving= */ true, /* ready= */ true);
  }

  /** The Node and zone of an endpoint in this cluster. Each is an empty string if unknown. */
  public record Location(String node, String zone) {
    /** The location of every endpoint in another cluster. */
    static final Location UNKNOWN = new Location("", "");
  }
}
