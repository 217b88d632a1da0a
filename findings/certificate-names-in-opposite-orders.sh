#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# Bouncy Castle 1.84: Bouncy Castle and the JDK encode the same distinguished name string in opposite orders.
#
# The JDK follows RFC 4514, in which the string starts with the last component. Bouncy Castle preserves the
# written order. If one library creates the issuer and the other creates the subject from the same string, the
# JDK rejects the chain. Bouncy Castle accepts it, because it ignores the order when comparing.
#
# > the text                 CN=root,O=plant
# > Bouncy Castle's, to JDK  O=plant,CN=root
# > equal to Bouncy Castle   true
# > equal to the JDK         false
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
"${self%/*}/../mvnw" -q -Dmaven.repo.local="$folder" \
  org.apache.maven.plugins:maven-dependency-plugin:3.9.0:get \
  -Dartifact=org.bouncycastle:bcprov-jdk18on:1.84

cat >Names.java <<'END'
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x500.X500Name;

class Names {
    public static void main(String[] arguments) throws Exception {
        var text = "CN=root,O=plant";
        var castle = new X500Name(text);
        var jdk = new X500Principal(text);
        var castleToJdk = new X500Principal(castle.getEncoded());
        var jdkToCastle = X500Name.getInstance(jdk.getEncoded());
        System.out.println("the text                 " + text);
        System.out.println("Bouncy Castle's, to JDK  " + castleToJdk.getName());
        System.out.println("equal to Bouncy Castle   " + castle.equals(jdkToCastle));
        System.out.println("equal to the JDK         " + jdk.equals(castleToJdk));
    }
}
END
java -cp "$(find . -name 'bcprov*.jar')" Names.java | diff <(sed -n 's/^# > //p' "$self") -
