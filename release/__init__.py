"""`python -m release`: builds, publishes and signs the tagged commit (RELEASING.md).

- __main__: the command line, and the order of the steps
- image: builds and pushes the image with buildah
- signing: signs the image and the files with cosign
- programs: runs those programs
"""
