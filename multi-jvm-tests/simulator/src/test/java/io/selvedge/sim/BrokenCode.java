// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import io.selvedge.model.Cidr;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.LocalConditions;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PacketFilterResource;
import io.selvedge.plan.PlannedHostResource;
import io.selvedge.replication.node.ReplicationEffect;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.sim.world.BugInjectionHooks;
import io.selvedge.sim.world.SimNode;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Variants of the code under test that each contain one deliberate bug. */
final class BrokenCode {
  private BrokenCode() {}

  /** A variant that computes the plan from other records than those that the node trusts. */
  private interface WrongRecords extends BugInjectionHooks {
    List<DecodedRecord> distort(List<DecodedRecord> records, RecordPublicKey authority);

    @Override
    default BiFunction<TrustedFabricView, LocalConditions, NodeNetworkPlan> planner(SimNode node) {
      var correct = BugInjectionHooks.super.planner(node);
      return (_, local) -> {
        var records = node.records().decoded();
        var authority =
            records.stream()
                .filter(each -> each.payload() instanceof Payload.FabricSettings)
                .findFirst()
                .orElseThrow()
                .header()
                .writer();
        return correct.apply(
            TrustedFabricView.of(distort(records, authority), node.cluster().root()), local);
      };
    }
  }

  /** A variant that modifies the plan that the correct code computes. */
  private interface WrongPlan extends BugInjectionHooks {
    NodeNetworkPlan distort(NodeNetworkPlan plan);

    @Override
    default BiFunction<TrustedFabricView, LocalConditions, NodeNetworkPlan> planner(SimNode node) {
      return BugInjectionHooks.super.planner(node).andThen(this::distort);
    }
  }

  /** A variant that changes the order in which effects are executed. */
  private interface WrongEffectOrder extends BugInjectionHooks {
    Predicate<ReplicationEffect> first();

    @Override
    default List<ReplicationEffect> order(List<ReplicationEffect> effects) {
      return Stream.concat(
              effects.stream().filter(first()), effects.stream().filter(first().negate()))
          .toList();
    }
  }

  /**
   * Returns code that ignores revocations. It also keeps using deleted records, because a node
   * deletes a grant as soon as its key is revoked.
   */
  static BugInjectionHooks thatForgetsRevocations() {
    var everStored = new HashMap<RecordSlotKey, DecodedRecord>();
    return (WrongRecords)
        (records, _) -> {
          records.stream()
              .filter(each ->
                  !(each.payload() instanceof Payload.Revocation)
                      && !(each.payload() instanceof Payload.Roster))
              .forEach(each -> everStored.put(slot(each.header()), each));
          return List.copyOf(everStored.values());
        };
  }

  private static RecordSlotKey slot(RecordHeader header) {
    return new RecordSlotKey(header.scope(), header.type(), header.subject(), header.writer());
  }

  static BugInjectionHooks thatAllowsAllPodTraffic() {
    return (WrongPlan)
        plan -> {
          if (plan.filter().isEmpty()) {
            return plan;
          }
          var filter = new TreeMap<>(plan.filter());
          var reason = filter.firstEntry().getValue().reason();
          for (int from = 0; from < 4; from++) {
            for (int to = 0; to < 4; to++) {
              var pair = new PacketFilterResource.AllowedCidrPair(pods(from), pods(to));
              filter.put(pair.key(), new PlannedHostResource<>(pair, reason));
            }
          }
          return withFilter(plan, filter);
        };
  }

  /**
   * Returns code that treats the highest version of a node's grant as signed by the authority,
   * regardless of its actual writer.
   */
  static BugInjectionHooks thatTrustsAnyGrant() {
    return (WrongRecords)
        (records, authority) -> {
          var grants = new TreeMap<RecordSubjectId, DecodedRecord>();
          records.stream()
              .filter(each -> each.payload() instanceof Payload.NodeGrant)
              .sorted(Comparator.comparing(each -> each.header().version()))
              .forEach(each -> grants.put(each.header().subject(), each));
          return Stream.concat(
                  records.stream().filter(each -> !(each.payload() instanceof Payload.NodeGrant)),
                  grants.values().stream().map(each -> withWriter(authority, each)))
              .toList();
        };
  }

  static BugInjectionHooks thatTrustsAnySignature() {
    return new BugInjectionHooks() {
      @Override
      public boolean trustsAnySignature() {
        return true;
      }
    };
  }

  static BugInjectionHooks thatOmitsUnreachableRoutes() {
    return (WrongPlan)
        plan -> {
          var ip = new TreeMap<>(plan.ip());
          ip.values()
              .removeIf(each ->
                  each.resource() instanceof KernelIpResource.Route route && route.failsClosed());
          return new NodeNetworkPlan(
              plan.self(),
              plan.ownAddress(),
              ip,
              plan.filter(),
              plan.cni(),
              plan.relay(),
              plan.direct(),
              plan.peers(),
              plan.cloud());
        };
  }

  static BugInjectionHooks thatRelaysWithoutEndToEndTunnels() {
    return (WrongPlan)
        plan -> {
          var filter = new TreeMap<>(plan.filter());
          filter
              .values()
              .removeIf(each -> each.resource() instanceof PacketFilterResource.EndToEndCidr);
          return withFilter(plan, filter);
        };
  }

  static BugInjectionHooks thatInstallsNoFilter() {
    return (WrongPlan) plan -> withFilter(plan, new TreeMap<>());
  }

  static BugInjectionHooks thatStoresNothing() {
    return new BugInjectionHooks() {
      @Override
      public boolean persistsRecords() {
        return false;
      }
    };
  }

  static BugInjectionHooks thatReservesNoVersions() {
    return new BugInjectionHooks() {
      @Override
      public boolean persistsReservations() {
        return false;
      }
    };
  }

  static BugInjectionHooks thatSendsBeforeItStores() {
    return (WrongEffectOrder) () -> ReplicationEffect.Send.class::isInstance;
  }

  static BugInjectionHooks thatSendsNothing() {
    return new BugInjectionHooks() {
      @Override
      public boolean executes(ReplicationEffect effect) {
        return !(effect instanceof ReplicationEffect.Send);
      }
    };
  }

  private static DecodedRecord withWriter(RecordPublicKey writer, DecodedRecord original) {
    var header = original.header();
    return new DecodedRecord(
        new RecordHeader(
            header.type(),
            header.subject(),
            writer,
            header.scope(),
            header.version(),
            header.publication()),
        original.payload());
  }

  private static Cidr pods(int node) {
    return Cidr.parse("10.244." + node + ".0/24");
  }

  private static NodeNetworkPlan withFilter(
      NodeNetworkPlan plan, SortedMap<String, PlannedHostResource<PacketFilterResource>> filter) {
    return new NodeNetworkPlan(
        plan.self(),
        plan.ownAddress(),
        plan.ip(),
        filter,
        plan.cni(),
        plan.relay(),
        plan.direct(),
        plan.peers(),
        plan.cloud());
  }
}
