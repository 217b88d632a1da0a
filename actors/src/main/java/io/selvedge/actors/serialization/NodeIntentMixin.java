// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudToEdgePolicy;
import java.util.SortedSet;

/** A Jackson mix-in that omits rarely used node fields from events unless they are set. */
interface NodeIntentMixin {
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    @JsonSetter(nulls = Nulls.AS_EMPTY)
    SortedSet<Cidr> blocks();

    @JsonInclude(JsonInclude.Include.NON_NULL)
    CloudToEdgePolicy access();

    @JsonInclude(JsonInclude.Include.NON_DEFAULT)
    int publicPort();
}
