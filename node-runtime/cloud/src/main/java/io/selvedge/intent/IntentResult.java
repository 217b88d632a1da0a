// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.model.Intent;
import java.util.List;

/** What came of reading the intent. Only {@link Loaded} may change anything. */
public sealed interface IntentResult {
    /**
     * An intent, and what of its source does not count.
     *
     * @param errors sorted by file and line
     * @param good what the intent is made of
     */
    record Loaded(Intent intent, List<ManifestError> errors, LastGood good)
            implements IntentResult {
        public Loaded {
            errors = List.copyOf(errors);
        }
    }

    /** No intent can be made of the manifests; sorted by file and line. */
    record Refused(List<ManifestError> errors) implements IntentResult {
        public Refused {
            errors = errors.stream().sorted().toList();
        }
    }

    /**
     * There was nothing that could be taken as a whole: no folder, no manifests, no end of change.
     */
    record Unreadable(String reason) implements IntentResult {}

    /** What does not count; nothing when there was nothing to read. */
    default List<ManifestError> errors() {
        return List.of();
    }

    /** The same, but refused where anything is wrong. */
    default IntentResult orNothing() {
        return this instanceof Loaded(_, var errors, _) && !errors.isEmpty()
                ? new Refused(errors)
                : this;
    }
}
