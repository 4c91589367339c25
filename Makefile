# Two commands do everything on a machine that has Node/npm, make and git:
#   make demo    build the binary, run a service, call it
#   make test    every check, and every test but the long ones; the last line is "N passed, N failed"
#
# While you work on a part: make test TESTS="lib/host/home test/service/names.test.ts" runs only the tests of these folders and files.

BUN  := node_modules/.bin/bun
DENO := node_modules/.bin/deno
OUT  ?= dist/cell
PREFIX ?= /usr/local
DEPTH ?= 1

SOURCES := main.ts $(shell find cmd sdk lib \( -name '*.ts' -o -name '*schema.json' \) -not -name '*.test.ts' 2>/dev/null)
# The runtimes of generated clients are embedded as text.
SOURCES += $(shell find lib/project/codegen -type f -not -name '*.ts')
SOURCES += $(wildcard lib/gateway/dashboard/page/*.css lib/gateway/dashboard/page/*.html)

ARM64_TESTS := ./test/release/arm64/emulated_binary.ts ./test/release/arm64/emulated_rings.ts ./test/release/arm64/emulated_placement.ts
SOAK_TESTS = $(shell grep -rlE 'IS_SOAK|inSoak|soakSize|propertySeeds' ./lib ./test --exclude-dir=testing --exclude-dir=harness)

.PHONY: demo test test-projects test-arm64 test-fleet test-agent test-store test-crowds test-gateway test-sandbox test-registry test-events test-macros clients build check fmt lint bench soak release install clean vectors routing-figures vivaldi-figures dashboard-picture bytecode-order

demo: build
	@$(BUN) scripts/demo.ts $(OUT)

test: build
	@scripts/debian-packages.sh
	@# systemd checks the units of the guide. A developer's machine does not get an init system unasked.
	@[ "$$CI" != true ] || scripts/debian-packages.sh systemd
	@$(BUN) scripts/test.ts $(TESTS)

# Packing, services on real packages from npm, and the npm package of Cell. Takes minutes; `.ci/run` runs it before `make test`.
test-projects: build
	@$(BUN) scripts/test.ts ./test/project/real_packages.ts ./test/project/installed_from_npm.ts ./test/project/packing.story.ts

# The arm64 binary under emulation; `.ci/run` runs it, too.
test-arm64: build
	@scripts/debian-packages.sh
	@$(BUN) scripts/test.ts $(ARM64_TESTS)

# Clusters of real agents: joining, calls, kept and scaled services; `.ci/run` runs it, too. TESTS names some files.
test-fleet: build
	@scripts/debian-packages.sh
	@$(BUN) scripts/test.ts $(or $(TESTS),$(wildcard ./test/service/*.story.ts ./test/cluster/*.story.ts ./test/cluster/fleet/*.story.ts))

# One agent's deploys, crashes and adoptions, and the released binary beside this one; `.ci/run` runs it, too.
test-agent: build
	@scripts/debian-packages.sh
	@$(BUN) scripts/test.ts $(wildcard ./test/agent/*.story.ts ./test/release/previous/*.story.ts)

# The store with real members, some of them killed or frozen; `.ci/run` runs it, too.
test-store: build
	@$(BUN) scripts/test.ts $(wildcard ./test/store/*.story.ts)

# Dozens of processes, hundreds of clients, and shared memory under strain; `.ci/run` runs it, too.
test-crowds: build
	@$(BUN) scripts/test.ts $(wildcard ./test/dht/*.story.ts ./test/shm/*.story.ts)

# The gateway with real clients: Prometheus, HAProxy, nginx, dig and others. `.ci/run` runs it. TESTS names some files.
test-gateway: build
	@scripts/debian-packages.sh chromium
	@$(BUN) test/gateway/clients/install.ts
	@$(BUN) scripts/test.ts $(or $(TESTS),$(addprefix ./,$(wildcard test/gateway/*.story.ts)))

# The registry with git, OpenSSH and several nodes; `.ci/run` runs it. TESTS names some files.
test-registry: build
	@scripts/debian-packages.sh
	@# Debian starts the server that it installs, so a developer's machine does not get it unasked.
	@[ "$$CI" != true ] || scripts/debian-packages.sh openssh-client openssh-server
	@$(BUN) test/registry/verifier/install.ts
	@$(BUN) scripts/test.ts $(or $(TESTS),$(wildcard ./test/registry/*.story.ts))

# Services in their sandboxes, under bubblewrap and Landlock. `.ci/run` runs it. TESTS names some files.
test-sandbox: build
	@scripts/debian-packages.sh
	@$(BUN) scripts/test.ts $(or $(TESTS),$(addprefix ./,$(wildcard test/agent/sandbox/*.story.ts)))

# Events with real agents, some of them killed; `.ci/run` runs it. TESTS names some files.
test-events: build
	@$(BUN) scripts/test.ts $(or $(TESTS),$(wildcard ./test/events/*.story.ts))

# Macros with real services, type checkers and Python; `.ci/run` runs it. TESTS names some files.
test-macros: build
	@$(BUN) test/project/macros/models/install.ts
	@$(BUN) scripts/test.ts $(or $(TESTS),$(wildcard ./test/project/macros/*.story.ts))

# The generated clients of all languages, or of LANGUAGES="go c", against one suite. Takes minutes; `.ci/run` runs it.
clients: build
	@$(BUN) test/project/clients/suite/run_suite.ts $(LANGUAGES)

build: $(OUT)

$(OUT): node_modules/.installed $(SOURCES) package.json scripts/build.ts scripts/bytecode.order
	@$(BUN) scripts/build.ts $(OUT)

# Type check (tsconfig.json), and of the cores by Deno.
check: node_modules/.installed
	@$(BUN) check
	@$(BUN) check -p examples
	@$(BUN) check -p lib/gateway/dashboard/page
	@scripts/check-cores.sh

fmt: node_modules/.installed
	@scripts/deno.sh fmt

lint: node_modules/.installed
	@scripts/deno.sh fmt --check
	@scripts/deno.sh lint

bench: build
	@$(BUN) bench/run.ts $(CASES)

# The long forms of all tests that have one. DEPTH=10 runs ten times their seeds and rounds; TESTS names some files.
soak: build
	@scripts/debian-packages.sh
	@CELL_SOAK=$(DEPTH) $(BUN) scripts/test.ts $(or $(TESTS),$(SOAK_TESTS))

# Rewrites the golden vectors in docs/vectors from the code. A test fails when they differ from it.
vectors: node_modules/.installed
	@for script in scripts/vectors*.ts; do $(BUN) $$script; done

# Rewrites the tables and the plot of docs/routing from the simulation; takes some minutes.
routing-figures: node_modules/.installed
	@$(BUN) bench/routing/report.ts
	@scripts/deno.sh fmt --quiet docs/routing/simulation.md

# Rewrites the tables and the plot of docs/vivaldi.md from the simulation; takes some minutes.
vivaldi-figures: node_modules/.installed
	@$(BUN) bench/vivaldi/report.ts
	@scripts/deno.sh fmt --quiet docs/vivaldi.md docs/vivaldi/simulation.md

# Rewrites the picture of the dashboard in the README; needs chromium.
dashboard-picture: build
	@$(BUN) scripts/dashboard_picture.ts

# Rewrites scripts/bytecode.order from runs of the binary; worth doing before a release and after a new Bun.
bytecode-order: build
	@$(BUN) scripts/bytecode_order.ts $(OUT)

# The archives of all platforms, or of PLATFORMS="linux-x64 darwin-arm64".
release: node_modules/.installed
	@$(BUN) scripts/release.ts $(PLATFORMS)

# Copies beside the old binary and renames: a worker that starts meanwhile finds a whole file.
install: build
	install -d $(DESTDIR)$(PREFIX)/bin
	install -m 755 $(OUT) $(DESTDIR)$(PREFIX)/bin/.cell.new
	mv -f $(DESTDIR)$(PREFIX)/bin/.cell.new $(DESTDIR)$(PREFIX)/bin/cell

clean:
	rm -rf dist node_modules bench/peers/node_modules

node_modules/.installed: package.json package-lock.json
	@npm ci --no-audit --no-fund --loglevel=error
	@touch $@
