// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A change in the health of a node or of one of its tunnels, as recorded in the audit log.
 *
 * <p>The change is sent in the {@link ReportCause} of an existing report type, as a first record
 * such as {@code Health down@3000}. Cloud nodes of earlier releases therefore forward and journal
 * it unchanged, and can still read the journal after a rollback.
 *
 * @param ageMillis the time from the change to its report, up to {@value #MAX_AGE_MILLIS}; 0 if the
 *     report only repeats the current health
 * @param cause the reason for the health, shortened to fit into a report
 */
public record HealthChange(Level level, long ageMillis, String cause) {
    /** The component name of the {@link Report.Fault} that contains the health of a whole node. */
    public static final String NODE_COMPONENT = "node";

    public static final long MAX_AGE_MILLIS = 3_600_000;

    private static final int MAX_CAUSE_LENGTH =
            ReportCause.TEXT_MAX - ReportCause.found("").length();
    private static final Pattern RECORD =
            Pattern.compile("Health (down|degraded|unknown|healthy)@(\\d{1,18})");

    /** The health values that {@code selvedge doctor} shows. */
    public enum Level {
        DOWN,
        DEGRADED,
        UNKNOWN,
        HEALTHY;

        @Override
        public String toString() {
            return EnumNames.lower(this);
        }
    }

    public HealthChange {
        ageMillis = Math.clamp(ageMillis, 0, MAX_AGE_MILLIS);
        cause = shorten(cause, MAX_CAUSE_LENGTH);
    }

    /** Returns the health change in a report's cause, or null if the cause contains none. */
    public static @Nullable HealthChange of(ReportCause cause) {
        var record = RECORD.matcher(cause.records().isEmpty() ? "" : cause.records().getFirst());
        if (!record.matches()) {
            return null;
        }
        return new HealthChange(
                Level.valueOf(record.group(1).toUpperCase(Locale.ROOT)),
                Long.parseLong(record.group(2)),
                cause.rule().substring(cause.wasFound() ? ReportCause.found("").length() : 0));
    }

    /**
     * Returns the report of an agent's start. Its cause shows that the agent reports its health,
     * which agents of earlier releases do not.
     */
    public static Report started() {
        return new Report.Started(
                ReportCause.of("the node agent started", List.of(record(Level.UNKNOWN, 0))));
    }

    /**
     * Returns the cause for a report of this change. The cause is marked "as found", so that an
     * earlier release does not treat the report as a change of the tunnel's path.
     */
    public ReportCause toCause() {
        return ReportCause.of(ReportCause.found(cause), List.of(record(level, ageMillis)));
    }

    /** Returns the report of this change for a whole node. */
    public Report toNodeReport() {
        return new Report.Fault(NODE_COMPONENT, level == Level.HEALTHY, toCause());
    }

    /** Returns the change as a repetition of the current health. */
    public HealthChange repeated() {
        return new HealthChange(level, 0, level == Level.HEALTHY ? "no problem is known" : cause);
    }

    /**
     * Shortens a message to one line of the given length. Whole clauses are removed where possible,
     * because the last clause is often a command, which must not be shown incomplete.
     */
    public static String shorten(String message, int maxLength) {
        var line = message.strip().replaceAll("\\s*\\R\\s*", " ");
        if (line.length() <= maxLength) {
            return line;
        }
        int clause = line.lastIndexOf("; ", maxLength);
        if (clause > 0) {
            return line.substring(0, clause);
        }
        int end = maxLength - (Character.isHighSurrogate(line.charAt(maxLength - 2)) ? 2 : 1);
        return line.substring(0, end) + "…";
    }

    private static String record(Level level, long ageMillis) {
        return "Health " + level + "@" + ageMillis;
    }
}
