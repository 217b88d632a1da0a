#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# snakeyaml-engine 3.0.1: The file mode 0644 in a Kubernetes manifest is parsed as a string or as the decimal
# number 644.
#
# Kubernetes reads YAML 1.1, in which 0644 is octal for 420. YAML 1.2 has no such syntax, and the default JSON
# schema of snakeyaml-engine does not recognize "~" either. The older snakeyaml library parses both as
# Kubernetes does.
#
# >                          0644           ~
# > snakeyaml 2.5            Integer 420    null
# > engine, JSON schema      String 0644    String ~
# > engine, core schema      Integer 644    null
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
for artifact in org.yaml:snakeyaml:2.5 org.snakeyaml:snakeyaml-engine:3.0.1; do
  "${self%/*}/../mvnw" -q -Dmaven.repo.local="$folder" \
    org.apache.maven.plugins:maven-dependency-plugin:3.9.0:get -Dartifact=$artifact
done

cat >Mode.java <<'END'
import java.util.function.Function;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.schema.CoreSchema;
import org.yaml.snakeyaml.Yaml;

class Mode {
    public static void main(String[] arguments) {
        var json = LoadSettings.builder().build();
        var core = LoadSettings.builder().setSchema(new CoreSchema()).build();
        System.out.println("                         0644           ~");
        tell("snakeyaml 2.5", new Yaml()::load);
        tell("engine, JSON schema", new Load(json)::loadFromString);
        tell("engine, core schema", new Load(core)::loadFromString);
    }

    static void tell(String reader, Function<String, Object> read) {
        System.out.printf("%-25s%-15s%s%n", reader, typed(read.apply("0644")), typed(read.apply("~")));
    }

    static String typed(Object value) {
        return value == null ? "null" : value.getClass().getSimpleName() + " " + value;
    }
}
END
java -cp "$(find . -name 'snakeyaml*.jar' | paste -sd:)" Mode.java |
  diff <(sed -n 's/^# > //p' "$self") -
