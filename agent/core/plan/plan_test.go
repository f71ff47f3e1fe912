package plan

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
)

const nowMillis = 1_767_225_600_000

var (
	acme   = crdt.Author{Site: "acme", Agent: "main", Incarnation: 1} // the agent that plans
	globex = crdt.Author{Site: "globex", Agent: "main", Incarnation: 1}
)

// sameNames maps each field to a local field of the same name. It cannot convert the text "bad".
type sameNames struct {
	model.Binding
	debounce time.Duration
	oneWay   bool // it sends nothing
}

func (sameNames) Fields() []crdt.Field                { return []crdt.Field{"consent", "stock", "title"} }
func (sameNames) Locals(f crdt.Field) []string        { return []string{string(f)} }
func (b sameNames) Sends(crdt.Field) bool             { return !b.oneWay }
func (sameNames) Receives(crdt.Field) bool            { return true }
func (b sameNames) Debounce(crdt.Field) time.Duration { return b.debounce }
func (sameNames) UsesTransitions(crdt.Field) bool     { return false }
func (sameNames) UsesNumberOrURL(crdt.Field) bool     { return false }
func (sameNames) OnCreate() map[string]value.Value    { return nil }

func (sameNames) Get(f crdt.Field, local map[string]value.Value) (value.Value, *model.Problem) {
	if local[string(f)].AsText() == "bad" {
		return value.Null(), &model.Problem{Code: "value.unmapped"}
	}
	return local[string(f)], nil
}

func (b sameNames) Put(f crdt.Field, v value.Value, _ map[string]value.Value) (map[string]value.Value, *model.Problem) {
	writes := model.Tuple{string(f): v}
	if _, problem := b.Get(f, writes); problem != nil {
		return nil, problem
	}
	return writes, nil
}

// syncedRecord returns a record whose read, shadow and registers agree. Its versions are from globex.
func syncedRecord(changes ...func(*State)) State {
	s := State{
		Agent: Agent{Author: acme, NowMillis: nowMillis, Generation: 1}, System: "desk",
		Sys: &model.System{Binding: sameNames{}, Capabilities: connectors.Capabilities{Conditional: true}},
		Pact: &pact.Pact{Name: "ops", Record: "ticket", Members: []crdt.Site{"acme", "globex"}, Fields: []pact.Field{
			{Name: "consent", Type: pact.TypeConsent}, {Name: "stock", Type: pact.TypeCounter}, {Name: "title", Type: pact.TypeText, Required: true},
		}},
		Rec:    &connectors.Record{Key: "1", Fields: model.Tuple{}},
		Shadow: &shadow.Record{ID: crdt.RecordID{1}, Key: "1", Generation: 1},
		Fields: map[crdt.Field]*FieldState{"consent": {}, "stock": {}, "title": {}},

		NextSeq: 1, AllowedOut: 10, AllowedIn: 10,
	}
	received("consent", value.Text(pact.Subscribed))(&s)
	received("title", value.Text("printer"))(&s)
	sold(5)(&s)
	for f, v := range map[crdt.Field]value.Value{"consent": value.Text(pact.Subscribed), "stock": value.Int(5), "title": value.Text("printer")} {
		s.Rec.Fields[string(f)] = v
		sh := shadow.Field{Observed: shadow.ValuesOf(model.Tuple{string(f): v})}
		if r := s.Fields[f].Register; r != nil {
			sh.Version = shadow.Version{ID: r.Op.ID(), Stamp: r.Op.Stamp, Origin: r.Origin}
		}
		s.Shadow.Fields.Set(f, sh)
	}
	s.Outdated = nil
	for _, change := range changes {
		change(&s)
	}
	return s
}

// version returns a version from globex that follows previous, which may be nil.
func version(s *State, f crdt.Field, v value.Value, previous *Register) *Register {
	op := crdt.Op{Key: crdt.Key{Pact: "ops", Type: "ticket", Record: s.Shadow.ID, Field: f}, Author: globex, Seq: 1, Stamp: 100}
	if previous != nil {
		op.Seq, op.Stamp = previous.Op.Seq+1, previous.Op.Stamp+100
	}
	return &Register{Register: crdt.Register{Op: op, Origin: crdt.Position{Epoch: 1, Offset: crdt.Offset(op.Seq)}}, Value: v}
}

func received(f crdt.Field, v value.Value) func(*State) {
	return func(s *State) {
		s.Fields[f].Register = version(s, f, v, s.Fields[f].Register)
		s.Outdated = append(s.Outdated, f)
	}
}

// sold sets globex's share of the counter.
func sold(share int64) func(*State) {
	return func(s *State) {
		s.Fields["stock"].Parts = []*Register{version(s, crdt.ShareField("stock", globex), value.Int(share), nil)}
	}
}

func edited(f string, v value.Value) func(*State) { return func(s *State) { s.Rec.Fields[f] = v } }

func bound(b sameNames) func(*State) { return func(s *State) { s.Sys.Binding = b } }

func held(h model.Hold) func(*State) { return func(s *State) { s.Fields[h.Field].Hold = &h } }

func show(v value.Value) string {
	if v.Kind() == value.KindText {
		return v.AsText()
	}
	return fmt.Sprint(v.AsInt())
}

// describe lists the ops, holds and writes of a plan.
func describe(p Plan) string {
	var lines []string
	for _, a := range p.Actions {
		switch a := a.(type) {
		case Emit:
			lines = append(lines, fmt.Sprintf("emit %s=%s", model.VisibleField(a.Key.Field), show(a.Value)))
		case OpenHold:
			lines = append(lines, fmt.Sprintf("hold %s %s", a.Field, a.Code))
		case CloseHold:
			lines = append(lines, fmt.Sprintf("close %s", a.Field))
		case KeepOverwritten:
			lines = append(lines, fmt.Sprintf("keep %s", show(a.Value)))
		case AwaitHub:
			lines = append(lines, "await hub")
		case Reread:
			lines = append(lines, "reread")
		}
	}
	for f, w := range p.Write.All() {
		lines = append(lines, fmt.Sprintf("write %s=%s", f, show(w.Writes[string(f)])))
	}
	return strings.Join(lines, "; ")
}

// scenarios is the specification of a plan: for each named change of syncedRecord, the result of describe.
type scenarios []struct {
	name    string
	changes given
	want    string
}

type given []func(*State)

// run also checks that the plan leaves its State as it is, and that it loads every fact that it uses.
func (rows scenarios) run(t *testing.T, decide func(*State) Plan) {
	t.Helper()
	for _, row := range rows {
		s := syncedRecord(row.changes...)
		p := decide(&s)
		if got := describe(p); got != row.want {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
		if !reflect.DeepEqual(s, syncedRecord(row.changes...)) {
			t.Errorf("%s: the plan has changed its state", row.name)
		}
		if lazy := decideLazily(s, decide); !reflect.DeepEqual(lazy, p) {
			t.Errorf("%s: with facts loaded on demand, got %+v, want %+v", row.name, lazy, p)
		}
	}
}

// decideLazily starts without the facts of full, and adds only those that the plan asks for.
func decideLazily(full State, decide func(*State) Plan) Plan {
	s := State{
		Agent: full.Agent, System: full.System, Sys: full.Sys, Pact: full.Pact, Rec: full.Rec, Shadow: full.Shadow,
		Unloaded: AllFacts, Fields: map[crdt.Field]*FieldState{},
	}
	for {
		p := decide(&s)
		if len(p.Needs) == 0 {
			return p
		}
		for _, need := range p.Needs {
			from, to := full.Fields[need.Field], s.Fields[need.Field]
			if from == nil {
				from = noFacts
			}
			if to == nil {
				to = new(FieldState)
				s.Fields[need.Field] = to
			}
			for fact, load := range map[Fact]func(){
				FactRegister: func() { to.Register = from.Register }, FactParts: func() { to.Parts = from.Parts },
				FactHold: func() { to.Hold, to.Skip = from.Hold, from.Skip }, FactPass: func() { to.Pass = from.Pass },
				FactLoop: func() { to.Loop = from.Loop }, FactSeal: func() { to.Unsealable = from.Unsealable },
				FactDefended: func() { to.Defended = from.Defended }, FactLost: func() { s.Lost = full.Lost },
				FactOutbox: func() { s.NextSeq, s.Erased = full.NextSeq, full.Erased }, FactPending: func() { s.Pending = full.Pending },
				FactAllowedOut: func() { s.AllowedOut = full.AllowedOut }, FactAllowedIn: func() { s.AllowedIn = full.AllowedIn },
				FactOutdated: func() { s.Outdated = full.Outdated },
			} {
				if need.Facts&fact != 0 {
					load()
				}
			}
			to.Loaded, s.Unloaded = to.Loaded|need.Facts, s.Unloaded&^(need.Facts&^FieldFacts)
		}
	}
}

func capture(s *State) Plan {
	_, p := Capture(s, nil, nil)
	return p
}

var (
	scanner      = value.Text("scanner")
	unsubscribed = value.Text(pact.Unsubscribed)
)

func TestCapturePlan(t *testing.T) {
	oneLeft := func(s *State) { s.AllowedOut = 1 }
	scenarios{
		{"nothing has changed", nil, ""},
		{"an edit", given{edited("title", scanner)}, "emit title=scanner"},
		{"an edit to the pact's value", given{edited("title", scanner), received("title", scanner)}, ""},
		{"a field that the system did not return", given{func(s *State) { delete(s.Rec.Fields, "title") }}, ""},
		{"a value without a mapping", given{edited("title", value.Text("bad"))}, "hold title value.unmapped"},
		{"a held edit that was undone", given{held(model.Hold{Field: "title", Outgoing: true})}, "close title"},
		{"a debounced edit", given{edited("title", scanner), bound(sameNames{debounce: time.Minute})}, "reread"},
		{"a field that is not sent", given{edited("title", scanner), bound(sameNames{oneWay: true})}, ""},
		{"an erased record", given{edited("title", scanner), func(s *State) { s.Erased = true }}, ""},
		{"no encryption key", given{edited("title", scanner), func(s *State) {
			s.Fields["title"].Unsealable = &model.Problem{Code: model.CodeKeyMissing}
		}}, "hold title " + model.CodeKeyMissing},

		{
			"the brake stops the second edit",
			given{edited("stock", value.Int(7)), edited("title", scanner), oneLeft},
			"emit stock=2; hold title " + model.BrakeChangeOut.Code(),
		},
		{"a released edit passes the brake", given{edited("stock", value.Int(7)), edited("title", scanner), oneLeft, func(s *State) {
			s.Fields["title"].Pass = &model.Decision{Kind: model.Approved, Code: model.BrakeChangeOut.Code()}
		}}, "emit stock=2; emit title=scanner"},
		{"the tenth reaction to a write", given{edited("title", scanner), func(s *State) {
			sh := s.Shadow.Fields.Get("title")
			sh.WroteMillis = nowMillis
			s.Shadow.Fields.Set("title", sh)
			s.Fields["title"].Loop = &Loop{Count: maxRounds - 1, Written: sh.Version.Stamp - 1}
		}}, "hold title " + model.BrakeSyncLoop.Code()},

		{"a counter sends its delta", given{edited("stock", value.Int(3)), sold(9)}, "emit stock=-2"},
		{"an unsubscribe", given{edited("consent", unsubscribed)}, "emit consent=" + pact.Unsubscribed},
		{"an edit that has not seen an unsubscribe", given{edited("consent", value.Null()), received("consent", unsubscribed)}, ""},
	}.run(t, capture)
}

func TestUpdatePlan(t *testing.T) {
	newer := received("title", scanner)
	scenarios{
		{"nothing has changed", nil, ""},
		{"a newer version", given{newer}, "write title=scanner"},
		{"a newer version with the local value", given{received("title", value.Text("printer"))}, ""},
		{"a value without a mapping", given{received("title", value.Text("bad"))}, "hold title value.unmapped"},
		{"a held edit is not overwritten", given{newer, held(model.Hold{Field: "title", Outgoing: true})}, ""},
		{"a value whose key is missing", given{newer, func(s *State) { s.Fields["title"].Register.Problem = &model.Problem{Code: model.CodeKeyMissing} }}, ""},
		{"the brake is engaged", given{newer, func(s *State) { s.AllowedIn = 0 }}, "hold title " + model.BrakeChangeIn.Code()},
		{"an edit that the hub lacks", given{newer, func(s *State) {
			s.Pending = []*outbox.Entry{{Op: crdt.Op{Author: acme, Seq: 1}}}
			sh := s.Shadow.Fields.Get("title")
			sh.Version.ID = s.Pending[0].Op.ID()
			s.Shadow.Fields.Set("title", sh)
		}}, "await hub"},
		{"an unshared value is kept", given{newer, func(s *State) {
			sh := s.Shadow.Fields.Get("title")
			sh.Unshared = shadow.UnsharedOneWay
			s.Shadow.Fields.Set("title", sh)
		}}, "keep printer; write title=scanner"},
		{"a counter gets the sum", given{newer, sold(9)}, "write stock=9; write title=scanner"},
		{"one field at a time", given{newer, sold(9), func(s *State) { s.Shadow.SplitWrites = true }}, "write stock=9"},
	}.run(t, func(s *State) Plan { return Update(s, Unsettled{}, nil) })
}

func TestResolveConflictsPlan(t *testing.T) {
	// lost makes this agent's edit of f to mine lose to globex's value theirs.
	lost := func(f crdt.Field, policy pact.Policy, mine, theirs value.Value) given {
		return given{received(f, theirs), func(s *State) {
			field, _ := s.Pact.Field(f)
			field.Conflict = policy
			winner := &s.Fields[f].Register.Op
			loser := crdt.Op{Key: winner.Key, Author: acme, Seq: 7, Stamp: winner.Stamp - 1}
			s.Lost = []Conflict{{Restorable: true, Value: mine, Conflict: crdt.Conflict{
				State: crdt.ConflictOpen, Loser: loser, Winner: crdt.OpRef{ID: winner.ID(), Field: f, Stamp: winner.Stamp},
			}}}
			if !NewestWins(field) {
				s.Fields[f].Defended = &DefendedEdit{Op: loser.ID(), Ancestors: []Ancestor{{ID: winner.Base.Pred, Value: value.Text("a\nb\nc")}}}
			}
		}}
	}
	mine, theirs := value.Text("x\nb\nc"), value.Text("a\nb\ny")
	scenarios{
		{"the newest edit wins", lost("title", pact.PolicyNewest, mine, theirs), ""},
		{"equal values are no conflict", lost("title", pact.PolicyNewest, scanner, scanner), "emit title=scanner"},
		{"this site is preferred", lost("title", pact.Prefer("acme"), scanner, theirs), "emit title=scanner"},
		{"the other site is preferred", lost("title", pact.Prefer("globex"), mine, theirs), ""},
		{"an operator decides", lost("title", pact.PolicyAsk, mine, theirs), "hold title " + model.CodeConflictAsk},
		{"separate changes are merged", lost("title", pact.PolicyMerge, mine, theirs), "emit title=x\nb\ny"},
		{"overlapping changes are held", lost("title", pact.PolicyMerge, mine, value.Text("z\nb\nc")), "hold title " + model.CodeConflictMerge},
		{"an unsubscribe is sent again", lost("consent", "", unsubscribed, value.Text(pact.Subscribed)), "emit consent=" + pact.Unsubscribed},
		{"no policy replaces an unsubscribe", lost("consent", pact.Prefer("acme"), value.Text(pact.Subscribed), unsubscribed), ""},
	}.run(t, ResolveConflicts)
}

func TestConfirmPlan(t *testing.T) {
	for _, row := range []struct {
		name     string
		state    IntentState
		readBack string
		want     string // the plan of the capture that follows
		written  bool   // the shadow gets the written version
	}{
		{"the value was stored", IntentDone, "scanner", "", true},
		{"an ambiguous write took effect", IntentInDoubt, "scanner", "", true},
		{"an ambiguous write had no effect", IntentInDoubt, "printer", "", false},
		{"another value counts as an edit", IntentDone, "copier", "emit title=copier", true},
	} {
		s := syncedRecord(received("title", scanner))
		in := &Intent{Kind: connectors.WriteUpdate, State: row.state, Fields: Update(&s, Unsettled{}, nil).Write}
		s.Rec.Fields["title"] = value.Text(row.readBack)
		if _, p := Confirm(&s, in); p.Shadow != nil {
			s.Shadow = p.Shadow
		}
		written := s.Shadow.Fields.Get("title").Version.ID == in.Fields.Get("title").Version.ID
		if got := describe(capture(&s)); got != row.want || written != row.written {
			t.Errorf("%s: got %q and written %t, want %q and %t", row.name, got, written, row.want, row.written)
		}
	}
}

func TestCompare(t *testing.T) {
	for _, row := range []struct {
		name    string
		changes given
		want    []Difference
	}{
		{"equal", nil, nil},
		{"the same edit on both sides", given{edited("title", scanner), received("title", scanner)}, nil},
		{"a local edit", given{edited("title", scanner)}, []Difference{{Field: "title", Reason: verified.Unsent}}},
		{"a newer version", given{received("title", scanner)}, []Difference{{Field: "title", Reason: verified.Unwritten}}},
		{"a local delta", given{edited("stock", value.Int(3))}, []Difference{{Field: "stock", Reason: verified.Unsent}}},
		{"another site's delta", given{sold(9)}, []Difference{{Field: "stock", Reason: verified.Unwritten}}},
		{"no mapping", given{edited("title", value.Text("bad"))}, []Difference{{Field: "title", Reason: verified.Held, Code: "value.unmapped"}}},
		{
			"an edit that is not sent",
			given{edited("title", scanner), bound(sameNames{oneWay: true})},
			[]Difference{{Field: "title", Reason: verified.Kept, Code: string(shadow.UnsharedOneWay)}},
		},
	} {
		got, p := Compare(new(syncedRecord(row.changes...)), nil)
		for i := range got {
			got[i].Code, got[i].Hold = got[i].Code+got[i].Hold.Code, model.Hold{}
		}
		if !slices.Equal(got, row.want) || len(p.Actions) > 0 || p.Shadow != nil {
			t.Errorf("%s: got %v and %+v, want %v and an empty plan", row.name, got, p, row.want)
		}
	}
}

// translating is a binding whose rules all have a map, a default or an expression.
type translating struct{ sameNames }

func (translating) Translates(crdt.Field) bool   { return true }
func (translating) IsUnwritable(crdt.Field) bool { return false }

func TestSystemThatChangesAWrittenValue(t *testing.T) {
	number := func(text string) value.Value { v, _ := literal.ParseNumber(text); return v }
	for _, row := range []struct {
		written, stored value.Value
		want            verified.Reason
	}{
		{value.Text("Printer  jam"), value.Text("printer jam"), verified.Converted},
		{value.Text("+1 (555) 0100"), value.Text("+15550100"), verified.Converted},
		{value.Text("1.5 mg"), value.Text("15 mg"), verified.Drifted},
		{value.Text("C++"), value.Text("C"), verified.Drifted},
		{number("1.2345"), number("1.23"), verified.Unsupported},
	} {
		for _, b := range []model.Binding{sameNames{}, translating{}} {
			s := syncedRecord(received("title", row.written))
			s.Configured = b
			if got := explainValue(&planner{State: s}, "title", model.Tuple{"title": row.stored}, s.Fields["title"].Register); got != row.want {
				t.Errorf("%T: %v as %v is %v, want %v", b, row.written, row.stored, got, row.want)
			}
		}
	}
}

func TestEditIsBasedOnTheShadowAndReplacesIt(t *testing.T) {
	s := syncedRecord(edited("title", scanner), received("title", value.Text("copier")))
	p := capture(&s)
	op := p.Actions[slices.IndexFunc(p.Actions, func(a Action) bool { _, ok := a.(Emit); return ok })].(Emit)
	if want := s.Shadow.Fields.Get("title").Version.Base(); op.Base != want {
		t.Errorf("the base is %v, want %v", op.Base, want)
	}
	if got, want := p.Shadow.Fields.Get("title").Version.ID, (crdt.OpID{Author: acme, Seq: s.NextSeq}); got != want || op.ID != want {
		t.Errorf("the op is %v and the shadow has %v, want %v", op.ID, got, want)
	}
}

func TestUnchangedFieldsNeedNoFacts(t *testing.T) {
	s := syncedRecord(edited("title", scanner))
	s.Unloaded = AllFacts &^ (FactHold | FactSets)
	if p := capture(&s); len(p.Needs) != 1 || p.Needs[0].Field != "title" || len(p.Actions) > 0 {
		t.Errorf("got %+v, want only one need, for the title", p)
	}
}
