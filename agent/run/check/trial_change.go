package check

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// maxTransitions limits the writes that lead to one status.
const maxTransitions = 8

// change is something that a user does to a record in one system, and that the sync should bring to others.
type change struct {
	name string
	// obstacle is why the system does not send such a change. The other members are then unset.
	obstacle string
	// isFetched means that a receiver gets the content from this system later.
	isFetched bool

	write        func(context.Context) error
	isReceivedBy func(*side) bool
	// hasArrived looks at the record that the side has last read.
	hasArrived func(context.Context, *side) bool
}

// changeKind returns a change of the record in a system, or nil if the pact's records have no such part.
type changeKind func(*trialPlan, *side) *change

// editChange adds a word to the first text that the system sends.
func editChange(p *trialPlan, from *side) *change {
	i := slices.IndexFunc(p.texts, func(f crdt.Field) bool { return from.b.Sends(f) && from.isFreeText(f) })
	if i < 0 {
		return &change{name: "edit", obstacle: "this system sends no text that the trial could change"}
	}
	f, word := p.texts[i], randomHex(4)
	return &change{
		name: "edit of " + string(f),
		write: func(ctx context.Context) error {
			return from.set(ctx, f, value.Text(p.mark+"-"+word))
		},
		isReceivedBy: func(s *side) bool { return s.b.Receives(f) },
		hasArrived: func(_ context.Context, to *side) bool {
			got, _ := to.b.Get(f, model.Pick(to.rec.Fields, to.b.Locals(f))) // a value that does not convert is not the edit
			return strings.Contains(got.AsText(), word)
		},
	}
}

// statusChange closes the record.
func statusChange(_ *trialPlan, from *side) *change {
	if _, ok := from.pact.Field("status"); !ok {
		return nil
	}
	f, statuses := from.statuses()
	if len(statuses) == 0 || !from.b.Sends(f) {
		return &change{name: "status", obstacle: "this system sends no status that the trial could set"}
	}
	last := value.Text(statuses[len(statuses)-1])
	local, _ := from.b.Put(f, last, nil)  // statuses has only writable ones
	sent, problem := from.b.Get(f, local) // another value if the status is paired directly
	if problem != nil {
		sent = last
	}
	return &change{
		name:         fmt.Sprintf("%s %s", f, last.AsText()),
		write:        func(ctx context.Context) error { return from.set(ctx, f, last) },
		isReceivedBy: func(s *side) bool { return s.b.Receives(f) },
		hasArrived: func(_ context.Context, to *side) bool {
			writes, problem := to.b.Put(f, sent, to.rec.Fields)
			return problem == nil && len(writes) == 0
		},
	}
}

func commentChange(_ *trialPlan, from *side) *change {
	word := randomHex(4)
	body := trialText + " " + word
	if format := markup.Format(from.Capabilities().Collections[connectors.Comments].Format); markup.Supports(format) {
		body, _ = markup.Write(format, body, "") // one sentence is within all limits
	}
	return entryChange(from, "comment", pact.TypeComments, connectors.EntryInput{Body: body}, func(_ context.Context, _ *side, e *connectors.Entry) bool {
		return strings.Contains(e.Body, word)
	})
}

func fileChange(_ *trialPlan, from *side) *change {
	word := randomHex(4)
	content := trialText + " " + word
	file := connectors.EntryInput{
		Name: connectors.TrialText + word + ".txt", Media: "text/plain",
		Bytes: int64(len(content)), Sum: sha256.Sum256([]byte(content)), Content: strings.NewReader(content),
	}
	c := entryChange(from, "file", pact.TypeAttachments, file, func(ctx context.Context, to *side, e *connectors.Entry) bool {
		return strings.Contains(e.Name, word) && to.hasContent(ctx, e, content)
	})
	if c != nil {
		c.isFetched = true
	}
	return c
}

// entryChange adds an entry to the pact's first collection of a type. isCopy recognizes it in another system.
func entryChange(from *side, name string, t pact.FieldType, entry connectors.EntryInput, isCopy func(context.Context, *side, *connectors.Entry) bool) *change {
	i := slices.IndexFunc(from.pact.Fields, func(f pact.Field) bool { return f.Type == t })
	if i < 0 {
		return nil
	}
	f := from.pact.Fields[i].Name
	rule, writable := from.collection(f)
	if sends, _ := rule.Sends(connectors.Entry{Name: entry.Name, Media: entry.Media, Bytes: entry.Bytes, Body: entry.Body}); !sends {
		return &change{name: name, obstacle: "this system does not send it"}
	}
	if !writable {
		return &change{name: name, obstacle: "Entente cannot add it"}
	}
	return &change{
		name: name,
		write: func(ctx context.Context) error {
			return from.write(ctx, connectors.Write{Kind: connectors.WriteAddEntry, Collection: rule.Local, Entry: entry})
		},
		isReceivedBy: func(s *side) bool {
			rule, writable := s.collection(f)
			return writable && rule.Receives()
		},
		hasArrived: func(ctx context.Context, to *side) bool {
			rule, _ := to.collection(f)
			return slices.ContainsFunc(to.rec.Children[rule.Local], func(e connectors.Entry) bool { return isCopy(ctx, to, &e) })
		},
	}
}

// collection returns the rule for a collection of the pact, and whether the connector can add entries. Without a rule, the
// result sends nothing and is not writable.
func (s *side) collection(f crdt.Field) (rule mapping.CollectionRule, writable bool) {
	for _, r := range s.b.CollectionRules() {
		if r.Name == f {
			return r, s.Capabilities().Collections[r.Local].Add
		}
	}
	return mapping.CollectionRule{Direction: mapping.Receive}, false
}

// hasContent reports whether a file of the record has a content. It is true if the connector cannot download files.
func (s *side) hasContent(ctx context.Context, file *connectors.Entry, want string) bool {
	downloader, ok := s.object.(connectors.Downloader)
	if !ok {
		return true
	}
	content, err := downloader.Download(ctx, s.rec.Key, file.Key)
	if err != nil {
		return false
	}
	defer content.Close()
	got, err := io.ReadAll(io.LimitReader(content, 2*int64(len(want))))
	return err == nil && string(got) == want
}

// read loads the record, unless the system cannot be read.
func (s *side) read(ctx context.Context) error {
	if s.object == nil {
		return nil
	}
	results := service.ReadRecords(ctx, s.object, []connectors.Key{s.rec.Key}, s.b.Selection())
	if len(results) != 1 {
		return errors.New("the system returned the wrong number of results")
	}
	if results[0].Err != nil {
		return results[0].Err
	}
	s.rec = results[0].Record
	return nil
}

// write applies w to the record, and reads it back.
func (s *side) write(ctx context.Context, w connectors.Write) error {
	w.Key, w.Quiet, w.Trial, w.Select = s.rec.Key, true, true, s.b.Selection()
	if err := connectors.WriteOne(ctx, s.object, w).Err; err != nil {
		return err
	}
	return s.read(ctx)
}

// set gives the record a value of the pact. It takes the transitions to a status as the agent does.
func (s *side) set(ctx context.Context, f crdt.Field, v value.Value) error {
	var passed []value.Value
	for range maxTransitions {
		goal, problem := s.b.Put(f, v, s.rec.Fields)
		if problem == nil && len(goal) == 0 {
			return nil
		}
		local, step := s.b.Locals(f)[0], goal
		if problem == nil {
			step, problem = s.b.NextTransition(f, goal, &s.rec, passed)
		}
		if problem != nil {
			return fmt.Errorf("%s: %s: %s", f, problem.Code, problem.Message)
		}
		passed = append(passed, s.rec.Fields[local])
		if err := s.write(ctx, connectors.Write{Kind: connectors.WriteUpdate, Fields: step.Map()}); err != nil {
			return err
		}
		if s.rec.Fields[local].Equal(passed[len(passed)-1]) {
			return fmt.Errorf("the system accepted the write, but has not changed %s", local)
		}
		if step.Get(local).Equal(goal.Get(local)) {
			return nil
		}
	}
	return fmt.Errorf("%d transitions did not lead to the status", maxTransitions)
}

// close gives the record a status that ends it, even if the binding maps no status.
func (s *side) close(ctx context.Context) error {
	if f, statuses := s.statuses(); len(statuses) > 0 {
		return s.set(ctx, f, value.Text(statuses[len(statuses)-1]))
	}
	for _, local := range s.schema.Fields {
		if done := local.Categories[connectors.CategoryDone]; len(done) > 0 && len(local.Categories[connectors.CategoryOpen]) > 0 {
			return s.write(ctx, connectors.Write{Kind: connectors.WriteUpdate, Fields: map[string]value.Value{local.Name: value.Text(done[0])}})
		}
	}
	return errors.New("the record has no status")
}
