// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import io.selvedge.actors.entity.DecisionBuilder;
import io.selvedge.actors.fabric.FabricEvent.Published;
import io.selvedge.actors.fabric.FabricState.Founded;
import io.selvedge.actors.publication.Publication;
import io.selvedge.model.Bytes;
import io.selvedge.model.CloudNetwork;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.RecordType;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.replication.record.Signer;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the records of the Fabric entity: the fabric settings and the roster (list of live records) of the fabric scope.
 */
final class FabricPublisher {
    static final int MTU = 1400;

    private FabricPublisher() {}

    /**
     * Republishes the fabric settings if they have been published before. The first settings are published only with the first complete intent.
     */
    static DecisionBuilder<FabricEvent, FabricState> standingSettings(
            Signer signer, DecisionBuilder<FabricEvent, FabricState> step) {
        return step.state() instanceof Founded founded && standing(founded) != null
                ? settings(signer, step)
                : step;
    }

    /**
     * Publishes the fabric settings and the roster if they have changed or belong to an earlier epoch.
     */
    static DecisionBuilder<FabricEvent, FabricState> settings(
            Signer signer, DecisionBuilder<FabricEvent, FabricState> step) {
        if (!(step.state() instanceof Founded state) || state.intent() == null) {
            return step;
        }
        var subject = subject(state);
        var edition =
                new Publication(state.published(), signer, state.cluster(), new Scope.Fabric());
        edition.publish(subject, settings(state, state.intent()));
        edition.records().forEach(record -> step.happen(new Published(record)));
        edition.problems().forEach(step::warn);
        return step;
    }

    /**
     * Returns the fabric settings to publish. While an intent is only partly applied, the previously published settings are returned.
     */
    private static FabricSettings settings(Founded state, FabricIntent intent) {
        var known = standing(state);
        if (known != null && state.digest().isEmpty()) {
            return known;
        }
        return new FabricSettings(
                state.cluster(),
                intent.clusterCidrs(),
                intent.serviceCidrs(),
                state.holdings().fabricCidr(),
                connectors(state, intent),
                MTU,
                Bytes.EMPTY,
                Objects.requireNonNullElse(intent.cloud(), CloudNetwork.NONE),
                Objects.requireNonNullElse(intent.ports(), ConnectorPorts.USUAL));
    }

    private static SortedMap<Subject, List<IpAddress>> connectors(
            Founded state, FabricIntent intent) {
        var connectors = new TreeMap<Subject, List<IpAddress>>();
        intent.connectors()
                .forEach((name, addresses) -> {
                    var member = state.members().get(name);
                    if (member != null && member.wanted()) {
                        connectors.put(new Subject(state.cluster(), member.uid()), addresses);
                    }
                });
        return connectors;
    }

    private static @Nullable FabricSettings standing(Founded state) {
        return state.published().payload(RecordType.FABRIC_SETTINGS, subject(state))
                        instanceof FabricSettings known
                ? known
                : null;
    }

    private static Subject subject(Founded state) {
        return new Subject(state.cluster(), "fabric");
    }
}
