package stages_test

import (
	"crypto/sha256"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// The changes in this file give syncedRecord a real pact and binding, a history, open writes and entries.

var (
	now = time.UnixMilli(nowMillis)

	user       = connectors.Actor{Person: connectors.Person{Name: "Ann"}}
	agent      = connectors.Actor{Self: true}
	automation = connectors.Actor{Automation: true}

	text = value.Text
)

// together combines changes.
func together(changes ...func(*facts)) func(*facts) {
	return func(s *facts) {
		for _, change := range changes {
			change(s)
		}
	}
}

// ticket must be the first change. It replaces all fields but the title by those of a pact and a binding in YAML. The system gets
// a history, and the record was last changed ten minutes ago.
func ticket(fields, rules string) func(*facts) {
	return func(s *facts) {
		p, findings := pactfile.Load("pact.yaml", []byte("apiVersion: entente/v1\nkind: Pact\nmetadata: {name: ops, version: 1}\n"+
			"members: [acme, globex]\nrecord: ticket\nfields: {title: {type: text, required: true}, "+fields+"}"))
		if p == nil {
			panic(findings)
		}
		s.Pact, s.Config.Pacts["ops"] = p, p
		for _, f := range []crdt.Field{"consent", "stock", crdt.ShareField("stock", globex)} {
			delete(s.received, s.Key(f))
			delete(s.Rec.Fields, string(f))
			s.Shadow.Fields.Delete(f)
		}

		c := &s.Sys.Capabilities
		c.Revisions, c.WriteRevision, c.History = true, true, true
		c.Collections[connectors.Comments] = connectors.CollectionCapabilities{Add: true, Update: true, Delete: true, Internal: true, Complete: true}
		c.Collections[connectors.Attachments] = connectors.CollectionCapabilities{Add: true, Delete: true, Internal: true, Complete: true}
		s.Rec.Created, s.Rec.Updated = now.Add(-time.Hour), now.Add(-10*time.Minute)
		s.Shadow.Created = s.Rec.Created.UnixMilli()
		together(mapped("fields: {title: title, "+rules+"}"), alreadyRead)(s)
	}
}

// mapped loads a binding from the YAML after its header. schema has the limits of local fields.
func mapped(source string, schema ...connectors.FieldSchema) func(*facts) {
	return func(s *facts) {
		b, findings := binding.Load("binding.yaml", []byte("apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\npact: ops\nsystem: {name: desk}\n"+source), s.Pact)
		if b == nil {
			panic(findings)
		}
		s.Sys.Binding = b.ForSystem(connectors.Schema{Fields: schema}, s.Sys.Capabilities)
	}
}

// alreadyRead makes the shadow know the binding and the history so far.
func alreadyRead(s *facts) {
	s.Shadow.Binding, s.Shadow.Rules = s.Sys.Binding.Revision(), model.RuleDigests(s.Sys.Binding)
	s.Shadow.Updated, s.Shadow.HistoryID = s.Rec.Updated.UnixMilli(), plan.LastMark(s.Rec.History)
}

// helpDesk is a new ticket in a system where two statuses stand for "open".
var helpDesk = together(
	ticket("description: {type: richtext}, status: {type: enum, values: [new, open, done]}, labels: {type: set<text>}, "+
		"comments: {type: collection<comment>, withdraw: true}, attachments: {type: collection<attachment>, withdraw: true}",
		"description: description, status: {field: status, unmapped: hold, map: {new: new, open: [open, waiting], done: done}}, labels: labels, "+
			"comments: comments, attachments: attachments"),
	synced("description", text("smokes")), synced("status", text("new")), edited("labels", value.List()),
)

func declared(f crdt.Field, change func(*pact.Field)) func(*facts) {
	return func(s *facts) {
		field, _ := s.Pact.Field(f)
		change(field)
	}
}

func noHistory(s *facts) { s.Sys.Capabilities.History, s.Rec.History = false, nil }

// noEvidence leaves only the values to show what an open write has done. It must follow that write.
func noEvidence(s *facts) {
	noHistory(s)
	s.Sys.Capabilities.WriteRevision, s.Sys.Capabilities.Conditional = false, false
	if in := s.record(s.ID).Write; in != nil {
		in.Receipt.Revision = ""
	}
}

func unconditional(s *facts) { s.Sys.Capabilities.Conditional = false }

func restricted(s *facts) { s.Rec.Restricted = true }

// after puts the link into the state that follows a trigger.
func after(trigger shadow.Trigger) func(*facts) {
	return func(s *facts) {
		if err := s.Shadow.Apply(trigger); err != nil {
			panic(err)
		}
	}
}

func versionOf(r crdt.Register) shadow.Version {
	return shadow.Version{ID: r.Op.ID(), Stamp: r.Op.Stamp, Origin: r.Origin}
}

// tuple returns the local values of a field that maps to one local field.
func (s *facts) tuple(f crdt.Field, v value.Value) model.Tuple {
	return model.Tuple{{Name: s.Sys.Binding.Locals(f)[0], Value: v}}
}

// synced gives a field the same value in the pact, the shadow and the read.
func synced(f crdt.Field, v value.Value) func(*facts) { return syncedAs(f, v, v) }

// syncedAs is synced for a value that has another form in the system.
func syncedAs(f crdt.Field, v, local value.Value) func(*facts) {
	return func(s *facts) {
		observed := s.tuple(f, local)
		s.Rec.Fields[observed[0].Name] = local
		s.Shadow.Fields.Set(f, shadow.Field{Observed: shadow.ValuesOf(observed), Version: versionOf(s.receive(s.Key(f), v))})
	}
}

// changed is edited with an entry in the history, some seconds ago.
func changed(by connectors.Actor, secondsAgo int, name string, v value.Value) func(*facts) {
	return func(s *facts) {
		s.Rec.Updated, s.Rec.Revision = ago(secondsAgo), "r2"
		s.Rec.History = append(s.Rec.History, connectors.Change{
			ID: strconv.Itoa(len(s.Rec.History)), At: s.Rec.Updated, Actor: by, Field: name, Old: s.Rec.Fields[name], New: v,
		})
		s.Rec.Fields[name] = v
	}
}

func ago(seconds int) time.Time { return now.Add(-time.Duration(seconds) * time.Second) }

// written is synced for a value that the agent wrote and confirmed some seconds ago.
func written(secondsAgo int, f crdt.Field, v value.Value) func(*facts) {
	return together(changed(agent, secondsAgo, string(f), v), synced(f, v), alreadyRead, func(s *facts) {
		s.editShadow(f, func(sh *shadow.Field) { sh.WroteMillis = ago(secondsAgo).UnixMilli() })
	})
}

// updating leaves the update to a new version open, which has succeeded. It does not change the read.
func updating(f crdt.Field, v value.Value) func(*facts) {
	return func(s *facts) {
		in := s.openWrite(connectors.WriteUpdate)
		in.Fields.Set(f, plan.FieldWrite{Before: s.Shadow.Fields.Get(f).Observed.Tuple(), Writes: s.tuple(f, v), Version: versionOf(s.receive(s.Key(f), v))})
	}
}

// creating leaves a create open that has written all synced values. The read has them too.
func creating(s *facts) {
	in := s.openWrite(connectors.WriteCreate)
	for f, sh := range s.Shadow.Fields.All() {
		in.Fields.Set(f, plan.FieldWrite{Writes: sh.Observed.Tuple(), Version: sh.Version})
	}
	*s.Shadow = shadow.Record{ID: s.ID, Key: "1", Generation: 1, Binding: s.Shadow.Binding, Rules: s.Shadow.Rules}
	s.Rec.Created, s.Rec.Updated, s.Rec.CreatedBy = now, now, agent
}

func (s *facts) openWrite(kind connectors.WriteKind) *plan.Intent {
	s.record(s.ID).Write = &plan.Intent{
		Kind: kind, State: plan.IntentDone, Record: s.ID, Key: "1", Revision: s.Rec.Revision, Mark: s.Shadow.HistoryID,
		CalledMillis: nowMillis, SinceMillis: nowMillis, Receipt: connectors.Receipt{Key: "1", Revision: s.Rec.Revision},
	}
	return s.record(s.ID).Write
}

// unanswered makes the open write ambiguous.
func unanswered(s *facts) {
	in := s.record(s.ID).Write
	in.State, in.Receipt = plan.IntentInDoubt, connectors.Receipt{}
}

// comment returns a user's comment from two seconds ago. Its key is its first text.
func comment(body string) connectors.Entry {
	return connectors.Entry{Key: body[:min(len(body), 20)], At: ago(2), Author: user, Body: body}
}

func internalNote(body string) connectors.Entry {
	e := comment(body)
	e.Internal = true
	return e
}

func attachment(name string) connectors.Entry {
	return connectors.Entry{Key: name, At: ago(2), Author: user, Name: name, Media: "text/plain", Bytes: 7, Sum: [sha256.Size]byte{1}}
}

// contentOf returns the collection of an entry, and its editable parts.
func contentOf(e *connectors.Entry) (connectors.Collection, map[string]value.Value) {
	if e.Name == "" {
		return connectors.Comments, map[string]value.Value{"body": text(e.Body), "internal": value.Bool(e.Internal)}
	}
	return connectors.Attachments, map[string]value.Value{
		"name": text(e.Name), "media": text(e.Media), "bytes": value.Int(e.Bytes), "sha256": value.Bytes(e.Sum[:]), "internal": value.Bool(e.Internal),
	}
}

// added adds an entry to the read.
func added(e connectors.Entry) func(*facts) {
	return func(s *facts) {
		collection, _ := contentOf(&e)
		s.Rec.Children[collection] = append(s.Rec.Children[collection], e)
		if collection == connectors.Attachments {
			s.Entries.Sums[plan.FileKey{Record: "1", Attachment: e.Key}] = &agentv1.FileSum{Bytes: 7, Sha256: e.Sum[:]}
		}
	}
}

// partnerEntry is the ID of an entry from globex.
var partnerEntry = crdt.EntryID(globex.Site, crdt.RecordID{9})

// receivedEntry adds a version of partnerEntry.
func receivedEntry(e connectors.Entry) func(*facts) {
	return func(s *facts) { s.shareEntry(globex, partnerEntry, &e) }
}

func (s *facts) shareEntry(by crdt.Author, child crdt.RecordID, e *connectors.Entry) {
	collection, parts := contentOf(e)
	parts["parent"], parts["at"] = value.Bytes(s.ID[:]), value.Time(e.At)
	parts["author"] = value.Map(map[string]value.Value{"name": text(e.Author.Name)})
	if s.record(child); !slices.Contains(s.Entries.Children[s.ID], child) {
		s.Entries.Children[s.ID] = append(s.Entries.Children[s.ID], child)
	}
	for f, v := range map[crdt.Field]value.Value{pact.FieldEntry: value.Map(parts), crdt.FieldLifecycle: crdt.Lifecycle{}.Value()} {
		r := s.receive(s.entryKey(crdt.Field(collection), child, f), v)
		r.Op.Author = by
		s.received[r.Op.Key], s.NextSeq = crdt.NewRegister(r.Op, r.Origin), r.Op.Seq+1
	}
}

func linkOf(child crdt.RecordID, e *connectors.Entry) shadow.EntryLink {
	collection, content := contentOf(e)
	return shadow.EntryLink{
		Collection: collection, Key: e.Key, Child: child, AtMillis: e.At.UnixMilli(), CreatedHere: child != partnerEntry,
		ObservedDigest: model.Digest(content), SharedDigest: model.Digest(content),
	}
}

// sent adds a local entry that is synced.
func sent(e connectors.Entry) func(*facts) {
	return together(added(e), func(s *facts) {
		collection, _ := contentOf(&e)
		child := entries.LocalEntryID(&entries.Planner{Planner: s.Planner}, "1", collection, &e, false)
		s.shareEntry(acme, child, &e)
		s.Entries.Links.Put(linkOf(child, &e))
	})
}

// copied adds partnerEntry with the agent's copy of it.
func copied(e connectors.Entry) func(*facts) {
	return together(receivedEntry(e), func(s *facts) {
		own := s.copyOf(e)
		link := linkOf(partnerEntry, &own)
		link.SharedDigest = linkOf(partnerEntry, &e).SharedDigest
		added(own)(s)
		s.Entries.Links.Put(link)
	})
}

func (s *facts) copyOf(e connectors.Entry) connectors.Entry {
	if e.Name == "" {
		e.Body = entries.RuleOf(s.Sys.Binding, connectors.Comments).Body(wording.Author{Name: e.Author.Name, Side: wording.Company("globex"), At: e.At}, e.Body)
	}
	e.Author = agent
	return e
}

// firstComment changes the first comment of the read.
func firstComment(change func(*connectors.Entry)) func(*facts) {
	return func(s *facts) { change(&s.Rec.Children[connectors.Comments][0]) }
}

// missing removes a linked entry from the read. since is the time of the first read that lacked it, or zero if there was none.
func missing(e connectors.Entry, since time.Time) func(*facts) {
	return func(s *facts) {
		collection, _ := contentOf(&e)
		s.Rec.Children[collection] = slices.DeleteFunc(s.Rec.Children[collection], func(other connectors.Entry) bool { return other.Key == e.Key })
		link, _ := s.Entries.Links.At(collection, e.Key)
		link.MissingMillis = model.Millis(since)
		s.Entries.Links.Put(link)
	}
}

// firstAction runs rules, and returns their first action of type A.
func firstAction[A plan.Action](t *testing.T, p *facts, rules func(*facts)) (first A) {
	t.Helper()
	actions, _, err := p.Plan(func() { rules(p) })
	for _, a := range actions {
		if first, ok := a.(A); ok && err == nil {
			return first
		}
	}
	t.Fatalf("got %q and %v, want a %T", describe(actions), err, first)
	return first
}
