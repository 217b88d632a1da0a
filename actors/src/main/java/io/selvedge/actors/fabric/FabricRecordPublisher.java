// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import io.selvedge.actors.entity.EntityCommandResultBuilder;
import io.selvedge.actors.fabric.FabricEvent.Published;
import io.selvedge.actors.fabric.FabricState.Initialized;
import io.selvedge.actors.publication.RecordBatchBuilder;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.Signer;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the records of the Fabric entity: the fabric settings and the roster (list of live
 * records) of the fabric scope.
 */
final class FabricRecordPublisher {
  static final int MTU = 1400;

  private FabricRecordPublisher() {}

  /**
   * Republishes the fabric settings, but only if they have been published before. Settings are
   * published for the first time only once the complete desired state (intent) has been accepted.
   */
  static EntityCommandResultBuilder<FabricEvent, FabricState> republishSettings(
      Signer signer, EntityCommandResultBuilder<FabricEvent, FabricState> builder) {
    return builder.state() instanceof Initialized initialized
            && publishedSettings(initialized) != null
        ? settings(signer, builder)
        : builder;
  }

  /**
   * Publishes the fabric settings and the roster (list of live records) if they have changed, or if
   * the authority has increased its epoch (the major part of record versions) since they were
   * signed.
   */
  static EntityCommandResultBuilder<FabricEvent, FabricState> settings(
      Signer signer, EntityCommandResultBuilder<FabricEvent, FabricState> builder) {
    if (!(builder.state() instanceof Initialized state) || state.intent() == null) {
      return builder;
    }
    var subject = subject(state);
    var publication =
        new RecordBatchBuilder(
            state.published(), signer, state.cluster(), new ReplicationScope.Fabric());
    publication.publish(subject, settings(state, state.intent()));
    publication.records().forEach(record -> builder.emit(new Published(record)));
    publication.problems().forEach(builder::warn);
    return builder;
  }

  /**
   * Returns the fabric settings to publish. While a large change of the desired state is still
   * arriving in chunks, returns the previously published settings.
   */
  private static FabricSettings settings(Initialized state, FabricIntent intent) {
    var known = publishedSettings(state);
    if (known != null && state.digest().isEmpty()) {
      return known;
    }
    return new FabricSettings(
        state.cluster(),
        intent.clusterCidrs(),
        intent.serviceCidrs(),
        state.allocations().fabricCidr(),
        connectors(state, intent),
        MTU,
        intent.cloud(),
        intent.ports(),
        intent.dns(),
        intent.requirePostQuantum());
  }

  private static SortedMap<RecordSubjectId, List<IpAddress>> connectors(
      Initialized state, FabricIntent intent) {
    var connectors = new TreeMap<RecordSubjectId, List<IpAddress>>();
    intent
        .connectors()
        .forEach((name, addresses) -> {
          var member = state.members().get(name);
          if (member != null && member.declared()) {
            connectors.put(new RecordSubjectId(state.cluster(), member.uid()), addresses);
          }
        });
    return connectors;
  }

  private static @Nullable FabricSettings publishedSettings(Initialized state) {
    return state.published().payload(RecordType.FABRIC_SETTINGS, subject(state))
            instanceof FabricSettings known
        ? known
        : null;
  }

  private static RecordSubjectId subject(Initialized state) {
    return new RecordSubjectId(state.cluster(), "fabric");
  }
}
