package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminhttp"
	"github.com/entente-sync/entente/proto/pact"
	"github.com/entente-sync/entente/proto/wire"
)

// traceLinesMax bounds one answer of Trace, and pastFieldsMax one of the past.
const (
	traceLinesMax = 10_000
	pastFieldsMax = 1_000
)

// askMax bounds one question to the hub.
const askMax = 20 * time.Second

// Trace implements admin.Agent.
func (a *Agent) Trace(asked admin.TraceAsked) (admin.Trace, error) {
	at, field, err := a.traced(asked.Record, asked.Pact, asked.Field)
	if err != nil {
		return admin.Trace{}, err
	}
	key := crdt.Key{Pact: at.pact, Type: a.pact(at.pact).Record, Record: at.record, Field: field}
	out := admin.Trace{Here: string(a.config.Site), Pact: string(at.pact), Record: at.record.String(), Lines: []admin.TraceLine{}}
	since := int64(0)
	if asked.Since != nil {
		since = asked.Since.UnixMilli()
	}
	var s *story
	err = a.store.View(func(tx store.Tx) (err error) {
		if out.Keys, err = a.keys(tx, key); err == nil {
			s, err = a.storyOf(tx, key, since)
		}
		return err
	})
	if err != nil {
		return out, err
	}
	out.Limits = append(out.Limits, fmt.Sprintf("this agent remembers %s; what other sites did is known from the versions they made", daysOf(a.config.JournalKeep)))
	if asked.AsOf != nil {
		out.Past, err = a.past(s, key, *asked.AsOf)
	} else if limit := a.addHistory(s, key, since); limit != "" {
		out.Limits = append(out.Limits, limit)
	}
	for i := range s.events {
		out.Lines = append(out.Lines, s.line(&s.events[i]))
	}
	return out, errors.Join(err, a.nameLinks(at.pact, func(one func(string, *string)) {
		for i := range out.Lines {
			if v := out.Lines[i].Version; v != nil {
				one(out.Lines[i].Field, v.Value)
			}
		}
		for i := range out.Past {
			one(out.Past[i].Field, out.Past[i].Version.Value)
		}
	}))
}

// traced finds the record and the field that are asked for.
func (a *Agent) traced(record, pactName, field string) (place, crdt.Field, error) {
	at, err := a.one(record, pactName)
	if err != nil || field == "" {
		return at, "", err
	}
	f, err := fieldOf(a.pact(at.pact), record, field)
	return at, f, err
}

// fieldOf refuses a field that the pact of a record does not have.
func fieldOf(p *pact.Pact, record, field string) (crdt.Field, error) {
	f, err := crdt.ParseField(field)
	if err != nil {
		return "", fmt.Errorf("%w: %w", admin.ErrInvalid, err)
	}
	if _, known := p.Field(f); !known && !f.Reserved() {
		var names []string
		for i := range p.Fields {
			names = append(names, string(p.Fields[i].Name))
		}
		return "", &adminhttp.Error{
			Status: http.StatusNotFound, Code: "field.unknown", Message: fmt.Sprintf("the pact has no field %q (it has %q)", field, names),
			Next:   "entente record trace " + record,
			Impact: adminhttp.Impact{Scope: "field", Who: "you", Retried: "no", Lost: "no"},
		}
	}
	return f, nil
}

func (a *Agent) pact(name crdt.Pact) *pact.Pact {
	i := slices.IndexFunc(a.config.Pacts, func(p *pact.Pact) bool { return p.Name == name })
	return a.config.Pacts[i]
}

// keys returns the local keys of a record.
func (a *Agent) keys(tx store.Tx, key crdt.Key) (map[string]string, error) {
	out := map[string]string{}
	for _, s := range a.config.Systems {
		if s.Binding.Pact() != key.Pact {
			continue
		}
		sh, ok, err := shadow.Get(tx, s.Name, key.Record)
		if err != nil {
			return nil, err
		}
		if ok {
			out[s.Name] = string(sh.Key)
		}
	}
	return out, nil
}

// versions returns the ops of a record whose values are still known here: the
// newest ones, the losers of conflicts, and what waits in the outbox.
func (a *Agent) versions(tx store.Tx, key crdt.Key) (map[crdt.OpID]crdt.Op, error) {
	out := map[crdt.OpID]crdt.Op{}
	all, err := inbox.OfRecord(tx, key)
	if err != nil {
		return nil, err
	}
	for i := range all {
		op := all[i].Op
		if op.Key.Field.IsConflict() {
			if lost, err := crdt.DecodeConflict(&op); err == nil {
				out[lost.Loser.ID()] = lost.Loser
			}
			continue
		}
		out[op.ID()] = op
	}
	for _, f := range a.pact(key.Pact).Fields {
		pending, err := outbox.Pending(tx, key.Sibling(f.Name))
		if err != nil {
			return nil, err
		}
		for i := range pending {
			out[pending[i].Op.ID()] = pending[i].Op
		}
	}
	return out, nil
}

// past asks the hub for a record as it was, with the entries of its logs.
func (a *Agent) past(s *story, key crdt.Key, at time.Time) (out []admin.PastField, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), askMax)
	defer cancel()
	records := []crdt.Key{key}
	for i := range s.standing {
		if k := s.standing[i].Op.Key; k.Type != key.Type && k.Field == pact.FieldEntry {
			records = append(records, k)
		}
	}
	for i := 0; i < len(records) && len(out) < pastFieldsMax; i++ {
		some, err := a.pastOf(ctx, s, records[i].Sibling(""), at)
		if err != nil {
			return nil, a.historyError(err, key)
		}
		out = append(out, some...)
	}
	slices.SortStableFunc(out, func(a, b admin.PastField) int { return cmp.Or(cmp.Compare(a.Field, b.Field), a.Since.Compare(b.Since)) })
	return slices.DeleteFunc(out, func(f admin.PastField) bool { return key.Field != "" && f.Field != string(key.Field) }), nil
}

// pastOf asks for the registers of one record or entry.
func (a *Agent) pastOf(ctx context.Context, s *story, record crdt.Key, at time.Time) (out []admin.PastField, err error) {
	for after := crdt.Field(""); ; {
		page, err := a.uplink.AsOf(ctx, wire.AsOfQuery{Key: record, Millis: at.UnixMilli(), After: after})
		if err != nil {
			return nil, err
		}
		for _, f := range page.Unknown {
			out = append(out, admin.PastField{Field: string(s.pact.FieldOf(record.Sibling(f))), Part: s.part(record.Sibling(f)), Unknown: true})
		}
		for i := range page.Versions {
			op := &page.Versions[i].Register.Op
			if op.Key.Field.Reserved() && !deleted(op) {
				continue
			}
			s.learn(op)
			out = append(out, admin.PastField{
				Field: string(s.pact.FieldOf(op.Key)), Part: s.part(op.Key), Since: time.UnixMilli(page.Versions[i].Millis).UTC(), Version: shownVersion(s.pact, op),
			})
		}
		if after = page.Next; after == "" || len(out) >= pastFieldsMax {
			return out, nil
		}
	}
}

// addHistory adds versions and values that the hub remembers and the journal does not,
// or says why it does not.
func (a *Agent) addHistory(s *story, key crdt.Key, sinceMillis int64) (limit string) {
	switch {
	case s.pact.Limits.HistoryDays <= 0:
		return "the pact keeps no history (limits.history_days): values that were replaced are not shown"
	case key.Field == "":
		return "name a field to see every version that the hub remembers of it"
	}
	ctx, cancel := context.WithTimeout(context.Background(), askMax)
	defer cancel()
	told := map[crdt.OpID]bool{}
	for i := range s.events {
		told[s.events[i].Op] = true
	}
	var keys []crdt.Key
	for i := range s.standing {
		keys = append(keys, s.standing[i].Op.Key)
	}
	if key.Field.Reserved() {
		keys = append(keys, key)
	}
	for _, key := range keys {
		versions, err := a.versionsOf(ctx, wire.HistoryQuery{Key: key, FromMillis: sinceMillis})
		if err != nil {
			limit = "the hub's history is not shown: " + err.Error()
			break
		}
		for i := range versions {
			op := &versions[i].Register.Op
			if s.learn(op); !told[op.ID()] && len(s.events) < traceLinesMax {
				s.events = append(s.events, eventOf("version", versions[i].Millis, op))
			}
		}
	}
	slices.SortStableFunc(s.events, func(a, b timelineEvent) int { return cmp.Compare(a.AtMillis, b.AtMillis) })
	return limit
}

// historyError says what to do where the hub's history cannot be asked.
func (a *Agent) historyError(err error, key crdt.Key) error {
	out := &adminhttp.Error{
		Status: http.StatusServiceUnavailable, Code: string(wire.ReasonOf(err)), Message: err.Error(), Next: "entente status says how the agent stands with its hub",
		Impact: adminhttp.Impact{Scope: "pact", Who: "nobody needs to", Retried: "no", Lost: "no"},
	}
	switch wire.ReasonOf(err) {
	case wire.ReasonHistoryDisabled:
		out.Status, out.Who = http.StatusConflict, "you"
		out.Next = fmt.Sprintf("state limits.history_days in a new version of pact %s; it begins to remember then", key.Pact)
	case wire.ReasonHistoryOutOfRange:
		out.Status, out.Who, out.Next = http.StatusConflict, "you", "ask about a later time"
	case "":
		if errors.Is(err, context.DeadlineExceeded) {
			out.Code = "hub.timeout"
		} else {
			out.Code = "hub.unreachable"
		}
	}
	return out
}

func daysOf(d time.Duration) string { return fmt.Sprintf("%d days", int(d.Hours()/24)) }
