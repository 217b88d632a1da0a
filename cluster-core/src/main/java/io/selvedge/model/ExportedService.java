// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import io.selvedge.model.Intent.ServiceIntent;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * An exported Service, or one part of it, with the endpoints that currently work. Its options say
 * in which zones it is published: {@code global}, {@code clusterset.local} or both. Each connector
 * of the exporting cluster publishes its own copy in the {@link ReplicationScope.OfExports} scope,
 * so exports stay current without the cluster's API server and authority.
 *
 * @param spec the Service without the details that only its own cluster needs. A ClusterIP has no
 *     meaning in another cluster, so a Service that is not headless has the address 0.0.0.0.
 */
public record ExportedService(ServiceSpec spec) implements Payload {
  /** The longest session affinity timeout that Kubernetes accepts. */
  private static final int MAX_AFFINITY_SECONDS = 86_400;

  private static final String SUBJECT_PREFIX = "export:";
  private static final List<IpAddress> ANY_CLUSTER_IP = List.of(IpAddress.parse("0.0.0.0"));

  /** Returns whether a Service has names in the zone {@code global}. */
  public static boolean isGlobal(ServiceSpec service) {
    return service.options().global() && isExportable(service);
  }

  /** Returns whether a Service has names in the zone {@code clusterset.local}. */
  public static boolean isInClusterSet(ServiceSpec service) {
    return service.options().export() != null && isExportable(service);
  }

  /** Returns whether a Service is offered to other clusters, in either zone. */
  public static boolean isExported(ServiceSpec service) {
    return isGlobal(service) || isInClusterSet(service);
  }

  private static boolean isExportable(ServiceSpec service) {
    return service.options().externalName().isEmpty()
        && !DerivedServiceNames.isDerived(service.name());
  }

  /**
   * Returns the export of a Service with the given endpoints. The export omits the selector, the
   * addresses and NodePorts of the Service, and the nodes and topology hints of the endpoints.
   */
  public static ExportedService of(ServiceSpec service, Collection<ServiceSpec.Pod> endpoints) {
    var ports = new TreeSet<ServiceSpec.Port>();
    for (var port : service.ports()) {
      ports.add(
          new ServiceSpec.Port(port.name(), port.protocol(), port.port(), port.targetPort(), 0));
    }
    var pods = new TreeSet<ServiceSpec.Pod>();
    for (var pod : endpoints) {
      var attributes = pod.attributes();
      if (pod.address() != null) {
        var exported =
            new ServiceSpec.PodAttributes(
                attributes.condition(),
                "",
                attributes.hostname(),
                List.of(),
                List.of(),
                attributes.targets(),
                Collections.emptySortedSet());
        pods.add(new ServiceSpec.Pod(null, pod.name(), pod.address(), exported));
      }
    }
    var export = service.options().export();
    return new ExportedService(
        new ServiceSpec(
                service.namespace(),
                service.name(),
                service.clusterIps().isEmpty() ? List.of() : ANY_CLUSTER_IP,
                ports,
                Math.min(service.affinitySeconds(), MAX_AFFINITY_SECONDS),
                ServiceSpec.TrafficDistribution.EVEN,
                pods,
                ServiceSpec.Options.DEFAULT.withDns(
                    service.options().publishNotReady(),
                    service.options().global() || export == null))
            .withExport(export));
  }

  /** Returns the record subject for a part of an export, such as {@code shop/till#3}. */
  public static RecordSubjectId subject(String cluster, String part) {
    return new RecordSubjectId(cluster, SUBJECT_PREFIX + part);
  }

  /** Returns the name of the part for a record subject, or null if the subject is no export. */
  public static @Nullable String partOf(RecordSubjectId subject) {
    return subject.uid().startsWith(SUBJECT_PREFIX)
        ? subject.uid().substring(SUBJECT_PREFIX.length())
        : null;
  }

  /** Splits the export into parts that each fit into a record, and returns them by name. */
  public SortedMap<String, ExportedService> parts() {
    var whole = new ServiceIntent(spec.withPods(List.of()), new TreeMap<>(Map.of("", spec.pods())));
    var parts = new TreeMap<String, ExportedService>();
    ServiceRecordSplitter.split(spec.id(), whole, _ -> false)
        .forEach((name, part) -> {
          var pods = part.podsByNode().values().stream().flatMap(Set::stream).toList();
          parts.put(name, new ExportedService(part.spec().withPods(pods)));
        });
    return parts;
  }

  @Override
  public RecordType type() {
    return RecordType.EXPORTED_SERVICE;
  }
}
