// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.EndpointCondition;
import io.selvedge.model.ServiceSpec.EndpointFlag;
import io.selvedge.model.ServiceSpec.Pod;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Flags the pods that Kubernetes lists as not ready only because their Node is Unknown. An
 * EndpointSlice does not show why a pod is not ready, so the authority infers the cause from the
 * order of events. The flag is published in the same record as the changed readiness, so nodes
 * never see one without the other.
 *
 * <p>Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class UnreachableNodeEndpointTracker {
  /**
   * The time for which a pod is still published as ready after it was listed as not ready. Nodes
   * and EndpointSlices arrive through separate watches, so the Node's change may arrive second.
   */
  public static final long WATCH_SKEW_MILLIS = 2_000;

  /**
   * The time before a Node becomes Unknown within which a pod's loss of readiness is attributed to
   * the outage. The kubelet cannot have reported such a change, because a Node becomes Unknown only
   * after its kubelet has been unresponsive for much longer.
   */
  static final long ATTRIBUTION_MILLIS = 10_000;

  /**
   * The time that a kubelet gets to report its pods after its Node has stopped being Unknown. A
   * limit is needed because the EndpointSlice does not change if a pod failed during the outage.
   */
  public static final long KUBELET_SYNC_MILLIS = 60_000;

  /**
   * The time after a Node's return within which a second outage is treated as part of the first. A
   * kubelet that loses contact again before it has reported its pods is noticed only much later.
   */
  static final long RELAPSE_MILLIS = 2 * KUBELET_SYNC_MILLIS;

  private final Map<PublishedPod, Pod> published = new HashMap<>();
  private PersistentSortedMap<String, ServiceIntent> previous = PersistentSortedMap.empty();
  private Map<Endpoint, KubeletReport> unready = Map.of();
  private Set<String> failedPods = Set.of();
  private long due = Long.MAX_VALUE;

  private record PublishedPod(String service, String name, @Nullable IpAddress address) {}

  /** Identifies an endpoint of one IP family, across changes of its address. */
  private record Endpoint(String service, String node, String name, boolean v6) {}

  /** The reason why an endpoint is listed as not ready. */
  private enum NotReadyReason {
    /** The pod was ready until recently, and its Node may still turn out to be Unknown. */
    UNDECIDED,
    NODE_UNKNOWN,
    NODE_RETURNED,
    /** The kubelet reported the pod as not ready. */
    POD_FAILED
  }

  private record KubeletReport(NotReadyReason cause, long since) {}

  /**
   * Continues from a service record that was published before this process started. Must be called
   * before the first call of {@link #next}.
   */
  public void resume(ServiceSpec part) {
    for (var pod : part.pods()) {
      published.put(new PublishedPod(part.id(), pod.name(), pod.address()), pod);
    }
  }

  /**
   * Returns the next time at which the result can change without new input, or {@link
   * Long#MAX_VALUE} if there is none.
   */
  public long due() {
    return due;
  }

  /**
   * Returns the services to publish. A service whose pods are all ready is returned unchanged.
   *
   * @param services the services as the API lists them, by {@code namespace/name}
   * @param unknownNodes the names of the Nodes whose Ready condition is Unknown
   */
  public SortedMap<String, ServiceIntent> next(
      SortedMap<String, ServiceIntent> services, Set<String> unknownNodes, long millis) {
    due = Long.MAX_VALUE;
    var round = new EvaluationPass(unknownNodes, millis);
    var listed = PersistentSortedMap.copyOf(services);
    var affected = new TreeSet<>(listed.changedKeys(previous));
    unready.keySet().forEach(endpoint -> affected.add(endpoint.service()));
    var result = listed;
    for (var id : affected) {
      var service = listed.get(id);
      var adjusted = service == null ? null : round.adjust(service);
      if (!Objects.equals(adjusted, service)) {
        result = result.with(id, adjusted);
      }
    }
    previous = listed;
    unready = round.states;
    failedPods = round.failed;
    published.clear();
    return result;
  }

  /** Returns whether the pod is not ready. Kubernetes never marks other kinds of endpoint. */
  private static boolean isUnreadyPod(Pod pod) {
    return pod.attributes().condition() == EndpointCondition.UNREADY && !pod.name().isEmpty();
  }

  private static boolean isV6(Pod pod) {
    return pod.address() != null && pod.address().isV6();
  }

  /** One pass over the services that have changed or have pods that are not ready. */
  private final class EvaluationPass {
    private final Map<Endpoint, KubeletReport> states = new HashMap<>();
    private final Set<String> failed = new HashSet<>();
    private final Set<String> unknownNodes;
    private final long millis;

    EvaluationPass(Set<String> unknownNodes, long millis) {
      this.unknownNodes = unknownNodes;
      this.millis = millis;
    }

    ServiceIntent adjust(ServiceIntent service) {
      var changed = new TreeMap<String, SortedSet<Pod>>();
      service
          .podsByNode()
          .forEach((node, pods) -> {
            if (!node.isEmpty()
                && pods.stream().anyMatch(UnreachableNodeEndpointTracker::isUnreadyPod)) {
              var adjusted = new TreeSet<Pod>();
              for (var pod : pods) {
                adjusted.add(isUnreadyPod(pod) ? adjust(service.spec(), node, pod) : pod);
              }
              changed.put(node, adjusted);
            }
          });
      if (changed.isEmpty()) {
        return service;
      }
      service.podsByNode().forEach(changed::putIfAbsent);
      return new ServiceIntent(service.spec(), changed);
    }

    private Pod adjust(ServiceSpec spec, String node, Pod pod) {
      var endpoint = new Endpoint(spec.id(), node, pod.name(), isV6(pod));
      var podId = spec.namespace() + "/" + pod.name();
      var before = unready.get(endpoint);
      var state =
          advance(
              before != null ? before : new KubeletReport(cause(endpoint, podId, pod), millis),
              unknownNodes.contains(node));
      states.put(endpoint, state);
      var attributes = pod.attributes();
      return switch (state.cause()) {
        case UNDECIDED ->
            !attributes.terminating() && isBefore(state.since() + WATCH_SKEW_MILLIS)
                ? pod.withAttributes(attributes.withCondition(EndpointCondition.READY))
                : pod;
        case NODE_UNKNOWN -> pod.withAttributes(attributes.withFlag(EndpointFlag.NODE_UNKNOWN));
        case NODE_RETURNED ->
            !attributes.terminating() && isBefore(state.since() + KUBELET_SYNC_MILLIS)
                ? pod.withAttributes(attributes.withFlag(EndpointFlag.NODE_RETURNED))
                : pod;
        case POD_FAILED -> {
          failed.add(podId);
          yield pod;
        }
      };
    }

    /**
     * Returns the cause for an endpoint that was not listed as unready in the previous round. In a
     * Service that is created during an outage, a pod is flagged unless another Service shows that
     * the pod had failed before.
     */
    private NotReadyReason cause(Endpoint endpoint, String podId, Pod pod) {
      var service = previous.get(endpoint.service());
      var last =
          service == null
              ? published.get(new PublishedPod(endpoint.service(), pod.name(), pod.address()))
              : service
                  .podsByNode()
                  .getOrDefault(endpoint.node(), Collections.emptySortedSet())
                  .stream()
                  .filter(each -> each.name().equals(pod.name()) && isV6(each) == endpoint.v6())
                  .findFirst()
                  .orElse(null);
      if (last == null) {
        return unknownNodes.contains(endpoint.node()) && !failedPods.contains(podId)
            ? NotReadyReason.NODE_UNKNOWN
            : NotReadyReason.POD_FAILED;
      }
      if (last.attributes().condition() != EndpointCondition.UNREADY) {
        return NotReadyReason.UNDECIDED;
      }
      return last.attributes().unreadyByOutage()
          ? NotReadyReason.NODE_UNKNOWN
          : NotReadyReason.POD_FAILED;
    }

    /**
     * Returns the next state of an endpoint. A state expires only in a round in which the Node is
     * not Unknown, so a delayed round cannot turn an outage into a failure.
     */
    private KubeletReport advance(KubeletReport state, boolean nodeUnknown) {
      if (state.cause() == NotReadyReason.POD_FAILED) {
        return state;
      }
      if (nodeUnknown) {
        return new KubeletReport(NotReadyReason.NODE_UNKNOWN, millis);
      }
      var next =
          state.cause() == NotReadyReason.NODE_UNKNOWN
              ? new KubeletReport(NotReadyReason.NODE_RETURNED, millis)
              : state;
      long limit = next.cause() == NotReadyReason.UNDECIDED ? ATTRIBUTION_MILLIS : RELAPSE_MILLIS;
      return isBefore(next.since() + limit)
          ? next
          : new KubeletReport(NotReadyReason.POD_FAILED, millis);
    }

    /** Returns whether a deadline is still ahead. If so, the next round is due by then. */
    private boolean isBefore(long deadline) {
      if (millis < deadline) {
        due = Math.min(due, deadline);
      }
      return millis < deadline;
    }
  }
}
