// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import com.fasterxml.jackson.annotation.JsonAlias;
import io.selvedge.model.Payload;

/**
 * A Jackson mix-in that lists the field names under which journals store the desired payload of a
 * Community or service.
 */
interface PayloadAliasMixin {
    @JsonAlias({
        PayloadMixin.COMMUNITY,
        PayloadMixin.SERVICE,
        PayloadMixin.ADMISSION,
        PayloadMixin.MEMBERSHIP,
        PayloadMixin.PROFILE
    })
    Payload wanted();
}
