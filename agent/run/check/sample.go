package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/recording"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/phrase"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

const (
	// sampleSize limits the sample, which may cost a call for each record.
	sampleSize = 50
	// sampleAge is how far back a system that can list by time is searched first.
	sampleAge = 30 * 24 * time.Hour
	// maxReported limits the different problems that are reported for a sample.
	maxReported = 20
)

// checkSample tries a system's binding on some of its records.
func checkSample(ctx context.Context, c *spec.Config, s *spec.System, schema connectors.Schema, out *report) {
	source, ok := s.Object.(connectors.Source)
	if !ok {
		return
	}
	b := s.Binding.ForSystem(schema, s.Capabilities())
	selection := b.Selection()
	selection.Abbreviate = binding.LargeValues{Binding: b}.Abbreviated(schema)
	query := connectors.Query{Limit: sampleSize, Select: selection, Since: now(c).Add(-sampleAge), Until: now(c).Add(time.Minute)}
	sample, err := service.ReadSample(ctx, recording.Source(source), s.Capabilities(), query)
	records := sample.Records
	if ctx.Err() == nil { // a slow system only gets a smaller sample
		out.addError(err)
	}
	if e, ok := errors.AsType[*connectors.Error](sample.Malformed); ok {
		out.add(bindingCheck, result(problem.Warning, "a row waits in the inbox while the others sync: "+e.Message, ""))
	}
	if len(records) == 0 {
		reason := "no record could be sampled"
		if ctx.Err() != nil {
			reason = "the system responded too slowly"
		}
		out.add(bindingCheck, withTrialAdvice(result(problem.Skipped, "not checked: values and transitions, because "+reason, ""), s))
		return
	}
	_, err = os.Stat(filepath.Join(c.Dir, "store"))
	out.add(accessCheck, checkAccount(records, s.Capabilities(), errors.Is(err, os.ErrNotExist))...)
	out.add(bindingCheck, checkValues(b, records)...)
	for _, f := range b.Fields() {
		if b.Receives(f) && b.UsesTransitions(f) {
			out.add(bindingCheck, checkStatuses(s, f, choicesOf(c, b, f), records))
		}
	}
}

// checkAccount warns if the records show work under the connection's account that cannot be the agent's.
func checkAccount(records []connectors.Record, caps connectors.Capabilities, neverStarted bool) []*adminv1.Problem {
	var touched []string
	for i := range records {
		r := &records[i]
		created := r.CreatedBy.Self && r.Correlation == "" && (caps.Correlation || neverStarted)
		edited := slices.ContainsFunc(r.History, func(c connectors.Change) bool { return c.Actor.Self }) ||
			slices.ContainsFunc(r.Comments(), func(e connectors.Entry) bool { return e.Author.Self })
		if created || edited && neverStarted {
			touched = append(touched, nameOf(r))
		}
	}
	if len(touched) == 0 {
		return nil
	}
	return []*adminv1.Problem{result(problem.Warning, fmt.Sprintf("a person or another program seems to use the account: it has worked on %d of %d sampled records, such as %s", len(touched), len(records), touched[0]),
		"give Entente an account of its own, or the partner's changes appear under that person's name")}
}

// checkValues reports the values of the records that the agent would hold, each once.
func checkValues(b *binding.Binding, records []connectors.Record) []*adminv1.Problem {
	type cause struct{ words, message, next string } // words is message without technical details
	affected, matched := map[cause][]string{}, 0
	for i := range records {
		mapped := b.Checks().PreviewRecord(&records[i], nil)
		if p := mapped.MatchProblem; p != nil {
			key := cause{"the condition for sharing fails on them", "match fails: " + p.Message, cmp.Or(p.Suggestion, "correct the condition for sharing")}
			affected[key] = append(affected[key], mapped.Name)
		}
		if !mapped.Matches || mapped.Restricted {
			continue
		}
		matched++
		for _, t := range mapped.Fields {
			if p := t.SendHold; t.IsHeld() {
				words := "their " + strings.ReplaceAll(string(t.Field), "_", " ") + " cannot be sent"
				key := cause{words, fmt.Sprintf("%s: %s: %s", t.Field, p.Code, p.Message), cmp.Or(p.Suggestion, "correct the rule")}
				affected[key] = append(affected[key], mapped.Name)
			}
		}
	}
	if len(affected) == 0 && matched == 0 {
		return []*adminv1.Problem{result(problem.Skipped, fmt.Sprintf("not checked: values, because none of %d sampled records would be shared", len(records)), "if some should be, check the condition for sharing")}
	}
	if len(affected) == 0 {
		return []*adminv1.Problem{result(problem.Passed, fmt.Sprintf("all values of %d sampled records have a counterpart", matched), "")}
	}
	problems := slices.SortedFunc(maps.Keys(affected), func(a, b cause) int {
		return cmp.Or(len(affected[b])-len(affected[a]), strings.Compare(a.message, b.message))
	})
	var items []*adminv1.Problem
	for _, p := range problems[:min(len(problems), maxReported)] {
		effect := fmt.Sprintf("%d of %d sampled records, such as %s, would wait in the inbox", len(affected[p]), len(records), affected[p][0])
		item := result(problem.Warning, effect+": "+p.message, p.next)
		item.Phrase = phrase.Format("%s, because %s", effect, p.words)
		items = append(items, item)
	}
	if more := len(problems) - maxReported; more > 0 {
		items = append(items, result(problem.Warning, fmt.Sprintf("%d more values would wait in the inbox", more), "correct those above, and check again"))
	}
	return items
}

// checkStatuses reports the values of the status field f to which none of the records' transitions leads.
func checkStatuses(s *spec.System, f crdt.Field, choices []string, records []connectors.Record) *adminv1.Problem {
	b := s.Binding
	local := b.Locals(f)[0]
	workflow, sampled := connectors.Workflow{}, map[string]value.Value{}
	for i := range records {
		for from, next := range records[i].Workflows[local] {
			workflow[from] = append(workflow[from], next...)
		}
		sampled = records[i].Fields
	}
	reached, complete := map[string]bool{}, len(workflow) > 0
	for from, next := range workflow {
		for _, status := range next {
			_, known := workflow[status]
			complete = complete && known
			fields := map[string]value.Value{}
			maps.Copy(fields, sampled)
			fields[local] = value.Text(status)
			if v, p := b.Get(f, model.Pick(fields, b.Locals(f))); p == nil && status != from {
				reached[v.AsText()] = true
			}
		}
	}
	missing := lists.Without(choices, func(choice string) bool {
		goal, p := b.Put(f, value.Text(choice), nil)
		// Several values of the pact may share a local status.
		read, _ := b.Get(f, goal)
		return reached[choice] || p == nil && reached[read.AsText()]
	})
	list := strings.Join(missing, ", ")
	switch {
	case len(missing) == 0:
		return result(problem.Passed, fmt.Sprintf("transitions lead to every value of %s", f), "")
	case complete:
		return result(problem.Warning, fmt.Sprintf("%s: the account has no transition from the sampled records' statuses that leads to %s; such changes would wait in the inbox", f, list),
			"allow the transitions for the account's role, or map other statuses")
	}
	return withTrialAdvice(result(problem.Skipped, fmt.Sprintf("not checked: whether %s can become %s, because the sampled records show no such transition", f, list), ""), s)
}

// choicesOf returns the values of the pact's field f, if it is an enum.
func choicesOf(c *spec.Config, b *binding.Binding, f crdt.Field) []string {
	if p := c.Pact(b.Pact()); p != nil {
		if field, ok := p.ViewFor(b.Record()).Field(f); ok {
			return field.Values
		}
	}
	return nil
}

// nameOf returns the name by which users know a record.
func nameOf(r *connectors.Record) string { return cmp.Or(r.Number, string(r.Key)) }
