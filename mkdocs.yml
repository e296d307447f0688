# `make site` builds the site, and `make serve` shows it. Pages are named from the top of the repository.
site_name: gluster-stack
site_description: ReadWriteMany storage for Kubernetes, on GlusterFS
site_dir: build/site
use_directory_urls: false
strict: true
hooks: [reference/site/hooks.py]
watch: [README.md]
extra_css: [docs/site.css]

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  font: false  # the default fonts come from Google
  features: [navigation.tabs, navigation.footer, content.code.copy, search.highlight]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: material/brightness-7, name: Switch to dark mode}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: material/brightness-4, name: Switch to light mode}

markdown_extensions:
  - pymdownx.superfences
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}  # GitHub's anchors

# The page of alerts lists the runbooks, and CONTRIBUTING.md leads to the developers' pages.
not_in_nav: |
  /docs/runbooks/
  /chaos/
  /design/
  /lab/
  /sidecar/
  /tests/

nav:
  - Start:
      - Overview: README.md
      - docs/README.md
      - docs/tutorial-lab.md
      - docs/tutorial-cluster.md
      - docs/comparison.md
      - docs/copies.md
      - docs/guarantees.md
      - docs/limits.md
      - docs/performance.md
      - docs/architecture.md
  - Install:
      - docs/kubernetes.md
      - docs/google.md
      - docs/requirements.md
      - docs/how-to/check.md
      - docs/how-to/verify-release.md
      - docs/how-to/gitops.md
      - docs/how-to/new-project.md
      - examples/README.md
      - docs/how-to/uninstall.md
  - Use:
      - docs/how-to/mount-in-pods.md
      - docs/claims.md
      - docs/access-modes.md
      - docs/sharing.md
      - docs/clients.md
      - docs/how-to/import.md
      - docs/how-to/share.md
      - docs/how-to/teams.md
      - docs/how-to/claim-folder.md
      - docs/how-to/mount-outside.md
  - Operate:
      - docs/status.md
      - docs/how-to/grow-or-shrink.md
      - docs/backup.md
      - docs/changes.md
      - docs/how-to/append-only-backups.md
      - docs/monitoring.md
      - docs/security.md
      - docs/how-to/change-settings.md
      - docs/how-to/upgrade.md
      - docs/how-to/third-copy.md
      - docs/how-to/snapshots.md
      - docs/how-to/move-cluster.md
      - docs/deletion.md
  - Repair:
      - docs/how-to/pod-cannot-mount.md
      - docs/how-to/restore-file.md
      - Alerts and runbooks: docs/reference/alerts.md
      - docs/failures.md
      - docs/how-to/up-waits.md
      - docs/how-to/pulumi-killed.md
      - docs/how-to/replace-disk.md
      - docs/how-to/recover.md
  - Reference:
      - docs/reference/settings.md
      - docs/reference/commands.md
      - docs/reference/metrics.md
      - docs/reference/objects.md
      - docs/reference/ports.md
      - docs/api.md
      - CHANGELOG.md
  - Contribute:
      - CONTRIBUTING.md
      - RELEASING.md
      - SECURITY.md
