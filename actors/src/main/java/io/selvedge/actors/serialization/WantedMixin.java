// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import com.fasterxml.jackson.annotation.JsonAlias;
import io.selvedge.model.Payload;

/** Under which names journals have what is wanted of a named record. */
interface WantedMixin {
    @JsonAlias({PayloadMixin.COMMUNITY, PayloadMixin.SERVICE})
    Payload wanted();
}
