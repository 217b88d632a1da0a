// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.directory;

import io.selvedge.intent.Declaration;
import io.selvedge.intent.Declared;
import io.selvedge.intent.Declared.Rejection;
import io.selvedge.intent.IntentResult;
import io.selvedge.intent.SourceLocation;
import io.selvedge.intent.manifest.EffectiveIntent;
import io.selvedge.intent.manifest.HostResolver;
import io.selvedge.intent.manifest.ManifestReader;
import io.selvedge.intent.manifest.YamlField;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Path;
import java.util.ArrayList;

/**
 * The intent that a folder of manifests states, read as a whole: {@code *.yaml}, {@code *.yml} and
 * {@code *.json} in it, not below it. What editors drop there is passed over.
 */
public record FolderIntent(Path folder) {
    public static boolean isManifest(String fileName) {
        return !fileName.startsWith(".")
                && (fileName.endsWith(".yaml")
                        || fileName.endsWith(".yml")
                        || fileName.endsWith(".json"));
    }

    /** What its files declare, each object by itself. */
    public Declared declared() {
        return declared(snapshot());
    }

    /** Its manifests as they are now. */
    public FolderSnapshot snapshot() {
        return FolderSnapshot.of(folder, FolderIntent::isManifest);
    }

    /** What it would declare if these were its files. */
    public Declared declared(FolderSnapshot files) {
        return switch (files) {
            case FolderSnapshot.Unreadable(var reason) -> new Declared.Unreadable(reason);
            case FolderSnapshot.Whole whole
                    when whole.files().isEmpty() && whole.tooLong().isEmpty() ->
                    new Declared.Unreadable(folder + " has no manifests (*.yaml, *.yml, *.json)");
            case FolderSnapshot.Whole whole -> declared(whole);
        };
    }

    /** The intent when all of it is good, else every error. */
    public IntentResult read(HostResolver resolver) {
        return switch (declared()) {
            case Declared.Unreadable(var reason) -> new IntentResult.Unreadable(reason);
            case Declared.Whole whole ->
                    EffectiveIntent.assembleWithoutFallback(name(), whole, resolver).orNothing();
        };
    }

    public IntentResult read() {
        return read(HostResolver.ofThisMachine());
    }

    /** How errors name the folder when no single place is to blame. */
    public String name() {
        return String.valueOf(folder.getFileName());
    }

    private static Declared declared(FolderSnapshot.Whole whole) {
        var declarations = new ArrayList<Declaration>();
        var rejections = new ArrayList<Rejection>();
        for (String file : whole.tooLong()) {
            rejections.add(new Rejection("", YamlField.tooLong(file).error()));
        }
        for (String file : whole.files().keySet()) {
            try {
                var read = ManifestReader.read(file, whole.text(file));
                declarations.addAll(read.declarations());
                rejections.addAll(read.rejections());
            } catch (CharacterCodingException notText) {
                var error =
                        new SourceLocation(file, 1, 1, "")
                                .error("is not UTF-8 text", "save it as UTF-8");
                rejections.add(new Rejection("", error));
            }
        }
        return new Declared.Whole(declarations, rejections);
    }
}
