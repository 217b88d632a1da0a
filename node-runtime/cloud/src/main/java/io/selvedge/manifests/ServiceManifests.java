// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.manifests;

import io.selvedge.actors.intent.Declaration;
import io.selvedge.actors.intent.Declaration.ServicePod;
import io.selvedge.actors.intent.Located;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.ServiceSpec.Distribution;
import io.selvedge.model.Payload.ServiceSpec.Port;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Reads a Kubernetes {@code Service} and {@code EndpointSlice}. Fields that say nothing to the
 * fabric are passed over, so that what {@code kubectl get -o yaml} prints is a manifest.
 */
final class ServiceManifests {
    /** The label by which a slice names its service. */
    static final String SERVICE_NAME = "kubernetes.io/service-name";

    static final String HEADLESS = "None";
    private static final Set<String> PROTOCOLS = Set.of("TCP", "UDP", "SCTP");

    /** Kubernetes has a finer order of what is near than records do; the last is an old name. */
    private static final Set<String> NEAREST =
            Set.of("PreferSameNode", "PreferSameZone", "PreferClose");

    private static final int AFFINITY_SECONDS = 10_800;
    private static final int AFFINITY_SECONDS_MAX = 86_400;
    private static final int PORT_MAX = 0xffff;

    private ServiceManifests() {}

    static Declaration cidrs(YamlField document) throws ManifestFault {
        var name = document.get("metadata", "metadata: { name: ... }").get("name", "name: ...");
        var cidrs =
                document.get("spec", "spec: { cidrs: [10.96.0.0/16] }")
                        .get("cidrs", "cidrs: [10.96.0.0/16]");
        return new Declaration.OfServiceCidr(
                Literals.name(name), name.place(), Literals.cidrs(cidrs));
    }

    static Declaration service(YamlField document) throws ManifestFault {
        var metadata = document.get("metadata", "metadata: { namespace: shop, name: till }");
        var name = metadata.get("name", "name: till");
        var spec = document.get("spec", "spec: { clusterIP: 10.96.0.5, ports: [{ port: 80 }] }");
        var ports = new TreeSet<Port>();
        for (var port : items(spec, "ports")) {
            ports.add(port(port));
        }
        return new Declaration.OfService(
                ManifestObject.namespace(metadata),
                Literals.name(name),
                name.place(),
                clusterIps(spec),
                ports,
                affinitySeconds(spec),
                NEAREST.contains(text(spec, "trafficDistribution"))
                        ? Distribution.NEAREST
                        : Distribution.EVEN);
    }

    /** None for a headless service, and for one that is but another name. */
    private static List<Located<IpAddress>> clusterIps(YamlField spec) throws ManifestFault {
        if (text(spec, "type").equals("ExternalName")) {
            return List.of();
        }
        var several = items(spec, "clusterIPs");
        var all =
                several.isEmpty()
                        ? List.of(spec.get("clusterIP", "clusterIP: 10.96.0.5, or None"))
                        : several;
        var addresses = new ArrayList<Located<IpAddress>>();
        for (var field : all) {
            if (field.text().equals(HEADLESS)) {
                continue;
            }
            var address = Literals.address(new Located<>(field.text(), field.place()));
            if (addresses.stream().anyMatch(other -> other.value().isV6() == address.isV6())) {
                throw field.fault("is a second address of its family", "keep one of each");
            }
            addresses.add(new Located<>(address, field.place()));
        }
        return addresses;
    }

    private static Port port(YamlField item) throws ManifestFault {
        var protocol = text(item, "protocol");
        if (!protocol.isEmpty() && !PROTOCOLS.contains(protocol)) {
            throw item.fault("'%s' is no protocol".formatted(protocol), "write TCP, UDP or SCTP");
        }
        int port = number(item.get("port", "port: 80"), PORT_MAX);
        var target = item.find("targetPort");
        var node = item.find("nodePort");
        return new Port(
                text(item, "name"),
                protocol.isEmpty() ? "TCP" : protocol,
                port,
                target == null || target.isText() ? port : number(target, PORT_MAX),
                node == null ? 0 : number(node, PORT_MAX));
    }

    private static int affinitySeconds(YamlField spec) throws ManifestFault {
        if (!text(spec, "sessionAffinity").equals("ClientIP")) {
            return 0;
        }
        var config = spec.find("sessionAffinityConfig");
        var client = config == null ? null : config.find("clientIP");
        var seconds = client == null ? null : client.find("timeoutSeconds");
        return seconds == null ? AFFINITY_SECONDS : number(seconds, AFFINITY_SECONDS_MAX);
    }

    /**
     * Pods belong to their service whether they are ready or not: their nodes know better, and
     * those of a node that is cut off are ready to all but the API server.
     */
    static Declaration endpoints(YamlField document) throws ManifestFault {
        var metadata = document.get("metadata", "metadata: { namespace: shop, name: till-1 }");
        var name = metadata.get("name", "name: till-1");
        var namespace = ManifestObject.namespace(metadata);
        var labels = metadata.find("labels");
        var service = labels == null ? "" : text(labels, SERVICE_NAME);
        return new Declaration.OfEndpoints(
                namespace + "/" + Literals.name(name),
                name.place(),
                namespace + "/" + service,
                targets(document),
                pods(document));
    }

    private static SortedMap<String, Integer> targets(YamlField document) throws ManifestFault {
        var targets = new TreeMap<String, Integer>();
        for (var item : items(document, "ports")) {
            var port = item.find("port");
            if (port != null) {
                targets.put(text(item, "name"), number(port, PORT_MAX));
            }
        }
        return targets;
    }

    private static SortedSet<ServicePod> pods(YamlField document) throws ManifestFault {
        var pods = new TreeSet<ServicePod>();
        for (var endpoint : items(document, "endpoints")) {
            var target = endpoint.find("targetRef");
            var node = text(endpoint, "nodeName");
            if (target != null && text(target, "kind").equals("Pod") && !node.isEmpty()) {
                pods.add(new ServicePod(node, target.get("name", "name: till-0").text()));
            }
        }
        return pods;
    }

    private static List<YamlField> items(YamlField of, String name) throws ManifestFault {
        var list = of.find(name);
        return list == null ? List.of() : list.items();
    }

    private static String text(YamlField of, String name) throws ManifestFault {
        var field = of.find(name);
        return field == null ? "" : field.text();
    }

    private static int number(YamlField field, int max) throws ManifestFault {
        int number = field.number();
        if (number < 1 || number > max) {
            throw field.fault(number + " is out of range", "write a number from 1 to " + max);
        }
        return number;
    }
}
