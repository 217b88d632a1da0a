// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.intent.Declaration.OfFabric;
import io.selvedge.intent.Declaration.OfNode;
import io.selvedge.intent.Declared;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.directory.FolderChange;
import io.selvedge.intent.directory.FolderIntent;
import io.selvedge.intent.manifest.EffectiveIntent;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;

/**
 * What is wrong with manifests.
 *
 * @param errors by file and line
 * @param good what holds when there are none
 * @param notes what somebody may not have meant
 */
public record Validation(List<String> errors, String good, List<String> notes) {
    /** Stands for any that the authority's machine will find: it resolves host names itself. */
    private static final IpAddress SOME = IpAddress.parse("203.0.113.1");

    public Validation {
        errors = List.copyOf(errors);
        notes = List.copyOf(notes);
    }

    /**
     * Manifests by themselves, wherever they are. Whether they fit together is judged where there
     * is a Fabric among them.
     */
    public static Validation alone(Path path) throws IOException {

        var files = GivenManifests.alone(path);
        if (!(new FolderIntent(path).declared(files) instanceof Declared.Whole whole)) {
            throw new IllegalStateException("what was read is there");
        }
        var nodes =
                whole.declarations().stream()
                        .filter(OfNode.class::isInstance)
                        .map(node -> ((OfNode) node).node())
                        .toList();
        var notes = UnlabelledNodes.said(List.of(), nodes);
        boolean fabric = whole.declarations().stream().anyMatch(OfFabric.class::isInstance);
        if (!fabric) {
            return new Validation(
                    says(whole.rejections().stream().map(each -> each.error()).toList()),
                    "%s is valid on its own; use --config to check it against the other manifests"
                            .formatted(GivenManifests.name(path)),
                    notes);
        }
        var name = String.valueOf(path.getFileName());
        var reading = EffectiveIntent.assembleWithoutFallback(name, whole, _ -> List.of(SOME));
        return new Validation(
                says(reading.errors()),
                GivenManifests.name(path) + " is a fabric, and good",
                notes);
    }

    /** A change, as the authority would take it. */
    public static Validation of(ProposedChange draft) {
        return new Validation(says(draft.errors()), "the authority would take it", draft.notes());
    }

    /** What an authority reads now. */
    public static Validation of(ManifestLocation place) {
        var draft = ProposedChange.of(place, FolderChange.NONE);
        return new Validation(
                says(draft.now().errors()),
                "all of %s counts".formatted(place.folders().intent()),
                List.of());
    }

    private static List<String> says(Collection<ManifestError> errors) {
        return errors.stream().sorted().map(ManifestError::toString).toList();
    }
}
