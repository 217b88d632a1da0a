// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.tunnel;

import io.selvedge.actors.command.ReportOrigin;
import io.selvedge.actors.command.TunnelReport;
import io.selvedge.model.Hlc;
import io.selvedge.model.Report.Stage;
import io.selvedge.model.Subject;
import java.util.Set;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * What a Tunnel knows. Immutable.
 *
 * @param ends what each end said last; one that never spoke is not there
 */
public record TunnelState(PSortedMap<Subject, TunnelReport> ends) {
    static final TunnelState EMPTY = new TunnelState(TreePMap.empty());
    private static final Set<Stage> UNCARRIED = Set.of(Stage.PLANNED, Stage.REFUSED, Stage.REMOVED);

    /** A node's reports come in order, so what is not later was heard. */
    boolean hasHeard(ReportOrigin account) {
        var last = ends.get(account.reporter());
        return last != null && account.report().compareTo(last.account().report()) <= 0;
    }

    /** Whether an end has it: one that never had it, or gave it up, has nothing to give up. */
    boolean isHadBy(Subject end) {
        var last = ends.get(end);
        return last != null && last.stage() != Stage.REMOVED;
    }

    /** Who finds that nothing carries a tunnel does not know whether anything did. */
    Stage meaning(TunnelReport said) {
        var last = ends.get(said.account().reporter());
        boolean carried = last != null && !UNCARRIED.contains(last.stage());
        return carried && said.stage() == Stage.PLANNED && said.account().cause().wasFound()
                ? Stage.LOST
                : said.stage();
    }

    /** A node that lost its disk has lost its clock, and may date a word before its last one. */
    ReportOrigin inOrder(ReportOrigin account) {
        var last = ends.get(account.reporter());
        if (last == null || last.account().hlc().compareTo(account.hlc()) <= 0) {
            return account;
        }
        var heard = new Hlc(Math.max(0, account.receivedAt().toEpochMilli()), 0);
        return new ReportOrigin(
                account.reporter(),
                account.report(),
                account.way(),
                account.cause(),
                account.at(),
                heard,
                account.receivedAt());
    }

    TunnelState with(TunnelReport said) {
        return new TunnelState(ends.plus(said.account().reporter(), said));
    }
}
