# Thin names for commands; each first makes sure of the virtual environment.
.PHONY: up down status env shell test thorough chaos check browser mutants bench posix reference format venv
PYTHON := .venv/bin/python
SHELL := /bin/bash
# The tests start our programs thousands of times, and each start would compile them.
unexport PYTHONDONTWRITEBYTECODE
# The first build what all others need, or end processes by the dozen. The others wait more than they work, so four
# workers share two cores; the long ones come first.
FIRST := tests/lab tests/csi
TOGETHER := tests/e2e tests/engine tests/integration tests/standins tests/package
LIFE_CYCLE := tests/e2e/test_life.py tests/e2e/test_guard.py

up: venv
	@$(PYTHON) -m lab up

down: venv
	@$(PYTHON) -m lab down

status: venv
	@$(PYTHON) -m lab status

# For `eval "$(make -s env)"`: prints exports and nothing else.
env: venv
	@$(PYTHON) -m lab env

shell: venv
	@$(PYTHON) -m lab shell

check: venv
	.venv/bin/ruff check .
	.venv/bin/ruff format --check .
	.venv/bin/mypy
	.venv/bin/lint-imports
	$(PYTHON) -m pytest -m 'not lab and not browser' -n auto --dist worksteal --durations=15

# Pulumi, kubectl and the API servers collect garbage less often: processors are scarcer than memory.
test thorough: export GOGC := 300

test: check
	$(PYTHON) -m pytest -m 'lab and not thorough' $(FIRST)
	$(PYTHON) -m pytest -m 'lab and not thorough' -n 4 --dist loadfile --no-loadscope-reorder --durations=25 $(TOGETHER)

# Hours: what `make test` takes a slice of, whole, and what shows the same once more.
thorough: venv
	THOROUGH=1 $(PYTHON) -m pytest -n auto tests/sidecar/planner/test_states.py tests/stack/config/test_config.py
	SIMULATION_HISTORIES=5000 $(PYTHON) -m pytest -n auto tests/simulation/test_histories.py
	$(PYTHON) -m pytest -m thorough -n 2 --dist loadfile $(filter-out tests/e2e,$(TOGETHER))
	LAB_HISTORIES=10 $(PYTHON) -m pytest -m lab tests/e2e
	LAB_STORAGE_CLASS=local-path $(PYTHON) -m pytest $(LIFE_CYCLE)
	LAB_STORAGE_CLASS=standard-rwo $(PYTHON) -m pytest $(LIFE_CYCLE)
	STORM_ROUNDS=all STORM_LANES=3 $(PYTHON) -m pytest -m lab -n 3 tests/engine/test_storm.py

# Faults at random on the lab, beside writers whose acknowledged operations must survive: docs/chaos.md.
MINUTES ?= 10
SEED ?=
chaos: up
	@PYTHONPATH=sidecar $(PYTHON) -m chaos --minutes '$(MINUTES)' --seed '$(SEED)' --faults '$(FAULTS)' $(if $(UPDATES),--updates)

# The page of `kubectl gluster page` in Debian's package chromium, or in what CHROMIUM names.
browser: venv
	$(PYTHON) -m pytest -m browser tests/sidecar

# Each mistake of tests/MISTAKES.md put into the code: its test must fail.
mutants: venv
	@$(PYTHON) -m tests.mutations

# Figures that need no lab; nothing is judged.
bench: venv
	@PYTHONPATH=sidecar $(PYTHON) -m bench

# pjdfstest and fsx in a pod, for each profile, on a lab of its own: docs/clients.md.
posix: venv
	$(PYTHON) -m pytest -s tests/e2e/test_posix.py

# Pages of docs/reference and the alert rules, from the code; a test compares them.
reference: venv
	@PYTHONPATH=sidecar $(PYTHON) -m reference

format: venv
	.venv/bin/ruff check --fix .
	.venv/bin/ruff format .

venv:
	@lab/bootstrap >&2
