// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.liveness;

import io.selvedge.model.IpAddress;
import java.util.HashMap;
import java.util.Map;

/**
 * Which fabric addresses answered probes, and when. A peer is silent when probes of it were in vain
 * and another answered several times since it last did: a machine that stalls for a while makes
 * nobody silent, and neither does a prober that begins later than the other. Times are milliseconds
 * of a clock that never jumps.
 */
public final class ProbeLog {
    /** How often the witness must have answered since the silent one did. */
    public static final int MISSES = 5;

    /** How many probes of the silent one must have been in vain meanwhile. */
    static final int IN_VAIN = 2;

    /**
     * So many answers of the witness tell by themselves: of probes that cannot be sent, or whose
     * prober is replaced, no timeout is heard.
     */
    public static final int MISSES_UNTOLD = 20;

    /** How long an answer proves that a path works. */
    public static final long FRESH_MILLIS = 900;

    private final Map<IpAddress, Answers> answers = new HashMap<>();

    /** By address and witness: how often the witness had answered when the watch began. */
    private final Map<IpAddress, Map<IpAddress, Long>> watches = new HashMap<>();

    /** By address: probes that timed out since its last answer. */
    private final Map<IpAddress, Integer> inVain = new HashMap<>();

    /** The last answer and how many there were. */
    private record Answers(long last, long count) {}

    public void answered(IpAddress address, long now) {
        answers.put(address, new Answers(now, count(address) + 1));
        watches.remove(address);
        inVain.remove(address);
    }

    /** Notes that a probe got no answer in time. */
    public void timedOut(IpAddress address) {
        inVain.merge(address, 1, (before, one) -> Math.min(before + one, IN_VAIN));
    }

    /** Starts a new count, as when the path to the address is another one. */
    public void forget(IpAddress address) {
        answers.remove(address);
        watches.remove(address);
        inVain.remove(address);
    }

    /** How often it answered since it was forgotten. */
    public long count(IpAddress address) {
        var known = answers.get(address);
        return known == null ? 0 : known.count();
    }

    /** Whether {@code address} was asked in vain while {@code witness} answered several times. */
    public boolean isSilent(IpAddress address, IpAddress witness, long now) {
        return missed(address, witness, now) >= (isAskedInVain(address) ? MISSES : MISSES_UNTOLD);
    }

    /** Whether probes have timed out since its last answer. */
    public boolean isAskedInVain(IpAddress address) {
        return inVain.getOrDefault(address, 0) >= IN_VAIN;
    }

    /** How often {@code witness}, who answers now, did so since {@code address} last did. */
    public long missed(IpAddress address, IpAddress witness, long now) {
        if (!answers(witness, now)) {
            return 0;
        }
        long count = count(witness);
        long began =
                watches.computeIfAbsent(address, _ -> new HashMap<>())
                        .computeIfAbsent(witness, _ -> count);
        return count - began;
    }

    /** Whether it answered lately. */
    public boolean answers(IpAddress address, long now) {
        var known = answers.get(address);
        return known != null && now - known.last() < FRESH_MILLIS;
    }
}
