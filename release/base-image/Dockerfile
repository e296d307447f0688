# What a release takes for the base image of sidecar/Dockerfile. Nothing builds this file: Dependabot updates it.
FROM docker.io/library/debian:13-slim@sha256:a72b4433de1cf7d6bae0c4cee74d0547f58601a643b3375f070c51600d63b6b2
