// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

/**
 * Marks events and snapshots that are stored in the journal as JSON. The class name is the
 * serializer manifest, so a class must never be renamed, and fields may only be added. A field of a
 * sealed type must declare its own JSON type names.
 */
public interface JournalSerializable {}
