// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import io.selvedge.plan.service.RunningPod;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Port: the pods that a machine really runs. Blocks for seconds at most; used by one thread. */
@FunctionalInterface
public interface PodSource {
    /**
     * The pods of one moment.
     *
     * @param source who says so, for people
     */
    record Reading(String source, List<RunningPod> pods) {
        public Reading {
            pods = List.copyOf(pods);
        }
    }

    /** Null when nobody on the machine can tell, which is not that there are none. */
    @Nullable Reading read();
}
