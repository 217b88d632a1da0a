// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.intent.directory.DirectorySnapshot;
import io.selvedge.intent.directory.ManifestChange;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that an applied object replaces the existing object of the same name in its original file.
 */
class ManifestObjectReplacerTest {
    private static final String ALL_YAML =
            """
            # Ours.
            %s---
            # Of another.
            %s--- # and the last
            %s\
            """
                    .formatted(community("a", "x"), community("b", "x"), community("c", "x"));

    @Test
    void replacesObjectInPlaceAndKeepsRestOfFile() {
        var change = apply("edited.yaml", "---\n" + community("b", "y"));
        assertThat(change.put()).containsOnlyKeys("all.yaml");
        assertThat(text(change, "all.yaml"))
                .isEqualTo(ALL_YAML.replace(community("b", "x"), community("b", "y")));
        assertThat(change.removed()).isEmpty();
    }

    @Test
    void replacesExistingObjectsAndKeepsNewOnesInGivenFile() {
        var change =
                apply(
                        "edited.yaml",
                        String.join(
                                "---\n",
                                community("a", "y, beijing.z"),
                                community("new", "y"),
                                community("c", "y")));
        assertThat(text(change, "all.yaml"))
                .startsWith("# Ours.\n" + community("a", "y, beijing.z"))
                .contains(community("b", "x"))
                .endsWith(community("c", "y"));
        assertThat(
                        ManifestText.of(
                                        new DirectorySnapshot.Complete(
                                                change.put(), new TreeSet<>()),
                                        "edited.yaml")
                                .read()
                                .declarations())
                .extracting(each -> each.title())
                .containsExactly("Community new");
    }

    @Test
    void replacesInvalidObjectInPlace() {
        var change =
                ManifestObjectReplacer.of(
                        ManifestChange.put("edited.yaml", community("b", "y").getBytes(UTF_8)),
                        snapshot(ALL_YAML.replace("name: b }\nspec", "name: b }\nspecs")));
        assertThat(text(change, "all.yaml")).contains(community("b", "y")).doesNotContain("specs");
    }

    @Test
    void replacesWholeFileWithSameName() {
        var text = community("b", "y");
        assertThat(text(apply("all.yaml", text), "all.yaml")).isEqualTo(text);
    }

    @Test
    void keepsSameNamedFileWhenObjectsBelongToOtherFiles() {
        var files = new TreeMap<>(Map.of("all.yaml", ALL_YAML.getBytes(UTF_8)));
        files.put("b.yaml", community("d", "x").getBytes(UTF_8));
        var change =
                ManifestObjectReplacer.of(
                        ManifestChange.put("b.yaml", community("b", "y").getBytes(UTF_8)),
                        new DirectorySnapshot.Complete(files, new TreeSet<>()));
        assertThat(change.put()).containsOnlyKeys("all.yaml");
        assertThat(change.removed()).isEmpty();
    }

    @Test
    void rejectsReplacingItemOfInlineList() {
        var list =
                """
                apiVersion: v1
                kind: List
                items: [
                  { apiVersion: v1, kind: Node, metadata: { name: a } },
                  { apiVersion: v1, kind: Node, metadata: { name: b } } ]
                """;
        var node = "{ apiVersion: v1, kind: Node, metadata: { name: b, uid: u } }\n";
        assertThatThrownBy(() ->
                        ManifestObjectReplacer.of(
                                ManifestChange.put("b.yaml", node.getBytes(UTF_8)), snapshot(list)))
                .hasMessageContaining("cannot replace Node b at all.yaml:5");
    }

    @Test
    void replacesAndRemovesListItemsIndividually() {
        var before = snapshot(list(community("a", "x"), community("b", "x"), community("c", "x")));
        var given = list(community("c", "x"), community("new", "y"), community("b", "y"));

        var change =
                ManifestObjectReplacer.of(
                        ManifestChange.put("more.yaml", given.getBytes(UTF_8)), before);

        assertThat(text(change, "all.yaml"))
                .isEqualTo(list(community("a", "x"), community("b", "y"), community("c", "x")));
        assertThat(text(change, "more.yaml")).isEqualTo(list(community("new", "y")));
        assertThat(text(ManifestRemovalPlanner.of("community/c", before), "all.yaml"))
                .isEqualTo(list(community("a", "x"), community("b", "x")));
    }

    @Test
    void removesListWithItsLastItem() {
        var list = list(community("a", "x"), community("b", "x"));
        var other = "---\n" + community("c", "x");

        assertThat(
                        text(
                                ManifestRemovalPlanner.ofAll(
                                        (DirectorySnapshot.Complete) snapshot(list),
                                        snapshot(list + other)),
                                "all.yaml"))
                .isEqualTo(other);
    }

    /** Formats the objects as a {@code List}, as kubectl prints it. */
    private static String list(String... objects) {
        return Stream.of(objects)
                .map(object -> "-" + object.indent(2).substring(1))
                .collect(
                        Collectors.joining(
                                "",
                                "apiVersion: v1\nitems:\n",
                                "kind: List\nmetadata:\n  resourceVersion: ''\n"));
    }

    private static ManifestChange apply(String file, String text) {
        return ManifestObjectReplacer.of(
                ManifestChange.put(file, text.getBytes(UTF_8)), snapshot(ALL_YAML));
    }

    private static String text(ManifestChange change, String file) {
        return new String(change.put().getOrDefault(file, new byte[0]), UTF_8);
    }

    private static DirectorySnapshot snapshot(String text) {
        return new DirectorySnapshot.Complete(
                new TreeMap<>(Map.of("all.yaml", text.getBytes(UTF_8))), new TreeSet<>());
    }

    private static String community(String name, String member) {
        return """
        apiVersion: fabedge.io/v1alpha1
        kind: Community
        metadata: { name: %s }
        spec: { members: [beijing.%s] }
        """
                .formatted(name, member);
    }
}
