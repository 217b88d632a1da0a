// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.resource;

import io.selvedge.actors.entity.EntityKind;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.RecordType;
import io.selvedge.model.Scope;
import io.selvedge.model.ServiceSpec;
import java.util.Arrays;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** A kind of record that people name: each name has an entity of its own. */
public enum NamedKind {
    /** Who may talk to whom. */
    COMMUNITY(EntityKind.COMMUNITY) {
        @Override
        RecordType type() {
            return RecordType.COMMUNITY;
        }

        @Override
        Scope scope(String name) {
            return new Scope.OfCommunity(name);
        }

        @Override
        @Nullable Payload emptied(@Nullable Payload last) {
            return last instanceof Community(var name, _)
                    ? new Community(name, new TreeSet<>())
                    : null;
        }
    },

    /** What a service is reached by, and which pods answer for it; by {@code namespace/name}. */
    SERVICE(EntityKind.SERVICE) {
        @Override
        RecordType type() {
            return RecordType.SERVICE_SPEC;
        }

        @Override
        Scope scope(String name) {
            return Scope.OfService.of(name);
        }

        // A shelf is many entities', so none has a roster there: its last word stays.
        @Override
        Scope own(String name) {
            return new Scope.OfService(name);
        }

        @Override
        @Nullable Payload emptied(@Nullable Payload last) {
            return last instanceof ServiceSpec spec
                    ? ServiceSpec.gone(spec.namespace(), spec.name())
                    : null;
        }
    };

    private final EntityKind entity;

    NamedKind(EntityKind entity) {
        this.entity = entity;
    }

    /** The kind that a payload is of; an {@link IllegalArgumentException} when it has no name. */
    static NamedKind of(Payload payload) {
        return Arrays.stream(values())
                .filter(kind -> kind.type().equals(payload.type()))
                .findFirst()
                .orElseThrow(() ->
                        new IllegalArgumentException(payload.type() + " has no entity of its own"));
    }

    EntityKind entity() {
        return entity;
    }

    abstract RecordType type();

    /** What is published of the name is in this scope. */
    abstract Scope scope(String name);

    /** The scope that it alone writes in, or once did; what is published bears its name. */
    Scope own(String name) {
        return scope(name);
    }

    /** The last word, for those who know no rosters: what stood, without anybody in it. */
    abstract @Nullable Payload emptied(@Nullable Payload last);
}
