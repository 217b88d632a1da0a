// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.audit.AuditProjections;
import io.selvedge.actors.audit.JdbcAuditTrail;
import io.selvedge.actors.authority.EntityCores;
import io.selvedge.actors.behavior.ShardedEntities;
import io.selvedge.actors.persistence.Journal;
import io.selvedge.actors.persistence.JournalException;
import io.selvedge.actors.persistence.JournalModeCheck;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.api.AuditApi;
import io.selvedge.api.AuthorityApi;
import io.selvedge.api.LiveStatus;
import io.selvedge.authority.files.AuthorityFolders;
import io.selvedge.authority.files.RecordKeyFile;
import io.selvedge.bootstrap.Bootstrap;
import io.selvedge.bootstrap.CloudPeers;
import io.selvedge.intent.kubernetes.ObjectListener;
import io.selvedge.kube.status.KubernetesStatus;
import io.selvedge.membership.ClusterComponent;
import io.selvedge.membership.CurrentTls;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import io.selvedge.node.NodeAuthority;
import io.selvedge.node.RecordLookup;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.report.ReportSink;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a cloud node's share of the authority: the journal and the entities that are hosted on this node. On the node that reads the manifests, it also runs the {@link IntentController}. Only cloud nodes load this class.
 */
public final class CloudAuthority implements NodeAuthority {
    private static final Logger LOG = LoggerFactory.getLogger(CloudAuthority.class);

    private final Journal journal;
    private final ShardedEntities entities;
    private final ClusterComponent tenant;
    private final AuditApi audit;
    private final @Nullable IntentController feed;
    private final List<Thread> chores = new CopyOnWriteArrayList<>();

    private CloudAuthority(
            Journal journal,
            ShardedEntities entities,
            ClusterComponent tenant,
            AuditApi audit,
            @Nullable IntentController feed) {
        this.journal = journal;
        this.entities = entities;
        this.tenant = tenant;
        this.audit = audit;
        this.feed = feed;
    }

    /**
     * The parameters for opening an authority.
     * @param cloudNodes the names of all cloud nodes, including this one
     * @param key the file with the authority's record signing key, which only its owner may be able to read
     * @param folders the authority's directories, or null if this node does not read manifests
     */
    public record Parts(
            String cluster,
            String node,
            SortedSet<String> cloudNodes,
            Path key,
            JournalSettings journal,
            Api api,
            @Nullable AuthorityFolders folders,
            CloudPeers peers) {
        /**
         * Creates the parameters for a fabric with a single cloud node.
         */
        public Parts(
                String cluster,
                String node,
                Path key,
                JournalSettings journal,
                Api api,
                @Nullable AuthorityFolders folders) {
            this(
                    cluster,
                    node,
                    new TreeSet<>(List.of(node)),
                    key,
                    journal,
                    api,
                    folders,
                    CloudPeers.of(List.of()));
        }
    }

    /**
     * The listen address and callbacks of this node's HTTPS API.
     * @param mayAsk authorizes a client certificate issued by the fabric's CA; must be thread-safe
     * @param seen supplies the time of each node's last response to this node, by node name; must be thread-safe
     * @param inquiry handles diagnostic queries, as described in {@link AuditApi}
     * @param wishes is notified of changes to the desired state, which diagnostic queries may refer to
     */
    public record Api(
            IpAddress address,
            int port,
            TlsStores stores,
            Predicate<X509Certificate> mayAsk,
            Supplier<Map<String, Instant>> seen,
            Function<DiagnosticsRequest, String> inquiry,
            Wishes wishes) {}

    /**
     * Opens the journal and starts the authority. Waits up to about ten seconds for the database.
     * @param held looks up the authority's records in the local node agent
     * @param publish receives the records that local entities publish; must not block
     * @throws IOException if the authority cannot start; the message suggests a fix, and a later attempt may succeed
     */
    public static CloudAuthority open(
            Parts parts, RecordLookup held, Consumer<List<SignedRecord>> publish)
            throws IOException {
        return open(parts, held, publish, ObjectListener.NOBODY);
    }

    /**
     * Opens the authority like the other overload, and also passes the watched Kubernetes objects to a listener.
     */
    public static CloudAuthority open(
            Parts parts,
            RecordLookup held,
            Consumer<List<SignedRecord>> publish,
            ObjectListener objects)
            throws IOException {
        var signer =
                RecordKeyFile.read(
                        parts.key(), "copy the authority's signing key to this path on every cloud node");
        var cores = new EntityCores(parts.cluster(), signer);
        var claim = new JournalModeCheck(parts.cluster(), parts.node(), parts.cloudNodes());
        var api = parts.api();
        var tls = new CurrentTls(api.stores());
        try {
            var journal = Journal.open(parts.journal(), claim);
            var gathered = new RecordBatcher();
            gathered.tell(publish);
            var entities = new ShardedEntities(journal, cores, gathered::add);
            var told = new AtomicReference<>(IntentController.Told.NOTHING);
            var audit =
                    new AuditApi(
                            new JdbcAuditTrail(journal.reads()),
                            InstantSource.system(),
                            () -> present(api.seen().get(), told.get()),
                            api.inquiry());
            var status = parts.folders() == null ? null : status(parts.folders(), api);
            var feed =
                    parts.folders() == null
                            ? null
                            : IntentController.start(
                                    parts.folders(),
                                    cores,
                                    entities,
                                    held,
                                    status,
                                    objects,
                                    now -> {
                                        told.set(now);
                                        api.wishes().heard(now.coming(), now.done());
                                    });
            if (feed != null) {
                gathered.tell(feed::published);
            }
            var tenant =
                    entities.sharding()
                            .and(
                                    new AuditProjections(
                                            journal, () -> feed != null && feed.isBeginning()))
                            .and(doors(parts, tls, audit, journal));
            if (status != null) {
                tenant = tenant.and(new SingletonRole("kubernetes-status", status::writes));
            }
            return new CloudAuthority(journal, entities, tenant, audit, feed);
        } catch (JournalException refused) {
            throw new IOException(refused.getMessage(), refused);
        }
    }

    /**
     * Creates the component that serves the audit API and the Akka cluster bootstrap endpoint.
     */
    private static ClusterComponent doors(
            Parts parts, CurrentTls tls, AuditApi audit, Journal journal) {
        var api = parts.api();
        var bootstrap =
                new Bootstrap(
                        new Bootstrap.Door(api.address(), api.port(), tls),
                        parts.peers(),
                        journal.membership()::claimForming);
        return new AuthorityApi(
                        audit, bootstrap::routes, api.address(), api.port(), tls, api.mayAsk())
                .and(bootstrap);
    }

    /**
     * Starts the writer of Kubernetes status fields if the desired state comes from Kubernetes. Returns null otherwise.
     */
    private static @Nullable KubernetesStatus status(AuthorityFolders folders, Api api) {
        var cluster = folders.cluster();
        return cluster == null
                ? null
                : KubernetesStatus.start(
                        cluster.access(), new KubernetesStatus.Nodes(api.inquiry(), api.seen()));
    }

    private static LiveStatus present(Map<String, Instant> seen, IntentController.Told told) {
        return new LiveStatus(seen, told.problems(), told.wanted());
    }

    @Override
    public ReportSink reports() {
        var sink = new EntitySink(entities, InstantSource.system());
        // Reject reports during startup: tunnels may be waiting for the entities' first records,
        // whereas nodes resend their reports.
        return (node, message) ->
                feed != null && feed.isBeginning()
                        ? CompletableFuture.failedFuture(
                                new IllegalStateException("the authority is starting"))
                        : sink.hand(node, message);
    }

    @Override
    public ClusterComponent tenant() {
        return tenant;
    }

    @Override
    public String answer(String line) {
        return audit.line(line);
    }

    @Override
    public Optional<String> absent(String name) {
        return feed == null ? Optional.empty() : feed.absent(name);
    }

    @Override
    public List<String> problems() {
        return feed == null ? List.of() : feed.problems();
    }

    /**
     * Returns the intent in effect, or null if the manifests have not been read yet or this node does not read them.
     */
    public @Nullable Intent wanted() {
        return feed == null ? null : feed.intent();
    }

    /**
     * Returns whether this cloud node is currently the one that writes status to Kubernetes.
     */
    public boolean isOnDuty() {
        return feed != null && feed.isOnDuty();
    }

    /**
     * Delegates to {@link Journal#closedFile}.
     */
    public @Nullable Path closedFile() {
        return journal.closedFile();
    }

    /**
     * Runs a background task on a virtual thread, which is interrupted when the authority closes.
     */
    public void runs(String name, Runnable chore) {
        chores.add(Thread.ofVirtual().name(name).start(chore));
    }

    @Override
    public void close() {
        chores.forEach(Thread::interrupt);
        if (feed != null) {
            feed.close();
        }
        try {
            journal.close();
        } catch (JournalException left) {
            LOG.atDebug().setCause(left).log("failed to close the journal cleanly");
        }
    }
}
