// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.JsonFieldReader;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Renders the topology as an SVG image. Connectors are in the center, and the other nodes form a
 * ring around them, grouped by site.
 */
final class TopologySvgRenderer {
    private static final double MARGIN = 150;
    private static final double MIN_RADIUS = 190;

    /** The arc length that each node needs on the ring, in SVG units. */
    private static final double NODE_SPACING = 46;

    private static final Map<String, String> STROKES =
            new TreeMap<>(
                    Map.of(
                            "established",
                            "stroke='#2e7d32'",
                            "relayed",
                            "stroke='#ef8f00' stroke-dasharray='7 4'"));
    private static final String DEFAULT_STROKE = "stroke='#c62828' stroke-dasharray='2 4'";

    private record NodePosition(String site, double x, double y, boolean inner) {}

    private TopologySvgRenderer() {}

    static String render(JsonFieldReader topology) {
        var inner = new LinkedHashMap<String, String>();
        var outer = new LinkedHashMap<String, String>();
        for (var site : topology.objects("sites")) {
            for (var node : site.objects("nodes")) {
                (node.texts("roles").contains("connector") ? inner : outer)
                        .put(node.text("name"), site.text("name"));
            }
        }
        double radius = Math.max(MIN_RADIUS, outer.size() * NODE_SPACING / Math.TAU);
        var dots = new LinkedHashMap<String, NodePosition>();
        place(inner, inner.size() == 1 ? 0 : radius / 4, true, dots);
        place(outer, radius, false, dots);
        double half = radius + MARGIN;
        var svg =
                new StringBuilder(
                        format(
                                "<svg xmlns='http://www.w3.org/2000/svg' viewBox='%1$.0f %1$.0f %2$.0f %2$.0f' font-family='sans-serif' font-size='14'>%n<rect x='%1$.0f' y='%1$.0f' width='%2$.0f' height='%2$.0f' fill='white'/>%n",
                                -half, 2 * half));
        var states = new TreeSet<String>();
        for (var link : topology.objects("links")) {
            var from = dots.get(link.text("low"));
            var to = dots.get(link.text("high"));
            if (from != null && to != null) {
                states.add(link.text("state"));
                svg.append(curve(link, from, to));
            }
        }
        dots.forEach((name, dot) -> svg.append(dot(name, dot)));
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
                escaped(
                        "%s, %s: %s"
                                .formatted(
                                        link.text("low"), link.text("high"), link.text("state"))));
    }

    private static String dot(String name, NodePosition dot) {
        boolean left = dot.x() < -1;
        return format(
                "<circle cx='%1$.0f' cy='%2$.0f' r='%3$d' fill='%4$s'/><text x='%5$.0f' y='%2$.0f' text-anchor='%6$s'>%7$s<tspan x='%5$.0f' dy='15' font-size='11' fill='#666'>%8$s</tspan></text>%n",
                dot.x(),
                dot.y(),
                dot.inner() ? 13 : 9,
                dot.inner() ? "#0d47a1" : "#546e7a",
                dot.x() + (left ? -20 : 20),
                left ? "end" : "start",
                escaped(name),
                escaped(dot.site()));
    }

    private static String stroke(String state) {
        return STROKES.getOrDefault(state, DEFAULT_STROKE);
    }

    private static String escaped(String text) {
        return text.replace("&", "&amp;").replace("<", "&lt;");
    }

    @SuppressWarnings("AnnotateFormatMethod") // the @FormatMethod annotation is not on the class
    // path
    private static String format(String pattern, Object... values) {
        return String.format(Locale.ROOT, pattern, values);
    }
}
