// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalPods;
import io.selvedge.model.LocalPods.Claim;
import io.selvedge.model.LocalPods.Entry;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.Condition;
import io.selvedge.model.Subject;
import io.selvedge.plan.service.RunningPod.Readiness;
import io.selvedge.replication.service.TrustedServices;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Computes the record in which a node reports its own pods, so that Services keep working when the
 * Kubernetes API is out of date. A pod that is gone or not ready is reported immediately. If the
 * kubelet provides no readiness information, a running pod is reported as ready only if the API
 * should have listed it by now but has not. The pod remains reported until the API lists it, so the
 * endpoint does not disappear in between.
 *
 * <p>Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class LocalPodReporter {
    /**
     * The time within which a reachable API server is expected to list a new pod, whether or not
     * the pod is ready.
     */
    static final long API_LISTING_TIMEOUT_MILLIS = 10_000;

    /**
     * The time without contact to the cloud after which the node reports itself as disconnected. It
     * is half the time after which Kubernetes marks all pods of an unresponsive node as not ready.
     */
    static final long DISCONNECTED_AFTER_MILLIS = 20_000;

    /** The time that a reconnected kubelet gets to report its pods to the API server. */
    static final long RECONNECT_GRACE_MILLIS = 60_000;

    /** The maximum size of all entries in bytes, which leaves room for the record's header. */
    private static final int BYTES_MAX = 15_000;

    private static final int ENTRY_BYTES = 56;

    private final Subject self;
    private final Set<String> relevantServices = new TreeSet<>();
    private Map<Entry, Long> seenAt = Map.of();
    private TrustedServices services = TrustedServices.NONE;
    private Set<PodIdentity> knownPods = Set.of();
    private LocalPods reported;
    private boolean cutOff;
    private long contactSince;
    private long due = Long.MAX_VALUE;

    /** The identity and labels of a pod, which determine the Services that it belongs to. */
    private record PodIdentity(String id, Map<String, String> labels) {}

    /**
     * Creates a reporter that continues from the last published report.
     *
     * @param reported the report that the previous process on this node published
     */
    public LocalPodReporter(Subject self, LocalPods reported, long now) {
        this.self = self;
        this.reported = reported;
        this.contactSince = now;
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
    public LocalPods next(
            TrustedServices now,
            List<RunningPod> running,
            Collection<Cidr> pods,
            boolean isolated,
            long millis,
            long seconds) {
        if (isolated != cutOff) {
            cutOff = isolated;
            contactSince = millis;
        }
        long switchAt =
                contactSince + (cutOff ? DISCONNECTED_AFTER_MILLIS : RECONNECT_GRACE_MILLIS);
        boolean disconnected = millis < switchAt ? reported.unheard() : cutOff;
        due = millis < switchAt && disconnected != cutOff ? switchAt : Long.MAX_VALUE;
        findRelevantServices(now, running);
        var round = new Evaluation(running, pods, disconnected, millis, seconds);
        relevantServices.removeIf(service -> !round.evaluate(now.get(service)));
        seenAt = round.seen;
        var entries = fitting(round.entries, round.confirmed);
        reported = new LocalPods(entries, disconnected && !entries.isEmpty());
        return reported;
    }

    /** Adds every Service that may involve this node. The next round removes those that do not. */
    private void findRelevantServices(TrustedServices now, List<RunningPod> running) {
        var changed = now.changedSince(services);
        var namespaces = running.stream().map(RunningPod::namespace).collect(Collectors.toSet());
        var here = changed.size() > 1 ? now.candidatesOn(List.of(self)) : changed;
        changed.stream()
                .filter(service ->
                        here.contains(service) || namespaces.contains(namespace(service)))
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
     * report a pod as running are dropped first, followed by entries for pods that the Kubernetes
     * API already lists as ready.
     */
    private static SortedSet<Entry> fitting(SortedSet<Entry> all, Set<Entry> confirmed) {
        var fitting = new TreeSet<Entry>();
        int bytes = 0;
        for (var entry :
                all.stream()
                        .sorted(
                                Comparator.comparing((Entry each) -> each.claim() == Claim.RUNNING)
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
    private final class Evaluation {
        private final SortedSet<Entry> entries = new TreeSet<>(Entry.BY_POD);
        private final Set<Entry> confirmed = new TreeSet<>(Entry.BY_POD);
        private final Map<Entry, Entry> previousEntries = new TreeMap<>(Entry.BY_POD);
        private final Map<Entry, Long> seen = new TreeMap<>(Entry.BY_POD);
        private final List<RunningPod> running;
        private final Collection<Cidr> pods;
        private final boolean disconnected;
        private final long millis;
        private final long seconds;

        Evaluation(
                List<RunningPod> running,
                Collection<Cidr> pods,
                boolean disconnected,
                long millis,
                long seconds) {
            this.running = running;
            this.pods = pods;
            this.disconnected = disconnected;
            this.millis = millis;
            this.seconds = seconds;
            reported.entries().forEach(entry -> previousEntries.put(entry, entry));
        }

        /**
         * Adds the entries for a Service, and returns false if the Service does not involve this
         * node.
         */
        boolean evaluate(TrustedServices.@Nullable TrustedService service) {
            if (service == null) {
                return false;
            }
            var listed =
                    service.spec().pods().stream()
                            .filter(pod -> self.equals(pod.node()) && !pod.name().isEmpty())
                            .toList();
            var members = running.stream().filter(pod -> pod.belongsTo(service.spec())).toList();
            for (var pod : members) {
                pod.addresses().stream()
                        .filter(this::isOwn)
                        .forEach(address -> evaluateRunningPod(service, listed, pod, address));
            }
            for (var pod : listed) {
                var address = pod.address();
                if (address != null
                        && isOwn(address)
                        && pod.traits().condition() != Condition.UNREADY) {
                    var gone = entry(service, pod.name(), address);
                    if (!entries.contains(gone)) {
                        addEntry(gone, Claim.GONE, service.version());
                    }
                }
            }
            return !listed.isEmpty() || !members.isEmpty();
        }

        private void evaluateRunningPod(
                TrustedServices.TrustedService service,
                List<ServiceSpec.Pod> listed,
                RunningPod pod,
                IpAddress address) {
            var fresh = entry(service, pod.name(), address);
            var previous = previousEntries.get(fresh);
            var before = previous == null || previous.claim() == Claim.GONE ? fresh : previous;
            var basis =
                    cutOff && before.claim() == Claim.READY ? service.version() : before.basis();
            var sameName = listed.stream().filter(each -> each.name().equals(pod.name())).toList();
            var api =
                    sameName.stream()
                            .filter(each ->
                                    each.address() == null || address.equals(each.address()))
                            .map(each -> each.traits().condition())
                            .findFirst()
                            .orElse(null);
            if (api == Condition.READY) {
                confirmed.add(fresh);
            }
            boolean serviceUnchanged = basis.equals(service.version());
            boolean claimedReady =
                    before.claim() == Claim.READY && (serviceUnchanged || disconnected);
            var readiness =
                    service.spec().options().unreadyServe() ? Readiness.READY : pod.readiness();
            if (readiness == Readiness.UNREADY) {
                addEntry(
                        before,
                        api == null || api == Condition.UNREADY ? Claim.RUNNING : Claim.UNREADY,
                        basis);
                return;
            }
            boolean ready =
                    switch (api) {
                        case READY ->
                                disconnected && (cutOff || (claimedReady && serviceUnchanged));
                        case DRAINING -> claimedReady && disconnected;
                        case UNREADY ->
                                readiness == Readiness.READY || (claimedReady && disconnected);
                        case null ->
                                claimedReady
                                        || ((serviceUnchanged || hasMoved(sameName, address))
                                                && (readiness == Readiness.READY
                                                        || cutOff
                                                        || hasWaited(fresh)));
                    };
            addEntry(
                    before,
                    ready ? Claim.READY : Claim.RUNNING,
                    ready && !claimedReady ? service.version() : basis);
        }

        private boolean hasMoved(List<ServiceSpec.Pod> sameName, IpAddress address) {
            return sameName.stream()
                    .anyMatch(each ->
                            each.address() != null && each.address().isV6() == address.isV6());
        }

        private boolean hasWaited(Entry entry) {
            long first = seenAt.getOrDefault(entry, millis);
            seen.put(entry, first);
            if (millis < first + API_LISTING_TIMEOUT_MILLIS) {
                due = Math.min(due, first + API_LISTING_TIMEOUT_MILLIS);
            }
            return millis >= first + API_LISTING_TIMEOUT_MILLIS;
        }

        private void addEntry(Entry template, Claim claim, RecordVersion basis) {
            var previous = previousEntries.get(template);
            if (previous == null || previous.claim() != claim) {
                entries.add(
                        new Entry(
                                template.service(),
                                template.pod(),
                                template.address(),
                                claim,
                                basis,
                                seconds));
            } else {
                entries.add(
                        claim == Claim.GONE
                                ? previous
                                : new Entry(
                                        template.service(),
                                        template.pod(),
                                        template.address(),
                                        claim,
                                        basis,
                                        previous.since()));
            }
        }

        private Entry entry(TrustedServices.TrustedService service, String pod, IpAddress address) {
            return new Entry(
                    service.spec().id(), pod, address, Claim.RUNNING, service.version(), seconds);
        }

        private boolean isOwn(IpAddress address) {
            return pods.stream().anyMatch(own -> own.contains(address));
        }
    }
}
