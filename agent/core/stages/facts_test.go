package stages_test

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/stages"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

const nowMillis = 1_767_225_600_000

var (
	acme   = crdt.Author{Site: "acme", Agent: "main", Incarnation: 1} // the agent that plans
	globex = crdt.Author{Site: "globex", Agent: "main", Incarnation: 1}
	sites  = []crdt.Site{acme.Site, globex.Site}
)

// sameNames maps each field to a local field of the same name. It cannot convert the text "bad", does not match the title "other",
// fails to match the title "broken", and restricts the title "secret".
type sameNames struct {
	debounce time.Duration
	oneWay   bool // it sends nothing
}

func (sameNames) Pact() crdt.Pact      { return "ops" }
func (sameNames) Revision() uint32     { return 1 }
func (sameNames) Fields() []crdt.Field { return []crdt.Field{"consent", "stock", "title"} }

func (sameNames) Locals(f crdt.Field) []string                             { return []string{string(f)} }
func (b sameNames) Sends(crdt.Field) bool                                  { return !b.oneWay }
func (sameNames) Receives(crdt.Field) bool                                 { return true }
func (b sameNames) Debounce(crdt.Field) time.Duration                      { return b.debounce }
func (sameNames) UsesTransitions(crdt.Field) bool                          { return false }
func (sameNames) UsesNumberOrURL(crdt.Field) bool                          { return false }
func (sameNames) OnCreate() map[string]value.Value                         { return nil }
func (sameNames) WithNumberAndURL(r *connectors.Record) *connectors.Record { return r }
func (sameNames) IsRestricted(r *connectors.Record) bool {
	return r.Fields["title"].AsText() == "secret"
}

func (sameNames) Collections() []model.CollectionRule {
	return []model.CollectionRule{publicEntries(connectors.Attachments), publicEntries(connectors.Comments)}
}

func (sameNames) InScope(local map[string]value.Value) (bool, *model.Problem) {
	if local["title"].AsText() == "broken" {
		return false, &model.Problem{}
	}
	return local["title"].AsText() != "other", nil
}

func (sameNames) NextTransition(crdt.Field, model.Tuple, *connectors.Record, []value.Value) (model.Tuple, *model.Problem) {
	return nil, nil
}

func (sameNames) Get(f crdt.Field, local model.Tuple) (value.Value, *model.Problem) {
	if local.Get(string(f)).AsText() == "bad" {
		return value.Null(), &model.Problem{Code: "value.unmapped"}
	}
	return local.Get(string(f)), nil
}

func (b sameNames) Put(f crdt.Field, v value.Value, _ map[string]value.Value) (model.Tuple, *model.Problem) {
	writes := model.Tuple{{Name: string(f), Value: v}}
	if _, problem := b.Get(f, writes); problem != nil {
		return nil, problem
	}
	return writes, nil
}

// declining is an intake that wants no record.
type declining struct{ model.Intake }

func (declining) Fields() []crdt.Field { return nil }

// publicEntries syncs the entries of a collection that are not internal, up to a size of 1,000 bytes.
type publicEntries connectors.Collection

func (r publicEntries) Field() crdt.Field { return crdt.Field(r) }

func (r publicEntries) Collection() connectors.Collection { return connectors.Collection(r) }

func (publicEntries) Sends(e connectors.Entry) (bool, *model.Problem) { return !e.Internal, nil }

func (publicEntries) Excludes(e connectors.Entry) bool                 { return e.Internal }
func (publicEntries) Receives() bool                                   { return true }
func (publicEntries) Hides() bool                                      { return false }
func (publicEntries) BytesMax() int64                                  { return 1000 }
func (publicEntries) ChoosesBytesMax() bool                            { return false }
func (publicEntries) Text(body string, _ connectors.TextFormat) string { return body }
func (publicEntries) Body(_ wording.Author, body string) string        { return body }
func (publicEntries) SendsAny() bool                                   { return true }

// facts builds the input of the stages. No store is involved.
type facts struct {
	*plan.Planner
	plan.FieldFacts
	Entries   plan.EntryFacts
	Local     plan.LocalFacts
	Shared    plan.SharedFacts
	Call      plan.CallFacts
	Deletion  plan.LocalDeletion
	Referrers plan.Referrers // of a record that was deleted elsewhere

	received map[crdt.Key]crdt.Register
}

func (s *facts) planners(confirmed *stages.Confirmed) *stages.Planners {
	s.EntryLinks = &s.Entries.Links
	return stages.NewPlanners(s.Planner, &s.FieldFacts, &s.Entries, confirmed)
}

func (s *facts) fields() *plan.FieldPlanner { return s.planners(&stages.Confirmed{}).Fields }

func (s *facts) call() *stages.CallInput {
	return &stages.CallInput{Planners: s.planners(&stages.Confirmed{}), Call: s.Call}
}

// given lists changes of syncedRecord.
type given []func(*facts)

// syncedRecord returns a record whose read, shadow and registers agree. Its versions are from globex.
func syncedRecord(changes given) *facts {
	ops := &pact.Pact{Name: "ops", Version: 1, Record: "ticket", Members: sites, Deletes: sites, Fields: []pact.Field{
		{Name: "attachments", Type: pact.TypeAttachments},
		{Name: "comments", Type: pact.TypeComments},
		{Name: "consent", Type: pact.TypeConsent},
		{Name: "stock", Type: pact.TypeCounter},
		{Name: "title", Type: pact.TypeText, Required: true},
	}}
	s := &facts{received: map[crdt.Key]crdt.Register{}, Planner: &plan.Planner{
		Env: &plan.Env{
			Config: &model.Config{Site: acme.Site, Agent: acme.Agent, Pacts: map[crdt.Pact]*pact.Pact{"ops": ops}},
			Now:    nowMillis, Self: plan.Identity{Incarnation: acme.Incarnation, Generation: 1},
		},
		Context: &plan.Context{
			System: "desk", Pact: ops, View: plan.View{
				Sys: model.System{Binding: sameNames{}, Capabilities: connectors.Capabilities{
					Conditional: true, Correlation: true, Deletes: true, Collections: map[connectors.Collection]connectors.CollectionCapabilities{
						connectors.Comments: {Add: true}, connectors.Attachments: {Add: true},
					},
				}},
				Rec: &connectors.Record{Key: "1", Revision: "r1", Fields: map[string]value.Value{}, Children: map[connectors.Collection][]connectors.Entry{
					connectors.Comments: {}, connectors.Attachments: {},
				}},
			},
		},
		Facts: plan.Facts{
			SystemFacts: plan.SystemFacts{
				State: &agentv1.SystemState{}, Allowed: plan.Allowances{CreateOut: 9, CreateIn: 9, ChangeOut: 9, ChangeIn: 9, DeleteOut: 9, DeleteIn: 9},
			},
			NextSeq: 1, Records: map[crdt.RecordID]*plan.Record{},
		},
	}}
	s.Shared.Placement.Interest = model.Tolerated
	s.Entries = plan.EntryFacts{
		Children: map[crdt.RecordID][]crdt.RecordID{}, Sums: map[plan.FileKey]plan.FileSum{}, Fetched: map[crdt.RecordID]bool{}, Transfers: map[model.Item]uint64{},
	}
	s.Config.Systems = map[string]model.System{"desk": s.Sys}
	s.ID = s.LocalID()
	s.Shadow = &shadow.Record{ID: s.ID, Key: "1", Generation: 1, Binding: 1, Revision: "r1", Rules: model.RuleDigests(s.Sys.Binding)}
	s.receive(s.Key(crdt.FieldLifecycle), crdt.Lifecycle{}.Value())
	for f, v := range map[crdt.Field]value.Value{"consent": value.Text(pact.Subscribed), "stock": value.Int(5), "title": value.Text("printer")} {
		s.Rec.Fields[string(f)] = v
		sh := shadow.Field{Observed: shadow.ValuesOf(model.Tuple{{Name: string(f), Value: v}})}
		if f != "stock" {
			r := s.receive(s.Key(f), v)
			sh.Version = shadow.Version{ID: r.Op.ID(), Stamp: r.Op.Stamp, Origin: r.Origin}
		}
		s.Shadow.Fields.Set(f, sh)
	}
	sold(5)(s)
	s.record(s.ID).Shadow = s.Shadow
	for _, change := range changes {
		change(s)
	}
	s.finish()
	return s
}

// record returns the facts about an ID.
func (s *facts) record(id crdt.RecordID) *plan.Record {
	if s.Records[id] == nil {
		s.Records[id] = &plan.Record{Registers: []plan.Registers{
			{Key: plan.RegisterKey(s.Pact, id, "")}, {Key: s.entryKey("comments", id, "")}, {Key: s.entryKey("attachments", id, "")},
		}}
	}
	return s.Records[id]
}

func (s *facts) entryKey(collection crdt.Field, child crdt.RecordID, f crdt.Field) crdt.Key {
	return crdt.Key{Pact: s.Pact.Name, Type: s.Pact.EntriesType(collection), Record: child, Field: f}
}

// receive adds a version from globex that follows the last one.
func (s *facts) receive(key crdt.Key, v value.Value) crdt.Register {
	last := s.received[key].Op
	op := crdt.Op{Key: key, Author: globex, Seq: last.Seq + 1, Stamp: last.Stamp + 100, PactVersion: 1, Value: crdt.Plain(v)}
	s.received[key] = crdt.NewRegister(op, crdt.Position{Epoch: 1, Offset: crdt.Offset(op.Seq)})
	return s.received[key]
}

func (s *facts) finish() {
	s.Config.Systems["desk"] = s.Sys
	s.Sys.Binding = model.ForRecord(s.Sys.Binding, s.Rec)
	s.Rec = s.Sys.Binding.WithNumberAndURL(s.Rec)
	for collection, all := range s.Rec.Children {
		for i := range all {
			s.record(entries.LocalEntryID(&entries.Planner{Planner: s.Planner}, s.Rec.Key, collection, &all[i], false))
			s.record(entries.LocalEntryID(&entries.Planner{Planner: s.Planner}, s.Rec.Key, collection, &all[i], true))
		}
	}
	for _, r := range s.Records {
		for i := range r.Registers {
			var own []crdt.Register
			for key, version := range s.received {
				if key.Sibling("") == r.Registers[i].Key {
					own = append(own, version)
				}
			}
			erased := r.Registers[i].Received.Erased
			r.Registers[i].Received = snapshotOf(r.Registers[i].Key, own)
			r.Registers[i].Received.Erased = erased
		}
	}
}

// snapshotOf stores the registers of key's record, and reads them back.
func snapshotOf(key crdt.Key, registers []crdt.Register) (s localfeed.Snapshot) {
	err := store.NewMemory().Update(func(tx store.Tx) error {
		for i := range registers {
			if _, err := localfeed.Put(tx, &registers[i]); err != nil {
				return err
			}
		}
		record, err := localfeed.OpenRecord(tx, &key)
		if err == nil {
			s, err = record.Snapshot(&key)
		}
		return err
	})
	if err != nil {
		panic(err)
	}
	return s
}

// editShadow changes the shadow of a field.
func (s *facts) editShadow(f crdt.Field, change func(*shadow.Field)) {
	sh := s.Shadow.Fields.Get(f)
	change(&sh)
	s.Shadow.Fields.Set(f, sh)
}

func received(f crdt.Field, v value.Value) func(*facts) {
	return func(s *facts) { s.receive(plan.RegisterKey(s.Pact, s.ID, f), v) }
}

// sold sets globex's share of the counter.
func sold(share int64) func(*facts) {
	return received(crdt.ShareField("stock", globex), value.Int(share))
}

func edited(f string, v value.Value) func(*facts) { return func(s *facts) { s.Rec.Fields[f] = v } }

func bound(b model.Binding) func(*facts) { return func(s *facts) { s.Sys.Binding = b } }

func held(h model.Hold) func(*facts) {
	return func(s *facts) { s.record(s.ID).Holds = s.record(s.ID).Holds.With(withRecord(h, s.ID), nowMillis) }
}

func withRecord(h model.Hold, id crdt.RecordID) model.Hold {
	h.System, h.Record = "desk", id
	return h
}

func approved(f crdt.Field, code string) func(*facts) {
	return func(s *facts) {
		s.record(s.ID).Holds = s.record(s.ID).Holds.WithDecision(model.Decision{Field: f, Kind: model.Approved, Code: code})
	}
}

// unlinked leaves the local and the shared record without a link.
func unlinked(s *facts) { s.Shadow, s.record(s.ID).Shadow = nil, nil }

// unshared leaves only the local record.
func unshared(s *facts) {
	unlinked(s)
	clear(s.received)
}

// sync runs the stages for a read, as package pipeline does.
func sync(s *facts) {
	s.FormerLink = s.Local.Adoption
	if s.Shadow == nil {
		stages.Identify(&stages.IdentifyInput{Planners: s.planners(&stages.Confirmed{}), Local: s.Local})
		return // the other stages need the facts of the new link
	}
	s.SetShadow(s.Shadow)
	confirmed := stages.Confirm(&stages.ConfirmInput{Planners: s.planners(&stages.Confirmed{}), Owner: s.Local.Ownership})
	if confirmed.Mode == stages.Ignored {
		return
	}
	s.View = confirmed.View
	p := s.planners(&confirmed)
	captured := stages.Capture(&stages.CaptureInput{Planners: p, Confirmed: &confirmed, Deletion: s.Deletion})
	if !captured.Continues {
		return
	}
	writable := stages.Resolve(&stages.ResolveInput{Planners: p, Confirmed: &confirmed, Captured: &captured, Deletion: plan.RemoteDeletion{Referrers: s.Referrers}})
	stages.Write(&stages.WriteInput{Planners: p, Confirmed: &confirmed, Captured: &captured, Writable: writable})
}

// create runs the stage for a shared record that has no local record.
func create(s *facts) {
	stages.Create(&lifecycle.CreateInput{Planner: s.Planner, Fields: s.fields(), Shared: &s.Shared})
}

func show(f crdt.Field, v value.Value) string {
	if life, err := crdt.LifecycleOf(v); f == crdt.FieldLifecycle && err == nil {
		return map[bool]string{false: "live", true: "deleted"}[life.Deleted]
	}
	if baseline, err := crdt.DecodeBaseline(v); err == nil {
		return fmt.Sprint(baseline.Total)
	}
	for _, part := range []string{"body", "name"} {
		if text, ok := v.Get(part); ok {
			return text.AsText()
		}
	}
	switch v.Kind() { //nolint:exhaustive // the tables have no others
	case value.KindText:
		return v.AsText()
	case value.KindBool:
		return fmt.Sprint(v.AsBool())
	case value.KindNull:
		return "null"
	case value.KindList, value.KindMap:
		return v.String()
	}
	return fmt.Sprint(v.AsInt())
}

// describe lists what users and operators see of some actions.
func describe(actions []plan.Action) string {
	var lines []string
	add := func(words ...any) { lines = append(lines, strings.Join(strings.Fields(fmt.Sprintln(words...)), " ")) }
	emit := func(op *plan.Op) {
		switch f := op.Key.Field; {
		case f == crdt.FieldLifecycle:
			add("emit", op.Key.Type, show(f, op.Value))
		case f == crdt.CutoffField(acme.Site, "desk"):
			add("adopt")
		case !op.Private:
			add("emit " + string(model.VisibleField(fieldName(f))) + "=" + show(f, op.Value))
		}
	}
	for _, a := range actions {
		switch a := a.(type) {
		case plan.Emit:
			emit(a.Op)
		case plan.EmitAfter:
			emit(a.Op)
		case plan.OpenHold:
			add("hold", fieldName(a.Field), a.Code)
		case plan.Refuse:
			add("refused", a.Field, a.Code)
		case plan.DoubtWrite:
			add("in doubt")
		case plan.CloseHold:
			add("close", fieldName(a.Field))
		case plan.KeepOverwritten:
			add("keep", show("", a.Value))
		case plan.AwaitHub:
			add("await hub")
		case plan.Wait:
			add("wait")
		case plan.Link, plan.LinkCreated:
			add("link")
		case plan.AwaitAdoption:
			add("await adoption")
		case plan.Task:
			if text, ok := map[plan.Task]string{plan.KeepUnlinked: "unlink", plan.SeekOriginals: "seek"}[a]; ok {
				add(text)
			}
		case plan.MarkUnshared:
			add("stop sharing")
		case plan.CloseCopy:
			add("close copy")
		case plan.LookUp:
			add("look up")
		case plan.Transfer:
			add("download")
		case plan.StartWrite:
			add(describeWrite(&a.Write)...)
		}
	}
	return strings.Join(lines, "; ")
}

// describeInDetail is describe with the kind of each hold, the audience of entries, and the end of writes.
func describeInDetail(actions []plan.Action) string {
	var lines []string
	for _, a := range actions {
		line := describe([]plan.Action{a})
		switch a := a.(type) {
		case plan.Emit:
			if internal, _ := a.Value.Get("internal"); internal.AsBool() {
				line += " internal"
			}
		case plan.OpenHold:
			if a.Outgoing {
				line += " outgoing"
			}
			if a.Quiet {
				line += " quiet"
			}
		case plan.KeepOverwritten:
			line += " " + string(a.Reason)
		case plan.StartWrite:
			if a.Write.Entry.Internal {
				line += " internal"
			}
		case plan.CloseWrite:
			line = "settled"
		case plan.Notify:
			if a.Kind == effect.NoticeUnsent {
				line = "report unsent " + string(a.Field)
			}
		}
		if line != "" {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "; ")
}

// fieldName omits the hash that names an element of a set.
func fieldName(f crdt.Field) crdt.Field {
	if set, ok := f.ElementOf(); ok {
		return set + "[]"
	}
	return f
}

func describeWrite(w *connectors.Write) []any {
	words := []any{w.Kind, w.Entry.Body}
	for _, name := range slices.Sorted(maps.Keys(w.Fields)) {
		words = append(words, name+"="+show("", w.Fields[name]))
	}
	return words
}

// scenarios specifies rules: for each named change of syncedRecord, the result of describe.
type scenarios []struct {
	name    string
	changes given
	want    string
}

func (rows scenarios) run(t *testing.T, rules func(*facts)) {
	t.Helper()
	rows.check(t, rules, describe)
}

func (rows scenarios) runInDetail(t *testing.T) {
	t.Helper()
	rows.check(t, sync, describeInDetail)
}

// check also checks that the rules leave the ID, the stored shadow and the read as they are.
func (rows scenarios) check(t *testing.T, rules func(*facts), describe func([]plan.Action) string) {
	t.Helper()
	for _, row := range rows {
		p, untouched := syncedRecord(row.changes), syncedRecord(row.changes)
		actions, _, err := p.Plan(func() { rules(p) })
		if got := describe(actions); got != row.want || err != nil {
			t.Errorf("%s: got %q and %v, want %q", row.name, got, err, row.want)
		}
		if p.ID != untouched.ID || !reflect.DeepEqual(p.Shadow, untouched.Shadow) || !reflect.DeepEqual(p.Rec, untouched.Rec) {
			t.Errorf("%s: the rules have changed their input", row.name)
		}
	}
}
