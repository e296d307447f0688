"""One module or package for each command of `kubectl gluster`, and their helpers.

A command's `register` adds its flags, and `execute` returns its exit code. `cli.arguments` lists them.
"""
