// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.LocalServicePods.Entry;
import io.selvedge.model.LocalServicePods.ReportedState;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.EndpointCondition;
import io.selvedge.model.ServiceSpec.EndpointFlag;
import io.selvedge.plan.service.RunningPod.Readiness;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.service.TrustedServices.TrustedService;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Computes the record in which a node reports its own pods, so that Services keep working when the
 * Kubernetes API is out of date. A pod that is gone or not ready is reported immediately, and a
 * listed pod is followed to a new address by its name.
 *
 * <p>A pod that the API does not list is added only if the API cannot know the pod, because the pod
 * first appeared while the node was out of contact. Labels alone prove nothing, because a container
 * runtime reports the labels with which a sandbox was created.
 *
 * <p>A correction remains for a while after the API agrees with it, because a node can receive this
 * report and the records of a Service in any order.
 *
 * <p>Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class LocalPodReporter {
  /**
   * The time within which a reachable API server is expected to list a new pod, whether or not the
   * pod is ready.
   */
  static final long API_LISTING_TIMEOUT_MILLIS = 10_000;

  /**
   * The time without contact to the cloud after which the node reports itself as disconnected, so
   * that the agent knows its state after a restart.
   */
  static final long DISCONNECTED_AFTER_MILLIS = 20_000;

  /** The time that a reconnected kubelet gets to report its pods to the API server. */
  static final long RECONNECT_GRACE_MILLIS = UnreachableNodeEndpointTracker.KUBELET_SYNC_MILLIS;

  /** The maximum size of all entries in bytes, which leaves room for the record's header. */
  private static final int BYTES_MAX = 15_000;

  private static final int ENTRY_BYTES = 56;

  /** The number of remembered pods above which stopped pods are forgotten even in an outage. */
  private static final int REMEMBERED_PODS_MAX = 4_096;

  /** The time of appearance of a pod that the API knows or may know. */
  private static final long KNOWN_TO_API = Long.MIN_VALUE;

  private final RecordSubjectId self;
  private final Set<String> relevantServices = new TreeSet<>();

  /** The time at which each pod first appeared, by {@code namespace/name}. */
  private final Map<String, Long> appearedAt = new HashMap<>();

  /**
   * The pods that the node adds to Services which have never listed them on this node, and whether
   * the Service listed them on another node.
   */
  private final Map<PodInService, Boolean> additions = new HashMap<>();

  private Map<Entry, Long> seenAt = Map.of();
  private TrustedServices services = TrustedServices.NONE;
  private Set<PodIdentity> knownPods = Set.of();
  private LocalServicePods reported;
  private boolean watching;
  private boolean cutOff;
  private long cutOffChangedAt;
  private boolean outOfContact;
  private long contactChangedAt;
  private long due = Long.MAX_VALUE;

  /** A pod in a Service, both given as {@code namespace/name}. */
  private record PodInService(String service, String pod) {}

  /** The identity and labels of a pod, which determine the Services that it belongs to. */
  private record PodIdentity(String id, Map<String, String> labels) {}

  /**
   * Creates a reporter that continues from the last published report.
   *
   * @param reported the report that the previous process on this node published
   */
  public LocalPodReporter(RecordSubjectId self, LocalServicePods reported, long now) {
    this.self = self;
    this.reported = reported;
    this.cutOffChangedAt = now;
    this.contactChangedAt = now;
    for (var entry : reported.entries()) {
      var pod = namespace(entry.service()) + "/" + entry.pod();
      appearedAt.put(pod, KNOWN_TO_API);
      if (entry.claim() == ReportedState.READY && !entry.listed()) {
        additions.put(new PodInService(entry.service(), pod), false);
      }
    }
  }

  /**
   * Records that the node's pods cannot be listed at present. The pods in the next list may have
   * started at any time, so they are not treated as new.
   */
  public void pause() {
    watching = false;
    due = Long.MAX_VALUE;
  }

  /**
   * Returns the next time at which the report can change without new input, or {@link
   * Long#MAX_VALUE} if there is none.
   */
  public long due() {
    return due;
  }

  /**
   * Returns the report that the node should publish now.
   *
   * @param isolated whether the cloud is currently unreachable
   * @param pods the node's pod CIDRs; addresses outside them are not reported
   * @param millis the monotonic time in milliseconds
   * @param seconds the wall-clock time in seconds, used only for display
   */
  public LocalServicePods next(
      TrustedServices now,
      List<RunningPod> running,
      Collection<Cidr> pods,
      boolean isolated,
      long millis,
      long seconds) {
    findRelevantServices(now, running);
    var relevant = relevantServices.stream().map(now::get).filter(Objects::nonNull).toList();
    if (isolated != cutOff) {
      cutOff = isolated;
      cutOffChangedAt = millis;
    }
    if (outOfContact != (cutOff || relevant.stream().anyMatch(this::showsNodeUnknown))) {
      outOfContact = !outOfContact;
      contactChangedAt = millis;
    }
    due = Long.MAX_VALUE;
    boolean apiIsCurrent =
        !outOfContact && hasPassed(contactChangedAt + RECONNECT_GRACE_MILLIS, millis);
    boolean disconnected =
        cutOff
            ? reported.disconnected()
                || hasPassed(cutOffChangedAt + DISCONNECTED_AFTER_MILLIS, millis)
            : reported.disconnected() && !apiIsCurrent;
    rememberPods(running, apiIsCurrent, millis);
    var round = new ServiceEvaluationPass(running, pods, apiIsCurrent, millis, seconds);
    relevantServices.clear();
    for (var service : relevant) {
      if (round.evaluate(service)) {
        relevantServices.add(service.spec().id());
      }
    }
    seenAt = round.seen;
    var entries = fitting(round.entries, round.confirmed);
    reported = new LocalServicePods(entries, disconnected && !entries.isEmpty());
    return reported;
  }

  /** Returns whether a deadline has passed. If not, the next report is due by that deadline. */
  private boolean hasPassed(long deadline, long millis) {
    if (millis < deadline) {
      due = Math.min(due, deadline);
    }
    return millis >= deadline;
  }

  private boolean showsNodeUnknown(TrustedService service) {
    return service.spec().pods().stream()
        .anyMatch(
            pod -> self.equals(pod.node()) && pod.attributes().has(EndpointFlag.NODE_UNKNOWN));
  }

  /**
   * Records when each pod first appeared. Stopped pods are remembered while the API may be out of
   * date, so that a pod is not mistaken for a new pod when it restarts.
   */
  private void rememberPods(List<RunningPod> running, boolean apiIsCurrent, long millis) {
    var ids = running.stream().map(RunningPod::id).collect(Collectors.toSet());
    if (apiIsCurrent || appearedAt.size() > REMEMBERED_PODS_MAX) {
      appearedAt.keySet().retainAll(ids);
      additions.keySet().removeIf(addition -> !ids.contains(addition.pod()));
    }
    ids.forEach(id -> appearedAt.putIfAbsent(id, watching ? millis : KNOWN_TO_API));
    watching = true;
  }

  /** Adds every Service that may involve this node. The next round removes those that do not. */
  private void findRelevantServices(TrustedServices now, List<RunningPod> running) {
    reported.entries().forEach(entry -> relevantServices.add(entry.service()));
    var changed = now.changedSince(services);
    var namespaces = running.stream().map(RunningPod::namespace).collect(Collectors.toSet());
    var here = changed.size() > 1 ? now.candidatesOn(List.of(self)) : changed;
    changed.stream()
        .filter(service -> here.contains(service) || namespaces.contains(namespace(service)))
        .forEach(relevantServices::add);
    var namespacesWithNewPods =
        running.stream()
            .filter(pod -> !knownPods.contains(identity(pod)))
            .map(RunningPod::namespace)
            .collect(Collectors.toSet());
    if (!namespacesWithNewPods.isEmpty()) {
      now.names()
          .filter(service -> namespacesWithNewPods.contains(namespace(service)))
          .forEach(relevantServices::add);
    }
    services = now;
    knownPods = running.stream().map(LocalPodReporter::identity).collect(Collectors.toSet());
  }

  private static PodIdentity identity(RunningPod pod) {
    return new PodIdentity(pod.id(), pod.labels());
  }

  private static String namespace(String service) {
    return service.substring(0, Math.max(0, service.indexOf('/')));
  }

  /**
   * Returns the pod entries that fit into one record. If there are too many, entries that only
   * report a pod as running are dropped first, followed by entries with which the Kubernetes API
   * already agrees.
   */
  private static SortedSet<Entry> fitting(SortedSet<Entry> all, Set<Entry> confirmed) {
    var fitting = new TreeSet<Entry>();
    int bytes = 0;
    for (var entry :
        all.stream()
            .sorted(
                Comparator.comparing((Entry each) -> each.claim() == ReportedState.RUNNING)
                    .thenComparing(confirmed::contains))
            .toList()) {
      bytes += entry.service().length() + entry.pod().length() + ENTRY_BYTES;
      if (bytes <= BYTES_MAX) {
        fitting.add(entry);
      }
    }
    return fitting;
  }

  /** One evaluation of all Services that involve this node. */
  private final class ServiceEvaluationPass {
    private final SortedSet<Entry> entries = new TreeSet<>(Entry.BY_POD);
    private final Set<Entry> confirmed = new TreeSet<>(Entry.BY_POD);
    private final Map<Entry, Entry> previousEntries = new TreeMap<>(Entry.BY_POD);
    private final Map<Entry, Long> seen = new TreeMap<>(Entry.BY_POD);
    private final List<RunningPod> running;
    private final Collection<Cidr> pods;
    private final boolean apiIsCurrent;
    private final long millis;
    private final long seconds;

    /**
     * Creates an evaluation.
     *
     * @param apiIsCurrent whether the node has been in contact for so long that the API must know
     *     all of its pods
     */
    ServiceEvaluationPass(
        List<RunningPod> running,
        Collection<Cidr> pods,
        boolean apiIsCurrent,
        long millis,
        long seconds) {
      this.running = running;
      this.pods = pods;
      this.apiIsCurrent = apiIsCurrent;
      this.millis = millis;
      this.seconds = seconds;
      reported.entries().forEach(entry -> previousEntries.put(entry, entry));
    }

    /**
     * Adds the entries for a Service, and returns false if the Service does not involve this node.
     */
    boolean evaluate(TrustedService service) {
      var spec = service.spec();
      var listed =
          spec.pods().stream()
              .filter(pod -> self.equals(pod.node()) && !pod.name().isEmpty())
              .toList();
      for (var pod : listed) {
        var id = spec.namespace() + "/" + pod.name();
        appearedAt.put(id, KNOWN_TO_API);
        additions.remove(new PodInService(spec.id(), id));
      }
      var members =
          running.stream().filter(pod -> pod.belongsTo(spec) || hasMoved(spec, pod)).toList();
      members.forEach(pod -> evaluateRunningPod(service, listed, pod));
      for (var pod : listed) {
        var address = pod.address();
        if (address != null && isOwn(address) && mayServe(pod)) {
          addEntry(entry(service, pod.name(), address), ReportedState.GONE, false);
        }
      }
      keepStoppedPods(service);
      return !listed.isEmpty() || !members.isEmpty();
    }

    /**
     * Reports the pods of the previous report as gone if they no longer run. A peer with an older
     * version of the Service still needs the correction, and the next process on this node learns
     * that the pods are not new.
     */
    private void keepStoppedPods(TrustedService service) {
      for (var previous : reported.entries()) {
        if (previous.service().equals(service.spec().id())
            && (previous.claim() == ReportedState.GONE
                || (!apiIsCurrent && !isRunning(service, previous.pod())))
            && (previous.claim() != ReportedState.READY || previous.listed())) {
          var gone = entry(service, previous.pod(), previous.address());
          if (!entries.contains(gone) && isStillNeeded(gone)) {
            addEntry(gone, ReportedState.GONE, false);
            confirmed.add(gone);
          }
        }
      }
    }

    /** Returns whether the Service listed a pod on another node, and does not list it here yet. */
    private boolean hasMoved(ServiceSpec spec, RunningPod pod) {
      return additions.getOrDefault(new PodInService(spec.id(), pod.id()), false);
    }

    private boolean isRunning(TrustedService service, String name) {
      var id = service.spec().namespace() + "/" + name;
      return running.stream().anyMatch(pod -> pod.id().equals(id));
    }

    private void evaluateRunningPod(
        TrustedService service, List<ServiceSpec.Pod> listed, RunningPod pod) {
      var sameName = listed.stream().filter(each -> each.name().equals(pod.name())).toList();
      var readiness =
          service.spec().options().publishNotReady() ? Readiness.READY : pod.readiness();
      var own = pod.addresses().stream().filter(this::isOwn).toList();
      boolean added = sameName.isEmpty() && isAddition(service, pod, own);
      for (var address : own) {
        var entry = entry(service, pod.name(), address);
        var claim =
            added
                ? claimForNewAddress(entry, readiness)
                : claimForListedPod(entry, sameName, readiness);
        addEntry(entry, claim, claim == ReportedState.READY && !added);
      }
      if (readiness == Readiness.UNREADY && !pods.isEmpty()) {
        for (var each : sameName) {
          if (own.isEmpty() && mayServe(each) && isHostNetwork(each)) {
            var first = pods.iterator().next().base();
            var gateway = Cidr.gatewayFor(first, pods).orElseThrow();
            addEntry(entry(service, pod.name(), gateway), ReportedState.UNREADY, false);
          }
        }
      }
    }

    /**
     * Returns whether the node adds a pod that the Service does not list on this node. The pod must
     * be new on this node. In addition, either the Service lists the pod's name on another node, or
     * the pod appeared while this node was out of contact.
     */
    private boolean isAddition(TrustedService service, RunningPod pod, List<IpAddress> own) {
      var spec = service.spec();
      var membership = new PodInService(spec.id(), pod.id());
      var elsewhere = spec.pods().stream().filter(each -> each.name().equals(pod.name())).toList();
      boolean moved = elsewhere.stream().anyMatch(each -> each.node() != null && mayServe(each));
      boolean isNew =
          millis < appearedAt.getOrDefault(pod.id(), KNOWN_TO_API) + API_LISTING_TIMEOUT_MILLIS;
      if (elsewhere.isEmpty()
          && hasMoved(spec, pod)
          && own.stream().anyMatch(address -> isStillNeeded(entry(service, pod.name(), address)))) {
        return true; // The record that lists the pod on this node may be under way.
      }
      if (!moved && (apiIsCurrent || !elsewhere.isEmpty())) {
        additions.remove(membership);
      } else if (additions.containsKey(membership) || (isNew && (moved || outOfContact))) {
        additions.put(membership, moved);
      }
      return additions.containsKey(membership);
    }

    /**
     * Returns the claim for one address of a pod.
     *
     * @param sameName the endpoints that the Service lists for the pod on this node; empty if the
     *     API has left the pod out
     */
    private ReportedState claimForListedPod(
        Entry entry, List<ServiceSpec.Pod> sameName, Readiness readiness) {
      var address = entry.address();
      var sameFamily =
          sameName.stream()
              .filter(each -> each.address() == null || each.address().hasFamilyOf(address))
              .toList();
      var api =
          sameFamily.stream()
              .filter(each -> each.address() == null || address.equals(each.address()))
              .findFirst()
              .orElse(null);
      boolean kubeletIsAhead =
          readiness == Readiness.READY
              && sameFamily.stream().anyMatch(each -> !each.attributes().terminating());
      if (api == null) {
        return kubeletIsAhead || sameFamily.stream().anyMatch(ServiceEvaluationPass::mayServe)
            ? claimForNewAddress(entry, readiness)
            : ReportedState.RUNNING;
      }
      if (readiness == Readiness.UNREADY) {
        return mayServe(api) ? ReportedState.UNREADY : ReportedState.RUNNING;
      }
      if (api.attributes().condition() == EndpointCondition.READY
          || api.attributes().has(EndpointFlag.NODE_UNKNOWN)) {
        confirmed.add(entry);
        // A peer may receive this report before the Service that lists the new address.
        return wasReady(entry) && isStillNeeded(entry)
            ? ReportedState.READY
            : ReportedState.RUNNING;
      }
      return kubeletIsAhead || (api.attributes().unreadyByOutage() && wasReady(entry))
          ? ReportedState.READY
          : ReportedState.RUNNING;
    }

    /** Returns the claim for an address that the API is expected to list but does not. */
    private ReportedState claimForNewAddress(Entry entry, Readiness readiness) {
      return readiness != Readiness.UNREADY
              && (readiness == Readiness.READY
                  || outOfContact
                  || wasReady(entry)
                  || hasWaited(entry))
          ? ReportedState.READY
          : ReportedState.RUNNING;
    }

    /** Returns whether nodes use a listed pod unless this node corrects it. */
    private static boolean mayServe(ServiceSpec.Pod pod) {
      return pod.attributes().condition() != EndpointCondition.UNREADY
          || pod.attributes().unreadyByOutage();
    }

    private boolean wasReady(Entry entry) {
      var previous = previousEntries.get(entry);
      return previous != null && previous.claim() == ReportedState.READY;
    }

    /** Returns whether a peer may still need a correction with which the API agrees. */
    private boolean isStillNeeded(Entry entry) {
      return !hasWaited(entry) || !apiIsCurrent;
    }

    private boolean hasWaited(Entry entry) {
      long first = seenAt.getOrDefault(entry, millis);
      seen.put(entry, first);
      return hasPassed(first + API_LISTING_TIMEOUT_MILLIS, millis);
    }

    /** Adds an entry, unless the pod address already has one. */
    private void addEntry(Entry fresh, ReportedState claim, boolean listed) {
      var previous = previousEntries.get(fresh);
      var first = previous != null && previous.claim() == claim ? previous : fresh;
      entries.add(
          new Entry(fresh.service(), fresh.pod(), fresh.address(), claim, first.since(), listed));
    }

    private Entry entry(TrustedService service, String pod, IpAddress address) {
      return new Entry(service.spec().id(), pod, address, ReportedState.RUNNING, seconds, false);
    }

    /** Returns whether a pod can have the address. A gateway address belongs to the host. */
    private boolean isOwn(IpAddress address) {
      return address.isWithin(pods) && pods.stream().map(Cidr::gateway).noneMatch(address::equals);
    }

    private boolean isHostNetwork(ServiceSpec.Pod pod) {
      return pod.address() != null && !isOwn(pod.address());
    }
  }
}
