// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.tree.ClassNode;

/**
 * Optimizes Selvedge's own jars for startup. It does the linking that every JVM would otherwise repeat at each start, and removes unused protobuf methods and metadata that only compilers read. {@code StagedJarsIT} verifies that the optimized classes behave like the compiled ones.
 */
void main(String[] jars) throws IOException {
    var classes = new LinkedHashMap<Path, ClassNode>();
    var opened = new ArrayList<FileSystem>();
    for (var jar : jars[0].split(File.pathSeparator)) {
        opened.add(FileSystems.newFileSystem(Path.of(jar)));
        try (var all = Files.walk(opened.getLast().getPath("/"))) {
            for (var file : all.toList()) {
                if (file.toString().matches(".*(/package-info\\.class|\\.proto)")) {
                    Files.delete(file);
                } else if (file.toString().endsWith(".class")) {
                    classes.put(file, new ClassNode());
                    new ClassReader(Files.readAllBytes(file)).accept(classes.get(file), 0);
                }
            }
        }
    }
    var unused = UsedMessages.trim(classes.values());
    for (var each : classes.entrySet()) {
        if (unused.contains(each.getValue())) {
            Files.delete(each.getKey());
        } else {
            Files.write(each.getKey(), lean(each.getValue()));
        }
    }
    for (var jar : opened) {
        jar.close();
    }
}

static byte[] lean(ClassNode type) {
    new LinkedCalls(type).link();
    type.innerClasses.removeIf(
            inner -> !inner.name.equals(type.name) && !inner.name.startsWith(type.name + "$"));
    type.fields.forEach(field -> field.visibleTypeAnnotations = null);
    for (var method : type.methods) {
        method.visibleTypeAnnotations = null;
        method.visibleLocalVariableAnnotations = null;
    }
    if (type.recordComponents != null) {
        type.recordComponents.forEach(component -> component.visibleTypeAnnotations = null);
    }
    var writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    type.accept(writer);
    return writer.toByteArray();
}
