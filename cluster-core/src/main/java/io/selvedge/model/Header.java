// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

/**
 * The header of a record: its type, subject, writer, scope and version.
 *
 * @param publication the number of the publication in which an authority published the record in
 *     its scope. It is compared with a {@link Payload.Roster} to decide whether the record is still
 *     live. 0 if rosters do not apply to the record.
 */
public record Header(
        RecordType type,
        Subject subject,
        RecordKey writer,
        Scope scope,
        Version version,
        long publication) {
    public Header {
        if (publication < 0) {
            throw new IllegalArgumentException(
                    "the publication number must be positive, or 0 for none");
        }
    }

    /** Creates a header without a publication number, so that no roster can delete the record. */
    public Header(
            RecordType type, Subject subject, RecordKey writer, Scope scope, Version version) {
        this(type, subject, writer, scope, version, 0);
    }

    /** Returns the slot, the key that all versions of this record share. */
    public Slot slot() {
        return new Slot(scope, type, subject, writer);
    }
}
