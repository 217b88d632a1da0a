// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.selvedge.report.ReportAck;

/** Defines the JSON type names of the report receipts that cloud nodes exchange. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "receipt")
@JsonSubTypes({
    @JsonSubTypes.Type(name = "opened", value = ReportAck.EpochOpened.class),
    @JsonSubTypes.Type(name = "journaled", value = ReportAck.Journaled.class)
})
interface ReportAckMixin {}
