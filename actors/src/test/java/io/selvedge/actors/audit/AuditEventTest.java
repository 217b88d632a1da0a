// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static io.selvedge.actors.audit.Past.minute;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Hlc;
import io.selvedge.model.Report.Stage;
import org.junit.jupiter.api.Test;

/**
 * Tests how the timestamp of an audit event is corrected when a clock was wrong. In these tests, a tunnel report reaches the authority one hour after the event.
 */
class AuditEventTest {
    private static final double YEAR = 365 * 24 * 60;

    private final Past past = new Past();

    @Test
    void whatIsToldLateStaysWhereItHappened() {
        var told = past.told(1, 2, Stage.LOST, 10);
        assertThat(told.after(hlc(65))).isEqualTo(told);
    }

    @Test
    void whatAClockThatIsAheadDatesWasWhenItWasHeardOf() {
        var told = past.told(1, 2, Stage.LOST, 10);
        var ahead = new AuditEvent(told.entry().at(hlc(YEAR)), told.standings(), null);
        assertThat(ahead.after(hlc(65)).entry().happened()).isEqualTo(hlc(70));
        assertThat(ahead.after(hlc(75)).entry().happened())
                .as("after the authority's own clock was set back")
                .isEqualTo(hlc(75));
    }

    @Test
    void aDecisionComesAfterTheOneBeforeItThoughTheClockWasSetBack() {
        var decided = past.declared(1, "edge1", "", 10);
        assertThat(decided.after(hlc(5))).isEqualTo(decided);
        assertThat(decided.after(hlc(430)).entry().happened()).isEqualTo(hlc(430));
    }

    /**
     * Otherwise a later removal would be ordered before the declaration that it removes.
     */
    @Test
    void whatIsToldLateTakesNoDecisionBack() {
        var ahead = past.declared(1, "edge1", "", YEAR);
        var late = past.told(1, 2, Stage.LOST, 10);
        var known = JdbcRecorder.Last.NONE.and(ahead.entry()).and(late.entry());
        assertThat(known)
                .isEqualTo(
                        new JdbcRecorder.Last(late.entry().sequence(), ahead.entry().happened()));
    }

    private static Hlc hlc(double minute) {
        return new Hlc(minute(minute).toEpochMilli(), 0);
    }
}
