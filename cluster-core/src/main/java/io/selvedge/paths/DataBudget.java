// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import java.time.LocalDate;

/**
 * What a metered device may send and receive in a month (O9), whoever on the host does.
 *
 * @param renewsOn the day of the month, in UTC, from 1 to 28
 */
public record DataBudget(long bytes, int renewsOn) {

    /**
     * What the kernel has counted for a device.
     *
     * @param life differs once the counter has begun anew: by a boot, or with the device
     */
    public record Reading(String life, long bytes) {}

    /** How much has gone since a day, up to a reading. */
    public record Usage(LocalDate since, long bytes, Reading last) {}

    /** Of a device that is read for the first time: what went before is not known. */
    public Usage first(Reading now, LocalDate today) {
        return new Usage(begin(today), 0, now);
    }

    public Usage after(Usage before, Reading now, LocalDate today) {
        boolean goesOn =
                now.life().equals(before.last().life()) && now.bytes() >= before.last().bytes();
        long more = now.bytes() - (goesOn ? before.last().bytes() : 0);
        var since =
                begin(today); // An earlier one is that of a clock that was not set since the boot.
        return since.isAfter(before.since())
                ? new Usage(since, more, now)
                : new Usage(before.since(), before.bytes() + more, now);
    }

    public boolean isSpent(Usage usage) {
        return usage.bytes() >= bytes;
    }

    private LocalDate begin(LocalDate today) {
        return today.minusMonths(today.getDayOfMonth() < renewsOn ? 1 : 0).withDayOfMonth(renewsOn);
    }
}
