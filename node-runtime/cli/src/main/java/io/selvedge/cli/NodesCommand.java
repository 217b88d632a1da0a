// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.JsonFieldReader;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.TextTable;
import io.selvedge.cli.support.WatchOption;
import io.selvedge.enrollment.NodeInventory;
import io.selvedge.enrollment.NodeInventoryEntry;
import io.selvedge.model.Role;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Implements {@code selvedge nodes}, which lists nodes with their enrollment state. */
@Command(
        name = "nodes",
        description = {
            "List nodes with their enrollment state and keys.",
            "States: declared (only listed in the manifests), invited (has an"
                    + " invitation), enrolled (keys registered, not yet admitted), granted"
                    + " (admitted to the fabric) and revoked."
        },
        footer = {"Run this on the cloud node that reads the manifests:", "  selvedge nodes"})
final class NodesCommand implements Callable<Integer> {
    /** The expiry year that marks a certificate as never expiring (RFC 5280, section 4.1.2.5). */
    private static final int NO_EXPIRY_YEAR = 9999;

    private static final int SHORT_KEY_LENGTH = 8;

    @Mixin private CloudNodeOptions node = new CloudNodeOptions();
    @Mixin private OutputOption output = new OutputOption();
    @Mixin private WatchOption watch = new WatchOption();
    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException {
        return watch.run(spec, output, this::print);
    }

    private ExitCode print(PrintWriter out) throws IOException {
        var nodes =
                NodeInventory.read(
                                node.enrollment(),
                                node.runningAuthority().storedRecords(),
                                Instant.now())
                        .nodes();
        output.print(
                out,
                () -> table(nodes).toString(),
                () -> Map.of("nodes", nodes.stream().map(NodesCommand::fields).toList()));
        return ExitCode.DONE;
    }

    private static TextTable table(List<NodeInventoryEntry> nodes) {
        var table =
                new TextTable(
                        "NODE",
                        "STATE",
                        "ROLES",
                        "SITE",
                        "FABRIC",
                        "CERTIFICATE",
                        "RECORD KEY",
                        "IKE KEY");
        table.optional("IKE KEY", "FABRIC", "SITE");
        for (var node : nodes) {
            table.row(
                    node.name(),
                    node.stage().toString(),
                    node.roles().stream().map(Role::toString).collect(Collectors.joining(",")),
                    node.site(),
                    Objects.toString(node.fabricAddress(), ""),
                    node.certificateUntil() == null && node.recordKey() != null
                            ? "not stored here"
                            : formatExpiry(node.certificateUntil()),
                    abbreviate(Objects.toString(node.recordKey(), "")),
                    abbreviate(Objects.toString(node.ikeFingerprint(), "")));
        }
        return table;
    }

    private static String formatExpiry(@Nullable Instant until) {
        if (until == null) {
            return "";
        }
        return until.atOffset(ZoneOffset.UTC).getYear() >= NO_EXPIRY_YEAR
                ? "no expiry"
                : "until " + JsonFieldReader.time(until);
    }

    private static String abbreviate(String hex) {
        return hex.substring(0, Math.min(SHORT_KEY_LENGTH, hex.length()));
    }

    private static Map<String, @Nullable Object> fields(NodeInventoryEntry node) {
        var fields = new LinkedHashMap<String, @Nullable Object>();
        fields.put("name", node.name());
        fields.put("state", node.stage().toString());
        fields.put("roles", node.roles().stream().map(Role::toString).toList());
        fields.put("site", node.site());
        fields.put("fabricAddress", text(node.fabricAddress()));
        fields.put("certificateUntil", text(node.certificateUntil()));
        fields.put("recordKey", text(node.recordKey()));
        fields.put("ikeKeySha256", node.ikeFingerprint());
        return fields;
    }

    private static @Nullable String text(@Nullable Object value) {
        return value == null ? null : value.toString();
    }
}
