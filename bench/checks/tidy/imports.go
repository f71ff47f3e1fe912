package tidy

import (
	"slices"
	"strings"
)

// Area is a top-level part of the tree and what it may import besides itself.
type Area struct {
	Dir   string
	Below []string
}

// Areas is the direction of imports: downward only. An import of the module
// that no row allows is a finding, and so is a directory that no row names.
func Areas() []Area {
	return []Area{
		{"crdt", nil},
		{"proto", []string{"crdt"}},
		{"connectors", []string{"crdt/value"}},
		{"agent", []string{"crdt", "proto", "connectors"}},
		{"hub", []string{"crdt", "proto"}},
		{"cmd", []string{"crdt", "proto", "connectors", "agent", "hub", "deploy"}},
		{"bench", []string{"crdt", "proto", "connectors", "agent", "hub", "cmd", "deploy"}},
		{"deploy", []string{"crdt", "proto", "connectors", "agent", "hub"}},
	}
}

// Layers orders packages within an area: each may import only those that stand
// before it, and packages below itself. Packages that are not listed are free.
func Layers() [][]string {
	return [][]string{
		{
			"hub/prefetch", "hub/codec", "hub/command", "hub/state", "hub/store/pagefile", "hub/store",
			"hub/replica/failstop", "hub/replica/disk", "hub/replica/raftlog", "hub/replica/transport", "hub/replica/fsm", "hub/replica/recovery",
			"hub/replica", "hub/backup",
			"hub/admission", "hub/fanout", "hub/webhookrelay", "hub/rpc", "hub/admin", "hub/enroll", "hub/cluster", "hub/metrics", "hub", "hub/hubtest",
		},
		{
			"agent/store", "agent/store/table", "agent/threeway", "agent/notemark", "agent/store/shadow", "agent/store/outbox", "agent/store/inbox", "agent/core", "agent/binding",
			"agent/driver/retry", "agent/driver/engine", "agent/driver/batcher", "agent/driver/authgate", "agent/driver/mirror", "agent/driver/poller", "agent/driver/writer", "agent/driver/uplink", "agent/admin",
			"agent/notes", "agent/driver/webhook", "agent/service", "agent/service/lookup", "agent/service/pairing", "agent/service/plan",
			"agent/service/holds", "agent/service/conflicts", "agent/service/history", "agent/service/undo", "agent/service/jobs",
			"agent/service/bindings", "agent/service/records", "agent/service/status", "agent/monitor", "agent",
		},
		{
			"agent/core/model", "agent/core/history", "agent/core/notifiers", "agent/core/effect", "agent/core/event", "agent/core/txn", "agent/core/checkpoint", "agent/core/queue",
			"agent/core/holds", "agent/core/brakes", "agent/core/intents", "agent/core/ops", "agent/core/record", "agent/core/refs",
			"agent/core/conflicts", "agent/core/loops", "agent/core/fields/rules", "agent/core/fields/sets", "agent/core/fields/counters",
			"agent/core/fields", "agent/core/links", "agent/core/children", "agent/core/lifecycle",
			"agent/core/creates", "agent/core/published", "agent/core/pipeline", "agent/core/dryrun", "agent/core/jobs", "agent/core/pauses", "agent/core/hubsync",
			"agent/core/operator",
		},
		{"crdt/value", "crdt", "crdt/hlc", "crdt/seal", "crdt/crdttest"},
		{"connectors/markup", "connectors", "connectors/kit/httpx", "connectors/memory", "connectors/conformance", "connectors/all"},
	}
}

// Home says which directories alone may import a package or what is below it.
type Home struct {
	Import string
	Dirs   []string
}

// Homes keeps each dependency in one place. Tests, and packages for tests, whose
// names end in "test", are bound only by the first two rows.
func Homes() []Home {
	return []Home{
		{Module + "/proto/entente/sync", []string{"proto/entente", "proto/wire"}},
		{Module + "/bench", []string{"bench"}},
		{Module + "/proto/entente/agent", []string{"proto/entente", "agent/store", "agent/core", "agent/notes", "agent/driver/mirror"}},
		{Module + "/agent/store/table", []string{"agent/store", "agent/core", "agent/notes", "agent/driver/mirror"}},
		{"github.com/hashicorp/raft", []string{"hub/replica", "bench/perf/hub/nodes"}},
		{"github.com/hashicorp/raft-wal", []string{"hub/replica/raftlog"}},
		{"github.com/dgraph-io/badger/v4", []string{"hub/store", "agent/store", "proto/platform/badgerdir"}},
		{"filippo.io/age", []string{"hub/backup"}},
		{"github.com/aws/aws-sdk-go-v2", []string{"hub/backup"}},
		{"cel.dev/cel-go", []string{"agent/binding/expr"}},
		{"go.yaml.in/yaml/v3", []string{"agent/yamlfile"}},
		{"github.com/yuin/goldmark", []string{"connectors/markup", "connectors/github/githubsim"}},
		{"github.com/vektah/gqlparser", []string{"connectors/github"}},
		{"golang.org/x/net/html", []string{"connectors/markup"}},
		{"github.com/jackc", []string{"connectors/postgres", "bench"}},
		{"github.com/wneessen/go-mail", []string{"agent/notify"}},
		{"golang.org/x/oauth2", []string{"connectors/kit/auth"}},
		{"github.com/spf13/cobra", []string{"cmd"}},
		{"google.golang.org/protobuf", []string{"proto/wire", "proto/entente", "proto/adminrpc", "agent", "hub", "cmd", "bench", "connectors/salesforce/pubsub"}},
		{"connectrpc.com/connect", []string{"proto/adminrpc", "proto/entente", "agent", "hub", "cmd", "bench"}},
		{"google.golang.org/grpc", []string{"proto/wire", "proto/entente", "hub", "agent", "cmd", "bench", "connectors/salesforce"}},
		{"github.com/linkedin/goavro/v2", []string{"connectors/salesforce"}},
		{"pgregory.net/rapid", []string{"bench"}},
		{"testing", []string{"connectors/kit/contract", "bench"}},
	}
}

const homesForTests = 2

// CheckImports reports imports that run upward, sideways or out of their home.
func CheckImports(t *Tree) []Finding {
	var out []Finding
	for _, f := range t.Files {
		for imported, name := range f.imports() {
			find := func(rule, what string) {
				out = append(out, Finding{Where: f.Path, Rule: rule, What: what})
			}
			if name == "." {
				find("import", "dot import of "+imported)
			}
			homes := Homes()
			if f.Test || strings.HasSuffix(f.Dir, "test") {
				homes = homes[:homesForTests]
			}
			for _, h := range homes {
				if within(imported, h.Import) && !withinAny(f.Dir, h.Dirs) {
					find("home", imported+" belongs to "+strings.Join(h.Dirs, ", "))
				}
			}
			dir, ours := strings.CutPrefix(imported, Module+"/")
			switch {
			case ours && !areaAllows(f.Dir, dir):
				find("direction", f.Dir+" may not import "+dir)
			case ours && !f.Test && !layersAllow(f.Dir, dir):
				find("layer", f.Dir+" may not import "+dir)
			case !ours && within(f.Dir, "crdt") && !f.Test && strings.Contains(firstElement(imported), ".") && f.Dir != "crdt/crdttest":
				find("crdt", "imports the standard library only, not "+imported)
			}
		}
	}
	slices.SortFunc(out, func(a, b Finding) int { return strings.Compare(a.String(), b.String()) })
	return out
}

func areaAllows(from, to string) bool {
	for _, a := range Areas() {
		if within(from, a.Dir) {
			return within(to, a.Dir) || withinAny(to, a.Below)
		}
	}
	return false
}

func layersAllow(from, to string) bool {
	for _, layers := range Layers() {
		i, j := slices.Index(layers, from), slices.Index(layers, to)
		if i >= 0 && j > i && !strings.HasPrefix(to, from+"/") {
			return false
		}
	}
	return true
}

func firstElement(p string) string {
	first, _, _ := strings.Cut(p, "/")
	return first
}
