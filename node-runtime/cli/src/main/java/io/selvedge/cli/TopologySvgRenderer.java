// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.JsonFieldReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Renders the topology as an SVG image. Connectors are in the center, and the other nodes form a
 * ring around them, grouped by site. The causes of outages are listed below the ring.
 */
final class TopologySvgRenderer {
    private static final double MARGIN = 150;
    private static final double MIN_RADIUS = 190;

    /** The arc length that each node needs on the ring, in SVG units. */
    private static final double NODE_SPACING = 46;

    private static final int MAX_CAPTIONS = 12;
    private static final int CAPTION_LINE_HEIGHT = 16;

    /** Matches one line of a caption, which fits into the narrowest image. */
    private static final Pattern CAPTION_LINE = Pattern.compile("\\S.{0,94}(?=\\s|$)|\\S{95}");

    private record NodePosition(String site, double x, double y, boolean inner) {}

    private TopologySvgRenderer() {}

    static String render(JsonFieldReader topology) {
        var inner = new LinkedHashMap<String, String>();
        var outer = new LinkedHashMap<String, String>();
        var health = new HashMap<String, JsonFieldReader>();
        var captions = new ArrayList<String>();
        for (var site : topology.objects("sites")) {
            for (var node : site.objects("nodes")) {
                (node.texts("roles").contains("connector") ? inner : outer)
                        .put(node.text("name"), site.text("name"));
                var recorded = PointInTimeQueryCommand.recordedHealth(node);
                health.put(node.text("name"), recorded);
                if (!recorded.text("cause").isEmpty()) {
                    captions.add(
                            node.text("name") + ": " + PointInTimeQueryCommand.describe(recorded));
                }
            }
        }
        topology.objects("links").stream()
                .filter(link -> !link.text("cause").isEmpty())
                .forEach(link -> captions.add(title(link)));
        var lines = lines(captions);
        double radius = Math.max(MIN_RADIUS, outer.size() * NODE_SPACING / Math.TAU);
        var dots = new LinkedHashMap<String, NodePosition>();
        place(inner, inner.size() == 1 ? 0 : radius / 4, true, dots);
        place(outer, radius, false, dots);
        double half = radius + MARGIN;
        var svg =
                new StringBuilder(
                        format(
                                "<svg xmlns='http://www.w3.org/2000/svg' viewBox='%1$.0f %1$.0f %2$.0f %3$.0f' font-family='sans-serif' font-size='14'>%n<rect x='%1$.0f' y='%1$.0f' width='%2$.0f' height='%3$.0f' fill='white'/>%n",
                                -half, 2 * half, 2 * half + lines.size() * CAPTION_LINE_HEIGHT));
        var states = new TreeSet<String>();
        for (var link : topology.objects("links")) {
            var from = dots.get(link.text("low"));
            var to = dots.get(link.text("high"));
            if (from != null && to != null) {
                states.add(link.text("state"));
                svg.append(curve(link, from, to));
            }
        }
        dots.forEach((name, dot) ->
                svg.append(dot(name, dot, Objects.requireNonNull(health.get(name)))));
        for (int i = 0; i < lines.size(); i++) {
            var line = lines.get(i);
            svg.append(
                    format(
                            "<text x='%.0f' y='%.0f' font-size='11'>%s</text>%n",
                            (line.startsWith(" ") ? 28 : 14) - half,
                            half + i * CAPTION_LINE_HEIGHT,
                            escaped(line.strip())));
        }
        double y = -half;
        for (var state : states) {
            y += 22;
            svg.append(
                    format(
                            "<path d='M%.0f %.0f h36' stroke-width='2' %s/><text x='%.0f' y='%.0f'>%s</text>%n",
                            14 - half, y, stroke(state), 58 - half, y + 5, escaped(state)));
        }
        return svg + "</svg>\n";
    }

    /** Wraps the first captions. A continuation line starts with a space. */
    private static List<String> lines(List<String> captions) {
        var lines = new ArrayList<String>();
        for (var caption : captions.subList(0, Math.min(captions.size(), MAX_CAPTIONS))) {
            CAPTION_LINE
                    .matcher(caption)
                    .results()
                    .forEach(line -> lines.add((line.start() == 0 ? "" : " ") + line.group()));
        }
        if (captions.size() > MAX_CAPTIONS) {
            lines.add("and %d more".formatted(captions.size() - MAX_CAPTIONS));
        }
        return lines;
    }

    private static String title(JsonFieldReader link) {
        return "%s, %s: %s"
                .formatted(
                        link.text("low"),
                        link.text("high"),
                        PointInTimeQueryCommand.describe(link));
    }

    private static void place(
            Map<String, String> sites,
            double radius,
            boolean inner,
            Map<String, NodePosition> dots) {
        int index = 0;
        for (var node : sites.entrySet()) {
            double angle = Math.TAU * (index++ + 0.5) / sites.size();
            dots.put(
                    node.getKey(),
                    new NodePosition(
                            node.getValue(),
                            radius * Math.sin(angle),
                            -radius * Math.cos(angle),
                            inner));
        }
    }

    /**
     * Returns the SVG path of a link. Links between two nodes on the ring are curved, so that they
     * do not cross a connector.
     */
    private static String curve(JsonFieldReader link, NodePosition from, NodePosition to) {
        double bend = from.inner() || to.inner() ? 0 : 0.15;
        return format(
                "<path d='M%.0f %.0f Q%.0f %.0f %.0f %.0f' fill='none' stroke-width='2' %s><title>%s</title></path>%n",
                from.x(),
                from.y(),
                (from.x() + to.x()) / 2 + bend * (to.y() - from.y()),
                (from.y() + to.y()) / 2 - bend * (to.x() - from.x()),
                to.x(),
                to.y(),
                stroke(link.text("state")),
                escaped(title(link)));
    }

    private static String dot(String name, NodePosition dot, JsonFieldReader health) {
        boolean left = dot.x() < -1;
        boolean unhealthy = !health.text("cause").isEmpty();
        var normal = dot.inner() ? "#0d47a1" : "#546e7a";
        return format(
                "<circle cx='%1$.0f' cy='%2$.0f' r='%3$d' fill='%4$s'/><text x='%5$.0f' y='%2$.0f' text-anchor='%6$s'>%7$s<tspan x='%5$.0f' dy='15' font-size='11' fill='#666'>%8$s</tspan></text>%n",
                dot.x(),
                dot.y(),
                dot.inner() ? 13 : 9,
                unhealthy ? color(health.text("state")) : normal,
                dot.x() + (left ? -20 : 20),
                left ? "end" : "start",
                escaped(unhealthy ? name + " (" + health.text("state") + ")" : name),
                escaped(dot.site()));
    }

    /** Returns the color for the state of a link or the health of a node. */
    static String color(String state) {
        return switch (state) {
            case "established", "healthy" -> "#2e7d32";
            case "relayed", "degraded" -> "#ef8f00";
            case "unknown" -> "#7b1fa2";
            default -> "#c62828";
        };
    }

    private static String stroke(String state) {
        var dashes =
                switch (state) {
                    case "established" -> "none";
                    case "relayed" -> "7 4";
                    case "down", "degraded" -> "12 3 2 3";
                    default -> "2 4";
                };
        return "stroke='%s' stroke-dasharray='%s'".formatted(color(state), dashes);
    }

    private static String escaped(String text) {
        return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
    }

    @SuppressWarnings("AnnotateFormatMethod") // the @FormatMethod annotation is not on the class
    // path
    private static String format(String pattern, Object... values) {
        return String.format(Locale.ROOT, pattern, values);
    }
}
