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
 * The result of validating manifests.
 * @param errors the errors, sorted by file and line
 * @param good the message to show if there are no errors
 * @param notes warnings about content that is valid but may be unintended
 */
public record Validation(List<String> errors, String good, List<String> notes) {
    /**
     * A placeholder address for all host names, because only the authority's host resolves them.
     */
    private static final IpAddress SOME = IpAddress.parse("203.0.113.1");

    public Validation {
        errors = List.copyOf(errors);
        notes = List.copyOf(notes);
    }

    /**
     * Validates manifests on their own, without an authority. Consistency between objects is checked only if the manifests include a Fabric.
     */
    public static Validation alone(Path path) throws IOException {

        var files = GivenManifests.alone(path);
        if (!(new FolderIntent(path).declared(files) instanceof Declared.Whole whole)) {
            throw new IllegalStateException("manifests that were already read cannot be unreadable");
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
                GivenManifests.name(path) + " is a valid fabric configuration",
                notes);
    }

    /**
     * Validates a proposed change in the same way as the authority would.
     */
    public static Validation of(ProposedChange draft) {
        return new Validation(says(draft.errors()), "the change is valid; the authority would accept it", draft.notes());
    }

    /**
     * Validates the manifests that the authority currently reads.
     */
    public static Validation of(ManifestLocation place) {
        var draft = ProposedChange.of(place, FolderChange.NONE);
        return new Validation(
                says(draft.now().errors()),
                "all manifests in %s are valid".formatted(place.folders().intent()),
                List.of());
    }

    private static List<String> says(Collection<ManifestError> errors) {
        return errors.stream().sorted().map(ManifestError::toString).toList();
    }
}
