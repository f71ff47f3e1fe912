package zendesk

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/zendesksim"
	"github.com/entente-sync/entente/crdt/value"
)

func TestSafeUpdate(t *testing.T) {
	s := newSite(t, -1)
	key := s.mustCreate(texts(fieldSubject, "first"))
	editAfterRead := func(field, text string) {
		s.read(key)
		s.advance(time.Minute)
		s.personEdit(key, field, text)
	}

	editAfterRead("priority", "high")
	must(t, s.set(key, texts(fieldSubject, "ours")).Err)
	wantFields(t, s.read(key), texts(fieldSubject, "ours", "priority", "high"))

	editAfterRead("title", "theirs")
	_ = wantError(t, s.set(key, texts(fieldSubject, "ours again")).Err, connectors.ClassConflict, "", "")
	wantFields(t, s.read(key), texts(fieldSubject, "theirs"))

	// Zendesk misses an edit in the same second. The result must not be mistaken for a complete read.
	s.personEdit(key, "title", "missed")
	result := s.set(key, texts(fieldSubject, "last"))
	must(t, result.Err)
	history := s.read(key).History
	if last := history[len(history)-1]; result.Record != nil || last.Old.AsText() != "missed" {
		t.Errorf("the write returned the record %v, and the last change is %+v", result.Record, last)
	}

	s.advance(time.Minute)
	s.person(func(a *zendesksim.Account) error { return a.Move(key, zendesksim.BillingGroup) })
	_ = wantError(t, s.comment(key, "<p>for another group</p>"), connectors.ClassNotFound, "", "synced group")
}

func TestUpdateAfterTimestampWindowReturnsRecord(t *testing.T) {
	s := newSite(t, -1)
	key := s.mustCreate(texts(fieldSubject, "first"))
	s.advance(timestampWindow)
	s.read(key)
	got, want := s.set(key, texts(fieldSubject, "second")).Record, s.read(key)
	if got == nil || got.Revision != want.Revision || len(got.History) != 1 || got.History[0].ID != want.History[0].ID {
		t.Errorf("the write returned %+v, want %+v", got, want)
	}
}

func TestRepeatedCreateAndFollowUp(t *testing.T) {
	s := newSite(t, -1)
	w := connectors.Write{Kind: connectors.WriteCreate, Correlation: strings.Repeat("ab", 16), Fields: texts(fieldSubject, "once")}
	key := s.write(w).Key
	if again := s.write(w); again.Err != nil || again.Key != key || again.Record != nil {
		t.Errorf("the repeated create returned %+v, want only the key %s", again, key)
	}
	w.Fields = texts(fieldSubject, "changed meanwhile")
	_ = wantError(t, s.write(w).Err, connectors.ClassAmbiguous, "", "idempotency key")

	s.advance(3 * time.Hour)
	s.personEdit(key, "status", "closed")
	var followUp connectors.Key
	s.person(func(a *zendesksim.Account) (err error) {
		followUp, err = a.FollowUp(key, "It is back.")
		return err
	})
	found, err := s.Find(t.Context(), w.Correlation)
	must(t, err)
	rec := s.read(followUp)
	if !slices.Equal(found, []connectors.Key{key}) || rec.Correlation != "" {
		t.Errorf("Find returned %v and the follow-up has the correlation %q, want only %s and none", found, rec.Correlation, key)
	}
	wantFields(t, rec, texts("followup_source", string(key)))
}

func TestClosedTicketRejectsEveryWrite(t *testing.T) {
	s := newSite(t, -1)
	key := s.mustCreate(texts(fieldSubject, "old"))
	s.advance(time.Hour)
	s.personEdit(key, "status", "closed")
	for _, c := range []struct {
		field string
		err   error
	}{
		{"", s.set(key, texts(fieldSubject, "new")).Err},
		{"", s.set(key, texts(fieldDescription, "<p>new</p>")).Err},
		{fieldStatus, s.set(key, texts(fieldStatus, "open")).Err},
		{fieldTags, s.changeLabels(key, connectors.Delta{Add: []string{"late"}})},
		{"", s.comment(key, "<p>late</p>")},
	} {
		if e := wantError(t, c.err, connectors.ClassInvalid, c.field, "closed prevents ticket update"); e.Hint != closedHint {
			t.Errorf("the hint is %q", e.Hint)
		}
	}
}

func TestStatusRules(t *testing.T) {
	s := newSite(t, -1)
	key := s.mustCreate(texts(fieldSubject, "rules"))
	must(t, s.set(key, texts(fieldCustomStatus, "In Progress")).Err)
	wantFields(t, s.read(key), texts(fieldStatus, "open", fieldCustomStatus, "In Progress"))
	_ = wantError(t, s.set(key, texts(fieldStatus, "new")).Err, connectors.ClassInvalid, fieldStatus, "cannot be set back")

	// The account stands in as the assignee, which neither the field nor the history shows.
	must(t, s.set(key, texts(fieldCustomStatus, "Solved")).Err)
	if slices.ContainsFunc(s.read(key).History, func(c connectors.Change) bool { return c.Field == fieldAssignee }) {
		t.Error("solving shows as a change of the assignee")
	}
	must(t, s.set(key, texts(fieldAssignee, "bob@example.com")).Err)
	must(t, s.set(key, values{fieldAssignee: value.Null()}).Err)
	wantFields(t, s.read(key), values{fieldStatus: value.Text(statusSolved), fieldAssignee: value.Null()})
}

func TestPeopleAndGroups(t *testing.T) {
	s := newSite(t, -1)
	s.scope.Group = "Billing"
	key := s.mustCreate(texts(fieldRequester, "dana@example.org"))
	_ = wantError(t, s.set(key, texts(fieldAssignee, "bob@example.com")).Err, connectors.ClassInvalid, fieldAssignee, "member of the group")
	_ = wantError(t, s.set(key, texts(fieldAssignee, "grace@example.net")).Err, connectors.ClassInvalid, fieldAssignee, "no team member")
	_ = wantError(t, s.set(key, texts(fieldGroup, "Support")).Err, connectors.ClassInvalid, fieldGroup, "out of the sync")
	wantFields(t, s.read(key), texts(fieldRequester, "dana@example.org", fieldGroup, "Billing"))

	s.scope.Group = ""
	must(t, s.set(key, texts(fieldGroup, "Security")).Err)
	if !s.read(key).Restricted {
		t.Error("a ticket in a private group is not restricted")
	}
	s.scope.Group = "Sales"
	_ = wantError(t, s.Check(t.Context()), connectors.ClassInvalid, "scope.group", "0 groups")
}

func TestDescriptionEditsBecomeNotes(t *testing.T) {
	s := newSite(t, -1)
	key := s.mustCreate(texts(fieldSubject, "described"))
	wantFields(t, s.read(key), values{fieldDescription: value.Null()})
	for range 2 {
		must(t, s.set(key, texts(fieldDescription, "<p>one</p><p>two</p>")).Err)
	}
	s.person(func(a *zendesksim.Account) error { return a.Note(key, "The description of this ticket is now: secret") })
	rec, ticket := s.read(key), s.tickets()[0]
	wantFields(t, rec, texts(fieldDescription, "<p>one</p><p>two</p>"))
	if len(rec.History) != 1 || len(rec.Comments()) != 1 || len(ticket.Comments) != 2 || !ticket.Comments[0].Internal {
		t.Errorf("history %+v, comments %+v, shown %+v; want one change, stored as one note", rec.History, rec.Comments(), ticket.Comments)
	}

	s.person(func(a *zendesksim.Account) (err error) {
		key, err = a.Create(map[string]string{"description": "confidential"})
		return err
	})
	s.person(func(a *zendesksim.Account) error { return a.MakePrivate(key) })
	must(t, s.comment(key, "<p>public</p>"))
	wantFields(t, s.read(key), values{fieldDescription: value.Null()})
}

// After a change of account, the description must not seem to go back to the ticket's first comment.
func TestDescriptionEditsOfAnEarlierAccountCount(t *testing.T) {
	s := newSite(t, -1)
	key := s.customerTicket()
	must(t, s.set(key, texts(fieldDescription, "<p>corrected</p>")).Err)
	s.object = openObject(t, connectors.Env{Auth: s.sim.Definition.UserAuth, Transport: inProcess{s.sim}}, Scope{Group: "Support"})
	wantFields(t, s.read(key), texts(fieldDescription, "<p>corrected</p>"))
}

func TestCustomFieldsAndTheirTags(t *testing.T) {
	s := newSite(t, -1)
	fields := values{
		custom(zendesksim.TextField): value.Text("A-17"), custom(zendesksim.IntegerField): value.Int(40),
		custom(zendesksim.CheckboxField): value.Bool(true), custom(zendesksim.DateField): value.Date(time.Date(2027, 1, 31, 0, 0, 0, 0, time.UTC)),
		custom(zendesksim.DropDownField):    value.Text("plan_premium"),
		custom(zendesksim.MultiSelectField): connectors.SetOf([]string{"product_api", "product_app"}),
	}
	key := s.mustCreate(texts(fieldSubject, "custom"))
	must(t, s.set(key, fields).Err)
	history := s.read(key).History
	for _, c := range history {
		if !c.New.Equal(fields[c.Field]) {
			t.Errorf("the history has %s for %s, want %s", c.New, c.Field, fields[c.Field])
		}
	}
	if len(history) != len(fields) {
		t.Errorf("the history has %d changes, want %d", len(history), len(fields))
	}
	fields[fieldTags] = connectors.SetOf([]string{"bug"})
	must(t, s.set(key, values{fieldTags: fields[fieldTags]}).Err)
	must(t, s.changeLabels(key, connectors.Delta{Remove: []string{"plan_premium"}}))
	for _, tag := range []string{"plan_basic", "Bug", "two words"} {
		_ = wantError(t, s.changeLabels(key, connectors.Delta{Add: []string{tag}}), connectors.ClassInvalid, fieldTags, "tag")
	}
	wantFields(t, s.read(key), fields)
}

func TestUpdateLimitDelaysOnlyItsTicket(t *testing.T) {
	s := newSite(t, 0)
	busy, other := s.mustCreate(texts(fieldSubject, "busy")), s.mustCreate(texts(fieldSubject, "other"))
	for range 30 {
		must(t, s.comment(busy, "<p>again</p>"))
	}
	for range 2 { // known from the last response, and then from a 429 after a restart
		if e := wantError(t, s.comment(busy, "<p>again</p>"), connectors.ClassThrottled, "", "update limit"); e.RetryAfter != 10*time.Minute {
			t.Errorf("RetryAfter is %s, want 10m", e.RetryAfter)
		}
		must(t, s.comment(other, "<p>unaffected</p>"))
		s.object = openObject(t, s.env, s.scope)
	}
	s.advance(10 * time.Minute)
	must(t, s.comment(busy, "<p>again</p>"))
}

// FuzzHostileText sends a partner's text to everything that Zendesk interprets: the search
// for users, the lookup by external id, lists of tags, and placeholders.
func FuzzHostileText(f *testing.F) {
	for _, seed := range []string{
		"bob@example.com", `x" role:admin "@example.com`, "*@example.com", "-bob@example.com", "a@b OR c", "kept,other", "kept other",
		"{{ticket.comments_formatted}}", "{{{ticket.id}}}", "{% if x %}", "{%{{a}}%}", "&external_id=", "", "\xff",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		s := newSite(t, -1)
		key := s.mustCreate(values{fieldTags: connectors.SetOf([]string{"kept"})})
		s.set(key, texts(fieldAssignee, text))
		s.person(func(a *zendesksim.Account) error {
			for _, terms := range a.UserSearches {
				if !slices.Equal(terms, []zendesksim.Term{{Keyword: "email", Text: text}}) {
					t.Errorf("%q was parsed as %+v", text, terms)
				}
			}
			return nil
		})
		if keys, err := s.Find(t.Context(), text); err != nil || len(keys) > 0 {
			t.Errorf("Find(%q) = %v, %v", text, keys, err)
		}
		must(t, s.changeLabels(key, connectors.Delta{Remove: []string{text}}))
		if got := s.tickets()[0].Fields["labels"]; got != "kept" && text != "kept" {
			t.Errorf("removing the tag %q left %q", text, got)
		}
		body := "<p>[" + strings.NewReplacer("\r", "", wordJoiner, "").Replace(strings.ToValidUTF8(text, "")) + "]</p>"
		if s.comment(key, body) == nil {
			if got := s.read(key).Children[connectors.Comments][0].Body; got != body {
				t.Errorf("the comment %q is read as %q", body, got)
			}
		}
	})
}

// A subject must read back exactly as written. Otherwise the agent could take the difference for an edit.
func TestLongSubjectWithPlaceholders(t *testing.T) {
	s := newSite(t, -1)
	for _, start := range []string{"{{ticket.id}}", "{% if x %}{%{{a}}%}", strings.Repeat("{", maxSubjectLength)} {
		for _, length := range []int{maxSubjectLength - 1, maxSubjectLength} {
			subject := texts(fieldSubject, (start + strings.Repeat("x", length))[:length])
			created, updated := s.mustCreate(subject), s.mustCreate(texts(fieldSubject, "short"))
			must(t, s.set(updated, subject).Err)
			wantFields(t, s.read(created), subject)
			wantFields(t, s.read(updated), subject)
		}
	}
	for _, ticket := range s.tickets() {
		if title := ticket.Fields["title"]; liquidStart.MatchString(title) {
			t.Errorf("Zendesk got a placeholder in %q", title)
		}
	}
	_ = wantError(t, s.set(s.tickets()[0].Key, texts(fieldSubject, strings.Repeat("x", maxSubjectLength+1))).Err, connectors.ClassInvalid, fieldSubject, "255")
}

// Within the second of the last update, safe_update would accept both a retry and the
// first request, if that arrives late. The ticket would get the note twice.
func TestAmbiguousDescriptionEditIsRetriedInALaterSecond(t *testing.T) {
	s := newSite(t, -1)
	key, edit := s.mustCreate(texts(fieldSubject, "described")), texts(fieldDescription, "<p>new</p>")
	s.sim.SetFaults(simkit.Fault{Type: simkit.FaultGateway, Kind: simkit.KindWrite, Times: 1})
	for _, want := range []connectors.Class{connectors.ClassAmbiguous, connectors.ClassThrottled} {
		if err := s.set(key, edit).Err; connectors.ClassOf(err) != want {
			t.Fatalf("%v, want class %s", err, want)
		}
	}
	s.elapsed.Add(int64(time.Second))
	must(t, s.set(key, edit).Err)
}
