// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

/**
 * The location of a frame in a record store file: the file, the byte offset and the size of the
 * whole frame.
 */
record RecordFileLocation(RecordStoreFileName file, long offset, int size) {}
