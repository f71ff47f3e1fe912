package chaos

import (
	"fmt"
	"strings"

	"github.com/entente-sync/entente/bench/chaos/load"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// pactSpec is a pact and its workload.
type pactSpec struct {
	name     crdt.Pact
	workload load.Workload
}

// pacts returns two pacts that have two members in common.
func pacts() []pactSpec {
	return []pactSpec{
		{"tickets", load.Workload{
			Type: "ticket", Fields: []crdt.Field{"title", "note", "owner"}, Sites: []crdt.Site{"acme", "globex", "initech"},
			Records: 20, Guarded: "price", Owner: "acme",
		}},
		{"stock", load.Workload{
			Type: "item", Fields: []crdt.Field{"title", "place"}, Sites: []crdt.Site{"globex", "initech", "umbrella"},
			Records: 12, Guarded: "price", Owner: "umbrella",
		}},
	}
}

func member(pact crdt.Pact) crdt.Site {
	for _, p := range pacts() {
		if p.name == pact {
			return p.workload.Sites[0]
		}
	}
	return ""
}

// text returns the content of the pact's file.
func (p pactSpec) text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "apiVersion: entente/v1\nkind: Pact\nmetadata: {name: %s, version: 1}\n", p.name)
	fmt.Fprintf(&b, "limits: {member_stored_bytes: %d}\n", int64(pact.StoredBytesMax)) // the workload creates no lifecycle registers
	fmt.Fprintf(&b, "members: [%s]\nrecord: %s\ndelete: {grant: []}\nfields:\n", strings.Join(lists.Strings(p.workload.Sites), ", "), p.workload.Type)
	for _, f := range p.workload.Fields {
		fmt.Fprintf(&b, "  %s: {type: text, max: 1000}\n", f)
	}
	fmt.Fprintf(&b, "  %s: {type: text, max: 1000, writers: [%s]}\n", p.workload.Guarded, p.workload.Owner)
	return b.String()
}
