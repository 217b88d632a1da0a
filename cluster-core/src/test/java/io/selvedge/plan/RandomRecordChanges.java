// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.Endpoint;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Observation;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.Role;
import io.selvedge.model.Scope;
import io.selvedge.replication.record.DecodedRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Applies random changes to the records of a small fabric, one at a time. The seed determines the
 * changes.
 */
final class RandomRecordChanges {
    private final Random random;
    private final int nodes;
    private final List<DecodedRecord> removed = new ArrayList<>();
    private List<DecodedRecord> records;
    private long sequence = 1_000;

    RandomRecordChanges(List<DecodedRecord> records, int nodes, long seed) {
        this.records = new ArrayList<>(records);
        this.nodes = nodes;
        this.random = new Random(seed);
    }

    List<DecodedRecord> records() {
        return records;
    }

    /** Applies one random change and returns all records of the affected scopes. */
    Map<Scope, List<DecodedRecord>> change() {
        int index = random.nextInt(records.size());
        var touched = records.get(index);
        switch (random.nextInt(8)) {
            case 0 -> removed.add(records.remove(index));
            case 1, 2 -> {
                if (!removed.isEmpty()) {
                    touched = removed.remove(random.nextInt(removed.size()));
                    records.add(touched);
                }
            }
            default -> records.set(index, newer(touched));
        }
        if (records.isEmpty()) {
            records.addAll(removed);
            removed.clear();
            return byScope();
        }
        var scope = touched.header().scope();
        return Map.of(scope, byScope().getOrDefault(scope, List.of()));
    }

    private Map<Scope, List<DecodedRecord>> byScope() {
        var scopes = new TreeMap<Scope, List<DecodedRecord>>();
        records.forEach(each ->
                scopes.computeIfAbsent(each.header().scope(), _ -> new ArrayList<>()).add(each));
        return scopes;
    }

    private DecodedRecord newer(DecodedRecord old) {
        var header = old.header();
        return new DecodedRecord(
                new RecordHeader(
                        header.type(),
                        header.subject(),
                        header.writer(),
                        header.scope(),
                        new RecordVersion(1, ++sequence)),
                changed(old.payload()));
    }

    private Payload changed(Payload payload) {
        return switch (payload) {
            case FabricSettings current ->
                    new FabricSettings(
                            current.cluster(),
                            current.clusterCidrs(),
                            current.serviceCidrs(),
                            current.fabricCidr(),
                            current.connectors(),
                            1_300 + random.nextInt(100));
            case NodeGrant current -> changed(current);
            case Community current ->
                    new Community(
                            current.name(), toggled(current.members(), Fabrics.subject(anyNode())));
            case Endpoint current ->
                    new Endpoint(
                            List.of(Fabrics.underlay(100 + anyNode())),
                            current.port(),
                            current.backend(),
                            current.incarnation());
            case Observation current ->
                    new Observation(current.address(), current.port(), random.nextBoolean());
            default -> payload;
        };
    }

    private NodeGrant changed(NodeGrant current) {
        int field = random.nextInt(6);
        var roles = List.of(List.of(Role.EDGE), List.of(Role.CLOUD), List.of(Role.CONNECTOR));
        return new NodeGrant(
                current.name(),
                field == 0 ? new TreeSet<>(roles.get(random.nextInt(3))) : current.roles(),
                field == 1 ? "plant-" + random.nextInt(3) : current.site(),
                current.zone(),
                current.region(),
                current.fabricAddress(),
                field == 2
                        ? toggled(
                                current.podCidrs(),
                                Fabrics.pods(anyNode() + 10 * random.nextInt(2)))
                        : current.podCidrs(),
                field == 3 ? List.of(Fabrics.underlay(anyNode())) : current.publicAddresses(),
                field == 4
                        ? toggled(current.communities(), "line-" + random.nextInt(3))
                        : current.communities(),
                field == 5
                        ? toggled(current.backbone(), Fabrics.subject(anyNode()))
                        : current.backbone(),
                current.recordKey(),
                current.ikeKey());
    }

    private int anyNode() {
        return random.nextInt(nodes);
    }

    private static <T extends Comparable<T>> SortedSet<T> toggled(SortedSet<T> set, T element) {
        var toggled = new TreeSet<>(set);
        if (!toggled.remove(element)) {
            toggled.add(element);
        }
        return toggled;
    }
}
