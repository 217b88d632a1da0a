// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.ObjectStatus;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.TextTable;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code selvedge get}, which lists the objects in the authority's manifests. */
@Command(
        name = "get",
        description = {
            "List the objects in the manifests, with their source file and" + " validation status.",
            "The status is accepted, partly-accepted (a part of the object is ignored),"
                    + " last-good (the object is invalid and its last"
                    + " valid version stays in effect) or rejected."
        },
        footer = {"  selvedge get", "  selvedge get node edge1 -o yaml"})
final class GetCommand implements Callable<Integer> {
    private enum Format {
        text,
        json,
        yaml
    }

    @Spec private CommandSpec spec = CommandSpec.create();
    @Mixin private ManifestSourceOptions manifests = new ManifestSourceOptions();

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "KIND",
            description =
                    "Kind of object to list: node, community, fabric, service,"
                            + " endpointslice, cluster, networkpolicy,"
                            + " clusternetworkpolicy, namespace or pod.")
    private @Nullable String kind;

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "NAME",
            description = "Show only the object with this name.")
    private @Nullable String name;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            description =
                    "Output format: text, json, or yaml to print the manifests in"
                            + " effect (default: ${DEFAULT-VALUE}).")
    private Format format = Format.text;

    @Override
    public Integer call() {
        var all = new ArrayList<>(ObjectStatus.of(manifests.location()));
        var requestedKind = kind;
        if (requestedKind != null) {
            all.removeIf(object -> !object.matches(requestedKind, name));
            if (all.isEmpty()) {
                throw new CommandException(
                        ExitCode.NOT_FOUND,
                        ("no %s%s found in the manifests; to list all objects, run:"
                                        + " selvedge get")
                                .formatted(requestedKind, name == null ? "" : " named " + name));
            }
        }
        var out = spec.commandLine().getOut();
        out.print(
                switch (format) {
                    case text -> table(all);
                    case json -> OutputOption.json(Map.of("objects", document(all)));
                    case yaml -> ObjectStatus.manifests(all);
                });
        out.flush();
        return ExitCode.DONE.code();
    }

    private static String table(List<ObjectStatus> objects) {
        var table = new TextTable("KIND", "NAME", "SOURCE", "STATUS");
        for (var object : objects) {
            var source = object.line() == 0 ? object.file() : object.file() + ":" + object.line();
            table.row(object.kind(), object.name(), source, object.acceptance().toString());
        }
        return table.toString();
    }

    private static List<Map<String, @Nullable Object>> document(List<ObjectStatus> objects) {
        var document = new ArrayList<Map<String, @Nullable Object>>();
        for (var object : objects) {
            var fields = new LinkedHashMap<String, @Nullable Object>();
            fields.put("kind", object.kind());
            fields.put("name", object.name());
            fields.put("file", object.file());
            fields.put("line", object.line() == 0 ? null : object.line());
            fields.put("status", object.acceptance().toString());
            fields.put("manifest", object.manifest());
            document.add(fields);
        }
        return document;
    }
}
