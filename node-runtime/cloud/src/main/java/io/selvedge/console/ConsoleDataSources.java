// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import io.selvedge.actors.audit.AuditStatusReader;
import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.api.InMemoryAuthorityStatus;
import io.selvedge.model.Intent;
import io.selvedge.node.diagnostics.ApiResponse;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The sources of the console's data. All of them must be thread-safe.
 *
 * @param node the name of the node that serves the console
 * @param api answers a request of the authority API, such as {@code /v1/history?name=a}; may block
 *     on the database
 * @param diagnostics answers a diagnostic request; may block while nodes are queried
 * @param grantedNodes supplies the nodes from the local records, which are shown if the audit log
 *     cannot be read
 * @param intent supplies the desired state, or null if this node has not read the manifests
 */
public record ConsoleDataSources(
    String cluster,
    String node,
    AuditStatusReader audit,
    Supplier<InMemoryAuthorityStatus> live,
    Function<String, ApiResponse> api,
    Function<DiagnosticsRequest, ApiResponse> diagnostics,
    Supplier<List<FabricStatus.Node>> grantedNodes,
    Supplier<@Nullable Intent> intent,
    InstantSource clock) {}
