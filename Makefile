# Each noun is one thing to have. Tools are fetched at pinned versions (.ci/tool).
.DEFAULT_GOAL := help
.PHONY: certify help build run run-real smoke test test-integration test-system test-long lint proto-baseline generate sim crash crash-agent mutants bench bench-api bench-markup bench-sql fuzz-markup peers verify

# Seeds of make sim, rounds of make crash and make crash-agent, and the seed that
# plans them.
SEEDS ?= 200
ROUNDS ?= 20
SEED ?= 1
# Where make bench and make peers leave all their figures; ARGS are their flags,
# AGENT_ARGS those of the part about agents.
LOAD_JSON = docs/performance-load.json
AGENT_JSON = docs/performance-agent.json
PEERS_JSON = docs/performance-peers.json
# How long make fuzz-markup runs each reader.
FUZZTIME ?= 5m
# Regular expression that selects the mutants for make mutants.
MUTANT ?= .

help: ## this list
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-17s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

build: ## bin/entente
	go build -o bin/entente ./cmd/entente

run: ## sync a Jira simulator with a ServiceNow simulator, in one process
	go run ./cmd/entente dev --systems jira,servicenow

run-real: ## sync a real Redmine with a real Request Tracker (Debian, root)
	.ci/setup-real
	go run ./bench/e2e/realpair

smoke: ## check the round trip of make run: JSON report, exit 0 or 1
	go run ./cmd/entente dev --systems jira,servicenow --once

test: ## fast tests of every package; needs only Go
	.ci/test fast

test-integration: ## race detector, clusters and CLI scripts that start servers
	.ci/test integration

test-system: ## real servers and external tools, installed where possible; SHORT=1 for the short pass
	.ci/test $(if $(filter-out 0,$(SHORT)),system-short,system)

test-long: ## full seed counts, crash rounds, scale and timing-dependent tests (Debian, root, FUSE)
	.ci/test long

certify: ## the conformance suite for every connector, on simulators and real servers
	.ci/setup-real
	.ci/setup-postgres
	go test -json -count=1 -p 2 -timeout 30m -tags system -run '^TestConformance$$' ./connectors/... | go run ./bench/checks/certify

lint: ## linters and schemas
	.ci/tool golangci-lint run ./...
	.ci/tool buf lint
	.ci/proto-breaking

proto-baseline: ## at a release: record the protobuf schemas that later changes must stay compatible with
	.ci/tool buf build --exclude-source-info -o proto/baseline.binpb

generate: ## Go code of the protocol; JSON Schemas and the generated parts of the docs
	.ci/tool buf generate
	go test ./cmd/entente/cli ./cmd/entente/cli/authoring -run '^Test(Schemas|Reference|ConnectorDocs)$$' -update

fuzz-markup: ## fuzz each rich text reader for FUZZTIME: no crash, no input over the memory bound
	for reader in Markdown HTML ADF Wiki Textile Plain; do \
		go test -run '^$$' -fuzz "^Fuzz$$reader$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 5x $(ARGS) ./connectors/markup || exit 1; \
	done

bench-markup: ## time and memory to convert 64 kB of hostile rich text, for each pair of formats
	go test -run '^$$' -bench '^BenchmarkCostlyInput$$' -benchtime 3x ./connectors/markup

sim: ## simulation from SEEDS seeds
	SEEDS=$(SEEDS) go test -count=1 -v -timeout 120m ./bench/sim

crash: ## ROUNDS rounds of faults against a hub of three processes (root, FUSE)
	ROUNDS=$(ROUNDS) SEED=$(SEED) go test -tags long -count=1 -v -timeout 120m -run '^TestHub$$' ./bench/chaos

crash-agent: ## ROUNDS rounds of faults while people work in a Redmine and a Request Tracker (Debian, root)
	.ci/setup-real
	ROUNDS=$(ROUNDS) SEED=$(SEED) go test -tags long -count=1 -v -timeout 120m -run '^TestAgents$$' ./bench/chaos/agents

mutants: ## inject one bug at a time and check that a test fails; MUTANT=regexp
	MUTANT='$(MUTANT)' go test -tags long -count=1 -v -timeout 60m -run '^TestMutantsAreKilled$$' ./bench/checks/mutants

bench: ## merge and mapping ns/op; a hub against its ceiling; one agent
	go test -run '^$$' -bench . -benchmem ./crdt/... ./agent/binding
	go run ./bench/perf/hub -json $(LOAD_JSON) -markdown docs/performance.md $(ARGS)
	go run ./bench/perf/agent -json $(AGENT_JSON) -markdown docs/performance.md $(AGENT_ARGS)
	go run ./bench/perf/goals $(LOAD_JSON) $(AGENT_JSON) $(PEERS_JSON) docs/performance.md

bench-sql: ## rows/s and latency from PostgreSQL to PostgreSQL; ARGS="-rows N"
	CI=true .ci/setup-postgres
	go test -tags system -count=1 -v -timeout 30m -run '^TestBench$$' ./bench/perf/sql $(ARGS)

bench-api: ## API calls per edit, per loaded record and per idle hour, on simulators; ARGS=--json
	@go run ./bench/perf/api $(ARGS)

peers: ## the same work for etcd, NATS, Redis and PostgreSQL; installs what it can (Debian, root)
	.ci/setup-peers
	cd bench/perf/peers && go run . -json ../../../$(PEERS_JSON) -markdown ../../../docs/performance.md $(ARGS)
	go run ./bench/perf/goals $(LOAD_JSON) $(AGENT_JSON) $(PEERS_JSON) docs/performance.md

verify: ## all that a change must pass
	.ci/run
