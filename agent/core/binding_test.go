package core_test

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// tickets is the pact of the tests.
func tickets() *pact.Pact {
	return &pact.Pact{
		Name: "ops", Version: 1, Members: []crdt.Site{"acme", "globex"}, Record: "ticket",
		Fields: []pact.Field{
			{Name: "comments", Type: pact.TypeComments, Withdraw: true},
			{Name: "description", Type: pact.TypeRichText},
			{Name: "labels", Type: pact.TypeTextSet},
			{Name: "status", Type: pact.TypeEnum, Values: []string{"done", "new", "open"}},
			{Name: "stock", Type: pact.TypeCounter},
			{Name: "title", Type: pact.TypeText, Required: true},
			{Name: "uploads", Type: pact.TypeAttachments, Withdraw: true},
			{Name: "worklogs", Type: pact.TypeWorklogs, Withdraw: true},
		},
	}
}

// testBinding maps fields one to one, but two local statuses to one. A local
// status that it does not know is a problem.
type testBinding struct {
	sendOnly, receiveOnly []crdt.Field
	enters                func(map[string]value.Value) bool
	revision              uint32            // 0 means 1
	links                 bool              // it has parent and blocks
	statuses              map[string]string // nil means the common ones
}

var statuses = map[string]string{"new": "new", "open": "open", "waiting": "open", "done": "done"}

func (testBinding) Pact() crdt.Pact    { return "ops" }
func (b testBinding) Revision() uint32 { return max(b.revision, 1) }
func (b testBinding) Fields() []crdt.Field {
	if b.links {
		return []crdt.Field{"blocks", "description", "labels", "parent", "status", "stock", "title"}
	}
	return []crdt.Field{"description", "labels", "status", "stock", "title"}
}

func (testBinding) Locals(f crdt.Field) []string {
	if f == "stock" {
		return []string{"effort"}
	}
	return []string{string(f)}
}
func (b testBinding) Sends(f crdt.Field) bool        { return !slices.Contains(b.receiveOnly, f) }
func (b testBinding) Receives(f crdt.Field) bool     { return !slices.Contains(b.sendOnly, f) }
func (testBinding) OnCreate() map[string]value.Value { return nil }

func (b testBinding) Get(f crdt.Field, local map[string]value.Value) (value.Value, *core.Problem) {
	v := local[b.Locals(f)[0]]
	if f == "labels" {
		return public(v), nil
	}
	if f != "status" || v.IsNull() {
		return v, nil
	}
	table := b.statuses
	if table == nil {
		table = statuses
	}
	to, ok := table[v.AsText()]
	if !ok {
		return v, &core.Problem{Code: "value.unmapped", Message: "no row for this status"}
	}
	return value.Text(to), nil
}

// public leaves labels out that stay at home.
func public(labels value.Value) value.Value {
	var out []value.Value
	for i := range labels.Len() {
		if labels.At(i).AsText() != "private" {
			out = append(out, labels.At(i))
		}
	}
	return value.List(out...)
}

func (b testBinding) Put(f crdt.Field, v value.Value, _ map[string]value.Value) (map[string]value.Value, *core.Problem) {
	if f == "labels" {
		v = public(v)
	}
	return map[string]value.Value{b.Locals(f)[0]: v}, nil
}

func (b testBinding) InScope(local map[string]value.Value) (bool, *core.Problem) {
	return b.enters == nil || b.enters(local), nil
}

func (testBinding) Collections() []core.CollectionRule {
	return []core.CollectionRule{testLog(connectors.Comments), testLog(connectors.Worklogs), testLog(connectors.Attachments)}
}

// testLog is the rule for a log, which but for attachments has the same name everywhere.
type testLog connectors.Collection

func (l testLog) Collection() connectors.Collection { return connectors.Collection(l) }
func (testLog) Receives() bool                      { return true }
func (testLog) BytesMax() int64                     { return fileBytesMax }

const fileBytesMax = 12 << 20

func (l testLog) Field() crdt.Field {
	if l.Collection() == connectors.Attachments {
		return "uploads"
	}
	return crdt.Field(string(l.Collection()))
}

// Sends cannot decide about a comment that asks "?".
func (testLog) Sends(c connectors.Entry) (bool, *core.Problem) {
	if c.Body == "?" {
		return false, &core.Problem{Code: "value.expression", Message: "send: the expression failed on this value"}
	}
	return !c.Internal, nil
}

func (testLog) Body(author string, site crdt.Site, _ time.Time, body string) string {
	return author + " (" + string(site) + "):\n" + body
}

func (testLog) Text(body string, _ connectors.TextFormat) string { return body }

func (testBinding) IsRestricted(rec *connectors.Record) bool { return rec.Restricted }

func (testBinding) UsesTransitions(crdt.Field) bool                            { return false }
func (testBinding) Debounce(crdt.Field) time.Duration                          { return 0 }
func (testBinding) UsesNumberOrURL(crdt.Field) bool                            { return false }
func (testBinding) WithNumberAndURL(rec *connectors.Record) *connectors.Record { return rec }

func (testBinding) NextTransition(_ crdt.Field, goal map[string]value.Value, _ *connectors.Record, _ []value.Value) (map[string]value.Value, *core.Problem) {
	return goal, nil
}
