// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import io.selvedge.json.Json;
import io.selvedge.model.TextFormatting;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Stack;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/**
 * A picocli mixin for {@code -o jsonpath=TEMPLATE}, with the syntax of kubectl except for slices,
 * unions and the filters that compare sizes. A missing field prints nothing.
 */
public final class JsonPathOption {
  private static final String TOKEN = "\\{\\s*((?:\"(?:\\\\.|[^\"\\\\])*\"|[^}])*?)\\s*}|[^{]+|\\{";

  private static final String STEP =
      "\\.(?<deep>\\.)?(?<field>(?:\\\\.|[-\\w/*])*)|\\[(?:(?<index>-?\\d{1,9}|\\*)|'(?<key>[^']*)'"
          + "|\\?\\(@(?<tested>[^=!<>)]*?)(?:\\s*(?<operator>[=!]=)\\s*[\"']?(?<value>.*?)[\"']?)?\\))]";

  @Option(names = "--template", hidden = true, description = "Template for -o jsonpath.")
  private @Nullable String template;

  /** Splits the argument {@code jsonpath=TEMPLATE} into the format and its template. */
  public static final class ArgumentSplitter implements IParameterPreprocessor {
    @Override
    @SuppressWarnings("JdkObsolete") // picocli's interface
    public boolean preprocess(
        Stack<String> words, CommandSpec command, ArgSpec option, Map<String, Object> info) {
      if (!words.isEmpty() && words.peek().startsWith("jsonpath=")) {
        command.findOption("--template").setValue(words.pop().split("=", 2)[1]);
        words.push("jsonpath");
      }
      return false;
    }
  }

  /** Returns the text that the template produces for a document. */
  public String format(Object document) {
    return format(Objects.toString(template, ""), document);
  }

  static String format(String template, Object document) {
    if (template.isEmpty()) {
      throw invalid(template);
    }
    return compile(Pattern.compile(TOKEN).matcher(template), false)
        .apply(Objects.requireNonNull(Json.toTree(document)));
  }

  /** Compiles the tokens up to the end of the template or of the current range. */
  private static Function<Object, String> compile(Matcher token, boolean isInRange) {
    var parts = new ArrayList<Function<Object, String>>();
    while (token.find() && !(isInRange && "end".equals(token.group(1)))) {
      var text = token.group();
      var action = token.group(1);
      if (action == null && !text.equals("{")) {
        parts.add(_ -> text);
      } else if (action == null) {
        throw invalid(text);
      } else if (action.matches("\"(\\\\[nrt\"\\\\]|[^\\\\])*\"")) {
        parts.add(_ -> action.substring(1, action.length() - 1).translateEscapes());
      } else if (action.startsWith("range ")) {
        var items = path(action.substring("range".length()).strip());
        var body = compile(token, true);
        parts.add(value -> items.apply(value).map(body).collect(Collectors.joining()));
      } else {
        var values = path(action);
        parts.add(value ->
            values.apply(value).map(JsonPathOption::text).collect(Collectors.joining(" ")));
      }
    }
    return value -> TextFormatting.join("", parts, part -> part.apply(value));
  }

  private static Function<Object, Stream<Object>> path(String text) {
    Function<Object, Stream<Object>> path = Stream::of;
    var step = Pattern.compile(STEP).matcher(text);
    for (int at = text.matches("[$@].*") ? 1 : 0; at < text.length(); at = step.end()) {
      if (!step.region(at, text.length()).lookingAt()) {
        throw invalid(text.substring(at));
      }
      var next = step(step.toMatchResult());
      path = path.andThen(values -> values.flatMap(next));
    }
    return path;
  }

  private static Function<Object, Stream<Object>> step(MatchResult step) {
    var tested = step.group("tested");
    if (tested != null) {
      var values = path(tested);
      var operator = step.group("operator");
      return list ->
          children(list)
              .filter(item ->
                  values
                      .apply(item)
                      .anyMatch(value ->
                          operator == null
                              || text(value).equals(step.group("value")) == operator.equals("==")));
    }
    var name =
        Stream.of("field", "index", "key")
            .map(step::group)
            .filter(Objects::nonNull)
            .findFirst()
            .orElseThrow()
            .replace("\\", "");
    return root ->
        (step.group("deep") == null ? Stream.of(root) : descendants(root))
            .flatMap(value ->
                switch (value) {
                  case Object _ when name.isEmpty() -> Stream.of(value);
                  case Object _ when name.equals("*") -> children(value);
                  case Map<?, ?> fields -> Stream.ofNullable(fields.get(name));
                  case List<?> items when step.group("index") != null -> {
                    int index = Integer.parseInt(name) + (name.startsWith("-") ? items.size() : 0);
                    yield Stream.ofNullable(
                        index >= 0 && index < items.size() ? items.get(index) : null);
                  }
                  default -> Stream.empty();
                });
  }

  private static Stream<Object> children(Object value) {
    var all =
        value instanceof Map<?, ?> fields
            ? fields.values()
            : value instanceof List<?> items ? items : List.of();
    return all.stream().flatMap(Stream::ofNullable);
  }

  private static Stream<Object> descendants(Object value) {
    return Stream.concat(Stream.of(value), children(value).flatMap(JsonPathOption::descendants));
  }

  private static String text(Object value) {
    return value instanceof String text ? text : Json.write(value);
  }

  private static CommandException invalid(String part) {
    return CommandException.usage(
        "the JSONPath template is invalid at '%s'; an example is -o jsonpath='{.items[*].name}'"
            .formatted(part));
  }
}
