package agent

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/conflicts"
	"github.com/entente-sync/entente/agent/core/fields/counters"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// Why implements admin.Agent.
func (a *Agent) Why(asked admin.WhyAsked) (admin.Why, error) {
	if asked.Field == "" {
		return admin.Why{}, fmt.Errorf("%w: name a field", admin.ErrInvalid)
	}
	at, field, err := a.traced(asked.Record, asked.Pact, asked.Field)
	if err != nil {
		return admin.Why{}, err
	}
	key := crdt.Key{Pact: at.pact, Type: a.pact(at.pact).Record, Record: at.record, Field: field}
	out := admin.Why{Here: string(a.config.Site), Pact: string(at.pact), Record: at.record.String(), Field: asked.Field}
	err = a.store.View(func(tx store.Tx) error {
		if out.Keys, err = a.keys(tx, key); err != nil {
			return err
		}
		return a.why(tx, key, &out)
	})
	out.Text = sentences(&out)
	return out, err
}

func (a *Agent) why(tx store.Tx, key crdt.Key, out *admin.Why) error {
	s, err := a.storyOf(tx, key, 0)
	if err != nil {
		return err
	}
	if r, _, err := txn.Desired(tx, key); err != nil {
		return err
	} else if key.Field.Reserved() && !r.IsZero() {
		s.standing = append(s.standing, r)
	}
	s.standing = living(s.pact, s.standing)
	for i := range s.standing {
		if err := a.whyRegister(tx, s, &s.standing[i].Op, out); err != nil {
			return err
		}
	}
	if out.Whole, err = whole(tx, s.pact, key, out.Parts); err != nil {
		return err
	}
	for _, system := range a.config.Systems {
		if system.Binding.Pact() != key.Pact {
			continue
		}
		stands, err := a.whySystem(tx, s, system.Name, key)
		if err != nil {
			return err
		}
		out.Systems = append(out.Systems, stands)
	}
	return nil
}

// living leaves of the entries of logs the content of those that are not deleted, and
// sorts by stamp.
func living(p *pact.Pact, all []crdt.Register) []crdt.Register {
	gone := map[crdt.RecordID]bool{}
	for i := range all {
		if deleted(&all[i].Op) {
			gone[all[i].Op.Key.Record] = true
		}
	}
	slices.SortStableFunc(all, func(a, b crdt.Register) int { return cmp.Compare(a.Op.Stamp, b.Op.Stamp) })
	return slices.DeleteFunc(all, func(r crdt.Register) bool {
		return r.Op.Key.Type != p.Record && (r.Op.Key.Field.Reserved() || gone[r.Op.Key.Record])
	})
}

// whyRegister adds a version that stands, and what lost in its register.
func (a *Agent) whyRegister(tx store.Tx, s *story, op *crdt.Op, out *admin.Why) error {
	e := eventOf(journal.Edited, op.Stamp.Millis(), op)
	if i := slices.IndexFunc(s.events, func(e timelineEvent) bool { return e.Op == op.ID() && e.By != "" }); i >= 0 {
		e.By = s.events[i].By
	}
	line := s.line(&e)
	if line.Part == "" {
		out.Current = &line
	} else {
		out.Parts = append(out.Parts, line)
	}
	_, pending, err := txn.Desired(tx, op.Key)
	if err = errors.Join(err, a.nameLink(tx, op.Key.Pact, op.Key.Field, line.Version.Value)); err != nil {
		return err
	}
	out.Pending = out.Pending || pending
	all, err := conflicts.OfRegister(tx, op.Key)
	for i := 0; err == nil && i < len(all); i++ {
		var one admin.Conflict
		one, err = a.conflict(tx, &all[i])
		out.Lost = append(out.Lost, one)
	}
	return err
}

// whole says what the parts of a field come to.
func whole(tx store.Tx, p *pact.Pact, key crdt.Key, parts []admin.TraceLine) (string, error) {
	switch field, ok := p.Field(key.Field); {
	case !ok || len(parts) == 0:
		return "", nil
	case field.Type.IsCollection():
		return fmt.Sprintf("%d entries", len(parts)), nil
	case field.Type == pact.TypeCounter:
		n, known, err := counters.Total(tx, p, key.Record, key.Field)
		if !known {
			return "not known", err
		}
		return fmt.Sprint(n), err
	}
	var in []string
	for i := range parts {
		if v := parts[i].Version.Value; v != nil && *v != takenOff {
			in = append(in, *v)
		}
	}
	slices.Sort(in)
	return fmt.Sprintf("%q", in), nil
}

// whySystem says how a field stands in one system.
func (a *Agent) whySystem(tx store.Tx, s *story, system string, key crdt.Key) (admin.WhySystem, error) {
	out := admin.WhySystem{System: system, Shows: "nothing", Rule: a.binding(system).Rule(key.Field)}
	sh, ok, err := shadow.Get(tx, system, key.Record)
	if ok {
		out.Key = string(sh.Key)
		out.Shows, err = a.shows(tx, s, system, sh, key.Field)
	}
	if err != nil {
		return out, err
	}
	places := []crdt.Key{key} // of holds
	for i := range s.events {
		switch e := &s.events[i]; {
		case e.System != system:
		case e.Kind == journal.Called:
			out.Call = new(s.line(e))
		case s.pact.FieldOf(e.key) == key.Field:
			if out.Last = new(s.line(e)); e.Kind == journal.Held {
				places = append(places, e.key)
			}
		}
	}
	for _, at := range append(places, key.Sibling("")) {
		h, held, err := holds.Get(tx, system, at.Record, at.Field)
		if err != nil {
			return out, err
		}
		if held {
			hold, err := a.hold(tx, &h)
			out.Hold = &hold
			return out, err
		}
	}
	return out, nil
}

// shows compares what a system showed last with what stands: see admin.WhySystem.Shows.
func (a *Agent) shows(tx store.Tx, s *story, system string, sh *shadow.Record, f crdt.Field) (word string, err error) {
	some, all := false, true
	for i := 0; err == nil && i < len(s.standing); i++ {
		op := &s.standing[i].Op
		shown := sh.Fields[op.Key.Field].Version.ID
		has, same := !shown.IsZero(), shown == op.ID()
		switch field, ok := s.pact.Field(f); {
		case !ok:
		case field.Type.IsCollection():
			_, has, err = shadow.EntryLinkOf(tx, system, sh.ID, op.Key.Record)
			same = has
		case field.Type == pact.TypeCounter:
			var total int64
			total, same, err = counters.Total(tx, s.pact, sh.ID, f)
			n, _ := a.binding(system).Get(f, sh.Fields[f].Observed)
			has, same = !n.IsNull(), same && n.AsInt() == total
		}
		some, all = some || has, all && same
	}
	switch {
	case !some:
		return "nothing", err
	case all:
		return "this version", err
	}
	return "another version", err
}

// partsToldMax bounds the parts that a paragraph names: the newest.
const partsToldMax = 10

func partSentences(parts []admin.TraceLine) (text string) {
	if n := len(parts) - partsToldMax; n > 0 {
		text, parts = fmt.Sprintf(" After %d older parts:", n), parts[n:]
	}
	for i := range parts {
		l, v := &parts[i], parts[i].Version
		what := quoted(v.Value)
		if v.Value == nil || *v.Value != l.Part {
			what = l.Part + " is " + what
		}
		text += fmt.Sprintf(" %s: %s/%s said so with an edit of %s (op %s).%s", what, v.Site, v.Agent, v.At.Format(time.DateTime+" MST"), v.Op, byText(l.By))
	}
	return text
}

func byText(by string) string {
	if by == "" {
		return ""
	}
	return " It was made by " + by + "."
}

// sentences answers in words.
func sentences(w *admin.Why) string {
	var b strings.Builder
	record := "record " + w.Record
	for _, system := range slices.Sorted(maps.Keys(w.Keys)) {
		record += fmt.Sprintf(" (%s:%s)", system, w.Keys[system])
	}
	if len(w.Parts) > 0 {
		fmt.Fprintf(&b, "%s of %s is %s.%s", w.Field, record, w.Whole, partSentences(w.Parts))
	} else if w.Current == nil {
		fmt.Fprintf(&b, "Nobody has said %s of %s yet.", w.Field, record)
	} else {
		v := w.Current.Version
		fmt.Fprintf(&b, "%s of %s is %s: %s/%s said so with an edit of %s, %s (op %s%s).", w.Field, record, quoted(v.Value),
			v.Site, v.Agent, v.At.Format(time.DateTime+" MST"), evidence(w.Current), v.Op, ruleText(w.Current.Rule))
		if w.Current.Base == "" {
			b.WriteString(" It was the first version, or its author had seen none.")
		} else {
			fmt.Fprintf(&b, " Its author had seen the version %s.", w.Current.Base)
		}
		b.WriteString(byText(w.Current.By))
	}
	if w.Pending {
		b.WriteString(" It is on its way to the hub.")
	}
	for i := range w.Lost {
		c := &w.Lost[i]
		fmt.Fprintf(&b, " %s by %s/%s of %s (op %s) lost against %s by %s, made without having seen it; the conflict is %s.",
			quoted(c.Lost.Value), c.Lost.Site, c.Lost.Agent, c.Lost.At.Format(time.DateTime+" MST"), c.Lost.Op, c.Won.Op, c.Won.Site, c.State)
		if c.OrderUncertain {
			b.WriteString(" Their order is uncertain: the edit that lost may have been the later one.")
		}
	}
	for i := range w.Systems {
		b.WriteString(systemSentence(&w.Systems[i]))
	}
	return b.String()
}

func systemSentence(s *admin.WhySystem) string {
	if s.Key == "" {
		return fmt.Sprintf(" %s does not have the record.", s.System)
	}
	text := fmt.Sprintf(" %s shows %s%s.", s.System, s.Shows, ruleText(s.Rule))
	switch {
	case s.Hold != nil:
		text += fmt.Sprintf(" There it waits for a person since %s: %s (%s).", s.Hold.Since.Format(time.DateTime+" MST"), s.Hold.Code, s.Hold.Message)
	case s.Last == nil:
	case s.Last.What == string(journal.Echo):
		text += fmt.Sprintf(" What it showed at %s followed from our own write, and was not sent.", s.Last.At.Format(time.DateTime+" MST"))
	case s.Last.What == string(journal.Unsent):
		text += fmt.Sprintf(" An edit that was seen there at %s was not sent: the field is only received.", s.Last.At.Format(time.DateTime+" MST"))
	case s.Last.What == string(journal.Unchanged):
		text += fmt.Sprintf(" At %s it showed an equivalent value already, so nothing was written.", s.Last.At.Format(time.DateTime+" MST"))
	default:
		text += fmt.Sprintf(" Last there: %s at %s%s.", s.Last.What, s.Last.At.Format(time.DateTime+" MST"), codeText(s.Last))
	}
	if s.Call != nil {
		text += fmt.Sprintf(" The last write there, at %s: %s.", s.Call.At.Format(time.DateTime+" MST"), s.Call.Note)
	}
	return text
}

func codeText(l *admin.TraceLine) string {
	if l.Code == "" {
		return ""
	}
	return ", " + strings.TrimSuffix(l.Code+": "+l.Note, ": ")
}

func ruleText(rule string) string {
	if rule == "" {
		return ""
	}
	return ", rule " + rule
}

func quoted(v *string) string {
	if v == nil {
		return "a value that is not kept here"
	}
	return fmt.Sprintf("%q", *v)
}

// evidence says how the time of an edit is known.
func evidence(l *admin.TraceLine) string {
	text := map[string]string{
		"history": "as the system's own history says", "commit": "as the record's last change says",
		"webhook": "when the system told of it", "poll": "when it was seen",
	}[l.Evidence]
	if l.UncertainMillis > 0 {
		text += fmt.Sprintf(", or up to %s before", time.Duration(l.UncertainMillis)*time.Millisecond)
	}
	return text
}
