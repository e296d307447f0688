"""The distribution, as pip builds and installs it."""
