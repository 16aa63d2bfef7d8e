# Every command sets up what it needs: a virtual environment with pinned, hash-checked dependencies.
PYTHON ?= python3
VENV := .venv
BIN := $(VENV)/bin
STAMP := $(VENV)/.installed
SOURCES := comity
# Containers like to forbid Python to keep what it has compiled. Then each of the many processes of a demo, a test or a
# benchmark compiles everything again, and takes twice as long to start.
unexport PYTHONDONTWRITEBYTECODE

.PHONY: setup auditor demo up picture test test-all check docs bench soak chaos model fuzz generate lock clean

setup: $(STAMP)

$(STAMP): requirements/dev.txt pyproject.toml
	@$(PYTHON) -c 'import sys; sys.exit(0 if sys.version_info >= (3, 11) else "comity needs Python 3.11 or later, got " + sys.version.split()[0])'
	$(PYTHON) -m venv $(VENV)
# Not compiled ahead: that would take as long as all the rest, mostly for modules that nobody imports.
	$(BIN)/pip install --quiet --disable-pip-version-check --no-compile --require-hashes -r requirements/dev.txt
	$(BIN)/pip install --quiet --disable-pip-version-check --no-compile --no-deps --no-build-isolation --editable .
	@touch $@

# The light install, for those who only verify: no gRPC, no FastAPI, no LevelDB. Usable without the rest.
auditor:
	$(PYTHON) -m venv .venv-auditor
	.venv-auditor/bin/pip install --quiet --disable-pip-version-check --require-hashes -r requirements/auditor.txt -r requirements/build.txt
	.venv-auditor/bin/pip install --quiet --disable-pip-version-check --no-deps --no-build-isolation .

# The picture of the console in the README, made anew.
picture: setup
	$(BIN)/python -m tests.browser.picture

# make demo DEMO="--trucks 12 --out out"
demo: setup
	$(BIN)/comity demo $(DEMO)

# Two authorities that stay up, with a console each. make up UP="--keep demonstration"
up: setup
	$(BIN)/comity up $(UP)

# The quick tests, of every package. make test TESTS="tests/ledger -k proof"
test: setup
	$(BIN)/pytest -q -n 2 --dist worksteal -m 'not slow and not soak' $(TESTS)

# The quick tests, then the slow ones: real processes, browsers, long simulations. These mostly wait, so three run at once.
test-all: test
	$(BIN)/pytest -q -n 3 --dist worksteal -m 'slow and not soak' $(TESTS)

check: setup
	$(BIN)/ruff format --no-cache --check .
	$(BIN)/ruff check --no-cache .
	$(BIN)/mypy $(SOURCES)
	$(BIN)/lint-imports --config pyproject.toml
	$(BIN)/python -m tests.generated
	$(BIN)/hadolint -c docker/.hadolint.yaml docker/Dockerfile
	$(BIN)/yamllint --strict -c docker/.yamllint.yaml docker
	$(BIN)/check-jsonschema --builtin-schema vendor.compose-spec docker/compose.yaml
	$(BIN)/check-jsonschema --builtin-schema vendor.github-workflows .github/workflows/ci.yml

# The manual as a site, in build/site. It works from the file system, search included.
docs: setup
	@$(BIN)/python -c 'import mkdocstrings_handlers.python' 2>/dev/null || $(BIN)/pip install --quiet --disable-pip-version-check --require-hashes -r requirements/docs.txt
	NO_MKDOCS_2_WARNING=1 $(BIN)/mkdocs build --strict
	@echo "open build/site/index.html"

bench: setup
	$(BIN)/python -m tests.benchmarks $(BENCH)

# The whole validator over a simulated machine. make simulate SEEDS=300, or SEED=7 for one run again (TRACE=file: its events);
# with WITHIN=1 no more seeds are begun after a minute; SEASON=renewals: one sort of trouble in all of them;
# ALLOW=1 BASE=HEAD~1: one may fail, and what fails there too does not count
simulate: setup
	$(BIN)/python -m tests.simulation $(if $(SEED),--seed $(SEED) $(if $(TRACE),--trace $(TRACE)),--seeds $(SEEDS) $(if $(FIRST),--first $(FIRST)) $(if $(WITHIN),--minutes $(WITHIN)) $(if $(ALLOW),--allow $(ALLOW)) $(if $(BASE),--base $(BASE))) $(if $(SHORT),--short) $(if $(SEASON),--season $(SEASON))

# A night of it: make soak SOAK_MINUTES=600. Fresh seeds of the simulator from one that it prints (FIRST=... goes on from
# there), their tally in TALLY (and in the docs with WRITE=docs/test-results.md); then all that takes long, with SEEDS
# of the core alone. What fails is kept, the rest goes on. MORE=1 adds a night to the tally of those before it.
SOAK_MINUTES ?= 10
TALLY ?= build/soak.json
SEEDS ?= 2000
soak: setup
	@failed=0; try() { echo "$$*"; "$$@" || failed=1; }; \
	try $(BIN)/python -m tests.simulation --minutes $(SOAK_MINUTES) $(if $(FIRST),--first $(FIRST)) $(if $(MORE),--more) --json $(TALLY) $(if $(WRITE),--write $(WRITE)); \
	try $(BIN)/python -m tests.simulation --bugs; \
	try $(BIN)/python -m tests.consensus.simulation --seeds $(SEEDS); \
	if unshare --mount --net --pid --fork true 2>/dev/null && [ -e /dev/loop-control ]; then \
		try $(BIN)/python -m tests.chaos --minutes 0.2 --out build/chaos-planted --plant no-sync --only power-cut-everything,power-cut-authority; \
	else echo "no namespaces or loop devices here: chaos is not tried on a planted bug"; fi; \
	try env COMITY_HYPOTHESIS_PROFILE=soak $(BIN)/pytest -q -n 2 -o faulthandler_timeout=0 tests/ledger tests/consensus tests/contracts; \
	try $(BIN)/pytest -q -m soak -o faulthandler_timeout=0; \
	exit $$failed

# make chaos MINUTES=30 SEED=7 CHAOS="--only kill,loss"; a report in build/chaos
MINUTES ?= 5
chaos: setup
	$(BIN)/python -m tests.chaos --minutes $(MINUTES) $(if $(SEED),--seed $(SEED)) $(CHAOS)

# The specification in docs/model: every state within its bounds, its invariants against mutations, traces of the core.
# make model MODEL=small (what CI runs), MODEL=full
model: setup
	$(BIN)/python -m tests.model $(if $(filter small full,$(MODEL)),--$(MODEL))

# Every parser under libFuzzer, for so many minutes together; what it learned stays in build/fuzz. make fuzz MINUTES=60 ONLY=note
fuzz: setup
	@$(BIN)/python -c 'import atheris' 2>/dev/null || $(BIN)/pip install --quiet --disable-pip-version-check --require-hashes -r requirements/fuzz.txt
	$(BIN)/python -m tests.fuzz --minutes $(MINUTES) $(if $(ONLY),--only $(ONLY))

clean:
	rm -rf $(VENV) build out

generate: setup
	$(BIN)/python -m tests.generated --write

# One version of each package in all files: who installs two of them together would be refused otherwise.
LOCK = $(BIN)/uv pip compile -q --universal --python-version 3.11 --generate-hashes --no-emit-index-url --no-annotate --no-header
AS_TESTED := --constraint requirements/dev.txt
lock: setup
	$(LOCK) --all-extras pyproject.toml -o requirements/dev.txt
	$(LOCK) $(AS_TESTED) --extra node --extra gateway pyproject.toml -o requirements/node.txt
	$(LOCK) $(AS_TESTED) --extra bridge pyproject.toml -o requirements/bridge.txt
	$(LOCK) $(AS_TESTED) pyproject.toml -o requirements/auditor.txt
	echo 'python-pkcs11>=0.10' | $(LOCK) $(AS_TESTED) - -o requirements/pkcs11.txt
	$(LOCK) $(AS_TESTED) --extra tracing pyproject.toml -o requirements/tracing.txt
	echo 'hatchling>=1.29' | $(LOCK) $(AS_TESTED) - -o requirements/build.txt
	printf '%s\n' 'mkdocs>=1.6,<2' 'mkdocs-material>=9.7' 'mkdocstrings-python>=2.0' | $(LOCK) $(AS_TESTED) - -o requirements/docs.txt
	echo 'atheris>=3,<3.1' | $(LOCK) - -o requirements/fuzz.txt
