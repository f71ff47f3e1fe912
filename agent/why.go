package agent

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/journal"
	"github.com/entente-sync/entente/agent/shadow"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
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
	if out.Current != nil && err == nil {
		err = a.nameLinks(at.pact, func(one func(string, *string)) { one(asked.Field, out.Current.Version.Value) })
	}
	out.Text = sentences(&out)
	return out, err
}

func (a *Agent) why(tx store.Tx, key crdt.Key, out *admin.Why) error {
	r, pending, err := core.Desired(tx, key)
	if err != nil {
		return err
	}
	out.Pending = pending
	if !r.IsZero() {
		known := map[crdt.OpID]crdt.Op{r.Op.ID(): r.Op}
		line := a.line(&journal.Line{
			AtMillis: r.Op.Stamp.Millis(), What: journal.Edited, Field: key.Field, Op: r.Op.ID(), Base: r.Op.Base.Pred,
			Stamp: r.Op.Stamp, Evidence: r.Op.Evidence, Binding: r.Op.Binding,
		}, known)
		out.Current = &line
	}
	all, err := core.ConflictsOf(tx, key)
	if err != nil {
		return err
	}
	for i := range all {
		one, err := a.conflict(tx, &all[i])
		if err != nil {
			return err
		}
		out.Lost = append(out.Lost, one)
	}
	for _, s := range a.config.Systems {
		if s.Binding.Pact() != key.Pact {
			continue
		}
		stands, err := a.whySystem(tx, s.Name, key, &r)
		if err != nil {
			return err
		}
		stands.Rule = a.binding(s.Name).Rule(key.Field)
		out.Systems = append(out.Systems, stands)
	}
	return nil
}

// whySystem says how a field stands in one system.
func (a *Agent) whySystem(tx store.Tx, system string, key crdt.Key, r *crdt.Register) (admin.WhySystem, error) {
	out := admin.WhySystem{System: system, Shows: "nothing"}
	sh, ok, err := shadow.Get(tx, system, key.Record)
	if err != nil {
		return out, err
	}
	if ok {
		out.Key = string(sh.Key)
		switch f := sh.Fields[key.Field]; {
		case f.Version.ID.IsZero():
		case f.Version.ID == r.Op.ID():
			out.Shows = "this version"
		default:
			out.Shows = "another version"
		}
	}
	for _, f := range []crdt.Field{key.Field, ""} {
		h, held, err := core.HoldOf(tx, system, key.Record, f)
		if err != nil {
			return out, err
		}
		if held {
			hold, err := a.hold(tx, &h)
			out.Hold = &hold
			return out, err
		}
	}
	known, err := a.versions(tx, key)
	if err != nil {
		return out, err
	}
	return out, journal.Of(tx, key.Pact, key.Record, 0, func(l journal.Line) error {
		if l.System == system && l.Field == key.Field {
			line := a.line(&l, known)
			out.Last = &line
		}
		return nil
	})
}

// sentences answers in words.
func sentences(w *admin.Why) string {
	var b strings.Builder
	record := "record " + w.Record
	for _, system := range slices.Sorted(func(yield func(string) bool) {
		for s := range w.Keys {
			if !yield(s) {
				return
			}
		}
	}) {
		record += fmt.Sprintf(" (%s:%s)", system, w.Keys[system])
	}
	if w.Current == nil {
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
		if w.Pending {
			b.WriteString(" It is on its way to the hub.")
		}
	}
	for i := range w.Lost {
		c := &w.Lost[i]
		fmt.Fprintf(&b, " %s by %s/%s of %s (op %s) lost against %s by %s, made without having seen it; the conflict is %s.",
			quoted(c.Lost.Value), c.Lost.Site, c.Lost.Agent, c.Lost.At.Format(time.DateTime+" MST"), c.Lost.Op, c.Won.Op, c.Won.Site, c.State)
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
	case s.Last.What == string(journal.Same):
		text += fmt.Sprintf(" At %s it showed an equivalent value already, so nothing was written.", s.Last.At.Format(time.DateTime+" MST"))
	default:
		text += fmt.Sprintf(" Last there: %s at %s%s.", s.Last.What, s.Last.At.Format(time.DateTime+" MST"), codeText(s.Last))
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
