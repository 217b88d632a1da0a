// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Turns the decisions of entities into signed records that are replicated to nodes. {@link
 * io.selvedge.actors.publication.RecordBatchBuilder} determines which records must be signed, and
 * {@link io.selvedge.actors.publication.PublishedRecordVersions} stores the published records. A
 * record is signed once and journaled, and the same bytes are resent from then on. {@link
 * io.selvedge.actors.publication.RecordOwnerResolver} determines the one entity that may publish
 * each record. This package does not use Akka, clocks, I/O or randomness.
 */
@NullMarked
package io.selvedge.actors.publication;

import org.jspecify.annotations.NullMarked;
