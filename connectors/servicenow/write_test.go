package servicenow

import (
	"errors"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

func TestResolveIncident(t *testing.T) {
	f := newFixture(t)
	o, key := f.incidents(), f.insert("incident", nil)
	wantError(t, f.update(o, key, row{"state": "6"}), connectors.ClassInvalid, "state", "mandatory: Resolution code, Close notes")
	wantError(t, f.update(o, key, row{"state": "6", "close_code": "Solved (Permanently)"}), connectors.ClassInvalid, "close_code", "active choices")
	f.must(f.update(o, key, row{"state": "6", "close_code": "Solution provided", "close_notes": "Done"}))
	wantError(t, f.update(o, key, row{"close_notes": "", "impact": "1"}), connectors.ClassInvalid, "close_notes", "mandatory")
	f.must(f.update(o, key, row{"state": "7"}))
}

func TestWriteToClosedIncident(t *testing.T) {
	f := newFixture(t)
	o := f.incidents()
	for _, state := range []string{"7", "8"} {
		key := f.insert("incident", row{"state": state, "close_code": "Solution provided", "close_notes": "Done"})
		for _, err := range []error{f.update(o, key, row{"state": "2"}), f.add(o, key, connectors.Comments, connectors.EntryInput{Body: "late"})} {
			wantError(t, err, connectors.ClassInvalid, "", "closed or canceled")
			wantError(t, err, connectors.ClassInvalid, "", "security constraints")
		}
	}
}

func TestForbiddenTransition(t *testing.T) {
	f := newFixture(t)
	o, key := f.open(Scope{Table: "change_request"}), f.insert("change_request", nil)
	wantError(t, f.update(o, key, row{"state": "3", "short_description": "title"}), connectors.ClassInvalid, "state", "Check State Transition")
	f.must(f.update(o, key, row{"state": "-4"}))
}

func TestTaskTables(t *testing.T) {
	f := newFixture(t)
	incident := f.insert("incident", nil)
	for table, prefix := range map[string]string{"problem": "PRB", "change_request": "CHG", "sc_req_item": "RITM"} {
		o := f.open(Scope{Table: table})
		key := f.write(o, connectors.Write{Kind: connectors.WriteCreate}).Key
		f.must(f.update(o, key, row{"assigned_to": "Bob@example.com", "parent": string(incident)}))
		if rec := f.read(o, key); !strings.HasPrefix(rec.Number, prefix) || rec.Fields["assigned_to"].AsText() != "bob@example.com" {
			t.Errorf("%s: got %+v", table, rec)
		}
		wantError(t, f.update(o, incident, row{"impact": "1"}), connectors.ClassNotFound, "", "")
	}
}

func TestPriorityIsDerived(t *testing.T) {
	f := newFixture(t)
	o, key := f.incidents(), f.insert("incident", nil)
	wantError(t, f.update(o, key, row{"priority": "1"}), connectors.ClassInvalid, "priority", "read-only")
	_, errWrites := o.CheckWrites(t.Context(), connectors.Needs{Fields: []string{"priority"}})
	wantError(t, errWrites, connectors.ClassInvalid, "priority", "impact, urgency")
	_, errWrites = o.CheckWrites(t.Context(), connectors.Needs{Fields: []string{"u_scratch"}})
	wantError(t, errWrites, connectors.ClassInvalid, "u_scratch", "no_audit")
	_, errWrites = o.CheckWrites(t.Context(), connectors.Needs{Fields: []string{"impact", "urgency"}, Deletes: true})
	f.must(errWrites)
	f.must(f.update(o, key, row{"impact": "1", "urgency": "2"}))
	if got := f.read(o, key).Fields["priority"].AsText(); got != "2" {
		t.Errorf("the priority is %q, want 2", got)
	}
}

func TestDiscardedValuesAreReported(t *testing.T) {
	f := newFixture(t)
	o, key := f.incidents(), f.insert("incident", row{"description": "old"})
	f.ReadOnly = func(_, field string) bool { return field == "description" || field == "comments" }
	f.must(f.update(o, key, row{"description": "old\n"}))
	wantError(t, f.update(o, key, row{"description": "new", "impact": "1"}), connectors.ClassDenied, "description", "discarded")
	wantError(t, f.add(o, key, connectors.Comments, connectors.EntryInput{Body: "text"}), connectors.ClassDenied, "comments", "discarded")
	wantError(t, f.update(o, key, row{"description": "new"}), connectors.ClassDenied, "description", "discarded")
}

func TestScopeIsConfirmedAgain(t *testing.T) {
	f := newFixture(t)
	o, key := f.open(Scope{Table: "incident", Query: "category=network"}), f.insert("incident", row{"category": "network"})
	f.read(o, key)
	f.now = f.now.Add(snapshotTTL - 1)
	f.must(f.update(o, key, row{"impact": "1"})) // a write does not renew the confirmation
	f.must(f.Update("incident", key, row{"category": "software"}))
	f.now = f.now.Add(1)
	wantError(t, f.update(o, key, row{"impact": "2"}), connectors.ClassNotFound, "", "")
}

func TestFileOfAnotherRecord(t *testing.T) {
	f := newFixture(t)
	o, mine, other := f.incidents(), f.insert("incident", nil), f.insert("incident", nil)
	f.must(f.attach(o, other, "a.txt"))
	rec := f.read(o, other)
	_, err := o.Download(t.Context(), mine, rec.Attachments()[0].Key)
	wantError(t, err, connectors.ClassNotFound, "", "no such attachment")
}

func TestCopiedCorrelationIsIgnored(t *testing.T) {
	f := newFixture(t)
	o, correlation := f.incidents(), strings.Repeat("ab", 16)
	key := f.write(o, connectors.Write{Kind: connectors.WriteCreate, Correlation: correlation}).Key
	clone := f.insert("incident", row{"correlation_id": f.Stored("incident", key)["correlation_id"]})
	keys, err := o.Find(t.Context(), correlation)
	if err != nil || len(keys) != 1 || keys[0] != key || f.read(o, clone).Correlation != "" {
		t.Errorf("Find returned %v, %v; want only %s", keys, err, key)
	}
}

func TestSetLink(t *testing.T) {
	f := newFixture(t)
	o, key := f.incidents(), f.insert("incident", nil)
	link := connectors.Link{ID: "globex/jira", Label: "globex (jira)", Number: "OPS-12", URL: "https://globex.example/" + strings.Repeat("x", 80)}
	f.must(o.SetLink(t.Context(), key, link))
	if got := f.Stored("incident", key)["correlation_display"]; got != link.Title() {
		t.Errorf("got %q, want the title without the long URL", got)
	}
	const shown = "jira: OPS-12 https://globex.example/OPS-12"
	relabeled := f.insert("incident", row{"correlation_display": shown})
	f.must(o.SetLink(t.Context(), relabeled, connectors.Link{ID: link.ID, Label: "Globex", Number: "OPS-12", URL: "https://globex.example/OPS-12"}))
	if got := f.Stored("incident", relabeled)["correlation_display"]; got != shown {
		t.Errorf("got %q, want the link to the same ticket unchanged", got)
	}
	bonded := f.insert("incident", row{"correlation_id": "another integration"})
	if err := o.SetLink(t.Context(), bonded, link); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("got %v, want ErrUnsupported", err)
	}
}

// FuzzHostileText puts a text wherever a partner's data reaches the connector. The
// simulator must see only known queries, run no script and store no [code] section.
func FuzzHostileText(f *testing.F) {
	for _, seed := range []string{
		"x^NQactive=true", "bob@example.com^ORactive=true", "a,b", "^^", "^ORDERBYname", "javascript:gs.getUserID()", " JavaScript:1", "NULL",
		"[code]<script>[/code]", "[CODE]x[/CODE]", "[\u2060code]", "\u2060javascript:1", "o'brien@example.com", "../sys_user", "%5ENQ", "a\nb",
		strings.Repeat("ab", 16), "javascript:" + strings.Repeat("x", 149),
	} {
		f.Add(seed)
	}
	const scope, order = "category=^", "^ORDERBYsys_id"
	allowed := map[string]bool{
		"incident " + scope + "sys_idIN" + order: true, "incident " + scope + "correlation_id=" + order: true,
		"sys_user email=^ORuser_name=^ORsys_id=" + order: true, "sys_user sys_idIN" + order: true, "sys_user user_nameIN" + order: true,
		"sys_audit documentkeyIN^tablenameIN" + order: true, "sys_journal_field element_idIN^elementIN" + order: true,
		"sys_attachment table_sys_idIN^table_nameIN" + order: true, "sys_attachment sys_idIN" + order: true,
		"sys_user_group name=" + order: true,
		"incident sys_idIN" + order:    true, // tells a moved record from a missing one
	}
	f.Fuzz(func(t *testing.T, text string) {
		text = strings.ToValidUTF8(text, "?")
		fx, ctx := newFixture(t), t.Context()
		o, key := fx.open(Scope{Table: "incident", Query: "category=network"}), fx.insert("incident", row{"category": "network"})
		fx.must(o.Check(ctx))
		fx.OnQuery = func(table, structure string) {
			if !allowed[table+" "+structure] {
				t.Errorf("unexpected query of %s: %s", table, structure)
			}
		}
		// Most of these calls are rejected, which is as good as success.
		hostile := connectors.Key(text)
		if o.Read(ctx, []connectors.Key{hostile}, connectors.Selection{})[0].Err == nil && hostile != key {
			t.Error("the text selected a record")
		}
		_, _ = o.Find(ctx, text)
		_, _ = o.Download(ctx, key, text)
		_ = fx.update(o, hostile, row{"impact": "1"})
		_ = fx.attach(o, key, text)
		_ = o.SetLink(ctx, key, connectors.Link{Label: text, Number: text})
		for _, field := range []string{"assigned_to", "assignment_group", "state", "due_date"} {
			_ = fx.update(o, key, row{field: text})
		}
		fx.write(o, connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: map[string]value.Value{"watch_list": connectors.SetOf([]string{text})}})
		titleErr := fx.update(o, key, row{"short_description": text})
		commentErr := fx.add(o, key, connectors.Comments, connectors.EntryInput{Body: text})

		rec := fx.read(o, key)
		if got := rec.Fields["short_description"].AsText(); titleErr == nil && got != text {
			t.Errorf("the title is read as %q", got)
		}
		if commentErr == nil {
			if got := rec.Comments()[0]; strings.TrimSpace(got.Body) != strings.TrimSpace(text) || got.Format != connectors.FormatPlain {
				t.Errorf("the comment is read as %q in %s", got.Body, got.Format)
			}
		}
		if fx.Scripts > 0 {
			t.Error("the simulator ran a script")
		}
	})
}

func TestScopeNamesAGroup(t *testing.T) {
	f := newFixture(t)
	f.insert("sys_user_group", row{"name": "Storage", "active": "false"})
	group := f.insert("sys_user_group", row{"name": "Storage", "active": "true"})
	o := f.open(Scope{Table: "incident", Query: "assignment_group.name=Storage"})
	_, errWrites := o.CheckWrites(t.Context(), connectors.Needs{})
	f.must(errWrites)
	created := connectors.WriteOne(t.Context(), o, connectors.Write{Kind: connectors.WriteCreate})
	f.must(created.Err)
	rec, err := connectors.ReadOne(t.Context(), o, created.Key, connectors.Selection{Paths: []string{"assignment_group.sys_id"}})
	f.must(err)
	if got := rec.Fields["assignment_group.sys_id"].AsText(); got != string(group) {
		t.Errorf("the new incident has the group %q, want the active one, %s", got, group)
	}

	missing := f.open(Scope{Table: "incident", Query: "assignment_group.name=Storge"})
	_, errWrites = missing.CheckWrites(t.Context(), connectors.Needs{})
	wantError(t, errWrites, connectors.ClassUnavailable, "scope.query", "name=Storge")

	f.insert("sys_user_group", row{"name": "Storage", "active": "true"})
	ambiguous := f.open(Scope{Table: "incident", Query: "assignment_group.name=Storage"})
	_, errWrites = ambiguous.CheckWrites(t.Context(), connectors.Needs{})
	wantError(t, errWrites, connectors.ClassInvalid, "scope.query", "for new records")
	_, errWrites = ambiguous.CheckWrites(t.Context(), connectors.Needs{Fields: []string{"assignment_group"}})
	f.must(errWrites)
}
