# Run make to list the targets. .ci/tool builds the development tools at pinned versions.
.DEFAULT_GOAL := help
.PHONY: help build run test check verify lint vulncheck generate budget sim e2e bench docs release image docs-serve freeze

# As in .ci/run, so that all targets and all checkouts share one build cache.
export GOFLAGS := -trimpath $(GOFLAGS)

help:
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "  make %-9s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

build: ## build bin/entente
	go build -o bin/entente ./cmd/entente

# "go run" would report Ctrl-C as a failure. Like it, this build does not depend on a working git.
# Without symbols, as in a release, linking takes half the time.
run: ## sync a Jira simulator with a ServiceNow simulator, in one process, with a tour
	@go build -buildvcs=false -ldflags='-s -w' -o bin/entente ./cmd/entente
	@bin/entente dev

# Less frequent garbage collection saves a tenth of the time, much of it in the linker.
test: ## the tests that need only Go
	GOGC=400 go test -short $(ARGS) ./...

check: ## the gate that every change must pass: lint, budget, generated code, test, and three runs of entente up (Debian, root)
	.ci/run

verify: ## the gate, the race detector, the short pass with real servers, and the vendors' contracts if present (Debian, root)
	.ci/run --verify

lint: ## run the linters and check the protobuf schemas
	.ci/tool golangci-lint run ./...
	go vet -tags nodemo ./cmd/entente
	.ci/tool buf lint
	.ci/proto-breaking

# The result depends on the day and on the patch version of Go, so the gate does not run this.
vulncheck: ## look for known vulnerabilities in the program, on each platform; needs the Internet
	for os in linux darwin windows; do CGO_ENABLED=0 GOOS=$$os .ci/tool govulncheck $(ARGS) ./cmd/entente || exit; done

generate: ## regenerate the protobuf code, the JSON Schemas and the generated docs
	.ci/tool buf generate
	.ci/tool buf generate --template connectors/salesforce/pubsub/buf.gen.yaml
	go run ./bench/repo/vocabulary
	cd deploy/grafana/generate && go run . ..
	go test ./cmd/entente/cli ./cmd/entente/cli/authoring -run '^Test(Schemas|Reference|CommandReference|ErrorReference|ConnectorDocs)$$' -update
	go test ./bench/deploy/helm -run '^Test(ChartCopies|AgentChartSchema|HubChartSchema)$$' -update
	go test ./bench/repo/metricsdoc ./bench/e2e/promises -update
	go test ./connectors/rest -run SettingsReference -update

budget: ## compare the numbers of commands and tables with budget.txt
	go run ./bench/repo/budget

SEEDS ?= 200

sim: ## run the simulator with SEEDS seeds, and print its hashes
	SEEDS=$(SEEDS) go test -count=1 -v -timeout 120m ./bench/sim ./bench/sim/confidentiality

e2e: ## run the test suite SUITE with the flags ARGS; without SUITE, list the suites
	@.ci/test $(SUITE) $(ARGS)

bench: ## run the benchmark NAME with the flags ARGS; without NAME, list the benchmarks
	@.ci/bench $(NAME) $(ARGS)

MKDOCS = PATH="$${ENTENTE_TOOLS:-$$HOME/.cache/entente-tools}/deploy/bin:$$PATH" NO_MKDOCS_2_WARNING=1 mkdocs

docs: ## build the documentation site into site/; a dead link fails
	.ci/setup-deploy docs
	$(MKDOCS) build --strict

# Serves the documentation site on localhost:8000, and rebuilds it on every edit.
docs-serve:
	.ci/setup-deploy docs
	$(MKDOCS) serve --no-strict --livereload

# The builder is compiled like the release, so that both use the same cached packages.
RELEASE = CGO_ENABLED=0 go run -trimpath ./deploy/release -version '$(VERSION)'

release: ## build archives, packages, image, SBOMs and checksums into dist/; PLATFORMS=linux/amd64
	$(RELEASE) -platforms '$(PLATFORMS)'

image: ## build the image entente:VERSION for this machine; ENGINE=docker|podman|buildah IMAGE=name:tag
	$(RELEASE) -image -engine '$(ENGINE)' -tag '$(IMAGE)'

# At each release: records the data and interfaces that later versions must stay compatible with.
freeze:
	@test -n '$(VERSION)' || { echo 'usage: make freeze VERSION=1.2.3' >&2; exit 2; }
	.ci/proto-breaking
	go test -count=1 -tags servers -run '^Test(ThisBuild|ReleasedInterface|Scripts|ServerScripts)$$' ./bench/e2e/compat ./cmd/entente/cli -freeze '$(VERSION:v%=%)'
	.ci/tool buf build --exclude-source-info -o proto/baseline.binpb
