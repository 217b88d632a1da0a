// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import com.fasterxml.jackson.annotation.JsonInclude;

/** What a manifest does not set is not in events either. */
@JsonInclude(JsonInclude.Include.NON_NULL)
interface SettingsMixin {}
