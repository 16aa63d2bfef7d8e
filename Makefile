# Every command sets up what it needs: a virtual environment with pinned, hash-checked dependencies.
# A later Python than that of .python-version works too, but without the extra `sm2`, and so without `make bundle`.
PYTHON ?= $(firstword $(shell command -v python$(file <.python-version) || command -v python3.15) python3)
VENV := .venv
BIN := $(VENV)/bin
INSTALL := $(PYTHON) requirements/install.py
SOURCES := comity docker/bundle requirements/install.py
# Containers often disable Python's bytecode cache. Then each of the many processes of a demo, a test or a
# benchmark compiles everything again, and takes twice as long to start.
unexport PYTHONDONTWRITEBYTECODE

.PHONY: setup web-tools web-check web-format vendor typescript auditor demo up picture test test-changed test-all costs coverage check docs bench soak mutate chaos model-checker model fuzz bundle image generate lock release clean

# $(call installed,NAMES) are the prerequisites that install requirements/NAME.txt. All locks pin the same versions, so
# they can be added to one environment in any order.
installed = $(1:%=$(VENV)/.installed-%)
# The demo and the practice network need more than their own lock only with --bridge, --connect and real lanes.
installed_for = $(call installed,demo $(patsubst --%,%,$(filter --bridge --connect,$(1))) $(if $(findstring lanes,$(1)),bridge connect))

# The whole development environment.
setup: $(call installed,dev)

# dev.txt includes the other three, so that a demo never installs anything underneath running tests.
$(call installed,dev): requirements/dev.txt pyproject.toml
	$(INSTALL) $(VENV) $< --checkout editable
	@touch $@ $(call installed,demo bridge connect)

$(call installed,demo): requirements/demo.txt pyproject.toml
	$(INSTALL) $(VENV) $< --checkout editable
	@touch $@

$(call installed,bridge connect docs fuzz): $(call installed,%): requirements/%.txt
	$(INSTALL) $(VENV) $<
	@touch $@

# The light install, for those who only verify: no gRPC, no FastAPI, no LevelDB. Usable without the rest.
auditor:
	$(INSTALL) .venv-auditor requirements/auditor.txt requirements/build.txt --checkout copy

# The pages' type checker, linter and formatter, and axe. Only checks and tests need Node.
web-tools: node_modules/.package-lock.json

node_modules/.package-lock.json: package-lock.json
	npm ci --silent

web-check: web-tools
	node_modules/.bin/biome ci --error-on-warnings
	node_modules/.bin/tsc
	node_modules/.bin/tsc --project tsconfig.strict.json
	node_modules/.bin/tsc --project api/client/typescript --noEmit
	node tests/browser/vendor.mjs --check
	node tests/browser/compatibility.mjs

web-format: web-tools
	node_modules/.bin/biome check --write

# Copy the pages' libraries, at the versions of package-lock.json, to their vendor folders.
vendor: web-tools
	node tests/browser/vendor.mjs

# The TypeScript package, as build/comity-VERSION.tgz.
typescript: web-tools
	node api/client/typescript/pack.mjs build

# Regenerate the screenshot of the console.
picture: setup
	$(BIN)/python -m tests.browser.picture
	$(BIN)/python -m tests.tools.report_picture

# make demo DEMO="--trucks 12 --out out". Without --out, the files replace those of the last run in build/demo.
# The call with --help stops at an unknown option before they are removed.
demo_folder = $(if $(filter --out --out=% --help -h,$(DEMO)),,build/demo)
demo: $(call installed_for,$(DEMO))
	@$(if $(demo_folder),$(BIN)/comity demo $(DEMO) --help >/dev/null)
	$(if $(demo_folder),rm -rf $(demo_folder))
	$(BIN)/comity demo $(DEMO) $(demo_folder:%=--out %)

# Two authorities that stay up, with a console each. make up UP="--keep demonstration"
up: $(call installed_for,$(UP))
	$(BIN)/comity up $(UP)

# Costly tests often wait for their processes, so runs that have them use a third worker.
WORKERS ?= $(if $(TESTS),3,2)

# The cheap tests of every package. Whatever is named runs whole: make test TESTS="tests/ledger -k proof"
test: setup
	$(BIN)/pytest -q -n $(WORKERS) --dist worksteal $(TESTS)

# The tests of the files that differ from a commit, whatever they cost: make test-changed SINCE=main
SINCE ?= HEAD
test-changed: setup
	@tests=$$($(BIN)/python -m tests.selection.changed $(SINCE)) && \
	if [ -z "$$tests" ]; then echo "no file that has tests differs from $(SINCE)"; else $(MAKE) test TESTS="$$tests"; fi

# Every test, which takes hours. `.ci/run full` does this in parts, and installs their tools.
test-all:
	$(MAKE) test TESTS="--run full $(TESTS)"

# Update tests/selection/costs.txt from the measurements that `.ci/run` has left in build/ci, or from FILES=.
costs: setup
	$(BIN)/python -m tests.selection.costs $(FILES)

# The lines of the whole package that `make test` runs. make coverage TESTS="--run ci" measures the tests of CI.
coverage: setup
	rm -rf build/coverage
	$(BIN)/coverage run -m pytest -q -n $(WORKERS) --dist worksteal $(TESTS); status=$$?; \
	$(BIN)/coverage combine -q && $(BIN)/coverage report --skip-covered --show-missing && exit $$status

check: setup web-check
	$(BIN)/ruff format --no-cache --check .
	$(BIN)/ruff check --no-cache .
	$(BIN)/mypy $(SOURCES)
	$(BIN)/lint-imports --config pyproject.toml
	$(BIN)/python -m tests.tools.generated
	$(BIN)/hadolint -c docker/.hadolint.yaml docker/Dockerfile
	$(BIN)/yamllint --strict -c docker/.yamllint.yaml docker
	$(BIN)/check-jsonschema --builtin-schema vendor.compose-spec docker/compose.yaml docker/compose.shared.yaml
	$(BIN)/check-jsonschema --builtin-schema vendor.github-workflows .github/workflows/*.yml

# The manual as a site, in build/site. It works from the file system, search included. Ruff formats its signatures.
docs: $(call installed,demo docs)
	NO_MKDOCS_2_WARNING=1 $(BIN)/python -m mkdocs build --strict
	@echo "open build/site/index.html"

# Everything that a machine without internet needs, in build/bundle. Building it needs Debian and micromamba.
bundle: setup
	$(BIN)/python docker/bundle/build.py $(BUNDLE)

# Build the container image and run the short demo in it.
image:
	docker/test-image.sh

bench: setup
	$(BIN)/python -m tests.benchmarks $(BENCH)

# Simulate complete validators. make simulate SEEDS=300, or SEED=7 to repeat one run (TRACE=file saves its events).
# WITHIN=1 starts no more seeds after one minute. SEASON=renewals uses one kind of fault in every run.
# ROUND_TRIP_MS=1000 puts a link with that round trip between the authorities in every run.
# PRODUCTION=1 runs three validators a side, with the majority policy, in every seed instead of every third.
# ALLOW=1 tolerates one failure. BASE=HEAD~1 ignores seeds that also fail at that commit.
simulate: setup
	$(BIN)/python -m tests.simulation $(if $(SEED),--seed $(SEED) $(if $(TRACE),--trace $(TRACE)),--seeds $(SEEDS) $(if $(FIRST),--first $(FIRST)) $(if $(WITHIN),--minutes $(WITHIN)) $(if $(ALLOW),--allow $(ALLOW)) $(if $(BASE),--base $(BASE))) $(if $(SHORT),--short) $(if $(PRODUCTION),--production) $(if $(SEASON),--season $(SEASON)) $(if $(ROUND_TRIP_MS),--round-trip-ms $(ROUND_TRIP_MS))

# Open-ended searches: make soak SOAK_MINUTES=600. Simulates new seeds from a printed start (or FIRST=...), and writes the
# totals to TALLY (and to a page with WRITE=tests/results/README.md). Then gives the Raft core SEEDS new seeds, and
# the property tests new examples. The search for odd records also runs for SOAK_MINUTES. Failures are saved and the run
# continues. MORE=1 adds to the earlier totals.
SOAK_MINUTES ?= 10
TALLY ?= build/soak.json
SEEDS ?= 2000
soak: setup
	@failed=0; try() { echo "$$*"; "$$@" || failed=1; }; \
	try $(BIN)/python -m tests.simulation --minutes $(SOAK_MINUTES) $(if $(FIRST),--first $(FIRST)) $(if $(MORE),--more) --json $(TALLY) $(if $(WRITE),--write $(WRITE)); \
	try $(BIN)/python -m tests.simulation --minutes 1 --season odd_records $(if $(FIRST),--first $(FIRST)); \
	try $(BIN)/python -m tests.consensus.simulation --seeds $(SEEDS); \
	try $(BIN)/python -m tests.border_day.faults $(if $(FIRST),--first $(FIRST)); \
	try $(BIN)/python -m tests.odd_records --minutes $(SOAK_MINUTES) $(if $(FIRST),--first $(FIRST)); \
	try env COMITY_HYPOTHESIS_PROFILE=soak $(BIN)/pytest -q -n 2 -o faulthandler_timeout=0 -m hypothesis tests/ledger tests/consensus tests/contracts; \
	exit $$failed

# Remove each condition of the safety code, and look for a test that fails. make mutate MUTATE="consensus --resume"
mutate: setup
	$(BIN)/python -m tests.tools.mutation $(MUTATE)

# make chaos MINUTES=30 SEED=7 CHAOS="--only kill,loss"; a report in build/chaos
MINUTES ?= 5
chaos: setup
	$(BIN)/python -m tests.chaos --minutes $(MINUTES) $(if $(SEED),--seed $(SEED)) $(CHAOS)

# Download TLC. Without it, the tests that check traces against the model are skipped.
model-checker: setup
	$(BIN)/python -c 'from tests.model.checker import fetch; fetch()'

# Model-check docs/model within its bounds, test its invariants with mutations, and validate traces of the Raft core.
# make model MODEL=small (what CI runs), MODEL=full
model: setup
	$(BIN)/python -m tests.model $(if $(filter small full,$(MODEL)),--$(MODEL))

# Fuzz every parser with libFuzzer for MINUTES in total; the corpus is kept in build/fuzz. make fuzz MINUTES=60 ONLY=note
fuzz: setup $(call installed,fuzz)
	$(BIN)/python -m tests.fuzz --minutes $(MINUTES) $(if $(ONLY),--only $(ONLY))

# Record the names, contract definitions and replay corpus of a release. It takes HEAD, or COMMIT=.
release: setup
	$(BIN)/python -m tests.tools.record_release $(COMMIT)

clean:
	rm -rf $(VENV) build out

generate: setup
	$(BIN)/python -m tests.tools.generated --write

# Pin the same version of each package in all lock files, so that they can be installed together.
# UPGRADE=1 moves every package to its latest release.
LOCK = $(BIN)/uv pip compile -q --universal --python-version $(file <.python-version) --generate-hashes --no-emit-index-url --no-annotate --no-header $(if $(UPGRADE),--upgrade)
IMAGE_EXTRAS := node gateway storage pkcs11 tracing certificate bridge connect
BUNDLE_EXTRAS := $(IMAGE_EXTRAS) tables sm2
AS_TESTED := --constraint requirements/dev.txt
lock: setup
	$(LOCK) --extra dev pyproject.toml -o requirements/dev.txt
	$(LOCK) $(AS_TESTED) --extra node --extra gateway pyproject.toml -o requirements/node.txt
	echo 'hatchling>=1.29' | $(LOCK) $(AS_TESTED) --extra node --extra gateway pyproject.toml - -o requirements/demo.txt
	echo 'uv>=0.11' | $(LOCK) $(AS_TESTED) - -o requirements/uv.txt
	$(LOCK) $(AS_TESTED) $(IMAGE_EXTRAS:%=--extra %) pyproject.toml -o requirements/image.txt
	echo 'pip>=25' | $(LOCK) $(AS_TESTED) $(BUNDLE_EXTRAS:%=--extra %) pyproject.toml - -o requirements/bundle.txt
	$(LOCK) $(AS_TESTED) --extra bridge pyproject.toml -o requirements/bridge.txt
	$(LOCK) $(AS_TESTED) --extra connect pyproject.toml -o requirements/connect.txt
	$(LOCK) $(AS_TESTED) pyproject.toml -o requirements/auditor.txt
	echo 'python-pkcs11>=0.10' | $(LOCK) $(AS_TESTED) - -o requirements/pkcs11.txt
	$(LOCK) $(AS_TESTED) --extra tracing pyproject.toml -o requirements/tracing.txt
	echo 'hatchling>=1.29' | $(LOCK) $(AS_TESTED) - -o requirements/build.txt
	echo 'setuptools>=80' | $(LOCK) $(AS_TESTED) - -o requirements/setuptools.txt
	printf '%s\n' 'mkdocs>=1.6,<2' 'mkdocs-material>=9.7' 'mkdocstrings-python>=2.0' ruff | $(LOCK) $(AS_TESTED) --fork-strategy fewest - -o requirements/docs.txt
	echo 'atheris>=3.1' | $(LOCK) - -o requirements/fuzz.txt
