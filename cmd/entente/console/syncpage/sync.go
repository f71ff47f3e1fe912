package syncpage

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/setup/fieldtable"
	"github.com/entente-sync/entente/cmd/entente/console/mapping"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// maxTables is the most record types whose tables a page shows at once. A database may have hundreds.
	maxTables = 8
	// maxLines limits the values that the table shows for one field.
	maxLines = 12
)

func (p *pages) withSync(h func(*web.Request, *mapping.Sync) (web.Response, error)) web.Handler {
	return func(r *web.Request) (web.Response, error) {
		s, err := mapping.OpenSync(r.Ctx, p.api, r.PathValue("sync"))
		if err != nil {
			return nil, err
		}
		return h(r, s)
	}
}

// tab has what every tab of a sync shows.
type tab struct {
	*mapping.Sync
	// Current names the tab.
	Current string
	State   *display.SyncState
	Notices []display.Notice

	status *adminv1.AgentStatus
}

// Runs reports whether the agent has loaded the sync, which it does from the partner's joining until the end.
func (t *tab) Runs() bool {
	return lists.ContainsBy(t.status.Pacts, (*adminv1.PactStatus).GetPact, t.Name)
}

func (p *pages) withTab(name string, h func(*web.Request, *tab) (web.Response, error)) web.Handler {
	return p.withSync(func(r *web.Request, s *mapping.Sync) (web.Response, error) {
		status, err := p.api.Status(r.Ctx)
		if err != nil {
			return nil, err
		}
		overview := display.LoadOverview(r.Ctx, p.api, status, p.now())
		state := lists.Find(overview.Syncs, func(one *display.SyncState) bool { return one.Name == s.Name })
		return h(r, &tab{Sync: s, Current: name, State: cmp.Or(state, &display.SyncState{Sync: s.Sync}), Notices: overview.NoticesOf(s.Name), status: status})
	})
}

func (p *pages) showRecords(r *web.Request, t *tab) (web.Response, error) {
	list, err := p.listRecords(r, t, pageSize)
	if err != nil {
		return nil, err
	}
	if t.IsOver() {
		return p.views.Page("ended_records.html", t.Title(), map[string]any{"Tab": t, "List": list}), nil
	}
	v := p.loadVerification(r.Ctx, t.Sync)
	var caveats display.Caveats
	if caveats.Add(t.status, t.Name); caveats.String() != "" && v.At != nil {
		v.Tone, v.Text = web.ToneWarn, v.Text+" "+caveats.String()
	}
	return p.views.Page("records.html", t.Title(), map[string]any{"Tab": t, "List": list, "Verification": v}).WithForm(r.Form).Live(), nil
}

func (p *pages) showSettings(_ *web.Request, t *tab) (web.Response, error) {
	return p.views.Page("settings.html", t.Title(), t).Live(), nil
}

// fields is the data of fields.html.
type fields struct {
	*tab
	Changes     []proposal
	RecordTypes []string
	Tables      []table
	// Types lists the record types if the page shows only one of several.
	Types []web.Option
	// Back is the page that the forms return to, or "" for this one.
	Back string
}

// table is the table of one record type, or the reason why it is missing.
type table struct {
	*fieldtable.Table
	proposed        []fieldtable.Row
	Record, Problem string
}

// AllRows returns the rows that sync, and those that are proposed. "Add a field" lists the others.
func (t table) AllRows() []fieldtable.Row {
	return append(lists.Filter(t.Rows(), fieldtable.Row.Syncs), t.proposed...)
}

// Lines returns the first values of a row that has two cells.
func (table) Lines(row fieldtable.Row) []fieldtable.Line {
	if len(row.Cells) != 2 {
		return nil
	}
	lines := row.Pairs()[0].Lines()
	if len(lines) > maxLines {
		return append(lines[:maxLines-1], fieldtable.Line{Left: "…", Right: "…"})
	}
	return lines
}

// Span returns the number of the table's HTML columns.
func (t table) Span() int { return 2 * len(t.Columns) }

func (p *pages) showFields(r *web.Request, t *tab) (web.Response, error) {
	s := t.Sync
	if s.IsOver() { // its terms can no longer be changed
		return web.Redirect(s.Path(), ""), nil
	}
	records := display.RecordTypes(s.Terms)
	f := fields{tab: t, RecordTypes: records, Changes: describeProposals(s, t.Notices)}
	if s.Pending() {
		f.Back = s.FieldsPath(r.Query("partner"))
	}
	if len(records) > maxTables {
		f.Types = web.Options(records...)
		records = []string{records[max(0, slices.Index(records, r.Query("type")))]}
	}
	for _, record := range records {
		one := table{Record: record}
		switch loaded, err := s.Table(r.Ctx, mapping.Query{Record: record, LastKnown: true}); {
		case err != nil:
			one.Problem = web.ErrorText(err)
		case len(loaded.Own()) == 0 && len(s.Sides) > 0 && len(records) > 1: // none of the systems has such records
			continue
		default:
			one.Table, one.proposed = loaded, s.ProposedRows(r.Ctx, loaded)
		}
		f.Tables = append(f.Tables, one)
	}
	return p.views.Page("fields.html", s.Title(), f).Live(), nil
}

// proposal is a change of the pact that is open, or one of this site that a partner has rejected, until that is dismissed.
type proposal struct {
	*adminv1.PactVersion
	Summary string
}

func describeProposals(s *mapping.Sync, notices []display.Notice) (all []proposal) {
	for _, v := range s.Pact.Proposals {
		isRefused := v.Proposer == string(s.Site) && slices.ContainsFunc(notices, func(n display.Notice) bool {
			return n.CanDismiss && n.Instance != "" && strings.HasPrefix(v.Hash, n.Instance)
		})
		if s.Pact.Active == nil || v.Rejection != nil && !isRefused {
			continue
		}
		one := proposal{PactVersion: v}
		difference, _ := display.ComparePacts(nil, s.Pact.Active, v) // the proposal's own page reports an error
		var parts []string
		for _, c := range difference.Changes {
			verb, path := "change", strings.Split(c.Key, ".")
			if c.Old == "" {
				verb = "add"
			} else if c.New == "" {
				verb = "remove"
			}
			if len(path) > 1 && path[len(path)-2] == "fields" {
				parts = append(parts, verb+" the field "+fieldtable.Words(path[len(path)-1]))
			} else {
				parts = append(parts, "change other terms")
			}
		}
		one.Summary = cmp.Or(strings.Join(lists.SortedSet(parts), " and "), "change the terms")
		all = append(all, one)
	}
	return all
}

func (p *pages) remove(r *web.Request, s *mapping.Sync) (web.Response, error) {
	if r.Posted {
		_, err := p.api.ApplyChange(r.Ctx, &adminv1.SyncChange{Remove: adminv1.SyncChange_REMOVE_SYNC, Pact: s.Name, Reason: r.Get("reason")})
		if r.SetError(err); err == nil {
			return web.Redirect("/syncs", "Removed the sync "+s.Title()+". The records stay in your systems."), nil
		}
	}
	data := map[string]any{"Sync": s, "Losses": display.Losses(r.Ctx, p.api, s.Name)}
	return p.views.Page("remove.html", "Remove "+s.Title()+"?", data).WithForm(r.Form), nil
}

func (p *pages) export(r *web.Request, s *mapping.Sync) (web.Response, error) {
	content, err := display.Export(r.Ctx, p.api, s.Name)
	if err != nil {
		return nil, err
	}
	return web.Download(s.Name+".json", "application/json", content), nil
}
