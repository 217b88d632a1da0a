// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.selvedge.model.ServiceSpec.EndpointFlag;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;

/** A Jackson mix-in that omits the optional fields of a service from events unless they are set. */
@JsonInclude(JsonInclude.Include.NON_NULL)
interface ServiceMixin {
    /** A Jackson mix-in that omits the options that existing journals lack unless they are set. */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    interface OfOptions {
        @JsonInclude(JsonInclude.Include.NON_DEFAULT)
        boolean otherProxy();
    }

    /**
     * A Jackson mix-in that omits the empty attributes of a pod, because pods appear in many
     * events.
     */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    interface OfTraits {
        @JsonSetter(nulls = Nulls.AS_EMPTY)
        String zone();

        @JsonSetter(nulls = Nulls.AS_EMPTY)
        String hostname();

        @JsonSetter(nulls = Nulls.AS_EMPTY)
        List<String> forNodes();

        @JsonSetter(nulls = Nulls.AS_EMPTY)
        List<String> forZones();

        @JsonSetter(nulls = Nulls.AS_EMPTY)
        SortedMap<String, Integer> targets();

        @JsonSetter(nulls = Nulls.AS_EMPTY)
        SortedSet<EndpointFlag> flags();
    }
}
