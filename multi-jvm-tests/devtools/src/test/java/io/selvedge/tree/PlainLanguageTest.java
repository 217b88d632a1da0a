// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.tree;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Rejects the retired words of {@code plain-language.conf} in all files of the repository, and
 * Javadoc that opens with a question word. CONTRIBUTING.md describes the writing style.
 */
class PlainLanguageTest {
  private static final Config RULES =
      ConfigFactory.parseResources(PlainLanguageTest.class, "plain-language.conf");
  private static final Map<String, Object> RETIRED = RULES.getObject("retired").unwrapped();
  private static final Pattern RETIRED_WORD =
      Pattern.compile(String.join("|", RETIRED.keySet()), Pattern.CASE_INSENSITIVE);

  /** The result for each word seen so far. Most words occur many times. */
  private static final Map<String, Boolean> IS_RETIRED = new HashMap<>();

  /** Matches a word of a sentence or of an identifier in camel case or snake case. */
  private static final Pattern WORD =
      Pattern.compile("(?i:in ?vain|for ?good|of ?late)\\b|[A-Z]?[a-z]+|[A-Z]+(?![a-z])");

  private static final Pattern QUESTION_OPENING =
      Pattern.compile("/\\*\\*[\\s*]*(What|Who|Whom|Whose|How|Where|Why|Which|When)\\b.*");

  /** The text of each checked file, by its path from the root of the checkout. */
  private static final Map<String, String> FILES = new LinkedHashMap<>();

  @BeforeAll
  static void readFiles() throws IOException {
    var ignored = Pattern.compile(String.join("|", RULES.getStringList("ignored-paths")));
    for (var file : SourceTree.files()) {
      var path = SourceTree.ROOT.relativize(file).toString();
      var text = Files.readString(file, ISO_8859_1);
      if (!ignored.matcher(path).matches() && text.indexOf(0) < 0) {
        FILES.put(path, text);
      }
    }
    assertThat(FILES).containsKeys("README.md", "selvedge").hasSizeGreaterThan(1000);
  }

  @Test
  void noFileUsesARetiredWord() {
    var findings = new ArrayList<String>();
    FILES.forEach((path, text) -> findings.addAll(retiredWords(path, text)));
    assertThat(findings).isEmpty();
  }

  @Test
  void noJavadocOpensWithAQuestionWord() {
    var findings = new ArrayList<String>();
    FILES.forEach((path, text) ->
        QUESTION_OPENING
            .matcher(text)
            .results()
            .forEach(found -> findings.add(path + ": " + found.group())));
    assertThat(findings).as("start with a verb or with the kind of thing").isEmpty();
  }

  @Test
  void everyAllowedUseStillOccurs() {
    for (var allowed : RULES.getConfigList("allowed")) {
      var text = Pattern.compile(allowed.getString("text"));
      assertThat(
              FILES.keySet().stream()
                  .filter(path -> path.matches(allowed.getString("path")))
                  .anyMatch(path -> text.matcher(FILES.get(path)).find()))
          .as("%s occurs; otherwise remove it from the allowed uses", text)
          .isTrue();
    }
  }

  @Test
  void findsRetiredWordsInIdentifiersButNotInsideOtherWords() {
    // The samples are misspelled here, so that this file passes its own check.
    var text = "int JOIN_PATIENZE;\n// standard indoor\nboolean isFenzed, hasPatienze;";
    assertThat(retiredWords("A.java", text.replace('z', 'c').replace('Z', 'C')))
        .containsExactly(
            "A.java:1: replace 'PATIENZE' with timeout".replace('Z', 'C'),
            "A.java:3: replace 'Patienze' with timeout".replace('z', 'c'));
  }

  private static List<String> retiredWords(String path, String text) {
    var checked = text;
    for (var allowed : RULES.getConfigList("allowed")) {
      if (path.matches(allowed.getString("path"))) {
        checked = checked.replaceAll(allowed.getString("text"), " ");
      }
    }
    var findings = new ArrayList<String>();
    for (var words = WORD.matcher(checked); words.find(); ) {
      var word = words.group();
      if (IS_RETIRED.computeIfAbsent(word, each -> RETIRED_WORD.matcher(each).matches())) {
        long line = checked.substring(0, words.end()).lines().count();
        findings.add("%s:%d: replace '%s' with %s".formatted(path, line, word, advice(word)));
      }
    }
    return findings;
  }

  private static Object advice(String word) {
    return RETIRED.entrySet().stream()
        .filter(rule -> word.matches("(?i)" + rule.getKey()))
        .findFirst()
        .orElseThrow()
        .getValue();
  }
}
