// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import com.fasterxml.jackson.annotation.JsonInclude;

/** A Jackson mix-in that omits Fabric settings from events unless the manifest sets them. */
@JsonInclude(JsonInclude.Include.NON_NULL)
interface FabricIntentMixin {}
