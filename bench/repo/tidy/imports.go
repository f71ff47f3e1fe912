package tidy

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Area is a top-level directory and the directories outside it that it may import.
type Area struct {
	Dir       string
	MayImport []string
}

// Areas returns the allowed imports between top-level directories. All others are findings.
func Areas() []Area {
	return []Area{
		{"crdt", []string{"proto/entente/batch"}}, // generated code that imports nothing of Entente
		{"proto", []string{"crdt"}},
		{"connectors/external", []string{"crdt/value", "connectors", "proto/entente/connector", "proto/platform/lists"}},
		{"connectors/profiles", []string{"crdt/value", "connectors", "proto/platform/yamlfile", "proto/platform/lists"}},
		{"connectors", []string{"crdt/value", "proto/platform/lists"}},
		{"agent", []string{"crdt", "proto", "connectors"}},
		{"hub", []string{"crdt", "proto"}},
		{"cmd", []string{"crdt", "proto", "connectors", "agent", "hub", "deploy", "docs"}},
		{"bench", []string{"crdt", "proto", "connectors", "agent", "hub", "cmd", "deploy"}},
		{"deploy/release", []string{"cmd/entente/cli", "proto/build"}}, // for man pages, completions and the version
		{"deploy", []string{"crdt", "proto", "connectors", "agent", "hub"}},
	}
}

// Folders returns the folders directly below each root, lowest first, as in the map of docs/architecture.md.
// "." is the root's own package. No package may import one of a later folder.
func Folders() map[string][]string {
	return map[string][]string{
		"agent":       {"keys", "store", "core", "binding", "admin", "driver", "health", "service", "pacts", "run", ".", "config", "setup"},
		"hub":         {"state", "store", "replica", "backup", "service", "health", "cluster", "admin", ".", "config", "hubtest"},
		"cmd/entente": {"codes", "display", "interrupt", "console", "daemon", "demo", "cli", "."},
	}
}

// Restriction lists the only directories that may import a package or its subpackages.
type Restriction struct {
	Import string
	Dirs   []string
}

// Restrictions confines each dependency to a few directories. Only the first two rows apply to
// tests and to packages whose names end in "test".
func Restrictions() []Restriction {
	return []Restriction{
		{Module + "/proto/entente/sync", []string{"proto/entente", "proto/wire", "bench/e2e/hostile"}},
		{Module + "/bench", []string{"bench"}},
		{Module + "/proto/entente/agent", []string{"proto/entente", "agent/store", "agent/core", "agent/driver/notes", "agent/driver/systemio"}},
		{Module + "/agent/store/table", []string{"agent/store", "agent/core", "agent/driver/notes", "agent/driver/systemio"}},
		{"github.com/hashicorp/raft", []string{"hub/replica"}},
		{"github.com/hashicorp/raft-wal", []string{"hub/replica/raftlog"}},
		{"github.com/dgraph-io/badger/v4", []string{"hub/store", "agent/store", "proto/platform/badgerdir"}},
		{"filippo.io/age", []string{"hub/backup", "agent/keys/credentials", "cmd/entente/cli/upcmd"}},
		{"github.com/aws/aws-sdk-go-v2", []string{"hub/backup"}},
		{"cel.dev/cel-go", []string{"agent/binding/expr", "connectors/kit/cellimit", "connectors/rest/template"}},
		{"go.yaml.in/yaml/v3", []string{"proto/platform/yamlfile", "connectors/kit/recording"}},
		{"gopkg.in/dnaeon/go-vcr.v4", []string{"connectors/kit/recordingtest"}},
		{"github.com/yuin/goldmark", []string{"connectors/markup", "connectors/sim/githubsim", "cmd/entente/console/manual", "cmd/entente/console/setup"}},
		{"github.com/vektah/gqlparser", []string{"connectors/github", "connectors/shopify", "connectors/sim/githubsim", "connectors/sim/profilesim", "connectors/sim/shopifysim"}},
		{"github.com/biter777/countries", []string{"connectors/kit/place"}},
		{"github.com/pkg/sftp", []string{"connectors/csv"}},
		{"github.com/emersion/go-webdav", []string{"connectors/caldav"}},
		{"github.com/emersion/go-ical", []string{"connectors/caldav"}},
		{"golang.org/x/net/html", []string{"connectors/markup", "connectors/zendesk", "cmd/entente/console/web", "bench/perf/console", "bench/docs/page"}},
		{"github.com/go-mysql-org/go-mysql", []string{"connectors/mysql"}},
		{"github.com/go-sql-driver/mysql", []string{"connectors/mysql", "bench"}},
		{"modernc.org/sqlite", []string{"connectors/sqlite"}},
		{"github.com/jackc", []string{"connectors/postgres", "bench"}},
		{"github.com/wneessen/go-mail", []string{"agent/health/notify"}},
		{"golang.org/x/oauth2", []string{"connectors/kit/auth", "cmd/entente/console/access"}},
		{"github.com/coreos/go-oidc", []string{"cmd/entente/console/access"}},
		{"github.com/ccojocar/zxcvbn-go", []string{"cmd/entente/console/access"}},
		{"github.com/modelcontextprotocol/go-sdk", []string{"cmd/entente/cli"}},
		{"github.com/kardianos/service", []string{"cmd/entente/daemon"}},
		{"github.com/spf13/cobra", []string{"cmd", "deploy/release"}},
		{"google.golang.org/protobuf", []string{"proto/wire", "proto/ledger", "proto/entente", "proto/adminrpc", "proto/problem", "crdt", "agent", "hub", "cmd", "bench", "connectors/salesforce/pubsub"}},
		{"connectrpc.com/connect", []string{"proto/adminrpc", "proto/entente", "agent", "hub", "cmd", "bench"}},
		{"github.com/coder/websocket", []string{"proto/hubdial", "hub/service"}},
		{"google.golang.org/grpc", []string{"proto/wire", "proto/hubdial", "proto/entente", "hub", "agent", "cmd", "bench", "connectors/salesforce", "connectors/sim/salesforcesim", "connectors/external"}},
		{"github.com/linkedin/goavro/v2", []string{"connectors/salesforce", "connectors/sim/salesforcesim"}},
		{"pgregory.net/rapid", []string{"bench"}},
		{"testing", []string{"connectors/kit/contract", "bench"}},
	}
}

const restrictionsForTests = 2

// CheckImports reports imports that violate Areas, Folders, Restrictions, or the comment of their package.
func CheckImports(t *Tree) []Finding {
	var out findingList
	comments := map[string]string{}
	for _, f := range t.Files {
		if !f.Test {
			comments[f.Dir] += f.AST.Doc.Text()
		}
	}
	for _, f := range t.Files {
		for imported, name := range f.imports() {
			if name == "." {
				out.add(f.Path, "import", "dot import of "+imported)
			}
			restrictions := Restrictions()
			if f.Test || strings.HasSuffix(f.Dir, "test") {
				restrictions = restrictions[:restrictionsForTests]
			}
			for _, r := range restrictions {
				if within(imported, r.Import) && !withinAny(f.Dir, r.Dirs) {
					out.add(f.Path, "restriction", imported+" may only be imported by "+strings.Join(r.Dirs, ", "))
				}
			}
			dir, inModule := strings.CutPrefix(imported, Module+"/")
			switch {
			case inModule && !areaAllows(f.Dir, dir):
				out.add(f.Path, "direction", f.Dir+" may not import "+dir)
			case inModule && !f.Test && !foldersAllow(f.Dir, dir):
				out.add(f.Path, "layer", f.Dir+" may not import "+dir)
			case inModule && !f.Test && !f.Generated && !commentAllows(comments[f.Dir], f.Dir, dir):
				out.add(f.Path, "comment", "the comment of package "+f.Dir+" does not say that it may import "+dir)
			case !inModule && within(f.Dir, "crdt") && !f.Test && strings.Contains(firstElement(imported), ".") && f.Dir != "crdt/crdttest" &&
				!within(imported, "google.golang.org/protobuf") && !within(imported, "golang.org/x/crypto"):
				out.add(f.Path, "crdt", "may import protobuf, x/crypto and the standard library only, not "+imported)
			}
		}
	}
	slices.SortFunc(out, func(a, b Finding) int { return strings.Compare(a.String(), b.String()) })
	return out
}

func areaAllows(from, to string) bool {
	for _, a := range Areas() {
		if within(from, a.Dir) {
			return within(to, a.Dir) || withinAny(to, a.MayImport)
		}
	}
	return false
}

func foldersAllow(from, to string) bool {
	for root, folders := range Folders() {
		if within(from, root) && within(to, root) {
			rank := func(dir string) int {
				return slices.Index(folders, cmp.Or(firstElement(strings.TrimPrefix(dir[len(root):], "/")), "."))
			}
			return rank(to) >= 0 && rank(to) <= rank(from)
		}
	}
	return true
}

// mayImport matches the paragraph of a package comment that lists its imports.
var mayImport = regexp.MustCompile(`(?m)^Within [\w/]+, it may import ((?:.+\n)+)`)

// commentAllows reports whether the comment of package from lets it import to. Only the imports within a
// root must be listed. A name is relative to the root, to from, or to the parent of from, and "x/..." includes
// the packages below x.
func commentAllows(comment, from, to string) bool {
	roots := []string{"agent", "hub", "cmd/entente", "crdt", "proto", "connectors"}
	i := slices.IndexFunc(roots, func(root string) bool { return within(from, root) && within(to, root) })
	if i < 0 {
		return true
	}
	match := mayImport.FindStringSubmatch(comment)
	if match == nil {
		return false
	}
	for _, word := range strings.Fields(match[1]) {
		name, isTree := strings.TrimRight(word, ",./"), strings.Contains(word, "/...")
		if name == "everything" || name == path.Base(roots[i]) && to == roots[i] {
			return true
		}
		for _, base := range []string{roots[i], from, path.Dir(from)} {
			if dir := base + "/" + name; to == dir || isTree && within(to, dir) {
				return true
			}
		}
	}
	return false
}

func firstElement(p string) string {
	first, _, _ := strings.Cut(p, "/")
	return first
}
