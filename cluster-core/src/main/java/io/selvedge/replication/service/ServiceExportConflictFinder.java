// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.service;

import static io.selvedge.replication.service.ClusterSetService.exportOf;

import io.selvedge.model.IpFamily;
import io.selvedge.model.ServiceExportConditionReason;
import io.selvedge.replication.service.GlobalService.Exporter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compares the exports of a {@link ClusterSetService} with its oldest export. Used only once. */
final class ServiceExportConflictFinder {
  /** The number of differing clusters that a message names. */
  private static final int MAX_LISTED = 3;

  /** The number of characters of a value that a message shows. */
  private static final int MAX_VALUE_LENGTH = 200;

  private static final String OLDEST_APPLIES = "The value of the oldest export applies";

  private final ClusterSetService service;
  private final Exporter oldest;
  private final List<ServiceExportConditionReason> found = new ArrayList<>();

  ServiceExportConflictFinder(ClusterSetService service) {
    this.service = service;
    this.oldest = service.exporters().getFirst();
  }

  List<ServiceExportConditionReason> find() {
    compare(
        "Port",
        "ports",
        ServiceExportConflictFinder::ports,
        "The ports are merged, the older export gets a name or number that is used twice,"
            + " and each port leads only to the clusters that have it");
    compare(
        "Type", "type", each -> each.isHeadless() ? "Headless" : "ClusterSetIP", OLDEST_APPLIES);
    if (!service.isHeadless()) {
      compareLoadBalancing();
    }
    compareMetadata("Labels", each -> exportOf(each).labels());
    compareMetadata("Annotations", each -> exportOf(each).annotations());
    compare(
        "IPFamily",
        "IP families",
        each ->
            exportOf(each).families().stream().sorted().map(IpFamily::apiName).toList().toString(),
        "Each IP family leads only to the clusters that have it");
    return List.copyOf(found);
  }

  /** Compares the properties that have no effect on a headless Service. */
  private void compareLoadBalancing() {
    compare(
        "SessionAffinity",
        "sessionAffinity",
        each -> each.spec().affinitySeconds() == 0 ? "None" : "ClientIP",
        OLDEST_APPLIES);
    int timeout = service.affinitySeconds();
    report(
        "SessionAffinityConfig",
        "session affinity timeout",
        each ->
            timeout == 0 || each.spec().affinitySeconds() == 0
                ? timeout
                : each.spec().affinitySeconds(),
        each -> each.spec().affinitySeconds() + " s",
        OLDEST_APPLIES);
    compare(
        "InternalTrafficPolicy",
        "internalTrafficPolicy",
        each -> exportOf(each).internalLocal() ? "Local" : "Cluster",
        OLDEST_APPLIES);
    compare(
        "TrafficDistribution",
        "trafficDistribution",
        each ->
            exportOf(each).trafficDistribution().isEmpty()
                ? "none"
                : exportOf(each).trafficDistribution(),
        OLDEST_APPLIES);
  }

  /** Shows only the keys that differ, because the value of an annotation can be any text. */
  private void compareMetadata(String kind, Function<Exporter, Map<String, String>> entries) {
    report(
        kind,
        "exported" + kind,
        entries,
        each -> {
          var expected = entries.apply(oldest).entrySet();
          var own = entries.apply(each).entrySet();
          return each.cluster().equals(oldest.cluster())
              ? "the keys " + entries.apply(each).keySet()
              : "differences in "
                  + Stream.concat(expected.stream(), own.stream())
                      .filter(one -> !expected.contains(one) || !own.contains(one))
                      .map(Map.Entry::getKey)
                      .distinct()
                      .sorted()
                      .toList();
        },
        OLDEST_APPLIES);
  }

  /** Describes the ports without their target ports, which may differ between clusters. */
  private static String ports(Exporter exporter) {
    var appProtocols = exportOf(exporter).appProtocols();
    return exporter.spec().ports().stream()
        .map(port ->
            (port.name().isEmpty() ? "" : port.name() + ":")
                + port.port()
                + "/"
                + port.protocol()
                + (appProtocols.containsKey(port.name())
                    ? " (" + appProtocols.get(port.name()) + ")"
                    : ""))
        .collect(Collectors.joining(", ", "[", "]"));
  }

  private void compare(
      String kind, String property, Function<Exporter, String> value, String effect) {
    report(kind, property, value, value, effect);
  }

  private void report(
      String kind,
      String property,
      Function<Exporter, ?> value,
      Function<Exporter, String> text,
      String effect) {
    var expected = value.apply(oldest);
    var differing =
        service.exporters().stream().filter(each -> !value.apply(each).equals(expected)).toList();
    if (differing.isEmpty()) {
      return;
    }
    var listed =
        differing.stream()
            .limit(MAX_LISTED)
            .map(each -> "cluster %s has %s".formatted(each.cluster(), shorten(text.apply(each))))
            .collect(Collectors.joining(", "));
    long createdAt = service.oldest().createdAt();
    found.add(
        new ServiceExportConditionReason(
            kind + "Conflict",
            ("The exports of Service %s differ in their %s: cluster %s (oldest export,"
                    + " %s) has %s, but %s%s. %s; use the same %s in all clusters.")
                .formatted(
                    oldest.spec().id(),
                    property,
                    oldest.cluster(),
                    createdAt == 0
                        ? "first by name"
                        : "created " + Instant.ofEpochSecond(createdAt),
                    shorten(text.apply(oldest)),
                    listed,
                    differing.size() > MAX_LISTED
                        ? ", and %d more clusters differ".formatted(differing.size() - MAX_LISTED)
                        : "",
                    effect,
                    property)));
  }

  private static String shorten(String text) {
    return text.length() <= MAX_VALUE_LENGTH ? text : text.substring(0, MAX_VALUE_LENGTH) + "...";
  }
}
