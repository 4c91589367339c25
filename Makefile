# Two commands do everything on a machine that has Node/npm, make and git:
#   make demo    build the binary, run a service, call it
#   make test    every check, and every test but the long ones; the last line is "N passed, N failed"
#
# While you work on a part: make test TESTS="lib/host/home test/service" runs only the tests of these folders and files.

BUN  := node_modules/.bin/bun
OUT  ?= dist/cell
PREFIX ?= /usr/local
DEPTH ?= 1

# A git hook sets these. They would send the git commands of the build and the tests to the hook's repository.
unexport GIT_DIR GIT_WORK_TREE GIT_INDEX_FILE GIT_COMMON_DIR GIT_OBJECT_DIRECTORY GIT_PREFIX

SOURCES := main.ts $(shell find cmd sdk lib \( -name '*.ts' -o -name '*schema.json' \) -not -name '*.test.ts' -not -name '*.story.ts' 2>/dev/null)
# The runtimes of generated clients are embedded as text.
SOURCES += $(shell find lib/codegen -type f -not -name '*.ts')
SOURCES += $(wildcard lib/gateway/dashboard/page/*.css lib/gateway/dashboard/page/*.html)
# `cell help guide` shows the pages for users.
SOURCES += CHANGELOG.md $(filter-out docs/README.md docs/internals/%,$(wildcard docs/*.md docs/*/*.md))
# The binary names its commit, and git appends to this log whenever HEAD moves.
SOURCES += $(wildcard $(shell git rev-parse --git-path logs/HEAD 2>/dev/null))

.PHONY: demo test test-long test-all test-machines test-ci test-costs build check fmt lint bench soak release install clean vectors reference routing-figures vivaldi-figures near-figure dashboard-picture bytecode-order

demo: build
	@$(BUN) scripts/demo.ts $(OUT)

# The checks and every *.test.ts.
test: build
	@$(BUN) scripts/test.ts short $(TESTS)

# Everything: those, the further seeds of the simulations, and every *.story.ts. With MINUTES=45 it stops in time, and resumes.
test-long: build
	@$(BUN) scripts/test.ts long $(TESTS)

# The same, after installing the Debian packages that some tests need.
test-all: build
	@$(BUN) scripts/test_runner/system_packages.ts
	@$(BUN) scripts/test.ts long $(TESTS)

# The README's path, upgrades and power cuts on real kernels under qemu. It needs root on Debian for x64.
test-machines: build
	@$(BUN) scripts/test.ts machines $(TESTS)

# The stories that CI runs for this commit. LIST=1 only names them.
test-ci: build
	@$(BUN) scripts/test.ts ci $(TESTS)

# Rewrites test/suite/costs.tsv from the latest runs in this clone.
test-costs: node_modules/.installed
	@$(BUN) scripts/test_costs.ts

build: $(OUT)

$(OUT): node_modules/.installed $(SOURCES) package.json scripts/build.ts scripts/program_sources.ts scripts/bytecode.order
	@$(BUN) scripts/build.ts $(OUT)

# The checks of `make test` alone: types, format and lint.
check: node_modules/.installed
	@$(BUN) scripts/test.ts check

fmt: node_modules/.installed
	@scripts/deno.sh fmt

lint: node_modules/.installed
	@scripts/deno.sh fmt --check
	@scripts/deno.sh lint

bench: build
	@$(BUN) bench/run.ts $(CASES)

# The long forms of all tests that have one. DEPTH=10 runs ten times their seeds and rounds; MINUTES=45 stops in time, and resumes.
soak: build
	@CELL_SOAK=$(DEPTH) $(BUN) scripts/test.ts soak $(TESTS)

# Rewrites the golden vectors in docs/vectors from the code. A test fails when they differ from it.
vectors: node_modules/.installed
	@for script in scripts/vectors/*.ts; do $(BUN) $$script; done

# Rewrites docs/reference from the tables of keys, the commands and sdk. A test fails when a page is outdated.
reference: node_modules/.installed
	@$(BUN) scripts/reference.ts

# Rewrites the tables and the plot of docs/internals/routing from the simulation; takes some minutes.
routing-figures: node_modules/.installed
	@$(BUN) bench/routing_simulator/report.ts
	@scripts/deno.sh fmt --quiet docs/internals/routing/simulation.md

# Rewrites the tables and the plot of docs/internals/benchmarks/round-trips.md from the simulation; takes some minutes.
vivaldi-figures: node_modules/.installed
	@$(BUN) bench/vivaldi/report.ts
	@scripts/deno.sh fmt --quiet docs/internals/benchmarks/round-trips.md docs/internals/vivaldi/simulation.md

# Rewrites the plot of docs/cluster/near.md from the simulation; takes some minutes.
near-figure: node_modules/.installed
	@$(BUN) bench/near/plot.ts

# Rewrites the picture of the dashboard in the README; needs chromium.
dashboard-picture: build
	@$(BUN) scripts/dashboard_picture.ts

# Times saves in each service of examples/shop under `cell dev`.
.PHONY: shop-saves
shop-saves: build
	@$(BUN) test/shop/install_tools.ts
	@$(BUN) scripts/shop_saves.ts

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
