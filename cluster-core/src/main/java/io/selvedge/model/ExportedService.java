// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

/**
 * A global Service, or one part of it, with the endpoints that currently work. Each connector of
 * the exporting cluster publishes its own copy in the {@link Scope.OfExports} scope, so exports
 * stay current without the cluster's API server and authority.
 */
public record ExportedService(ServiceSpec spec) implements Payload {
    @Override
    public RecordType type() {
        return RecordType.EXPORTED_SERVICE;
    }
}
