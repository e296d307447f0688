name: storage
description: The storage, as Pulumi's Kubernetes Operator runs it. ../stack.yaml has the settings
runtime: {name: python, options: {virtualenv: .venv}}
main: storage.py
