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
 * A cloud node's part of the authority: the journal, the entities that live here, and on the node
 * that has folders what feeds them. Only cloud nodes load this class.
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
     * What it starts from.
     *
     * @param cloudNodes the names of all cloud nodes, this one's too
     * @param key the file of the authority's record key, readable by its owner alone
     * @param folders null on nodes that have none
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
        /** Of the one cloud node of a fabric. */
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
     * Where this node answers about what was decided.
     *
     * @param mayAsk whether the holder of a certificate of the fabric's CA may; on many threads
     * @param seen when nodes last answered this one, by name; on many threads
     * @param inquiry as {@link AuditApi} has it
     * @param wishes told of what is wanted, which an inquiry may be about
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
     * Opens the journal; waits for the database, at most about ten seconds.
     *
     * @param held what this node's fabric plane holds of the authority's
     * @param publish told what the entities here publish; must not wait
     * @throws IOException when this cannot be, saying what to do; it may be possible later
     */
    public static CloudAuthority open(
            Parts parts, RecordLookup held, Consumer<List<SignedRecord>> publish)
            throws IOException {
        return open(parts, held, publish, ObjectListener.NOBODY);
    }

    /** The same, with one who hears of the objects of a Kubernetes cluster that is asked. */
    public static CloudAuthority open(
            Parts parts,
            RecordLookup held,
            Consumer<List<SignedRecord>> publish,
            ObjectListener objects)
            throws IOException {
        var signer =
                RecordKeyFile.read(
                        parts.key(), "every cloud node needs the authority's record key there");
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

    /** Where other cloud nodes ask this one: for what was decided, and for its cluster. */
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

    /** Who reads what a cluster wants writes there how it fares. */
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
        // Tunnels may wait for what entities say as they start, and nothing for reports, which come
        // again.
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

    /** What counts of the manifests now; null before they were read, and where none are. */
    public @Nullable Intent wanted() {
        return feed == null ? null : feed.intent();
    }

    /** Whether it is this cloud node that writes into Kubernetes now. */
    public boolean isOnDuty() {
        return feed != null && feed.isOnDuty();
    }

    /** As {@link Journal#closedFile}. */
    public @Nullable Path closedFile() {
        return journal.closedFile();
    }

    /** Runs something beside it, in a thread that is interrupted when this closes. */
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
            LOG.atDebug().setCause(left).log("the journal was left uncleanly");
        }
    }
}
