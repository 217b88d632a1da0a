version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    groups:
      libraries:
        update-types: [minor, patch]
        # ConsoleStaticAssets must change together with these two.
        exclude-patterns: ["org.webjars.npm:preact", "org.mvnpm:htm"]
    # The Akka libraries are built for Scala 2.13. pom.xml explains the other limits.
    ignore:
      # Update Akka by hand, when a later release has become open source.
      - dependency-name: "com.typesafe.akka:*"
      - dependency-name: "com.lightbend.akka*:*"
      - dependency-name: "com.typesafe.slick:*"
      - dependency-name: "org.scala-lang:*"
        update-types: ["version-update:semver-major"]
      - dependency-name: "io.fabric8:*"
        update-types: ["version-update:semver-major"]
      - dependency-name: "com.github.victools:*"
        update-types: ["version-update:semver-major"]
      - dependency-name: "com.networknt:*"
        update-types: ["version-update:semver-major"]
      - dependency-name: "net.jqwik:*"
        versions: ["[1.10,)"]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ["*"]

  # The CNI plugins of the images.
  - package-ecosystem: gomod
    directory: /deploy/images/cni
    schedule:
      interval: weekly
    allow:
      - dependency-type: all # The module has only indirect requirements.
    groups:
      cni-plugins:
        patterns: ["*"]

  # The tools that build the documentation site.
  - package-ecosystem: pip
    directory: /docs
    schedule:
      interval: monthly
    groups:
      documentation:
        patterns: ["*"]
