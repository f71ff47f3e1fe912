# Run make to list the targets. .ci/tool builds the development tools at pinned versions.
.DEFAULT_GOAL := help
.PHONY: certify help build release image docs docs-serve run run-real smoke test test-integration test-system test-browser test-data test-day test-verify test-hostile test-move test-promises test-requests test-soak test-long check-deploy lint freeze generate sim crash crash-agent crash-sql crash-store mutants bench bench-api bench-caldav bench-console bench-encryption bench-markup bench-scale bench-sql bench-verify fuzz-markup peers verify

# The number of seeds for make sim, and the number of rounds and the random seed for
# make crash and make crash-agent.
SEEDS ?= 200
ROUNDS ?= 20
SEED ?= 1
# Where benchmarks store their results and tables. ARGS passes flags to a benchmark, and AGENT_ARGS to the
# agent's part of make bench.
RESULTS = $(CURDIR)/bench/perf/results
TABLES = $(CURDIR)/docs/develop/benchmarks.md
# A comparison that ARGS limits to some tools or tables does not replace the stored results.
PARTIAL = $(filter -tools% -columns% -only%,$(ARGS))
store = $(if $(PARTIAL),,-json $(RESULTS)/$(1).json -markdown $(TABLES))
SUMMARY = $(if $(PARTIAL),,go run ./bench/perf/summary)
# How long make fuzz-markup runs each reader.
FUZZTIME ?= 5m
# The parts that make test-long runs.
PARTS ?= core e2e chaos race
# Regular expression that selects the mutants for make mutants.
MUTANT ?= .

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-17s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

build: ## build bin/entente
	go build -o bin/entente ./cmd/entente

# The builder is compiled like the release, so that both use the same cached packages.
RELEASE = CGO_ENABLED=0 go run -trimpath ./deploy/release -version '$(VERSION)'

release: ## build archives, packages, image, SBOMs and checksums into dist/; VERSION=v1.2.3 PLATFORMS=linux/amd64
	$(RELEASE) -platforms '$(PLATFORMS)'

image: ## build the image entente:VERSION for this machine; ENGINE=docker|podman|buildah IMAGE=name:tag
	$(RELEASE) -image -engine '$(ENGINE)' -tag '$(IMAGE)'

MKDOCS = PATH="$${ENTENTE_TOOLS:-$$HOME/.cache/entente-tools}/deploy/bin:$$PATH" NO_MKDOCS_2_WARNING=1 mkdocs

docs: ## build the documentation site into site/; a dead link fails
	.ci/setup-deploy docs
	$(MKDOCS) build --strict

docs-serve: ## serve the documentation site on localhost:8000, and rebuild it on every edit
	.ci/setup-deploy docs
	$(MKDOCS) serve --no-strict --livereload

# "go run" would report Ctrl-C as a failure. Like it, this build does not depend on a working git.
run: ## sync a Jira simulator with a ServiceNow simulator, in one process, with a tour
	@go build -buildvcs=false -o bin/entente ./cmd/entente
	@bin/entente dev --systems jira,servicenow

run-real: ## sync a real Redmine with a real Request Tracker (Debian, root)
	.ci/setup-real
	go run ./bench/e2e/realpair

smoke: ## test the pair of make run automatically, and print a JSON report
	go run ./cmd/entente dev --systems jira,servicenow --once

test: ## unit tests, and a few syncs through whole agents; needs only Go
	.ci/test fast

test-integration: ## command line, vendors' connectors, clusters, end-to-end tests and the race detector
	.ci/test integration

test-system: ## real servers and external tools, installed where possible; SHORT=1 for the short pass
	.ci/test $(if $(filter-out 0,$(SHORT)),system-short,system)

test-browser: ## the web console in Chromium, by keyboard and with axe; SCREENSHOTS=DIR saves every screen
	.ci/test-browser $(ARGS)

test-day: ## an ordinary day on six pairs of simulators, and on real Redmine with RT (Debian, root); ARGS="-seed 2"
	.ci/setup-real
	go test -count=1 -tags integration,system -timeout 60m -v -run '^TestOrdinaryDay' ./bench/e2e/day $(ARGS)

test-data: ## whole databases on real PostgreSQL and MySQL, every column type, and a shop's day (Debian, root); ARGS="-dump FILE"
	.ci/setup-postgres
	.ci/setup-servers mysql mariadb shopify-schema
	go test -count=1 -tags system -timeout 60m -v ./bench/e2e/data $(ARGS)
	go test -count=1 -tags system -timeout 30m -v -run '^TestEveryColumnType' ./bench/e2e/columns -rapid.checks 20
	go test -count=1 -tags system -timeout 30m -v -run '^TestShopDay$$' ./bench/e2e/store

test-promises: ## what each template promises, with every connector, set up with entente up (Debian, root); ARGS="-run /escalate"
	.ci/setup-real
	.ci/setup-postgres
	.ci/setup-servers mysql gitea caldav python-grpc
	go test -count=1 -tags system -timeout 90m -v ./bench/e2e/promises $(ARGS)

test-requests: ## the recipes of docs/guides/requests.md, on simulators and on real Redmine and RT (Debian, root); ARGS="-run 21"
	.ci/setup-real
	go test -count=1 -tags system -timeout 60m -v ./bench/e2e/requests $(ARGS)

test-verify: ## planted differences that entente verify must find, and breakages that must show (Debian, root)
	.ci/setup-real
	.ci/setup-postgres
	go test -count=1 -tags system,long -p 1 -parallel 4 -timeout 60m -v ./bench/e2e/verify ./bench/e2e/breakage $(ARGS)

test-hostile: ## every attack by a hostile member or hub, with one line for each
	.ci/tool gotestsum --format testdox -- -count=1 -tags integration -run '^TestHostile' \
		$$(grep -rl --include='*_test.go' '^func TestHostile' . | sed 's|/[^/]*$$||' | sort -u)

test-move: ## move a pact between two hubs under load, with crashes, and count lost and duplicated edits
	go test -count=1 -tags long -timeout 15m -v -run '^TestPactMovesUnderLoad$$' ./bench/deploy/hubs

test-soak: ## an hour of the ordinary day with faults and short lifetimes, which must leak nothing; ARGS="-duration 5m"
	go test -count=1 -tags soak -timeout 100m -v -run '^TestSoak$$' ./bench/e2e/soak $(ARGS)

test-long: ## full seed counts, crash rounds, scale and timing-dependent tests (Debian, root, FUSE); PARTS="core e2e chaos race"
	.ci/test $(addprefix long-,$(PARTS))

check-deploy: ## check the release, packages, image, charts, alerts and docs with real tools (Debian, root)
	.ci/test deploy

certify: ## the conformance suite for every connector, on simulators and real servers
	.ci/setup-real
	.ci/setup-postgres
	.ci/setup-servers caldav gitea mariadb mysql python-grpc sftp shopify-schema
	go test -json -count=1 -p 2 -timeout 30m -tags system -run '^TestConformance$$' ./connectors/... ./bench/e2e/rest | go run ./bench/repo/certify

lint: ## run the linters and check the protobuf schemas
	.ci/tool golangci-lint run ./...
	go vet -tags nodemo ./cmd/entente
	.ci/tool buf lint
	.ci/proto-breaking

freeze: ## at a release: record the data and interfaces that later versions must stay compatible with; VERSION=1.2.3
	@test -n '$(VERSION)' || { echo 'usage: make freeze VERSION=1.2.3' >&2; exit 2; }
	.ci/proto-breaking
	go test -count=1 -tags integration -run '^Test(Releases|ReleasedInterface|Scripts|ServerScripts)$$' ./bench/e2e/compat ./cmd/entente/cli -freeze '$(VERSION:v%=%)'
	.ci/tool buf build --exclude-source-info -o proto/baseline.binpb

generate: ## regenerate the protobuf code, the JSON Schemas and the generated docs
	.ci/tool buf generate
	go run ./bench/repo/vocabulary
	cd deploy/grafana/generate && go run . ..
	go test ./cmd/entente/cli ./cmd/entente/cli/authoring -run '^Test(Schemas|Reference|CommandReference|ErrorReference|ConnectorDocs)$$' -update
	go test ./bench/deploy/helm -run '^Test(ChartCopies|AgentChartSchema|HubChartSchema)$$' -update
	go test ./bench/repo/metricsdoc ./bench/e2e/promises -update
	go test ./connectors/rest -run SettingsReference -update

fuzz-markup: ## fuzz each rich text reader for FUZZTIME, checking for crashes and excessive memory use
	for reader in Markdown HTML ADF Wiki Textile Plain; do \
		go test -run '^$$' -fuzz "^Fuzz$$reader$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 5x $(ARGS) ./connectors/markup || exit 1; \
	done

bench-markup: ## time and memory to convert 64 kB of hostile rich text, for each pair of formats
	go test -run '^$$' -bench '^BenchmarkCostlyInput$$' -benchtime 3x ./connectors/markup

sim: ## run the simulator with SEEDS seeds
	SEEDS=$(SEEDS) go test -count=1 -v -timeout 120m ./bench/sim ./bench/sim/confidentiality

crash: ## ROUNDS rounds of faults against a hub of three processes (root, FUSE)
	ROUNDS=$(ROUNDS) SEED=$(SEED) go test -tags long -count=1 -v -timeout 120m -run '^TestHub$$' ./bench/chaos

crash-agent: ## ROUNDS rounds of faults against agents that sync Redmine with Request Tracker (Debian, root)
	.ci/setup-real
	ROUNDS=$(ROUNDS) SEED=$(SEED) go test -tags long -count=1 -v -timeout 120m -run '^TestAgents$$' ./bench/chaos/agents

crash-sql: ## MySQL and MariaDB with PostgreSQL, written on both sides while the agents are killed; SEED
	CI=true .ci/setup-postgres
	CI=true .ci/setup-servers mysql mariadb
	SEED=$(SEED) go test -tags long -count=1 -v -timeout 30m -run '^TestCrashSQL$$' ./bench/e2e/legacy $(ARGS)

crash-store: ## 1,000 sales in a simulated store and a PostgreSQL warehouse while their agents are killed; SEED
	.ci/setup-postgres
	SEED=$(SEED) go test -tags long -count=1 -v -timeout 60m -run '^TestCrashStore$$' ./bench/e2e/store

mutants: ## inject one bug at a time and check that a test fails; MUTANT=regexp
	MUTANT='$(MUTANT)' go test -tags long -count=1 -v -timeout 60m -run '^TestMutantsAreKilled$$' ./bench/repo/mutants

bench: ## benchmark merging, mapping, a hub and an agent
	go test -run '^$$' -bench . -benchmem ./crdt/... ./agent/binding
	go run ./bench/perf/hub $(ARGS)
	go run ./bench/perf/agent $(AGENT_ARGS)

bench-encryption: ## the cost of encryption and signatures for an agent, in 2 minutes
	go run ./bench/perf/agent -cost -rounds 9 -records 2000 -singles 100 $(ARGS)

bench-sql: ## PostgreSQL to PostgreSQL, beside Bucardo and pglogical (Debian, root); updates the docs; ARGS="-baseline FILE"
	CI=true .ci/setup-postgres peers
	go test -tags long -count=1 -v -timeout 120m -run '^TestReplication$$' ./bench/perf/replication -args \
		-rows 100000 -rounds 3 -pgbench 10s -rest 30s $(call store,replication) $(ARGS)
	$(SUMMARY)

bench-verify: ## entente verify of 100,000 PostgreSQL rows, beside their first load (Debian, root)
	go test -tags long -count=1 -v -timeout 60m -run '^TestVerify$$' ./bench/perf/replication -args -rows 100000 $(ARGS)

bench-scale: ## one agent's rate, memory and disk space with up to a million records; updates the docs
	go run ./bench/perf/agent -scale -json $(RESULTS)/scale.json -markdown $(TABLES) $(ARGS)
	go run ./bench/perf/summary

bench-caldav: ## Radicale with Xandikos, beside vdirsyncer; ARGS="-events N", default 1000
	CI=true .ci/setup-servers caldav
	go test -tags long -count=1 -v -timeout 60m -run '^TestBesideVdirsyncer$$' ./bench/e2e/calendar -events 1000 $(ARGS)

bench-api: ## API calls per edit, per loaded record and per idle hour, on simulators; ARGS=--json
	@go run ./bench/perf/api $(ARGS)

bench-console: ## response time of each console page with 100,000 records and 10,000 holds; ARGS="-state DIR"
	go run ./bench/perf/console -rounds 15 -markdown $(TABLES) $(ARGS)

peers: ## run the hub's workload on etcd, NATS, Redis and PostgreSQL (Debian, root); updates the docs
	.ci/setup-peers
	cd bench/perf/peers && go run . $(call store,peers) $(ARGS)
	$(SUMMARY)

verify: ## linters, generated code, and the fast, integration and short system tests
	.ci/run
