# Development tasks. Run `make` to list the targets. Each target installs its own dependencies.

# The options are not in .SHELLFLAGS, because macOS's make 3.81 ignores it.
SHELL := /bin/bash -euo pipefail
.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory

BIN := .venv/bin
PROJECTS := $(patsubst %/pyproject.toml,%,$(wildcard packages/*/pyproject.toml apps/*/pyproject.toml))
# The apps, in their order on the site's front page. tools/visualization.py builds the visualization.
APPS := apps/todo apps/booking $(filter-out apps/todo apps/booking apps/visualization,$(filter apps/%,$(PROJECTS)))
PAGES := $(APPS) $(patsubst %/pyproject.toml,%,$(wildcard examples/*/pyproject.toml)) tests/browser/shell/counter tests/chaos/app
CHECKED := $(wildcard packages apps examples tools benchmarks tests/typing)
PORT ?=
CPUS := $(shell getconf _NPROCESSORS_ONLN)
# The slower tests mostly wait for processes or the network, so run two workers per CPU.
WORKERS ?= $(shell echo $$((2 * $(CPUS))))
# The directories with browser tests. Listing them speeds up test collection.
IN_BROWSERS := tests/browser tests/deploy
# These tests are async, so they cannot share a process with those in which Playwright runs an event loop.
ON_HOSTS := tests/headless/hosts
# Chromium lowers the priority of hidden pages, so tests that ran alongside would starve them.
# A starved benchmark makes so few writes that heartbeats distort their measured size.
ALONE := tests/browser/cluster/test_hidden_window.py tests/browser/bench/test_make_bench.py
# Tests that ran alongside would make the snapshots in these outlast the election timeout.
AT_THE_QUOTA := tests/headless/test_quota.py
# Even `make -n` executes a line that mentions $(MAKE), which would run the tests on that line.
SUBMAKE := $(MAKE)
# An event loop can swallow pytest-timeout's exception, in which case faulthandler kills the worker.
PYTEST := $(BIN)/pytest --dist worksteal --durations 10 \
    -o faulthandler_timeout=1250 -o faulthandler_exit_on_timeout=true
REPORT_TIME = trap 'echo "== make $@ took $$((SECONDS / 60)) min $$((SECONDS % 60)) s, without installation"' EXIT
QUICK_TESTS = echo "== Running the quick tests that need no browser"; \
    $(PYTEST) --ignore tests/browser -n $$(($(CPUS) + 1)) --maxprocesses 8
TESTS ?= -m "not browser and not nightly"
RUN_SEED := $(or $(SEED),$(shell echo $$((RANDOM * 32768 + RANDOM))))
SEEDS ?= 100000
PLANS ?= 1000
# Not ?=, because WSL sets NAME in the environment.
NAME := browser
BENCH ?=
STEPS ?= 400
PROFILE ?=

# Keep bytecode in build/ instead of next to the sources. Write it even on machines that
# disable it, because otherwise every test process would recompile everything.
export PYTHONPYCACHEPREFIX := $(CURDIR)/build/pycache
unexport PYTHONDONTWRITEBYTECODE
export PIP_DISABLE_PIP_VERSION_CHECK := 1
export PIP_NO_INPUT := 1

.PHONY: help
help:
	@echo "WRaft for Python: make TARGET, where TARGET is one of"
	@awk -F ':.*## ' '/^##@/ { print "\n" substr($$0, 5) } /^[a-z-]+:.*## / { printf "  %-18s%s\n", $$1, $$2 }' $(MAKEFILE_LIST)

# ------------------------------------------------------------------------------------------- targets

# These sites are never deployed, so the releases that another checkout built there do not matter.
build_site = rm -f $(2)/*/releases.json && $(BIN)/wraft web build $(1) --out $(2)

##@ Try it

# Only from the command line, because some shells and conda export HOST for other purposes.
DEMO_HOST := $(if $(filter command line,$(origin HOST)),$(HOST))

.PHONY: demo
demo: site-tools ## build and serve the demo: Raft between three browser windows (PORT=8000, HOST=127.0.0.1)
	@echo "== Building the site into build/demo"
	@$(call build_site,$(APPS),build/demo) --demo --local
	@$(MAKE) visualization SITE=build/demo
	@exec $(BIN)/wraft web serve build/demo --keep build/kept $(PORT:%=--port %) $(DEMO_HOST:%=--host %)

.PHONY: visualization
visualization: site-tools ## add the visualization to a site that is already built (SITE=site)
	@$(BIN)/python -m tools.visualization $(or $(SITE),site)/visualization

.PHONY: lan
lan: site-tools ## serve the apps to other devices on the local network (ADDRESS=, PORT=8443, APPS=)
	@tools/prepare.sh caddy
	@$(call build_site,$(APPS),build/site)
	@exec $(BIN)/python -m tools.lan build/site build/lan $(ADDRESS:%=--address %) $(PORT:%=--port %)

.PHONY: docs
docs: python npm ## build the documentation into build/docs/index.html; SITE= also adds it to a built site
	@echo "== Building the documentation into build/docs"
	@rm -rf build/docs
	@$(BIN)/python -m sphinx --quiet --fail-on-warning --keep-going --nitpicky \
	    --jobs auto --conf-dir docs --doctree-dir build/doctrees . build/docs
	@$(BIN)/python -m tools.visualization build/docs/visualization
	@$(if $(SITE),rm -rf $(SITE)/docs && cp -R build/docs $(SITE)/docs)
	@echo "== Open build/docs/index.html"

##@ Check a change

.PHONY: fix
fix: python npm ## apply the automatic fixes of ruff and Biome, and format the code
	@$(BIN)/ruff check --fix-only
	@$(BIN)/ruff format
	@node_modules/.bin/biome check --write --error-on-warnings

.PHONY: verify
verify: python npm ## check style, types and import rules; changes nothing
	@echo "== Checking rules (ruff check)"
	@$(BIN)/ruff check
	@echo "== Checking format (ruff format --check)"
	@$(BIN)/ruff format --check
	@echo "== Checking the JavaScript's rules and format (biome check)"
	@node_modules/.bin/biome check --error-on-warnings
	@echo "== Checking the JavaScript's types (tsc)"
	@for config in tools/javascript/tsconfig.*.json; do node_modules/.bin/tsc --project $$config; done
	@echo "== Checking types (mypy --strict)"
	@$(BIN)/mypy --strict $(CHECKED)
	@echo "== Checking who imports whom"
	@$(BIN)/lint-imports tools/import_contracts.toml --cache-dir build/import-linter \
	    >build/imports.txt || { cat build/imports.txt; exit 1; }
	@$(BIN)/python -m tools.purity

.PHONY: quick
quick: verify ## run verify and the quick tests, without a browser
	@$(QUICK_TESTS)

.PHONY: test
test: python npm chromium ## run verify and the quick tests, including an aiortc cluster and three real windows
	@$(REPORT_TIME); \
	$(SUBMAKE) --jobs 2 test-windows verify compile-tests; \
	$(QUICK_TESTS)

# These two run alongside verify, which uses only one CPU.
.PHONY: test-windows compile-tests
test-windows: python npm chromium
	@echo "== Building todo, and testing three Chromium windows that lose their leader"
	@output=$$($(PYTEST) tests/browser/cluster/test_three_windows.py -m "not slow and not nightly") || \
	    { echo "$$output"; exit 1; }; echo "== Three windows:$$(tail -n 1 <<<"$$output" | tr -d =)"

# Otherwise every worker would compile them.
compile-tests: python
	@output=$$($(BIN)/pytest --ignore tests/browser --collect-only -qq) || { tail -n 40 <<<"$$output"; exit 1; }

.PHONY: test-integration
test-integration: python npm browser relays hosts servers ## run the slower tests: installation, process clusters, tutorials, deployment, multi-window scenarios
	@$(REPORT_TIME); failed=0; \
	echo "== Running the integration tests that need no browser"; \
	$(PYTEST) -m "slow and not nightly and not browser" -n $(WORKERS) || failed=1; \
	echo "== Running the integration tests in real browsers, three at a time"; \
	$(PYTEST) $(IN_BROWSERS) -m "slow and not nightly and browser" -n 3 || failed=1; \
	exit $$failed

##@ Test in depth

.PHONY: nightly
nightly: python npm browser relays hosts servers ## run the nightly tests and new random histories; SEED= repeats a run
	@$(REPORT_TIME); failed=0; \
	echo "== To repeat this run: make nightly SEED=$(RUN_SEED)"; \
	$(SUBMAKE) sim SEED=$(RUN_SEED) SEEDS=2000 || failed=1; \
	$(SUBMAKE) sim-product SEED=$(RUN_SEED) PLANS=200 || failed=1; \
	for profile in keepers stranded-keepers full-keepers keeper-changes context edits upgrades clean-upgrades; do \
	    $(SUBMAKE) sim SEED=$(RUN_SEED) SEEDS=200 PROFILE=$$profile || failed=1; \
	done; \
	echo "== Running the nightly tests that need no browser, and property tests with new examples"; \
	$(PYTEST) -m "(nightly or hypothesis) and not browser" -n $(WORKERS) --deselect $(AT_THE_QUOTA) \
	    --hypothesis-profile random --hypothesis-seed $(RUN_SEED) || failed=1; \
	$(PYTEST) $(AT_THE_QUOTA) -m nightly || failed=1; \
	echo "== Running the nightly tests in real browsers, three at a time"; \
	$(PYTEST) $(IN_BROWSERS) $(ALONE:%=--ignore %) -m "nightly and browser" -n 3 || failed=1; \
	$(PYTEST) $(ALONE) || failed=1; \
	$(PYTEST) $(ON_HOSTS) -m browser -n 3 || failed=1; \
	exit $$failed

.PHONY: test-browsers
test-browsers: python npm browser relays hosts ## run all browser tests in both Chromium and Firefox; takes an hour
	@$(PYTEST) $(IN_BROWSERS) $(ALONE:%=--ignore %) -m browser -n 3 --browser chromium --browser firefox
	@$(PYTEST) $(ALONE) --browser chromium --browser firefox
	@$(PYTEST) $(ON_HOSTS) -m browser -n 3 --browser chromium --browser firefox

.PHONY: test-containers
test-containers: python npm browser ## test the compose file, with backup and restore; needs Docker, and ports 80, 443 and 8765
	@$(PYTEST) tests/deploy/in_containers.py

.PHONY: test-dependencies
test-dependencies: python npm chromium ## run an aiortc cluster and the quick tier with the newest and the lowest dependencies
	@$(REPORT_TIME); $(BIN)/python -m tools.dependencies

.PHONY: flakes
flakes: python npm browser relays hosts servers ## find flaky tests by freezing processes and delaying sockets: TESTS=tests/unit/node, SEED=
	@$(BIN)/python -m tools.flakes $(RUN_SEED) $(TESTS) -n 3 --dist worksteal

.PHONY: coverage
coverage: python ## measure the test coverage of each folder of the core
	@echo "== Running the tests of the core"
	@$(BIN)/coverage run --source wraft.core -m pytest -q tests/unit/core tests/scenarios \
	    tests/unit/coordination/test_{quota,forced_cluster}.py tests/unit/node/client/test_custom_state.py \
	    tests/unit/web/builder/test_releases.py
	@for folder in packages/raft-core/src/wraft/core/{_[a-z]*/,}; do \
	    echo "== $$folder"; \
	    $(BIN)/coverage report --include "$$folder**" --skip-covered --fail-under 98; \
	done

.PHONY: mutants
mutants: python npm browser relays servers ## plant each known bug, and check that a test catches it; for releases
	@$(REPORT_TIME); $(PYTEST) tests/mutants -n 3 --verbose

.PHONY: sim
sim: python ## run a long simulation: SEEDS=100000 histories of STEPS=400 steps, PROFILE=, first SEED=
	@echo "== Simulating $(SEEDS) histories from seed $(RUN_SEED)"
	@$(BIN)/python -u -m wraft.testing campaign --first $(RUN_SEED) --seeds $(SEEDS) --steps $(STEPS) \
	    $(if $(PROFILE),--profile $(PROFILE))

.PHONY: sim-product
sim-product: python ## simulate people who use the pages: PLANS=1000, first SEED=
	@echo "== Simulating $(PLANS) plans from seed $(RUN_SEED)"
	@$(BIN)/python -m tests.product --first $(RUN_SEED) --seeds $(PLANS) --shrink

.PHONY: chaos chaos-servers chaos-windows
chaos: chaos-servers chaos-windows ## run chaos-servers and chaos-windows

chaos-servers: python ## inject faults into real servers under client load: MINUTES=5, SEED=
	@$(BIN)/python -m tests.chaos.servers $(if $(MINUTES),--minutes $(MINUTES)) $(if $(SEED),--seed $(SEED))

chaos-windows: python npm browser ## inject faults into browser windows: MINUTES=5, SEED=, BROWSERS=chromium, DURABILITY=disk, KILLS=
	@$(BIN)/python -m tests.chaos $(if $(MINUTES),--minutes $(MINUTES)) $(if $(SEED),--seed $(SEED)) \
	    $(if $(BROWSERS),--browsers $(BROWSERS)) $(if $(DURABILITY),--durability $(DURABILITY)) \
	    $(if $(KILLS),--kills $(KILLS)) $(if $(KILLS_OF_ALL),--kills-of-all $(KILLS_OF_ALL)) $(CHAOS)

.PHONY: spec
spec: ## check the TLA+ model of keepers: TLA2TOOLS=path/to/tla2tools.jar, MODELS=, WITHOUT=
	@test -f "$${TLA2TOOLS:-}" || { echo "Set TLA2TOOLS to the path of tla2tools.jar: see spec/README.md" >&2; exit 1; }
	@mkdir -p build/spec && cp spec/Keepers.tla build/spec
	@for model in $(or $(MODELS),$(basename $(notdir $(wildcard spec/*.cfg)))); do \
	    echo "== Checking spec/$$model.cfg"; \
	    sed 's/Without = {}/Without = {$(WITHOUT:%="%")}/' spec/$$model.cfg >build/spec/$$model.cfg; \
	    java -XX:+UseParallelGC -cp "$$TLA2TOOLS" tlc2.TLC -deadlock -metadir build/spec/$$model \
	        -config $$model.cfg build/spec/Keepers.tla; \
	done

.PHONY: links
links: python ## check the documentation's external links
	@$(BIN)/python -m tools.documentation.links

##@ Measure

.PHONY: bench
bench: python npm $(if $(filter servers features,$(NAME)),servers,$(if $(filter members state work,$(NAME)),,browser)) ## run a benchmark of benchmarks/README.md: NAME=browser, BENCH="--help"
	@$(BIN)/python -m benchmarks.$(NAME) $(BENCH)

##@ Maintain

EXPORT := $(BIN)/uv export --quiet --frozen --no-emit-workspace --no-annotate --no-header
LOCK_HEADER := echo "\# Generated by make lock, from the dependency groups in pyproject.toml."

.PHONY: lock
lock: python ## update the lock files for Python, npm and each page
	@echo "== Locking the Python packages"
	@$(BIN)/uv lock --quiet --upgrade
	@{ $(LOCK_HEADER); $(EXPORT) --all-packages; } >requirements/dev.txt
	@{ $(LOCK_HEADER); $(EXPORT) --only-group demo; } >requirements/demo.txt
	@{ $(LOCK_HEADER); $(EXPORT) --only-group server; } >requirements/server.txt
	@echo "== Locking the npm packages, at the versions in each package.json"
	@for lock in $$(git ls-files '*package-lock.json'); do \
	    (cd $$(dirname $$lock) && npm update --package-lock-only --omit-lockfile-registry-resolved); \
	done
	@echo "== Locking the packages of the pages, at the versions that the tests run"
	@$(MAKE) python npm
	@rm -f $(PAGES:%=%/wraft.lock) apps/visualization/wraft.lock
	@$(call build_site,$(PAGES),build/all-pages)
	@cp examples/chat/wraft.lock examples/pyscript/wraft.zip.lock
	@$(BIN)/python -m tools.visualization build/visualization

.PHONY: dist
dist: python npm ## build all packages into build/dist, and test them on each installed Python
	@$(BIN)/python -m tools.dist
	@echo "== Installing and using each package in environments of its own"
	@ALL_PYTHONS=1 $(PYTEST) tests/dist -n $(WORKERS)

.PHONY: release
release: python ## set the version, close the changelog's section, and tag: VERSION=1.2.3
	@$(BIN)/python -m tools.release $(VERSION)

.PHONY: clean
clean: ## remove build, node_modules and .venv
	@echo "== Removing build, node_modules and .venv"
	@rm -rf build node_modules .venv

# ----------------------------------------------------------------------------------------- installation
# Each step leaves a stamp file, and runs again only when its prerequisites change.

.PHONY: site-tools python npm chromium browser relays hosts servers
# Only what building and serving a site needs.
site-tools: .venv/made
	@tools/prepare.sh npm
	@$(MAKE) --silent --jobs 2 .venv/packages-installed node_modules/.demo-installed
python: .venv/packages-installed .venv/dev-installed ## install all packages and the development dependencies into .venv
npm: node_modules/.dev-installed
chromium: python
	@tools/prepare.sh chromium
browser: python
	@tools/prepare.sh browser
relays:
	@tools/prepare.sh relays
hosts:
	@tools/prepare.sh hosts
servers:
	@tools/prepare.sh servers

.PHONY: always
.venv/made: always
	@tools/prepare.sh venv

PIP_INSTALL := $(BIN)/pip install --quiet --no-compile --require-hashes --no-deps
LIST_INSTALLED := echo .venv/lib/*/site-packages/*.dist-info
RECORD_INSTALLED = $(LIST_INSTALLED) >.venv/installed.txt && touch $@

# If another tool, such as `uv sync`, has changed the packages, install the pinned versions again.
.venv/changed: .venv/made always
	@$(LIST_INSTALLED) | cmp -s - .venv/installed.txt || touch $@

.venv/demo-installed: requirements/demo.txt .venv/changed
	@echo "== Installing the locked Python packages that build and serve a site"
	@test -x $(BIN)/pip || $(BIN)/python -m ensurepip --default-pip >/dev/null
	@$(PIP_INSTALL) -r $<
	@$(RECORD_INSTALLED)

.venv/dev-installed: requirements/dev.txt .venv/demo-installed
	@echo "== Installing the locked Python packages for development"
	@$(PIP_INSTALL) -r $<
	@$(RECORD_INSTALLED)

.venv/packages-installed: .venv/demo-installed $(PROJECTS:%=%/pyproject.toml)
	@echo "== Installing our own packages: $(notdir $(PROJECTS))"
	@$(BIN)/uv pip install --python $(BIN)/python --quiet --no-deps --no-build-isolation $(PROJECTS:%=-e ./%)
	@$(RECORD_INSTALLED)

# `npm ci` empties node_modules first, so it also removes the other stamp.
node_modules/.demo-installed: package-lock.json package.json .npmrc
	@echo "== Installing the locked npm packages that pages use"
	@npm ci --no-progress --loglevel=error --omit=dev
	@touch $@

node_modules/.dev-installed: package-lock.json package.json .npmrc
	@tools/prepare.sh npm
	@echo "== Installing the locked npm packages"
	@npm ci --no-progress --loglevel=error
	@touch $@ node_modules/.demo-installed
