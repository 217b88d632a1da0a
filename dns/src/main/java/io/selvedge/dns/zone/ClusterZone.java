// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.zone;

import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.Question;
import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.message.ResourceRecord;
import io.selvedge.dns.message.Sections;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec.Port;
import io.selvedge.plan.service.DnsEndpoint;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Answers DNS queries for the cluster domain according to the Kubernetes DNS-Based Service Discovery specification, schema version 1.1.0.
 */
record ClusterZone(ZoneSettings settings, ServiceDirectory directory) {
    private static final String SVC = "svc";
    private static final String POD = "pod";
    private static final String NO_SUCH_NAME = "the name does not match any name pattern of the cluster domain";
    private static final int WEIGHT = 100;

    /**
     * The target of an SRV record: a port, a host name and its addresses.
     */
    private record Listener(int port, DomainName name, List<IpAddress> addresses, int priority) {}

    ZoneAnswer answer(ZoneQuestion asking) {
        var path = asking.question().name().within(settings.domain()).reversed();
        if (path.isEmpty()) {
            return asking.apex();
        }
        if (path.equals(List.of("dns-version"))) {
            return asking.records(
                    "the schema version of the Kubernetes DNS specification",
                    List.of(ResourceRecord.text(asking.question().name(), settings.ttl(), "1.1.0")),
                    List.of());
        }
        var rest = path.subList(1, path.size());
        return switch (path.getFirst()) {
            case SVC -> services(asking, rest);
            case POD -> pods(asking, rest);
            default -> asking.absent(NO_SUCH_NAME);
        };
    }

    private static ZoneAnswer pods(ZoneQuestion asking, List<String> path) {
        if (path.size() < 2) {
            return asking.empty("this name is only a parent of pod names");
        }
        var label = path.getLast();
        boolean v4 = label.matches("((0|[1-9][0-9]{0,2})-){3}(0|[1-9][0-9]{0,2})");
        try {
            return path.size() == 2 && (v4 || label.matches("[0-9a-f]*(-[0-9a-f]*){2,7}"))
                    ? asking.addresses(
                            "a pod name resolves to the address that it contains," + " whether or not the pod exists",
                            List.of(IpAddress.parse(label.replace('-', v4 ? '.' : ':'))))
                    : asking.absent(NO_SUCH_NAME);
        } catch (IllegalArgumentException noAddress) {
            return asking.absent(NO_SUCH_NAME);
        }
    }

    /**
     * Answers a query under {@code svc}.
     * @param path the labels from right to left: the namespace, the Service, and any further labels
     */
    private ZoneAnswer services(ZoneQuestion asking, List<String> path) {
        if (path.size() < 2) {
            return path.isEmpty() || directory.hasNamespace(path.getFirst())
                    ? asking.empty("this name is only a parent of Service names")
                    : asking.absent("there is no Service in this namespace");
        }
        var service = directory.find(path.get(0), path.get(1));
        if (service == null) {
            return asking.absent("this node has no record of this Service");
        }
        var external = service.spec().options().externalName();
        if (!external.isEmpty()) {
            return path.size() == 2
                    ? alias(asking, external)
                    : asking.absent("an ExternalName Service has no subdomains");
        }
        if (path.size() == 2) {
            return service(asking, service);
        }
        if (path.size() == 3 && !path.getLast().startsWith("_")) {
            var endpoints = service.endpoints(path.getLast());
            return asking.wants(DnsType.SRV)
                    ? servers(asking, service, service.spec().ports(), endpoints)
                    : asking.endpoints("the name resolves to the ready endpoints with this hostname", endpoints);
        }
        return ports(asking, service, path.subList(2, path.size()));
    }

    private ZoneAnswer alias(ZoneQuestion asking, String external) {
        var target = DomainName.tryParse(external);
        if (target == null) {
            return asking.absent("the Service's externalName is not a valid domain name");
        }
        var alias =
                ResourceRecord.naming(
                        asking.question().name(), DnsType.CNAME, settings.ttl(), target);
        return new ZoneAnswer(
                Sections.empty(Rcode.NOERROR).after(List.of(alias)),
                0,
                "the ExternalName Service is an alias for " + target,
                List.of(),
                asking.wants(DnsType.CNAME) ? null : target);
    }

    private ZoneAnswer service(ZoneQuestion asking, ServiceDirectory.Entry service) {
        if (asking.wants(DnsType.SRV)) {
            return servers(asking, service, service.spec().ports());
        }
        return service.isHeadless()
                ? asking.endpoints(
                        "a headless Service resolves to its ready endpoints",
                        service.endpoints(false))
                : asking.addresses("a Service resolves to its ClusterIPs", service.spec().clusterIps());
    }

    /**
     * Answers a query for a named port of a Service.
     * @param path the protocol label and, optionally, the port label, such as {@code _tcp} and {@code _http}
     */
    private ZoneAnswer ports(
            ZoneQuestion asking, ServiceDirectory.Entry service, List<String> path) {
        var ports =
                service.spec().ports().stream()
                        .filter(port ->
                                !port.name().isEmpty()
                                        && path.getFirst().equalsIgnoreCase("_" + port.protocol()))
                        .filter(port ->
                                path.size() == 1
                                        || path.getLast().equalsIgnoreCase("_" + port.name()))
                        .toList();
        if (ports.isEmpty() || path.size() > 2) {
            return asking.absent("the Service has no port with this name and protocol");
        }
        return path.size() == 1
                ? asking.empty("this name is only a parent of port names")
                : servers(asking, service, ports);
    }

    private ZoneAnswer servers(
            ZoneQuestion asking, ServiceDirectory.Entry service, Collection<Port> ports) {
        if (service.isHeadless()) {
            return servers(asking, service, ports, service.endpoints(false));
        }
        var name = name(service, List.of());
        return name == null
                ? asking.absent(NO_SUCH_NAME)
                : servers(
                        asking,
                        "a Service port is served at the Service's ClusterIPs",
                        ports.stream()
                                .map(port ->
                                        new Listener(
                                                port.port(), name, service.spec().clusterIps(), 0))
                                .toList());
    }

    /**
     * Returns the SRV records for a Service's endpoints. Preferred endpoints get lower priority values, which SRV clients try first.
     */
    private ZoneAnswer servers(
            ZoneQuestion asking,
            ServiceDirectory.Entry service,
            Collection<Port> ports,
            List<DnsEndpoint> endpoints) {
        var named = endpoints.stream().filter(DnsEndpoint::isNamed).toList();
        if (named.isEmpty()) {
            return asking.absent("the Service has no ready endpoint").of(endpoints);
        }
        var listeners = new ArrayList<Listener>();
        for (int i = 0, priority = 0; i < named.size(); i++) {
            var endpoint = named.get(i).candidate();
            var name = name(service, List.of(ServiceDirectory.hostname(named.get(i))));
            priority +=
                    i > 0 && DnsEndpoint.ORDER.compare(named.get(i - 1), named.get(i)) != 0 ? 1 : 0;
            for (var port : ports) {
                if (name != null && endpoint.pod().target(port) != 0) {
                    listeners.add(
                            new Listener(
                                    endpoint.pod().target(port),
                                    name,
                                    List.of(endpoint.address()),
                                    priority));
                }
            }
        }
        return servers(asking, "each ready endpoint has an SRV record with its own hostname", listeners)
                .of(endpoints);
    }

    private ZoneAnswer servers(ZoneQuestion asking, String rule, List<Listener> listeners) {
        var apart = new LinkedHashMap<List<Object>, Listener>();
        listeners.forEach(each -> apart.putIfAbsent(List.of(each.port(), each.name()), each));
        int weight = Math.max(1, WEIGHT / Math.max(1, apart.size()));
        return asking.records(
                rule,
                apart.values().stream()
                        .map(each ->
                                ResourceRecord.server(
                                        asking.question().name(),
                                        settings.ttl(),
                                        new ResourceRecord.Server(
                                                each.priority(), weight, each.port(), each.name())))
                        .toList(),
                listeners.stream()
                        .flatMap(each -> asking.addressesOf(each.name(), each.addresses()).stream())
                        .toList());
    }

    /**
     * Answers a reverse lookup, or returns null if the address is unknown and outside the cluster, so that the query can be forwarded.
     */
    @Nullable ZoneAnswer reverse(Question question, IpAddress address) {
        var names = new ArrayList<@Nullable DomainName>();
        for (var service : directory.perhapsAt(address)) {
            if (service.spec().clusterIps().contains(address)) {
                names.add(name(service, List.of()));
            }
            for (var each :
                    service.isHeadless() ? service.endpoints(false) : List.<DnsEndpoint>of()) {
                if (each.isNamed() && each.candidate().address().equals(address)) {
                    names.add(name(service, List.of(ServiceDirectory.hostname(each))));
                }
            }
        }
        var records =
                names.stream()
                        .filter(Objects::nonNull)
                        .map(name ->
                                ResourceRecord.naming(
                                        question.name(), DnsType.PTR, settings.ttl(), name))
                        .toList();
        var labels = question.name().labels();
        var asking =
                new ZoneQuestion(
                        question,
                        new DomainName(labels.subList(labels.size() - 2, labels.size())),
                        settings.ttl());
        if (records.isEmpty()) {
            return directory.isOfCluster(address)
                    ? asking.absent(
                            "the address is in a cluster range but belongs to no" + " Service and no ready endpoint of a headless Service")
                    : null;
        }
        return asking.records(
                "the address is a ClusterIP or an endpoint of a headless Service", records, List.of());
    }

    /**
     * Returns the Service's domain name with the given labels prepended, or null if it would be too long.
     */
    private @Nullable DomainName name(ServiceDirectory.Entry service, List<String> before) {
        var labels = new ArrayList<>(before);
        labels.addAll(List.of(service.spec().name(), service.spec().namespace(), SVC));
        return settings.domain().below(labels);
    }
}
