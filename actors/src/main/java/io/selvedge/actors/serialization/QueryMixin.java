// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.selvedge.actors.entity.PublishedRecords;
import io.selvedge.actors.fabric.FabricMemberIndex;
import io.selvedge.actors.fabric.KeyOwnerIndex;
import io.selvedge.actors.policy.PolicyDigests;

/** Defines the JSON type names of the entity queries that cloud nodes exchange. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "query")
@JsonSubTypes({
    @JsonSubTypes.Type(name = "standing", value = PublishedRecords.PageQuery.class),
    @JsonSubTypes.Type(name = "directory", value = FabricMemberIndex.PageQuery.class),
    @JsonSubTypes.Type(name = "key-holders", value = KeyOwnerIndex.Of.class),
    @JsonSubTypes.Type(name = "policy-digests", value = PolicyDigests.PageQuery.class)
})
interface QueryMixin {}
