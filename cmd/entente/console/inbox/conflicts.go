package inbox

import (
	"cmp"
	"regexp"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/crdt/value/align"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// valueText returns "" for a cleared field.
func valueText(v *adminv1.FieldValue) string {
	if v.GetEmpty() {
		return ""
	}
	return admin.ValueText(v)
}

func conflictTitle(field string) string { return headline(field, "edited on both sides at once") }

func conflictsURL(pact, field string) string {
	return web.URL("/inbox/conflicts", "pact", pact, "field", field)
}

func conflictURL(c *adminv1.Conflict) string {
	return web.URL("/inbox/conflict", "pact", c.Pact, "record", c.Record, "field", c.Field, "op", c.Loser.GetOp())
}

func conflictName(c *adminv1.Conflict) string {
	var names []string
	for _, l := range c.LocalRecords {
		names = append(names, cmp.Or(l.Number, l.Key))
	}
	return cmp.Or(strings.Join(names, ", "), "Record without a local copy")
}

func (p *pages) listConflicts(r *web.Request) (web.Response, error) {
	resp, err := p.api.ListConflicts(r.Ctx, &adminv1.ListConflictsRequest{
		Pact: r.FormValue("pact"), Field: r.FormValue("field"), PageSize: pageSize, PageToken: r.FormValue("page"),
	})
	if err != nil {
		return nil, err
	}
	// The inbox skips a list of one. A live update must not leave the page.
	if r.FormValue("only") != "" && len(resp.Conflicts) == 1 && r.Header.Get(web.LiveHeader) == "" {
		return web.Redirect(conflictURL(resp.Conflicts[0]), ""), nil
	}
	return p.views.Page("conflicts.html", conflictTitle(r.FormValue("field")), resp).Live(), nil
}

func (p *pages) exportConflicts(r *web.Request) (web.Response, error) {
	all, err := p.api.Conflicts(r.Ctx, &adminv1.ListConflictsRequest{Pact: r.FormValue("pact"), Field: r.FormValue("field")})
	if err != nil {
		return nil, err
	}
	rows := [][]string{{"Sync", "Record", "Field", "Current value", "Current side", "Replaced value", "Replaced side", "Replaced edit's time", "Record ID"}}
	for _, c := range all {
		rows = append(rows, []string{
			c.Pact, conflictName(c), fieldLabel(c.Field), valueText(c.Current.GetValue()), c.Current.GetSite(),
			valueText(c.Loser.GetValue()), c.Loser.GetSite(), c.Loser.GetAt().AsTime().Format(time.RFC3339), c.Record,
		})
	}
	return web.CSV("conflicts.csv", rows), nil
}

// side is one of the two values of a conflict.
type side struct {
	*adminv1.FieldVersion
	Parts []part
}

type conflictData struct {
	*adminv1.Conflict
	Kept, Lost          side
	Back                string
	Open, Marked        bool
	CanKeep, CanRestore bool
}

// showConflict is not live, so that a decision applies to the values that the user has seen.
func (p *pages) showConflict(r *web.Request) (web.Response, error) {
	all, err := p.api.Conflicts(r.Ctx, &adminv1.ListConflictsRequest{
		Pact: r.FormValue("pact"), Record: r.FormValue("record"), Field: r.FormValue("field"), IncludeResolved: true,
	})
	if err != nil {
		return nil, err
	}
	c := lists.Find(all, func(c *adminv1.Conflict) bool { return c.Loser.GetOp() == r.FormValue("op") })
	if c == nil {
		return nil, adminrpc.NotFoundf(adminrpc.CodeNotFound, "the record has no such conflict")
	}
	data := conflictData{Conflict: c, Back: conflictsURL(c.Pact, c.Field), Open: c.State == adminv1.Conflict_STATE_OPEN, CanKeep: admin.CanKeep(c)}
	data.CanRestore = data.Open && c.Obstacle == "" && !c.Overruled
	data.Kept.FieldVersion, data.Lost.FieldVersion = cmp.Or(c.Current, &adminv1.FieldVersion{}), c.Loser
	data.Kept.Parts, data.Lost.Parts = diffWords(valueText(c.Current.GetValue()), valueText(c.Loser.Value))
	data.Marked = len(data.Kept.Parts) > 1 || len(data.Lost.Parts) > 1
	return p.views.Page("conflict.html", "Conflict in "+conflictName(c)+": "+cmp.Or(fieldLabel(c.Field), "the whole record"), data), nil
}

func (p *pages) resolveConflict(r *web.Request) (web.Response, error) {
	pact, record, field, op := r.FormValue("pact"), r.FormValue("record"), r.FormValue("field"), r.FormValue("op")
	current, reason := r.Get("current"), r.Get("reason")
	var message string
	var err error
	switch decision := r.Get("decision"); {
	case current != "" && decision == "keep":
		message = "Kept the current value."
		_, err = p.api.KeepConflict(r.Ctx, &adminv1.KeepConflictRequest{Pact: pact, Record: record, Field: field, Op: op, CurrentOp: current, Reason: reason})
	case current != "" && decision == "restore":
		message = "Restored the value. It is being written to all systems."
		_, err = p.api.RestoreConflict(r.Ctx, &adminv1.RestoreConflictRequest{Pact: pact, Record: record, Field: field, Op: op, CurrentOp: current, Reason: reason})
	default:
		return nil, adminrpc.Invalidf("the form is incomplete")
	}
	switch {
	case adminrpc.CodeOf(err) == "conflict.changed":
		return web.RedirectWith(submitted(r), web.ToneWarn, "The field was edited again while this page was open, so nothing was done. Compare the new value."), nil
	case err != nil:
		return web.RedirectError(submitted(r), err), nil
	}
	return web.Redirect(conflictsURL(pact, field), message), nil
}

// part is a piece of a value. Differs means that the other value lacks it.
type part struct {
	Text    string
	Differs bool
}

// minDiffTokens is the length from which a text is compared word by word: five words and their spaces.
const minDiffTokens = 9

var tokenPattern = regexp.MustCompile(`\s+|\S+`)

// diffWords splits two texts into common and differing parts. Short texts stay whole.
func diffWords(a, b string) (partsA, partsB []part) {
	tokensA, tokensB := tokenPattern.FindAllString(a, -1), tokenPattern.FindAllString(b, -1)
	if max(len(tokensA), len(tokensB)) < minDiffTokens {
		return []part{{Text: a}}, []part{{Text: b}}
	}
	commonA, commonB := make([]bool, len(tokensA)), make([]bool, len(tokensB))
	for i, j := range align.Match(tokensA, tokensB) {
		if j >= 0 {
			commonA[i], commonB[j] = true, true
		}
	}
	return joinTokens(tokensA, commonA), joinTokens(tokensB, commonB)
}

func joinTokens(tokens []string, common []bool) (parts []part) {
	for i := 1; i+1 < len(tokens); i++ { // a space between two differing words belongs to them
		common[i] = common[i] && (common[i-1] || common[i+1] || strings.TrimSpace(tokens[i]) != "")
	}
	for from, i := 0, 1; i <= len(tokens); i++ {
		if i == len(tokens) || common[i] != common[from] {
			parts, from = append(parts, part{strings.Join(tokens[from:i], ""), !common[from]}), i
		}
	}
	return parts
}
