package records

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// syncWait is how long the button "Sync now" waits for the outcome.
	syncWait = 15 * time.Second
	maxHolds = 10
)

type recordView struct {
	*adminv1.ExplainRecordResponse
	Rows      []fieldRow
	Holds     []*adminv1.Hold
	Conflicts []*adminv1.Conflict
}

// fieldRow is a field with the answer to "why is it so?".
type fieldRow struct {
	Field, Value string
	// Why is a sentence that Since completes, if it is set.
	Why   string
	Since *timestamppb.Timestamp
	// Notes are sentences about conflicts and about systems that lack the value.
	Notes []string
	// Unidentified are the systems whose person could not be sent.
	Unidentified []string
}

func (p *pages) view(r *web.Request) (web.Response, error) {
	name, system := r.Get("record"), r.Get("system")
	req := &adminv1.ExplainRecordRequest{Pact: r.Get("pact"), Record: name}
	if _, err := crdt.ParseRecordID(name); err != nil && system != "" {
		req.Record = system + ":" + name
	}
	resp, err := p.api.ExplainRecord(r.Ctx, req)
	switch code := adminrpc.CodeOf(err); {
	case code == codeUnknown && system != "":
		return p.viewUnshared(r, system, name)
	case code == codeUnknown, code == codeAmbiguous:
		return web.Redirect(web.URL("/records", "q", name, "pact", req.Pact), ""), nil
	case err != nil:
		return nil, err
	}
	if resp.Record.Title == "" { // an erased record has no values
		erased, err := p.api.ListErasures(r.Ctx, &adminv1.ListErasuresRequest{Pact: resp.Record.Pact, Records: []string{resp.Record.Record}})
		if err != nil {
			return nil, err
		}
		if erased.Total > 0 {
			return p.views.Page("erasures.html", "This record was erased", erased).Live(), nil
		}
	}
	v := recordView{ExplainRecordResponse: resp, Holds: resp.Record.Holds[:min(len(resp.Record.Holds), maxHolds)]}
	var unset []fieldRow
	for _, f := range resp.Fields {
		if row := explain(web.Names(r.Ctx), f); row.Since == nil && row.Notes == nil && row.Unidentified == nil {
			unset = append(unset, row)
		} else {
			v.Rows = append(v.Rows, row)
		}
		for _, c := range f.Conflicts {
			if c.State == adminv1.Conflict_STATE_OPEN {
				v.Conflicts = append(v.Conflicts, c)
			}
		}
	}
	v.Rows = append(v.Rows, unset...)
	return p.views.Page("view.html", recordName(resp.Record), v).Live(), nil
}

// viewUnshared reads a record that is not linked from its system, and shows why it is not shared.
func (p *pages) viewUnshared(r *web.Request, system, name string) (web.Response, error) {
	resp, err := p.api.CheckRecord(r.Ctx, &adminv1.CheckRecordRequest{System: system, Record: name})
	switch {
	case adminrpc.CodeOf(err) == codeUnknown:
		message := fmt.Sprintf("The synced part of %s has no record %s.", web.Names(r.Ctx).System(system), name)
		return web.RedirectWith(web.URL("/records", "q", name), web.ToneInfo, message), nil
	case err != nil: // not an error page, which would call the system again every few seconds
		return web.RedirectError(web.URL("/records", "q", name), err), nil
	case resp.LinkedTo != "":
		return web.Redirect(recordURL(resp.Result.Pact, resp.LinkedTo), ""), nil
	}
	local := resp.Result.LocalRecord
	return p.views.Page("unshared.html", cmp.Or(local.Number, local.Key), resp), nil
}

// explain returns the value of a field and its origin.
func explain(n *names.Names, f *adminv1.ExplainFieldResponse) fieldRow {
	row, last := fieldRow{Field: f.Field}, f.Current
	if last == nil && len(f.Parts) > 0 {
		last = f.Parts[len(f.Parts)-1]
	}
	for _, s := range f.Systems {
		if s.UnidentifiedPerson {
			row.Unidentified = append(row.Unidentified, s.System)
		}
	}
	if last.GetCode() == codeUnidentified {
		row.Unidentified = lists.Add(row.Unidentified, last.System)
	}
	if last == nil {
		if row.Why = "No side has set this field"; row.Unidentified != nil {
			row.Why = "No person has been shared"
		}
	} else {
		row.Why, row.Since = origin(n, f.Shape, last), last.Version.At
		switch f.Shape {
		case adminv1.ExplainFieldResponse_SHAPE_SET:
			row.Value = clip(strings.Join(display.Elements(f), ", "))
		case adminv1.ExplainFieldResponse_SHAPE_COLLECTION:
			row.Value = web.Count(len(f.Parts), "entry", "entries")
		case adminv1.ExplainFieldResponse_SHAPE_COUNTER:
			if row.Value = "(total unknown)"; f.CounterTotal != nil {
				whole, _, _ := strings.Cut(*f.CounterTotal, ".")
				row.Value = web.Number(whole) + strings.TrimPrefix(*f.CounterTotal, whole)
			}
		default:
			if row.Value = valueText(last.Version.Value); last.Version.Value == nil {
				row.Value = "(cannot be decrypted)"
			}
		}
	}
	for _, c := range f.Conflicts {
		if c.State == adminv1.Conflict_STATE_OPEN && c.Winner.GetOp() == last.GetVersion().GetOp() {
			row.Notes = append(row.Notes, "It won against a simultaneous edit "+placeOf(n, c.Loser.System, c.Loser.Site)+".")
		}
	}
	if f.Pending {
		row.Notes = append(row.Notes, "The hub has not confirmed the edit yet.")
	}
	for _, s := range f.Systems {
		switch {
		case s.State == adminv1.FieldInSystem_STATE_NO_RECORD:
		case s.Hold.GetField() != "":
			row.Notes = append(row.Notes, "Waiting in "+n.System(s.System)+". "+web.Sentence(clip(s.Hold.Message)))
		case last == nil, s.State == adminv1.FieldInSystem_STATE_CURRENT:
		case s.Rule == "":
			row.Notes = append(row.Notes, "The field is not mapped in "+n.System(s.System)+".")
		default:
			row.Notes = append(row.Notes, "The system "+n.System(s.System)+" "+display.FieldState(s)+".")
		}
	}
	return row
}

// origin describes who made an edit and where, such as "Set by ana in Jira OPS".
func origin(n *names.Names, shape adminv1.ExplainFieldResponse_Shape, e *adminv1.TraceEvent) string {
	switch {
	case e.Kind == "undone":
		return "Set back by an undo at " + e.Version.Site
	case e.Code == codeUnidentified:
		return "No person was shared after a change " + author(n, e)
	case e.Code == "conflict.restored":
		return "Restored from a conflict at " + e.Version.Site
	case e.Code == "conflict.merged":
		return "Merged from two simultaneous edits at " + e.Version.Site
	case strings.HasPrefix(e.Code, "conflict."):
		return "Set by the sync's rule for conflicts at " + e.Version.Site
	case shape == adminv1.ExplainFieldResponse_SHAPE_SCALAR:
		return "Set " + author(n, e)
	}
	return "Last changed " + author(n, e)
}

// author returns "by USER in SYSTEM", or "at SITE" for a partner's edit.
func author(n *names.Names, e *adminv1.TraceEvent) string {
	place := placeOf(n, e.System, e.Version.GetSite())
	if e.By == "" {
		return place
	}
	return "by " + clip(e.By) + " " + place
}

// placeOf returns "in SYSTEM", or "at SITE" if system is empty.
func placeOf(n *names.Names, system, site string) string {
	if system == "" {
		return "at " + site
	}
	return "in " + n.System(system)
}

// syncCause is display.SyncCause, with the mapping editor's words in place of files and their keys.
func syncCause(r *adminv1.SyncRecordResponse) string {
	const condition = "the condition under “Records to share”"
	return cmp.Or(map[adminv1.SyncRecordResponse_Cause]string{
		adminv1.SyncRecordResponse_CAUSE_NO_MATCH:     "it does not meet " + condition + ": " + clip(r.Match),
		adminv1.SyncRecordResponse_CAUSE_MATCH_FAILED: condition + " cannot be evaluated for it: " + r.MatchError,
		adminv1.SyncRecordResponse_CAUSE_OUT_OF_SCOPE: "it no longer meets " + condition + ", or is restricted",
		adminv1.SyncRecordResponse_CAUSE_RESTRICTED:   "it is restricted in its system; lift the restriction, or let the rules share restricted records",
		adminv1.SyncRecordResponse_CAUSE_NO_FIELDS:    "the rules send no field",
	}[r.Cause], display.SyncCause(r))
}

func (p *pages) sync(r *web.Request) (web.Response, error) {
	req := &adminv1.SyncRecordRequest{System: r.Get("system"), Record: r.Get("record"), Wait: durationpb.New(syncWait)}
	back := web.URL("/records/view", "record", req.Record, "system", req.System)
	resp, err := p.api.SyncRecord(r.Ctx, req)
	if err != nil {
		return web.RedirectError(back, err), nil
	}
	n := web.Names(r.Ctx)
	resp.LocalRecord.System, resp.Pact = n.System(resp.LocalRecord.System), n.Sync(resp.Pact) // for the summary
	tone, message := web.ToneWarn, display.SyncSummary(resp, syncCause(resp))+"."
	switch {
	case resp.State == adminv1.SyncRecordResponse_STATE_NOT_SHARED:
	case resp.State == adminv1.SyncRecordResponse_STATE_PENDING:
		tone = web.ToneWait
	case len(resp.Holds) > 0:
		message += " It has " + web.Count(len(resp.Holds), "hold") + "."
	default:
		tone = web.ToneOK
	}
	return web.RedirectWith(back, tone, message), nil
}
