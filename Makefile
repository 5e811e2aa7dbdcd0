# The commands for daily use. `make cluster` and `make test` need no other step.
.PHONY: all setup configure build server cluster clean-cluster test unit differential bench clean
.PHONY: programs install uninstall packaged deb dist test-packaging test-upgrade bench-loops test-distance
.PHONY: test-machine test-arm64 bench-standard bench-venv check check-programs docs lint

# scripts/toolchain links Python, Node.js, Rust, CMake or GCC into this folder if the machine has no suitable version.
export PATH := $(CURDIR)/build/toolchain:$(PATH)

MAKEFLAGS += --no-print-directory

ifndef JOBS
JOBS := $(shell scripts/count-jobs)
endif
PREFIX ?= /usr/local
INSTALLED = $(addprefix $(DESTDIR)$(PREFIX)/bin/lgraph_,server cli backup import export)

all: build

# Everything that tests, linters and formatters need. The targets that only build install less.
setup:
	@scripts/setup --tests

configure:
	@scripts/setup
	@cmake --preset release >build.log 2>&1 || { cat build.log; exit 1; }
	@rm -f build.log

build: configure
	@scripts/setup --unit
	cmake --build build -j $(JOBS)

# Only the server with its manual, and the shell.
server: configure
	cmake --build build -j $(JOBS) --target manual lgraph_server lgraph_cli

# What is installed, without the tests.
programs: configure
	cmake --build build -j $(JOBS) --target programs
	@[ ! -e build/page.cc.failed ] || [ -n "$(WITHOUT_PAGE)" ] || \
	  { echo "Graft Browser could not be built: see above. WITHOUT_PAGE=1 accepts a server without it." >&2; exit 1; }
	@[ -e build/share/graft/manual.tar ] || [ -n "$(WITHOUT_PAGE)" ] || \
	  { echo "The manual could not be built: see above. WITHOUT_PAGE=1 accepts a server without it." >&2; exit 1; }
	@python3 packaging/notices.py build/THIRD-PARTY-NOTICES

# docs/start/install.md. Under sudo it builds nothing, since root seldom has Rust: run `make programs` first.
install: $(if $(SUDO_USER),,programs)
	cmake --install build --prefix $(PREFIX)
	packaging/strip-programs $(INSTALLED)
	packaging/add-runtime $(DESTDIR)$(PREFIX)

# Leaves the configuration and the data.
uninstall:
	rm -f $(INSTALLED)
	rm -rf $(DESTDIR)$(PREFIX)/share/doc/graft $(DESTDIR)$(PREFIX)/share/graft $(DESTDIR)$(PREFIX)/lib/graft

# The programs for the packages, in build/packaged/bin. Their server is laid out by a profile.
packaged: programs
	@scripts/setup --cluster
	@.venv/bin/python packaging/layout/lay_out.py build

deb: packaged
	packaging/debian/build build build/packaged/bin/lgraph_server build

# An archive and a Python wheel that need only the C library.
dist: packaged
	rm -rf build/dist
	packaging/dist/build build/packaged/bin build/dist

# The manual as a site with navigation and search, which works without a network or a web server. A server that
# starts afterwards serves the same site.
docs:
	@scripts/toolchain --docs
	@scripts/docs/package build

# Three members on 127.0.0.2-4, until Ctrl-C. Keeps its data. The first run shows a client and kills the leader.
cluster:
	@scripts/announce-cluster $(JOBS)
	@scripts/setup --cluster
	@$(MAKE) server
	@.venv/bin/python scripts/cluster.py

clean-cluster:
	rm -rf cluster

# A part of each layer's tests: see tests/README.md. LAYERS="raft replication" runs only those layers' unit tests.
# The set-up comes first, so that sudo asks for a password only once, at the start.
test:
	@scripts/setup $(if $(LAYERS),--unit,--smoke)
	@$(MAKE) $(if $(LAYERS),configure,programs)
	@JOBS=$(JOBS) scripts/run-tests $(LAYERS)

check-programs: setup
	@$(MAKE) programs
	cmake --build build -j $(JOBS) --target next_lgraph_server faulty_lgraph_server cheap_hashes shifted_clock call_counter

# The linters and the type checkers, which need no build.
lint: setup
	@scripts/lint

# The linters, and the tests that `make test` leaves out, except the heavy and the slow ones.
# Lint findings appear before the build. The tier repeats them in its summary, and fails for them.
check: setup
	@scripts/lint || true
	@$(MAKE) check-programs
	@JOBS=$(JOBS) scripts/run-tests --tier check

# Each long run works on its own copy of the tree, in build/copies. With the suffix -here, a run uses the tree itself.
LONG_RUNS = deep test-slow test-full soak test-sanitizers fuzz endurance
.PHONY: $(LONG_RUNS) $(LONG_RUNS:=-here)
$(LONG_RUNS):
	@scripts/in-copy $@ $(MAKE) $@-here

# What a finished feature has to pass besides: the heavy tests, larger random runs, and a short tier under sanitizers.
deep-here: check-programs
	@JOBS=$(JOBS) scripts/run-tests --tier deep

# The tests that are marked as slow.
test-slow-here: check-programs
	@JOBS=$(JOBS) scripts/run-tests --tier slow

# All of the above, then the upgrade, the packages, large graphs and more simulator seeds.
test-full-here: check-programs
	@JOBS=$(JOBS) scripts/run-tests --tier full

# The longest runs, which a release must pass: huge graphs, many random statements and 2,000 simulator seeds.
soak-here: configure
	@scripts/setup --unit
	@JOBS=$(JOBS) scripts/run-tests --tier soak

# From the last release to this build and back. Builds that release once, unless GRAFT_OLD_BIN names its programs.
test-upgrade: programs
	@scripts/setup --tests
	@test -n "$$GRAFT_OLD_BIN" || JOBS=$(JOBS) scripts/build-release
	.venv/bin/python -m pytest -q --timeout 900 tests/upgrade

# Archive, wheel, package, image and Helm chart in a clean Debian root. Needs root.
test-packaging: programs
	@scripts/setup --tests
	.venv/bin/python -m pytest -q -rs --timeout 1800 tests/packaging

# Long links, slow disks and gray failures, with real processes. Needs root. SCENARIOS="gray rolling" chooses some.
test-distance: programs
	@scripts/setup --distance
	.venv/bin/python tests/distance/check.py $(SCENARIOS)

# Real Docker, Kubernetes and power cuts, in an emulated virtual machine. Needs root.
test-machine: programs
	@scripts/setup --machine
	.venv/bin/python -m pytest -v -s tests/machine

# Cross-compiles for arm64, and runs unit tests and a mixed cluster under emulation. Needs root and Debian for x86-64.
test-arm64: server
	@scripts/setup --arm64
	JOBS=$(JOBS) tests/arm64/build
	.venv/bin/python -m pytest -v --timeout 3600 tests/arm64

# Only the unit tests.
unit: build
	ctest --test-dir build --output-on-failure -j $(JOBS)

# LAYERS="cypher server" chooses layers, and SANITIZER=asan or tsan one half.
test-sanitizers-here: setup
	@JOBS=$(JOBS) scripts/run-sanitizers $(SANITIZER) $(LAYERS)

# Coverage-guided, for five minutes on each parser. FUZZ="60 bolt http" chooses seconds and targets.
fuzz-here:
	@scripts/setup --fuzz
	@JOBS=$(JOBS) scripts/run-fuzzers $(FUZZ)

# An hour of a service's life on three members, from the last release on: see test-upgrade. MINUTES=10 is shorter.
endurance-here: programs
	@scripts/setup --endurance
	@JOBS=$(JOBS) .venv/bin/python tests/endurance/run.py --minutes $(or $(MINUTES),60)

# Random queries on Graft and Neo4j: tests/differential/README.md
differential: build
	@scripts/setup --tests
	@.venv/bin/python tests/differential/run.py --peer "$(PEER)" \
	  --seed $(or $(SEED),1) --queries $(or $(QUERIES),20000)

# Against other databases and libraries; the variables hold the options of bench/README.md.
bench: programs bench-venv
	build/bench-venv/bin/python bench/peers/compare.py $(BENCH)
	build/bench-venv/bin/python bench/peers/vectors.py $(VECTORS)
	cmake --build build -j $(JOBS) --target bench_load bench_algorithms
	build/bench-venv/bin/python bench/peers/algorithms.py $(ALGORITHMS)
	build/bench-venv/bin/python bench/peers/short.py $(SHORT)
	build/bench-venv/bin/python bench/peers/service.py $(SERVICE)
	build/bench-venv/bin/python bench/peers/write_cost.py $(WRITE_COST)
	@$(MAKE) bench-standard

bench-standard: programs bench-venv
	@bench/standard/install-falkordb build/bench-venv/bin/pip build/falkordb || echo "FalkorDB could not be installed."
	build/bench-venv/bin/python bench/standard/standard.py $(STANDARD)
	build/bench-venv/bin/python bench/standard/retrieval.py $(RETRIEVAL)

# NeuG has no build for Python 3.15.
bench-venv:
	@scripts/conda-install build/bench-python python=3.14
	@[ -x build/bench-venv/bin/python3.14 ] || build/bench-python/bin/python3 -m venv --clear build/bench-venv
	@build/bench-venv/bin/pip install -q --disable-pip-version-check -r bench/peers/requirements.txt

# Against loops over plain arrays.
bench-loops: build
	build/bin/bench_storage
	build/bin/bench_queries

clean:
	rm -rf build
