// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.intent.directory.DirectorySnapshot;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Checks that deleting an object leaves the rest of its manifest file unchanged. */
class ManifestRemovalPlannerTest {
    private static final String COMMUNITIES =
            """
            # Ours.
            apiVersion: fabedge.io/v1alpha1
            kind: Community
            metadata: { name: a }   # the first
            spec: { members: [beijing.x] }
            ---
            # Of another.
            apiVersion: fabedge.io/v1alpha1
            kind: Community
            metadata:
              name: "b"
            spec: { members: [beijing.x] }
            --- # and the last
            {apiVersion: fabedge.io/v1alpha1, kind: Community,
             metadata: {name: c}, spec: {members: [beijing.x]}}
            """;

    @Test
    void removesOnlyTheDocumentOfTheObject() {
        int second = COMMUNITIES.indexOf("---\n");
        int third = COMMUNITIES.indexOf("--- #");
        assertThat(remainingText("community/a", COMMUNITIES))
                .isEqualTo(COMMUNITIES.substring(second));
        assertThat(remainingText("Communities/b", COMMUNITIES))
                .isEqualTo(COMMUNITIES.substring(0, second) + COMMUNITIES.substring(third));
        assertThat(remainingText("community/c", COMMUNITIES))
                .isEqualTo(COMMUNITIES.substring(0, third));
    }

    @Test
    void removesOnlyOneOfTwoObjectsWithSameName() {
        int second = COMMUNITIES.indexOf("---\n");
        var twice = COMMUNITIES.substring(0, second) + "---\n" + COMMUNITIES;
        assertThat(remainingText("community/a", twice)).isEqualTo("---\n" + COMMUNITIES);
    }

    @Test
    void deletesFileWithItsLastObject() {
        var text = COMMUNITIES.substring(0, COMMUNITIES.indexOf("---\n"));
        assertThat(ManifestRemovalPlanner.of("community/a", snapshot(text)).removed())
                .containsExactly("a.yaml");
        assertThat(ManifestRemovalPlanner.of("elsewhere/a.yaml", snapshot(text)).removed())
                .containsExactly("a.yaml");
    }

    @Test
    void rejectsObjectThatIsMissingOrInInlineList() {
        var list =
                """
                apiVersion: v1
                kind: List
                items: [
                  { apiVersion: v1, kind: Node, metadata: { name: a } },
                  { apiVersion: v1, kind: Node, metadata: { name: b } } ]
                """;
        assertThatThrownBy(() -> ManifestRemovalPlanner.of("node/b", snapshot(list)))
                .hasMessage(
                        "cannot delete Node b automatically, because it shares a YAML document with other"
                                + " objects; remove it from a.yaml at line 5 and apply that file");
        assertThatThrownBy(() -> ManifestRemovalPlanner.of("node/c", snapshot(list)))
                .hasMessageContaining("Node c not found in any manifest");
        assertThatThrownBy(() -> ManifestRemovalPlanner.of("b.yaml", snapshot(list)))
                .hasMessageContaining("b.yaml not found; the existing files are: a.yaml");
    }

    @Test
    void removesAllObjectsListedInGivenFile() {
        int second = COMMUNITIES.indexOf("---\n");

        assertThat(
                        ManifestRemovalPlanner.ofAll(
                                        snapshot(COMMUNITIES.substring(second)),
                                        snapshot(COMMUNITIES))
                                .put()
                                .get("a.yaml"))
                .asString(UTF_8)
                .isEqualTo(COMMUNITIES.substring(0, second));
        assertThat(
                        ManifestRemovalPlanner.ofAll(snapshot(COMMUNITIES), snapshot(COMMUNITIES))
                                .removed())
                .containsExactly("a.yaml");
        assertThatThrownBy(() ->
                        ManifestRemovalPlanner.ofAll(
                                snapshot(COMMUNITIES), snapshot(COMMUNITIES.substring(second))))
                .hasMessageContaining("Community a not found in any manifest");
        assertThatThrownBy(() ->
                        ManifestRemovalPlanner.ofAll(
                                snapshot(COMMUNITIES + "---\n{"), snapshot(COMMUNITIES)))
                .hasMessageContaining("nothing was deleted: a.yaml:");
    }

    @Test
    void rejectsRemovalByAmbiguousName() {
        assertThatThrownBy(() ->
                        ManifestRemovalPlanner.ofAll(
                                snapshot(COMMUNITIES.replace("fabedge.io", "example.org")),
                                snapshot(COMMUNITIES)))
                .hasMessageContainingAll("nothing was deleted", "apiVersion");
        assertThatThrownBy(() ->
                        ManifestRemovalPlanner.ofAll(
                                snapshot(COMMUNITIES),
                                snapshot(COMMUNITIES + "---\n" + COMMUNITIES)))
                .hasMessageContaining("Community a is declared a second time");
    }

    @Test
    void removesInvalidObject() {
        var wrong = COMMUNITIES.replace("{members: [beijing.x]}", "{members: 7}");

        assertThat(remainingText("community/c", wrong))
                .isEqualTo(COMMUNITIES.substring(0, COMMUNITIES.indexOf("--- #")));
    }

    private static String remainingText(String what, String text) {
        var put = ManifestRemovalPlanner.of(what, snapshot(text)).put();
        return new String(Objects.requireNonNull(put.get("a.yaml")), UTF_8);
    }

    private static DirectorySnapshot.Complete snapshot(String text) {
        var files = new TreeMap<String, byte[]>();
        files.put("a.yaml", text.getBytes(UTF_8));
        return new DirectorySnapshot.Complete(files, new TreeSet<>());
    }
}
