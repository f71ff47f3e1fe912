package pact_test

import (
	"encoding/hex"
	"errors"
	"flag"
	"maps"
	"math"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

var update = flag.Bool("update", false, "rewrite the golden files")

var sites = []crdt.Site{"acme", "globex", "initech", "umbrella"}

func sample() *pact.Pact {
	return &pact.Pact{
		Name: "ops", Version: 3, Members: []crdt.Site{"acme", "globex"}, Record: "ticket",
		Deletes: []crdt.Site{"acme"},
		Fields: []pact.Field{
			{Name: "comments", Type: pact.TypeComments},
			{Name: "effort", Type: pact.TypeText, Pattern: `^[0-9]+ pts$`},
			{Name: "impact_note", Type: pact.TypeText, Writers: []crdt.Site{"globex"}},
			{Name: "labels", Type: pact.TypeTextSet},
			{Name: "status", Type: pact.TypeEnum, Values: []string{"new", "closed"}, Default: "new", Since: 2},
			{Name: "title", Type: pact.TypeText, MaxLength: 255, Required: true},
		},
	}
}

func drawPact(t *rapid.T) *pact.Pact {
	some := func(name string, most int) []crdt.Site {
		var out []crdt.Site
		for _, s := range sites[:most] {
			if rapid.Bool().Draw(t, name) {
				out = append(out, s)
			}
		}
		return out
	}
	p := &pact.Pact{
		Name: "ops", Version: rapid.Uint32Range(1, 4).Draw(t, "version"),
		Members: sites[:rapid.IntRange(2, 3).Draw(t, "members")], Record: "ticket",
	}
	p.Deletes = some("deletes", len(p.Members))
	p.Merges = some("merges", len(p.Members))
	if rapid.Bool().Draw(t, "limited") {
		n := rapid.IntRange(0, math.MaxInt32)
		p.Limits = pact.Limits{
			OpsPerSecond: n.Draw(t, "ops"), BytesPerSecond: n.Draw(t, "bytes"), Records: n.Draw(t, "records"),
			Registers: n.Draw(t, "registers"), HistoryDays: rapid.IntRange(-1, pact.HistoryDaysMax).Draw(t, "history"),
		}
	}
	for _, name := range []crdt.Field{"a", "b", "c", "d"} {
		f := pact.Field{
			Name: name, Type: rapid.SampledFrom(pact.Types()).Draw(t, "type"),
			Writers: some("writers", len(p.Members)), Since: rapid.Uint32Range(0, p.Version).Draw(t, "since"),
			Conflict: rapid.SampledFrom([]pact.Policy{pact.PolicyNewest, pact.PolicyMerge, pact.Prefer("acme")}).Draw(t, "conflict"),
		}
		f.Withdraw = f.Type.IsCollection() && rapid.Bool().Draw(t, "withdraw")
		if f.Type == pact.TypeEnum {
			f.Values = []string{"x", "y"}
		}
		if f.Type == pact.TypeConsent {
			f.Conflict = pact.PolicyNewest
		}
		if f.Type == pact.TypeItems {
			f.Key, f.Parts = []crdt.Field{"sku"}, []pact.Field{{Name: "sku", Type: pact.TypeText, Conflict: pact.PolicyNewest}}
		}
		p.Fields = append(p.Fields, f)
	}
	return p
}

const share = "/acme/agent/1"

const element = "/0123456789abcdef0123456789abcdef"

// writableRegisters returns the registers that a site may write, as "TYPE FIELD", each with the
// pact version in which its field last changed.
func writableRegisters(p *pact.Pact, site crdt.Site) map[string]uint32 {
	allowed := map[string]uint32{}
	if !slices.Contains(p.Members, site) {
		return allowed
	}
	allowed["ticket ~life"] = 0
	if slices.Contains(p.Merges, site) {
		allowed["ticket ~same"] = 0
	}
	allowed["ticket ~link/"+string(site)+"/tracker"] = 0
	for _, f := range p.Fields {
		writer := len(f.Writers) == 0 || slices.Contains(f.Writers, site)
		child := "ticket." + string(f.Name)
		if strings.HasPrefix(string(f.Type), "collection<") {
			allowed[child+" ~link/"+string(site)+"/tracker"] = f.Since
			if writer {
				allowed[child+" entry"], allowed[child+" ~life"] = f.Since, f.Since
			}
		} else if (f.Type == "set<text>" || f.Type == "set<ref>") && writer {
			allowed["ticket "+string(f.Name)+element] = f.Since
		} else if f.Type == "counter" && writer {
			allowed["ticket "+string(f.Name)+"/~start"] = f.Since
			if site == "acme" {
				allowed["ticket "+string(f.Name)+share] = f.Since
			}
		} else if writer {
			allowed["ticket "+string(f.Name)] = f.Since
		}
	}
	return allowed
}

func TestCheckOpAgreesWithNaiveEvaluator(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := drawPact(t)
		if err := p.Validate(); err != nil {
			t.Fatal(err)
		}
		site := rapid.SampledFrom(sites).Draw(t, "site")
		typ := rapid.SampledFrom([]crdt.Type{"ticket", "ticket.a", "ticket.b", "ticket.z", "tick", "ticket."}).Draw(t, "type")
		field := rapid.SampledFrom([]crdt.Field{
			"a", "b", "c", "d", "z", "entry", "a" + element, "b" + element, "c/short", "a" + share, "b/~start", "b/x/~start", "~same",
			"~life", "~link/acme/tracker", "~link/globex/tracker", "~link/acme", "~other", "~lost/a" + element,
		}).Draw(t, "field")
		owner := rapid.SampledFrom([]crdt.Site{site, site, site, "other"}).Draw(t, "owner")
		op := crdt.Op{
			Key:    crdt.Key{Pact: "ops", Type: typ, Record: crdt.EntryID(owner, crdt.RecordID{1}), Field: field},
			Author: crdt.Author{Site: site, Agent: "agent", Incarnation: 1}, PactVersion: rapid.Uint32Range(0, 6).Draw(t, "at"),
		}
		lifecycle := crdt.Lifecycle{Deleted: rapid.Bool().Draw(t, "delete")}
		op.Value = crdt.Plain(value.Text("x"))
		if field == "~life" {
			op.Value = lifecycle.Envelope()
		}
		since, want := writableRegisters(p, site)[string(typ)+" "+string(field)]
		want = want && op.PactVersion >= max(since, 1) && op.PactVersion <= p.Version
		want = want && (owner == site || typ == "ticket" || field != "entry" && field != "~life")
		if field == "~life" && lifecycle.Deleted && !slices.Contains(p.Deletes, site) {
			collection, _ := p.Field(crdt.Field(strings.TrimPrefix(string(typ), "ticket.")))
			want = want && collection != nil && collection.Withdraw
		}
		if got := p.CheckOp(site, &op); (got == "") != want {
			t.Fatalf("CheckOp(%s, %s) = %q, the naive evaluator allows it: %v", site, op.Key, got, want)
		}
	})
}

func TestHostileEditOfForeignComment(t *testing.T) {
	p := sample()
	p.Deletes = p.Members
	for field, val := range map[crdt.Field][]byte{pact.FieldEntry: crdt.Plain(value.Text("x")), crdt.FieldLifecycle: crdt.Lifecycle{Deleted: true}.Envelope()} {
		for site, want := range map[crdt.Site]string{"acme": "", "globex": pact.ReasonWriter} {
			op := &crdt.Op{
				Key:    crdt.Key{Pact: "ops", Type: "ticket.comments", Record: crdt.EntryID("acme", crdt.RecordID{1}), Field: field},
				Author: crdt.Author{Site: site}, PactVersion: 3, Value: val,
			}
			if got := p.CheckOp(site, op); got != want {
				t.Errorf("%s writes %s of a comment of acme: %q, want %q", site, field, got, want)
			}
		}
	}
}

func TestReasons(t *testing.T) {
	p := sample()
	for _, c := range []struct {
		site  crdt.Site
		typ   crdt.Type
		field crdt.Field
		at    uint32
		value []byte
		want  string
	}{
		{"acme", "ticket", "title", 3, nil, ""},
		{"umbrella", "ticket", "title", 3, nil, pact.ReasonNotMember},
		{"acme", "ticket", "title", 4, nil, pact.ReasonVersion},
		{"acme", "ticket", "title", 0, nil, pact.ReasonVersion},
		{"acme", "ticket", "status", 1, nil, pact.ReasonVersion},
		{"acme", "ticket", "titel", 3, nil, pact.ReasonField},
		{"acme", "tickets", "title", 3, nil, pact.ReasonType},
		{"acme", "ticket.title", "entry", 3, nil, pact.ReasonType},
		{"acme", "ticket", "impact_note", 3, nil, pact.ReasonWriter},
		{"globex", "ticket", "~life", 3, crdt.Lifecycle{Deleted: true}.Envelope(), pact.ReasonDelete},
		{"globex", "ticket", "~life", 3, crdt.Lifecycle{}.Envelope(), ""},
		{"globex", "ticket", "~life", 3, []byte{1, 0, 4, 1, 'x'}, pact.ReasonMalformed},
		{"globex", "ticket", "~life", 3, []byte{2, 0, 0}, pact.ReasonNewer},
		{"globex", "ticket", "~lost/title" + element, 3, nil, pact.ReasonWriter},
	} {
		op := &crdt.Op{
			Key: crdt.Key{Pact: "ops", Type: c.typ, Field: c.field}, PactVersion: c.at,
			Author: crdt.Author{Site: c.site}, Value: c.value,
		}
		if got := p.CheckOp(c.site, op); got != c.want {
			t.Errorf("%s writes %s: %q, want %q", c.site, op.Key, got, c.want)
		}
	}
	op := &crdt.Op{Key: crdt.Key{Pact: "ops", Type: "ticket", Field: "title"}, PactVersion: 3, Author: crdt.Author{Site: "globex"}}
	if got := p.CheckOp("acme", op); got != pact.ReasonForged {
		t.Errorf("forged author: %q", got)
	}
	op.Key.Pact = "other"
	if got := p.CheckOp("globex", op); got != pact.ReasonUnknown {
		t.Errorf("other pact: %q", got)
	}
}

func TestCheckFeedOpChecksTheLoser(t *testing.T) {
	p := sample()
	loser := crdt.Op{
		Key: crdt.Key{Pact: "ops", Type: "ticket", Record: crdt.RecordID{1}, Field: "impact_note"}, Stamp: 5,
		Author: crdt.Author{Site: "globex", Agent: "one", Incarnation: 1}, Seq: 1, PactVersion: 3,
		Evidence: crdt.Evidence{Class: crdt.EvidencePoll}, Value: crdt.Plain(value.Text("x")),
	}
	winner := loser
	winner.Stamp, winner.Seq = 6, 2
	check := func(o crdt.Op) string {
		l, w := crdt.NewRegister(o, crdt.Position{}), crdt.NewRegister(winner, crdt.Position{})
		conflict := crdt.NewConflict(&l, &w)
		record := conflict.Op()
		return p.CheckFeedOp(&record)
	}
	if got := check(loser); got != "" {
		t.Errorf("record of an allowed loser: %q", got)
	}
	loser.Author.Site = "acme"
	if got := check(loser); got != pact.ReasonWriter {
		t.Errorf("record of a loser whose author lacks write permission: %q", got)
	}
	loser.Key.Field = "~lost/title" + element
	if got := p.CheckFeedOp(&loser); got != pact.ReasonMalformed {
		t.Errorf("record that holds no loser: %q", got)
	}
}

func TestEncodeIsCanonical(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := drawPact(t)
		b := p.Encode()
		q, err := pact.Decode(b)
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(p, q) {
			t.Fatalf("%+v\nbecame\n%+v", p, q)
		}
		slices.Reverse(q.Members)
		slices.Reverse(q.Deletes)
		if string(q.Encode()) != string(b) {
			t.Fatal("the order of sites changes the bytes")
		}
	})
}

// Visibility survives encoding, and a public collection rejects internal entries.
func TestVisibility(t *testing.T) {
	for _, class := range pact.Visibilities() {
		p := sample()
		f, _ := p.Field("comments")
		f.Visibility = class
		b := p.Encode()
		q, err := pact.Decode(b)
		if err != nil {
			t.Fatal(err)
		}
		f, _ = q.Field("comments")
		err = pact.CheckValue(f, value.Map(map[string]value.Value{
			"parent": value.Bytes([]byte("0123456789abcdef")), "author": value.Map(map[string]value.Value{"name": value.Text("Ann")}),
			"at": value.Millis(1), "body": value.Text("x"), "internal": value.Bool(true),
		}))
		if f.Visibility != class || (err != nil) != (class == pact.VisibilityPublic) {
			t.Errorf("%s became %s: %v", class, f.Visibility, err)
		}
	}
}

func TestDecodeRefuses(t *testing.T) {
	b := sample().Encode()
	newer := slices.Clone(b)
	newer[0] = pact.Format + 1
	if _, err := pact.Decode(newer); !errors.Is(err, pact.ErrNewer) {
		t.Errorf("newer format: %v", err)
	}
	for i := range b {
		if _, err := pact.Decode(b[:i]); !errors.Is(err, pact.ErrMalformed) && !errors.Is(err, pact.ErrInvalid) {
			t.Errorf("first %d bytes: %v", i, err)
		}
	}
	p := sample()
	p.Fields[0].Name = "title"
	if _, err := pact.Decode(p.Encode()); !errors.Is(err, pact.ErrInvalid) {
		t.Errorf("unsorted fields: %v", err)
	}
}

// The encoding must not change, because stored documents are compared byte for byte.
func TestEncodingIsPinned(t *testing.T) {
	const file = "testdata/pact-format-1.hex"
	want := sample()
	want.Limits = pact.Limits{OpsPerSecond: 500, BytesPerSecond: 1 << 20, Records: 7, Registers: 1 << 21, HistoryDays: 30, StoredBytes: 1 << 36, MemberStoredBytes: 1 << 35}
	want.Key, want.Merges = []crdt.Field{"title"}, []crdt.Site{"globex"}
	for i := range want.Fields {
		want.Fields[i].Conflict = pact.PolicyNewest
	}
	want.Fields[0].Withdraw, want.Fields[0].Visibility = true, pact.VisibilityPublic
	want.Fields[4].Conflict = pact.Prefer("acme")
	if *update {
		if err := os.WriteFile(file, []byte(hex.EncodeToString(want.Encode())+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	b, err := hex.DecodeString(strings.TrimSpace(string(text)))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := pact.Decode(b); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("Decode = %+v, %v; want %+v", got, err, want)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(sample().Encode())
	f.Add([]byte{pact.Format})
	f.Fuzz(func(t *testing.T, b []byte) {
		p, err := pact.Decode(b)
		if err == nil && string(p.Encode()) != string(b) {
			t.Fatal("accepted bytes that are not canonical")
		}
	})
}

func TestProblems(t *testing.T) {
	for _, c := range []struct {
		path   string
		change func(*pact.Pact)
	}{
		{"/metadata/name", func(p *pact.Pact) { p.Name = "Ops" }},
		{"/metadata/version", func(p *pact.Pact) { p.Version = 0 }},
		{"/members", func(p *pact.Pact) { p.Members = nil }},
		{"/members", func(p *pact.Pact) { p.Members = []crdt.Site{"acme", "acme", "globex"} }},
		{"/members", func(p *pact.Pact) { p.Members = make([]crdt.Site, pact.MembersMax+1) }},
		{"/record", func(p *pact.Pact) { p.Record = "a.b" }},
		{"/limits", func(p *pact.Pact) { p.Limits.Registers = -1 }},
		{"/limits", func(p *pact.Pact) { p.Limits.BytesPerSecond = -1 }},
		{"/limits/history_days", func(p *pact.Pact) { p.Limits.HistoryDays = pact.HistoryNone - 1 }},
		{"/limits/history_days", func(p *pact.Pact) { p.Limits.HistoryDays = pact.HistoryDaysMax + 1 }},
		{"/delete/grant", func(p *pact.Pact) { p.Deletes = []crdt.Site{"umbrella"} }},
		{"/merge/grant", func(p *pact.Pact) { p.Merges = []crdt.Site{"umbrella"} }},
		{"/key", func(p *pact.Pact) { p.Key = []crdt.Field{"number"} }},
		{"/key", func(p *pact.Pact) { p.Key = []crdt.Field{"title", "title"} }},
		{"/key", func(p *pact.Pact) { p.Key = []crdt.Field{"status"} }}, // status is not required
		{"/key", func(p *pact.Pact) { p.Key = []crdt.Field{"labels"} }},
		{"/fields/title/withdraw", func(p *pact.Pact) { p.Fields[5].Withdraw = true }},
		{"/fields/title/conflict", func(p *pact.Pact) { p.Fields[5].Conflict = pact.Prefer("umbrella") }},
		{"/fields", func(p *pact.Pact) { p.Fields = nil }},
		{"/fields", func(p *pact.Pact) { p.Fields = make([]pact.Field, pact.FieldsMax+1) }},
		{"/fields", func(p *pact.Pact) { slices.Reverse(p.Fields) }},
		{"/fields/title/type", func(p *pact.Pact) { p.Fields[5].Type = "string" }},
		{"/fields/title/max", func(p *pact.Pact) { p.Fields[5].MaxLength = crdt.ValueBytesMax + 1 }},
		{"/fields/title/since", func(p *pact.Pact) { p.Fields[5].Since = math.MaxUint32 }},
		{"/fields/title/values", func(p *pact.Pact) { p.Fields[5].Values = []string{"a"} }},
		{"/fields/title/share", func(p *pact.Pact) { p.Fields[5].Share = []string{"email"} }},
		{"/fields/title/conflict", func(p *pact.Pact) { p.Fields[5].Conflict = "mine" }},
		{"/fields/status/values", func(p *pact.Pact) { p.Fields[4].Values = nil }},
		{"/fields/status/values", func(p *pact.Pact) { p.Fields[4].Values = []string{"new", "new"} }},
		{"/fields/status/default", func(p *pact.Pact) { p.Fields[4].Default = "old" }},
		{"/fields/effort/pattern", func(p *pact.Pact) { p.Fields[1].Pattern = "(" }},
		{"/fields/impact_note/writers", func(p *pact.Pact) { p.Fields[2].Writers = []crdt.Site{"umbrella"} }},
	} {
		p := sample()
		c.change(p)
		if !slices.ContainsFunc(p.Problems(), func(q pact.Problem) bool { return q.Path == c.path }) {
			t.Errorf("no problem at %s; got %v", c.path, p.Problems())
		}
	}
	if err := sample().Validate(); err != nil {
		t.Error(err)
	}
}

// entry returns a collection entry with the given keys and values besides the common ones.
func entry(parts ...any) value.Value {
	m := map[string]value.Value{
		"parent": value.Bytes(make([]byte, 16)), "at": value.Millis(1),
		"author": value.Map(map[string]value.Value{"name": value.Text("Ann")}),
	}
	for i := 0; i < len(parts); i += 2 {
		m[parts[i].(string)] = parts[i+1].(value.Value)
	}
	return value.Map(m)
}

func attachment(name string, size int64, sum int) value.Value {
	return entry("name", value.Text(name), "media", value.Text("text/plain"), "bytes", value.Int(size),
		"sha256", value.Bytes(make([]byte, sum)), "internal", value.Bool(false))
}

func TestCheckValue(t *testing.T) {
	decimal, _ := value.ParseDecimal("1.5")
	comment := map[string]value.Value{
		"parent": value.Bytes(make([]byte, 16)), "at": value.Millis(1), "body": value.Text("hi"), "internal": value.Bool(false),
		"author": value.Map(map[string]value.Value{"name": value.Text("Ann")}),
	}
	by := func(author map[string]value.Value) value.Value {
		m := maps.Clone(comment)
		m["author"] = value.Map(author)
		return value.Map(m)
	}
	ann := value.Text("Ann")
	for _, c := range []struct {
		field pact.Field
		v     value.Value
		fits  bool
	}{
		{pact.Field{Type: pact.TypeComments}, by(map[string]value.Value{"name": ann, "email": value.Text("ann@example.com")}), true},
		{pact.Field{Type: pact.TypeComments}, by(map[string]value.Value{"name": ann, "email": value.Int(1)}), false},
		{pact.Field{Type: pact.TypeComments}, by(map[string]value.Value{"name": ann, "phone": value.Text("1")}), false},
		{pact.Field{Type: pact.TypeComments}, by(map[string]value.Value{"email": value.Text("ann@example.com")}), false},
		{pact.Field{Type: pact.TypeText}, value.Text("x"), true},
		{pact.Field{Type: pact.TypeText}, value.Null(), true},
		{pact.Field{Type: pact.TypeText, Required: true}, value.Null(), false},
		{pact.Field{Type: pact.TypeText}, value.Int(1), false},
		{pact.Field{Type: pact.TypeText, MaxLength: 2}, value.Text("abc"), false},
		{pact.Field{Type: pact.TypeText, MaxLength: 2}, value.Text("漢字"), true},
		{pact.Field{Type: pact.TypeText, Pattern: "^a$"}, value.Text("b"), false},
		{pact.Field{Type: pact.TypeEnum, Values: []string{"a"}}, value.Text("a"), true},
		{pact.Field{Type: pact.TypeEnum, Values: []string{"a"}}, value.Text("b"), false},
		{pact.Field{Type: pact.TypeNumber}, value.Int(1), true},
		{pact.Field{Type: pact.TypeNumber}, decimal, false},
		{pact.Field{Type: pact.TypeDecimal}, decimal, true},
		{pact.Field{Type: pact.TypePerson}, value.Text("ann@example.com"), true},
		{pact.Field{Type: pact.TypePerson}, value.Text("Ann@example.com"), false},
		{pact.Field{Type: pact.TypeComments}, value.Map(comment), true},
		{pact.Field{Type: pact.TypeComments}, value.Map(nil), false},
		{pact.Field{Type: pact.TypeComments, MaxLength: 1}, value.Map(comment), false},
		{pact.Field{Type: "blob"}, value.Text("x"), false},
		{pact.Field{Type: pact.TypeJSON}, value.List(value.Int(1)), true},
		{pact.Field{Type: pact.TypeRef}, value.Bytes(make([]byte, 16)), true},
		{pact.Field{Type: pact.TypeRef}, value.Bytes(make([]byte, 15)), false},
		{pact.Field{Type: pact.TypeRefSet}, value.Text(crdt.RecordID{1}.String()), true},
		{pact.Field{Type: pact.TypeRefSet}, value.Text("0A" + crdt.RecordID{}.String()[2:]), false},
		{pact.Field{Type: pact.TypeRefSet}, value.Text("12"), false},
		{pact.Field{Type: pact.TypeCounter}, value.Int(-3), true},
		{pact.Field{Type: pact.TypeWorklogs}, entry("body", value.Text("hi"), "seconds", value.Int(60)), true},
		{pact.Field{Type: pact.TypeWorklogs}, value.Map(comment), false},
		{pact.Field{Type: pact.TypeAttachments}, attachment("a.txt", 1, 32), true},
		{pact.Field{Type: pact.TypeAttachments}, attachment("../a.txt", 1, 32), false},
		{pact.Field{Type: pact.TypeAttachments}, attachment("", 1, 32), false},
		{pact.Field{Type: pact.TypeAttachments}, attachment("a.txt", -1, 32), false},
		{pact.Field{Type: pact.TypeAttachments}, attachment("a.txt", 1, 31), false},
	} {
		err := pact.CheckValue(&c.field, c.v)
		if (err == nil) != c.fits {
			t.Errorf("CheckValue(%+v, %s) = %v", c.field, c.v, err)
		}
		if err != nil && c.field.Type != pact.TypeEnum && c.v.AsText() != "" && strings.Contains(err.Error(), c.v.AsText()+`"`) {
			t.Errorf("the error repeats the value: %v", err)
		}
	}
}

func BenchmarkCheckOp(b *testing.B) {
	p := sample()
	op := &crdt.Op{Key: crdt.Key{Pact: "ops", Type: "ticket", Field: "status"}, PactVersion: 3, Author: crdt.Author{Site: "globex"}}
	b.ReportAllocs()
	for b.Loop() {
		if p.CheckOp("globex", op) != "" {
			b.Fatal("refused")
		}
	}
}
