// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.selvedge.model.IpAddress;
import java.util.SortedMap;

/** A Jackson mix-in that omits Fabric settings from events unless the manifest sets them. */
@JsonInclude(JsonInclude.Include.NON_NULL)
interface FabricIntentMixin {
    /** A Jackson mix-in that omits the API servers from events unless there are any. */
    interface OfCloud {
        @JsonInclude(JsonInclude.Include.NON_EMPTY)
        @JsonSetter(nulls = Nulls.AS_EMPTY)
        SortedMap<IpAddress, Integer> apiServers();
    }
}
