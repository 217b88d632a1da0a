// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import io.selvedge.disk.FolderDisk;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cause;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Report;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.replication.GossipSocket;
import io.selvedge.node.report.Refusals;
import io.selvedge.node.report.ReportQueue;
import io.selvedge.node.report.ReportSink;
import io.selvedge.node.report.ReportsActor;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.FloodDetector;
import io.selvedge.node.status.OperationLedger;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.SteadyClock;
import io.selvedge.replication.gossip.RateClass;
import io.selvedge.report.OutboxSettings;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Collects reports from the node agent's components, and creates the actor that delivers them to the authority. Thread-safe. Submitting a report never blocks.
 */
final class ReportWiring {
    private static final int INTAKE_MAX = 4_096;

    private final ReportQueue intake = new ReportQueue(INTAKE_MAX);
    private final Refusals refusals = new Refusals();
    private final SecureRandom random = new SecureRandom();

    void offer(List<Report> reports) {
        intake.offer(reports);
    }

    void refused(String from, String why) {
        refusals.note(from, why);
    }

    void fault(String part, String words, boolean mended) {
        intake.offer(new Report.Fault(part, mended, Cause.of(words)));
    }

    /**
     * Reports an operation if it repaired drift, that is, if it reverted a change made by another program.
     */
    void operation(OperationLedger.Operation operation) {
        if (operation.isDrift()) {
            var cause = operation.cause().substring(OperationLedger.DRIFT.length());
            intake.offer(
                    new Report.DriftHealed(operation.driver(), operation.count(), Cause.of(cause)));
        }
    }

    /**
     * Reports that a driver replaced something that was damaged.
     */
    void healed(String driver, String why) {
        intake.offer(new Report.DriftHealed(driver, 1, Cause.of(why)));
    }

    /**
     * Returns the behavior of the actor that delivers the queued reports. Each restart creates a new actor with a new nonce.
     * @param sink receives the reports of other nodes; null if this node does not run the authority
     */
    Behavior<ReportsActor.Command> behavior(
            NodeSettings settings,
            Identity identity,
            StatusRegistry board,
            Consumer<NodeInput> core,
            @Nullable ReportSink sink) {
        return Behaviors.setup(_ ->
                ReportsActor.create(
                        new ReportsActor.Parts(
                                identity.subject(),
                                identity.signer(),
                                FolderDisk.at(settings.dataDir().resolve("outbox")),
                                OutboxSettings.DEFAULT.with(
                                        settings.outboxBytes(), RateClass.of(identity.grant())),
                                intake,
                                refusals,
                                (address, received) ->
                                        GossipSocket.open(
                                                address,
                                                settings.gatewayPort(),
                                                "reports",
                                                paced(board.talkers(), received),
                                                board.faults()),
                                sink,
                                board,
                                core,
                                InstantSource.system(),
                                random.nextLong())));
    }

    private static BiConsumer<IpAddress, Bytes> paced(
            FloodDetector talkers, BiConsumer<IpAddress, Bytes> received) {
        return (from, datagram) -> {
            if (talkers.reported(from, SteadyClock.CLOCK.instant())) {
                received.accept(from, datagram);
            }
        };
    }
}
