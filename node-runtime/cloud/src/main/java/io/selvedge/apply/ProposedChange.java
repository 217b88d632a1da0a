// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.dryrun.Forecast;
import io.selvedge.dryrun.WhatIf;
import io.selvedge.intent.IntentResult;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.directory.FolderChange;
import io.selvedge.intent.directory.FolderSnapshot;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.NodeIntent;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A manifest change that has not been written yet. It is validated against the existing manifests in the same way as the authority would validate it.
 * @param before the current manifest files
 * @param now the intent that results from the current manifests
 * @param then the intent that would result from the change
 */
public record ProposedChange(
        ManifestLocation place,
        FolderSnapshot before,
        FolderChange change,
        IntentResult now,
        IntentResult then) {
    /**
     * The maximum number of errors to print. The first errors usually explain the rest.
     */
    private static final int ERRORS_MAX = 20;

    /**
     * Proposes to add or to remove manifests. Exactly one of {@code put} and {@code remove} must be non-null.
     * @param put a file or directory to add, or {@code -} for standard input; objects that another file already declares are replaced in that file
     * @param remove the name of a file to delete, or one object as {@code KIND/NAME}
     */
    public static ProposedChange of(
            ManifestLocation place, @Nullable Path put, @Nullable String remove)
            throws IOException {
        var before = place.manifests().snapshot();
        if (put != null && remove == null) {
            return of(place, before, Replacement.of(GivenManifests.of(put, before), before));
        }
        if (put == null && remove != null) {
            return of(place, before, Removal.of(remove, before));
        }
        throw new CommandException(ExitCode.USAGE, "specify either manifests to apply or something to delete, but not both");
    }

    /**
     * Proposes to delete the objects that the given manifests list, from whichever files declare them.
     */
    public static ProposedChange without(ManifestLocation place, Path manifests)
            throws IOException {
        var named = GivenManifests.alone(manifests);
        var before = place.manifests().snapshot();
        return of(place, before, Removal.ofAll(named, before));
    }

    public static ProposedChange of(ManifestLocation place, FolderChange change) {
        return of(place, place.manifests().snapshot(), change);
    }

    private static ProposedChange of(
            ManifestLocation place, FolderSnapshot before, FolderChange change) {
        var standing = place.standing();
        var manifests = place.manifests();
        return new ProposedChange(
                place,
                before,
                change,
                standing.look(manifests.name(), manifests.declared(before)),
                standing.look(manifests.name(), manifests.declared(change.over(before))));
    }

    /**
     * Returns whether a node with this name exists before or after the change.
     */
    public boolean knows(String node) {
        return Stream.of(now, then)
                .map(ProposedChange::intent)
                .anyMatch(intent -> intent != null && intent.nodes().containsKey(node));
    }

    /**
     * Returns one line per file that lists the objects that the change creates, replaces or deletes.
     */
    public List<String> edits() {
        var manifests = place.manifests();
        return EditedObjects.said(
                manifests.declared(before), manifests.declared(change.over(before)));
    }

    /**
     * Returns warnings about parts of the change that are valid but may be unintended.
     */
    public List<String> notes() {
        return UnlabelledNodes.said(nodes(now), nodes(then));
    }

    private static Collection<NodeIntent> nodes(IntentResult reading) {
        var intent = intent(reading);
        return intent == null ? List.of() : intent.nodes().values();
    }

    /**
     * Returns the errors that the change is responsible for: all errors in the files that it touches, and new errors in other files.
     */
    public List<ManifestError> errors() {
        return then.errors().stream()
                .filter(error -> change.touches(error.file()) || !now.errors().contains(error))
                .toList();
    }

    /**
     * Returns the intent that would result from the change.
     * @throws CommandException if the change is rejected
     */
    public IntentResult.Loaded wanted() throws IOException {
        var errors = errors();
        if (!errors.isEmpty()) {
            boolean byOthers = errors.stream().noneMatch(error -> change.touches(error.file()));
            throw new CommandException(
                    ExitCode.REFUSED,
                    "the change was rejected and not applied%s:%s"
                            .formatted(
                                    byOthers ? ", because it would make other files invalid" : "",
                                    lines(errors)));
        }
        return switch (then) {
            case IntentResult.Unreadable(var reason) ->
                    throw new CommandException(
                            ExitCode.REFUSED,
                            "the change was rejected, because the authority would" + " ignore the resulting manifests: " + reason);
            case IntentResult.Refused(var before) ->
                    throw new CommandException(
                            ExitCode.REFUSED,
                            "the change cannot take effect until these existing" + " errors are fixed:" + lines(before));
            case IntentResult.Loaded loaded -> loaded;
        };
    }

    private static String lines(List<ManifestError> errors) {
        var lines =
                errors.stream()
                        .limit(ERRORS_MAX)
                        .map(error -> "\n  " + error)
                        .collect(Collectors.joining());
        return errors.size() <= ERRORS_MAX
                ? lines
                : lines + "\n  and %d more".formatted(errors.size() - ERRORS_MAX);
    }

    /**
     * Computes the effect of the change on the fabric with a dry run.
     * @throws CommandException if the change is rejected
     */
    public Forecast forecast() throws IOException {
        var wanted = wanted().intent();
        var registered = place.registered();
        var ground = place.ground(registered);
        if (!wanted.fabric().cluster().equals(ground.cluster())) {
            throw new CommandException(
                    ExitCode.REFUSED,
                    ("the change would rename the Fabric to %s, but this authority" + " belongs to fabric %s; restore the original name")
                            .formatted(wanted.fabric().cluster(), ground.cluster()));
        }
        var before = intent(now);
        return WhatIf.of(
                ground,
                before == null ? null : registered.without(before),
                registered.without(wanted),
                place.node()::defaults);
    }

    private static @Nullable Intent intent(IntentResult reading) {
        return reading instanceof IntentResult.Loaded(var intent, _, _) ? intent : null;
    }

    /**
     * Returns whether a problem that the authority reports refers to a file that this change wrote.
     */
    boolean isBlamed(String problem) {
        return change.put().keySet().stream().anyMatch(file -> problem.startsWith(file + ":"));
    }

    void make() throws IOException {
        change.make(place.folders().intent());
    }

    void undo() throws IOException {
        if (before instanceof FolderSnapshot.Whole whole) {
            change.undoing(whole).make(place.folders().intent());
        }
    }
}
