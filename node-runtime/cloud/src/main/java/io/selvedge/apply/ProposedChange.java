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
 * A change of manifests, held against all that stands as the authority would hold it, before
 * anything is written.
 *
 * @param before the manifests as they are
 * @param now what counts of these
 * @param then what would count
 */
public record ProposedChange(
        ManifestLocation place,
        FolderSnapshot before,
        FolderChange change,
        IntentResult now,
        IntentResult then) {
    /** So many errors are told: the first explain the others more often than not. */
    private static final int ERRORS_MAX = 20;

    /**
     * What somebody wants: one of the two.
     *
     * @param put a file that is to come, a folder of such, or {@code -}; objects that another file
     *     has already are replaced there
     * @param remove a file that is to go, or one object by {@code KIND/NAME}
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
        throw new CommandException(ExitCode.USAGE, "name either what is to come or what is to go");
    }

    /** Without the objects that some manifests name, wherever they stand. */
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

    /** Whether there is a node of this name, before or after. */
    public boolean knows(String node) {
        return Stream.of(now, then)
                .map(ProposedChange::intent)
                .anyMatch(intent -> intent != null && intent.nodes().containsKey(node));
    }

    /** Which objects come, change and go, by the files in which they are. */
    public List<String> edits() {
        var manifests = place.manifests();
        return EditedObjects.said(
                manifests.declared(before), manifests.declared(change.over(before)));
    }

    /** What somebody may not have meant, though nothing is wrong with it. */
    public List<String> notes() {
        return UnlabelledNodes.said(nodes(now), nodes(then));
    }

    private static Collection<NodeIntent> nodes(IntentResult reading) {
        var intent = intent(reading);
        return intent == null ? List.of() : intent.nodes().values();
    }

    /** What the change brings: all that is wrong in its files, and elsewhere what was not. */
    public List<ManifestError> errors() {
        return then.errors().stream()
                .filter(error -> change.touches(error.file()) || !now.errors().contains(error))
                .toList();
    }

    /** What would be wanted; a {@link CommandException} when the change is refused. */
    public IntentResult.Loaded wanted() throws IOException {
        var errors = errors();
        if (!errors.isEmpty()) {
            boolean byOthers = errors.stream().noneMatch(error -> change.touches(error.file()));
            throw new CommandException(
                    ExitCode.REFUSED,
                    "refused, and nothing was changed%s:%s"
                            .formatted(
                                    byOthers ? ", as other files would then be wrong" : "",
                                    lines(errors)));
        }
        return switch (then) {
            case IntentResult.Unreadable(var reason) ->
                    throw new CommandException(
                            ExitCode.REFUSED,
                            "refused, as all that is wanted would stay: " + reason);
            case IntentResult.Refused(var before) ->
                    throw new CommandException(
                            ExitCode.REFUSED,
                            "nothing counts before these are mended, too:" + lines(before));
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

    /** What the change would do; a {@link CommandException} when it is refused. */
    public Forecast forecast() throws IOException {
        var wanted = wanted().intent();
        var registered = place.registered();
        var ground = place.ground(registered);
        if (!wanted.fabric().cluster().equals(ground.cluster())) {
            throw new CommandException(
                    ExitCode.REFUSED,
                    "the Fabric would be named %s, but this authority publishes for %s: name it so again"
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

    /** Whether a sentence of the authority is about a file that came. */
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
