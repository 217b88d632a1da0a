// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scenario;

import io.selvedge.sim.scenario.ScenarioEvent.ClockDrifts;
import io.selvedge.sim.scenario.ScenarioEvent.ClockJumps;
import io.selvedge.sim.scenario.ScenarioEvent.Crash;
import io.selvedge.sim.scenario.ScenarioEvent.Cut;
import io.selvedge.sim.scenario.ScenarioEvent.DaemonRestarts;
import io.selvedge.sim.scenario.ScenarioEvent.DiskFills;
import io.selvedge.sim.scenario.ScenarioEvent.DiskFrees;
import io.selvedge.sim.scenario.ScenarioEvent.DiskRots;
import io.selvedge.sim.scenario.ScenarioEvent.DriverFaults;
import io.selvedge.sim.scenario.ScenarioEvent.DriverHangs;
import io.selvedge.sim.scenario.ScenarioEvent.Isolate;
import io.selvedge.sim.scenario.ScenarioEvent.Joins;
import io.selvedge.sim.scenario.ScenarioEvent.JournalFails;
import io.selvedge.sim.scenario.ScenarioEvent.Leaves;
import io.selvedge.sim.scenario.ScenarioEvent.LosesDisk;
import io.selvedge.sim.scenario.ScenarioEvent.Mend;
import io.selvedge.sim.scenario.ScenarioEvent.Misuses;
import io.selvedge.sim.scenario.ScenarioEvent.Moves;
import io.selvedge.sim.scenario.ScenarioEvent.NatForgets;
import io.selvedge.sim.scenario.ScenarioEvent.PodsOfAll;
import io.selvedge.sim.scenario.ScenarioEvent.PodsOfNode;
import io.selvedge.sim.scenario.ScenarioEvent.Rejoin;
import io.selvedge.sim.scenario.ScenarioEvent.Removed;
import io.selvedge.sim.scenario.ScenarioEvent.Start;

/** Questions to acts. */
final class ScenarioEvents {
    private ScenarioEvents() {}

    static boolean concerns(ScenarioEvent act, int node) {
        return switch (act) {
            case Cut(_, var from, var to, _) -> from == node || to == node;
            case Mend(_, var from, var to, _) -> from == node || to == node;
            case Isolate(_, var one) -> one == node;
            case Rejoin(_, var one) -> one == node;
            case Crash(_, var one, _, _) -> one == node;
            case Start(_, var one) -> one == node;
            case ClockJumps(_, var one, _) -> one == node;
            case ClockDrifts(_, var one, _) -> one == node;
            case NatForgets _ -> false;
            case Moves(_, var one) -> one == node;
            case Joins(_, _, var one) -> one == node;
            case Leaves(_, _, var one) -> one == node;
            case PodsOfAll _ -> false;
            case ScenarioEvent.PodStarts(_, var one, _) -> one == node;
            case ScenarioEvent.PodEnds(_, var one, _) -> one == node;
            case PodsOfNode(_, var one, _) -> one == node;
            case Removed(_, var one) -> one == node;
            case DriverFaults(_, var one, _, _, _) -> one == node;
            case DriverHangs(_, var one, _) -> one == node;
            case DiskFills(_, var one, _) -> one == node;
            case DiskFrees(_, var one) -> one == node;
            case LosesDisk(_, var one) -> one == node;
            case DiskRots(_, var one, _) -> one == node;
            case JournalFails _ -> false;
            case DaemonRestarts(_, var one, _) -> one == node;
            case ScenarioEvent.Rekeys(_, var one, _) -> one == node;
            case Misuses(_, var one, _) -> one == node;
        };
    }
}
