// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import io.selvedge.actors.command.FabricCommand.Intend;
import io.selvedge.actors.entity.Decision;
import io.selvedge.actors.entity.DecisionBuilder;
import io.selvedge.actors.fabric.FabricEvent.Created;
import io.selvedge.actors.fabric.FabricEvent.EpochBegun;
import io.selvedge.actors.fabric.FabricEvent.Intended;
import io.selvedge.actors.fabric.FabricEvent.IntendedInPart;
import io.selvedge.actors.fabric.FabricEvent.Named;
import io.selvedge.actors.fabric.FabricEvent.NodeAdmitted;
import io.selvedge.actors.fabric.FabricEvent.NodeDismissed;
import io.selvedge.actors.fabric.FabricState.Founded;
import io.selvedge.actors.fabric.FabricState.Unborn;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.replication.record.Sha256;
import io.selvedge.replication.record.Signer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Applies an intent to the Fabric entity: creates the fabric if necessary, validates the settings, and then adds and removes nodes.
 */
final class IntentIntake {
    private static final long FIRST_EPOCH = 1;
    private static final int UID_SIZE = 32;

    private final Signer signer;
    private final Intend intend;

    IntentIntake(Signer signer, Intend intend) {
        this.signer = signer;
        this.intend = intend;
    }

    Decision<FabricEvent> decide(FabricState state) {
        var step =
                new DecisionBuilder<FabricEvent, FabricState>(
                        state, new FabricEntity(signer)::evolve);
        if (state instanceof Unborn && !create(step)) {
            return step.decision();
        }
        if (step.state() instanceof Founded founded) {
            String obstacle = obstacle(founded);
            if (obstacle != null) {
                step.warn(obstacle);
                return step.decision();
            }
            takeIn(step, founded);
            if (intend.whole()) {
                FabricPublisher.settings(signer, step);
            }
        }
        return step.decision();
    }

    private boolean create(DecisionBuilder<FabricEvent, FabricState> step) {
        var wanted = intend.fabric().fabricCidr();
        if (wanted != null) {
            if (overlapsAny(wanted, foreign())) {
                step.warn(
                        ("spec.fabricCIDR %s overlaps a cluster CIDR, service CIDR" + " or pod pool; choose a different range for spec.fabricCIDR")
                                .formatted(wanted));
                return false;
            }
            step.happen(new Created(intend.fabric().cluster(), FIRST_EPOCH, wanted));
            return true;
        }
        var taken = foreign();
        taken.addAll(intend.taken());
        var free =
                FabricPrefixes.all().stream()
                        .filter(prefix -> !overlapsAny(prefix, taken))
                        .toList();
        if (free.isEmpty()) {
            step.warn(
                    "cannot choose a fabric CIDR because every /16 of 100.64.0.0/10" + " overlaps a cluster CIDR, service CIDR, pod pool or local" + " route; free one of these prefixes or set spec.fabricCIDR");
            return false;
        }
        int choice = Math.floorMod(intend.chance().longAt(0), free.size());
        step.happen(new Created(intend.fabric().cluster(), FIRST_EPOCH, free.get(choice)));
        return true;
    }

    private @Nullable String obstacle(Founded state) {
        String wanted = intend.fabric().cluster();
        if (!wanted.equals(state.cluster())) {
            return ("the Fabric is named %s, but this authority manages fabric %s; restore" + " the original name, or start a new authority with a new state" + " directory")
                    .formatted(wanted, state.cluster());
        }
        if (!intend.digest().equals(state.digest()) && intend.basis() != state.revision()) {
            return ("the intent is based on revision %d, but the current revision is %d;" + " read the intent again")
                    .formatted(intend.basis(), state.revision());
        }
        var prefix = state.holdings().fabricCidr();
        var asked = intend.fabric().fabricCidr();
        if (asked != null && !asked.equals(prefix)) {
            return ("spec.fabricCIDR is %s, but the fabric was created with %s, which" + " cannot be changed; restore the original value, or start a new" + " authority with a new state directory")
                    .formatted(asked, prefix);
        }
        if (overlapsAny(prefix, foreign())) {
            return ("a cluster CIDR, service CIDR or pod pool overlaps the fabric CIDR %s;" + " choose a range that does not overlap it")
                    .formatted(prefix);
        }
        return null;
    }

    private SortedSet<Cidr> foreign() {
        var foreign = new TreeSet<>(intend.fabric().clusterCidrs());
        foreign.addAll(intend.fabric().serviceCidrs());
        intend.fabric().podPools().forEach(pool -> foreign.add(pool.cidr()));
        return foreign;
    }

    private void takeIn(DecisionBuilder<FabricEvent, FabricState> step, Founded before) {
        if (before.published().isBehind()) {
            step.happen(new EpochBegun(before.published().found() + 1));
        }
        long revision = before.revision() + 1;
        var changes = new ArrayList<FabricEvent>();
        for (var name : intend.dismissed()) {
            var known = before.members().get(name);
            if (known != null && known.wanted()) {
                changes.add(new NodeDismissed(name));
            }
        }
        changes.addAll(admissions(step, before, revision));
        for (var entity : intend.named()) {
            if (!before.named().containsKey(entity.toString())) {
                changes.add(new Named(entity));
            }
        }
        if (!intend.whole() && !changes.isEmpty()) {
            step.happen(new IntendedInPart(revision));
        }
        changes.forEach(step::happen);
        if (intend.whole() && (!changes.isEmpty() || !intend.digest().equals(before.digest()))) {
            step.happen(new Intended(revision, intend.digest(), intend.fabric()));
        }
    }

    private List<FabricEvent> admissions(
            DecisionBuilder<FabricEvent, FabricState> step, Founded before, long revision) {
        var taken = new HashSet<String>();
        before.members().values().forEach(member -> taken.add(member.uid()));
        var admissions = new ArrayList<FabricEvent>();
        intend.admitted()
                .forEach((name, wanted) -> {
                    var known = before.members().get(name);
                    if (known == null && taken.contains(wanted)) {
                        step.warn(
                                ("node %s has uid %s, which was already used under a" + " different name; assign a unique uid")
                                        .formatted(name, wanted));
                    } else if (known == null) {
                        String uid = wanted.isEmpty() ? newUid(name, taken) : wanted;
                        taken.add(uid);
                        admissions.add(new NodeAdmitted(name, uid, revision));
                    } else if (!known.wanted()) {
                        admissions.add(new NodeAdmitted(name, known.uid(), revision));
                    }
                });
        return admissions;
    }

    private String newUid(String name, Set<String> taken) {
        String uid;
        int attempt = 0;
        do {
            uid = made("uid " + attempt++ + " " + name).hex().substring(0, UID_SIZE);
        } while (taken.contains(uid));
        return uid;
    }

    /**
     * Derives 32 bytes for the given purpose from the command's random bytes. The result is unpredictable without those bytes.
     */
    private Bytes made(String purpose) {
        return Sha256.of(
                Bytes.of((intend.chance().hex() + purpose).getBytes(StandardCharsets.UTF_8)));
    }

    private static boolean overlapsAny(Cidr cidr, Collection<Cidr> others) {
        return others.stream().anyMatch(cidr::overlaps);
    }
}
