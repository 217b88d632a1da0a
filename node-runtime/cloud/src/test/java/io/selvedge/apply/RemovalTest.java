// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.intent.directory.FolderSnapshot;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Checks that deleting an object leaves the rest of its manifest file unchanged.
 */
class RemovalTest {
    private static final String LINES =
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
    void anObjectGoesWithItsDocumentAlone() {
        int second = LINES.indexOf("---\n");
        int third = LINES.indexOf("--- #");
        assertThat(left("community/a", LINES)).isEqualTo(LINES.substring(second));
        assertThat(left("Communities/b", LINES))
                .isEqualTo(LINES.substring(0, second) + LINES.substring(third));
        assertThat(left("community/c", LINES)).isEqualTo(LINES.substring(0, third));
    }

    @Test
    void ofTwoOfOneNameOneGoes() {
        int second = LINES.indexOf("---\n");
        var twice = LINES.substring(0, second) + "---\n" + LINES;
        assertThat(left("community/a", twice)).isEqualTo("---\n" + LINES);
    }

    @Test
    void theLastObjectTakesItsFileAlong() {
        var text = LINES.substring(0, LINES.indexOf("---\n"));
        assertThat(Removal.of("community/a", folder(text)).removed()).containsExactly("a.yaml");
        assertThat(Removal.of("elsewhere/a.yaml", folder(text)).removed())
                .containsExactly("a.yaml");
    }

    @Test
    void whatCannotBeCutOutIsLeftToPeople() {
        var list =
                """
                apiVersion: v1
                kind: List
                items: [
                  { apiVersion: v1, kind: Node, metadata: { name: a } },
                  { apiVersion: v1, kind: Node, metadata: { name: b } } ]
                """;
        assertThatThrownBy(() -> Removal.of("node/b", folder(list)))
                .hasMessage(
                        "Node b shares its document with others: take it out of a.yaml, line 5, and apply"
                                + " that");
        assertThatThrownBy(() -> Removal.of("node/c", folder(list)))
                .hasMessageContaining("no file declares the Node c");
        assertThatThrownBy(() -> Removal.of("b.yaml", folder(list)))
                .hasMessageContaining("reads no file b.yaml, but a.yaml");
    }

    @Test
    void theObjectsOfAFileGoWhereverTheyStand() {
        int second = LINES.indexOf("---\n");

        assertThat(
                        Removal.ofAll(folder(LINES.substring(second)), folder(LINES))
                                .put()
                                .get("a.yaml"))
                .asString(UTF_8)
                .isEqualTo(LINES.substring(0, second));
        assertThat(Removal.ofAll(folder(LINES), folder(LINES)).removed()).containsExactly("a.yaml");
        assertThatThrownBy(() -> Removal.ofAll(folder(LINES), folder(LINES.substring(second))))
                .hasMessageContaining("no file declares the Community a");
        assertThatThrownBy(() -> Removal.ofAll(folder(LINES + "---\n{"), folder(LINES)))
                .hasMessageContaining("nothing was deleted: a.yaml:");
    }

    @Test
    void nothingGoesByANameThatMayMeanAnother() {
        assertThatThrownBy(() ->
                        Removal.ofAll(
                                folder(LINES.replace("fabedge.io", "example.org")), folder(LINES)))
                .hasMessageContainingAll("nothing was deleted", "apiVersion");
        assertThatThrownBy(() -> Removal.ofAll(folder(LINES), folder(LINES + "---\n" + LINES)))
                .hasMessageContaining("Community a is declared once more");
    }

    @Test
    void anObjectThatIsRefusedGoesAsWell() {
        var wrong = LINES.replace("{members: [beijing.x]}", "{members: 7}");

        assertThat(left("community/c", wrong))
                .isEqualTo(LINES.substring(0, LINES.indexOf("--- #")));
    }

    private static String left(String what, String text) {
        var put = Removal.of(what, folder(text)).put();
        return new String(Objects.requireNonNull(put.get("a.yaml")), UTF_8);
    }

    private static FolderSnapshot.Whole folder(String text) {
        var files = new TreeMap<String, byte[]>();
        files.put("a.yaml", text.getBytes(UTF_8));
        return new FolderSnapshot.Whole(files, new TreeSet<>());
    }
}
