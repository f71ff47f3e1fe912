package tidy_test

import (
	"maps"
	"strings"
)

// example is a tree with one file. want has a substring of each expected finding, sorted by
// message.
type example struct {
	rule, file, src string
	want            []string
}

func examples() map[string]example {
	all := importExamples()
	for _, more := range []map[string]example{pureExamples(), envelopeExamples(), textExamples()} {
		maps.Copy(all, more)
	}
	return all
}

func importExamples() map[string]example {
	return map[string]example{
		"agent imports hub":         {"imports", "agent/x.go", importing("", module("hub")), []string{"agent may not import hub"}},
		"hub imports agent":         {"imports", "hub/service/x.go", importing("", module("agent/core")), []string{"hub/service may not import agent/core"}},
		"hub's test imports agent":  {"imports", "hub/service/x_test.go", importing("", module("agent/core")), []string{"hub/service may not import agent/core"}},
		"connectors import proto":   {"imports", "connectors/redmine/x.go", importing("", module("proto/ledger")), []string{"may not import proto/ledger"}},
		"connectors import crdt":    {"imports", "connectors/x.go", importing("", module("crdt")), []string{"may not import crdt"}},
		"connectors import values":  {"imports", "connectors/x.go", importing("", module("crdt/value")), nil},
		"crdt imports proto":        {"imports", "crdt/x.go", importing("", module("proto/ledger")), []string{"crdt may not import proto/ledger"}},
		"crdt imports others":       {"imports", "crdt/hlc/x.go", importing("", "golang.org/x/sync/errgroup"), []string{"standard library only"}},
		"crdt imports std":          {"imports", "crdt/x.go", importing("", "crypto/sha256"), nil},
		"state imports store":       {"imports", "hub/state/x.go", importing("", module("hub/store")), []string{"hub/state may not import hub/store"}},
		"store imports state":       {"imports", "hub/store/x.go", mayImport("state") + importing("", module("hub/state")), nil},
		"comment lists a tree":      {"imports", "hub/store/x.go", mayImport("state/...") + importing("", module("hub/state/command")), nil},
		"comment lists the parent":  {"imports", "hub/store/x.go", mayImport("state") + importing("", module("hub/state/command")), []string{"does not say"}},
		"comment lists a sibling":   {"imports", "agent/core/links/x.go", mayImport("model and txn") + importing("", module("agent/core/txn")), nil},
		"comment lists nothing":     {"imports", "connectors/rt/x.go", importing("", module("connectors/jira")), []string{"does not say"}},
		"comment defies the map":    {"imports", "agent/core/x.go", mayImport("service") + importing("", module("agent/service")), []string{"agent/core may not import agent/service"}},
		"folder not in the map":     {"imports", "hub/x.go", mayImport("misc") + importing("", module("hub/misc")), []string{"hub may not import hub/misc"}},
		"generated types in hub":    {"imports", "hub/service/x.go", importing("", module("proto/entente/sync/v1")), []string{"may only be imported by proto/entente, proto/wire"}},
		"generated types in a test": {"imports", "hub/service/x_test.go", importing("", module("proto/entente/sync/v1")), []string{"may only be imported by"}},
		"raft outside replica":      {"imports", "hub/state/x.go", importing("", "github.com/hashicorp/raft"), []string{"may only be imported by hub/replica"}},
		"testing in a product":      {"imports", "hub/state/x.go", importing("", "testing"), []string{"may only be imported by"}},
		"dot import":                {"imports", "hub/state/x.go", importing(". ", "strings"), []string{"dot import"}},
		"unknown area":              {"imports", "misc/x.go", importing("", module("crdt")), []string{"misc may not import crdt"}},
	}
}

func mayImport(list string) string { return "// Within x, it may import " + list + ".\n" }

func envelopeExamples() map[string]example {
	opens := importing("", module("crdt")) + "var f = crdt.OpenPlain\n"
	return map[string]example{
		"opens in the core":    {"envelopes", "agent/core/x.go", opens, []string{"uses crdt.OpenPlain"}},
		"opens in the keyring": {"envelopes", "agent/keys/keyring/x.go", opens, nil},
		"cipher in a command":  {"envelopes", "cmd/x.go", importing("s ", module("crdt/seal")) + "var f = s.NewCipher\n", []string{"uses s.NewCipher"}},
	}
}

func pureExamples() map[string]example {
	return map[string]example{
		"clock":             {"pure", "hub/state/x.go", calling("time", "time.Now()"), []string{"uses time.Now"}},
		"rule with a store": {"rules", "agent/core/entries/x.go", importing("", "github.com/entente-sync/entente/agent/core/txn"), []string{"may not import agent/core/txn"}},
		"rule with a type":  {"rules", "agent/core/entries/x.go", importing("", "github.com/entente-sync/entente/agent/store/shadow"), nil},
		"second pipeline":   {"rules", "agent/core/feed/x.go", "package p\nvar x = &plan.Planner{}\n", []string{"only agent/core/pipeline"}},
		"clock, renamed":    {"pure", "hub/state/x.go", "package p\nimport t \"time\"\nvar x = t.Since\n", []string{"uses time.Since"}},
		"no clock":          {"pure", "hub/state/x.go", calling("time", "time.UnixMilli(1)"), nil},
		"own time":          {"pure", "hub/state/x.go", "package p\nimport \"time\"\nfunc f(time clock) { time.Now() }\n", nil},
		"clock in a test":   {"pure", "hub/state/x_test.go", calling("time", "time.Now()"), nil},
		"clock elsewhere":   {"pure", "hub/service/x.go", calling("time", "time.Now()"), nil},
		"random":            {"pure", "agent/core/x.go", importing("", "math/rand/v2"), []string{"imports math/rand/v2"}},
		"log":               {"pure", "agent/core/x.go", importing("", "log/slog"), []string{"imports log/slog"}},
		"disk":              {"pure", "crdt/value/x.go", importing("", "os"), []string{"imports os"}},
		"goroutine":         {"pure", "crdt/pact/x.go", "package p\nfunc f() { go f() }\n", []string{"goroutine"}},
		"print":             {"pure", "crdt/pact/x.go", calling("fmt", "fmt.Println()"), []string{"fmt.Println"}},
	}
}

func textExamples() map[string]example {
	return map[string]example{
		"init":              {"declarations", "hub/x.go", "// Package p.\npackage p\nfunc init() {}\n", []string{"no init"}},
		"bare function":     {"declarations", "hub/x.go", "// Package p.\npackage p\nfunc F() {}\n", []string{"F is exported"}},
		"bare method":       {"declarations", "hub/x.go", "// Package p.\npackage p\ntype t int\n// T is.\ntype T int\nfunc (t) F() {}\nfunc (*T) G() {}\nfunc (T) String() {}\n", []string{"G is exported"}},
		"bare type and var": {"declarations", "hub/x.go", "// Package p.\npackage p\ntype T int\nvar V int\n", []string{"T is exported", "V is exported"}},
		"group comment":     {"declarations", "hub/x.go", "// Package p.\npackage p\n// All.\nconst (\n\tA = 1\n\tB = 2\n)\n", nil},
		"bare package":      {"declarations", "hub/x.go", "package p\n", []string{"package p has no comment"}},

		"other version": {"pins", "go.mod", strings.Replace(goodModule(), "v0.4.2", "v0.4.0", 1), []string{`raft-wal is "v0.4.0"`}},
		"replace":       {"pins", "go.mod", goodModule() + "replace a => b v1\n", []string{"replace"}},
		"good versions": {"pins", "go.mod", goodModule(), nil},

		"unknown reason": {"reasons", "hub/x.go", "package p\nconst ReasonOdd = \"odd.one\"\n", []string{"odd.one"}},
		"known reason":   {"reasons", "hub/x.go", "package p\nconst ReasonGap Reason = \"seq.gap\"\n", nil},

		"60 methods": {"methods", "hub/x.go", "package p\n" + strings.Repeat("func (*T[E]) _() {}\n", 60), nil},
		"61 methods": {"methods", "hub/x.go", "package p\nfunc (T) _() {}\n" + strings.Repeat("func (*T) _() {}\n", 60), []string{"hub.T has more than 60"}},

		"dead data": {"testdata", "hub/testdata/old.bin", "", []string{"is not used by any test"}},
	}
}
