# workflows/lock.yml updates requirements-dev.lock. RELEASING.md lists what is updated by hand.
version: 2
updates:
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
  - package-ecosystem: docker
    directory: /release/base-image
    schedule:
      interval: monthly
    ignore:
      - dependency-name: "*"
        update-types: ["version-update:semver-major"]
  - package-ecosystem: pip
    directories: [/, /sidecar]
    schedule:
      interval: monthly
    # Users' programs share these ranges, so a range changes only if it excludes a new release.
    versioning-strategy: increase-if-necessary
    groups:
      python:
        patterns: ["*"]
