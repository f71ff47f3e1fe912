package syncpage

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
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

// fields is the data of the template "fields".
type fields struct {
	*mapping.Sync
	RecordTypes []string
	Tables      []table
	// Types lists the record types if the page shows only one of several.
	Types []web.Option
	// Back is the page that the forms return to, or "" for that of the sync.
	Back string
}

// table is the table of one record type, or the reason why it is missing.
type table struct {
	*fieldtable.Table
	proposed        []fieldtable.Row
	Record, Problem string
}

// AllRows returns the rows that sync or could, and those that are proposed.
func (t table) AllRows() []fieldtable.Row { return append(t.Rows(), t.proposed...) }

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

// getsNotes reports whether a cell's system gets a note when the other side changes the field.
func getsNotes(c fieldtable.Cell) bool {
	return lists.ContainsBy(c.Draft.GetNotes(), (*adminv1.DraftNote).GetField, string(c.Field.Name))
}

// Span returns the number of the table's HTML columns.
func (t table) Span() int { return 2 * len(t.Columns) }

func loadFields(r *web.Request, s *mapping.Sync, lastKnown bool) fields {
	records := display.RecordTypes(s.Terms)
	f := fields{Sync: s, RecordTypes: records}
	if len(records) > maxTables {
		f.Types = web.Options(records...)
		records = []string{records[max(0, slices.Index(records, r.Query("type")))]}
	}
	for _, record := range records {
		one := table{Record: record}
		switch loaded, err := s.Table(r.Ctx, mapping.Query{Record: record, LastKnown: lastKnown}); {
		case err != nil:
			one.Problem = web.ErrorText(err)
		case len(loaded.Own()) == 0 && len(s.Sides) > 0 && len(records) > 1: // none of the systems has such records
			continue
		default:
			one.Table, one.proposed = loaded, s.ProposedRows(r.Ctx, loaded)
		}
		f.Tables = append(f.Tables, one)
	}
	return f
}

// checkFields is the wizard's third screen. It passes its parameters on to the next one.
func (p *pages) checkFields(r *web.Request, s *mapping.Sync) (web.Response, error) {
	query := r.URL.Query()
	if query.Get("setup") == "" || !r.Admin {
		return web.Redirect(s.Path(), ""), nil
	}
	data := struct {
		Fields     fields
		Next, Keep url.Values
	}{Fields: loadFields(r, s, false), Next: r.URL.Query(), Keep: query}
	data.Fields.Back = r.URL.RequestURI()
	data.Keep.Del("type")
	data.Next.Del("type")
	data.Next.Del("setup")
	data.Next.Set("sync", s.Name)
	return p.views.Page("setup.html", "Check the fields", data), nil
}

// syncData is the data of sync.html.
type syncData struct {
	*mapping.Sync
	Card         card
	Problems     []entry
	Changes      []proposal
	Verification verification
	Fields       fields
	Systems      []side
}

// proposal is a change of the pact that is open, or one of this site that a partner has rejected.
type proposal struct {
	*adminv1.PactVersion
	Summary string
}

// side is one of the site's systems.
type side struct {
	display.Side
	Running []system
	// Schedule describes the connection's schedule, or is "".
	Schedule string
}

// HasOneType reports whether the side has one binding, perhaps with routes to further projects.
func (s side) HasOneType() bool {
	return !slices.ContainsFunc(s.Mappings, func(m *adminv1.Mapping) bool { return m.RecordType != s.Mappings[0].RecordType })
}

func (p *pages) show(r *web.Request, s *mapping.Sync) (web.Response, error) {
	snapshot, err := p.load(r.Ctx)
	if err != nil {
		return nil, err
	}
	problems := snapshot.problems()
	data := syncData{Sync: s, Card: snapshot.cardOf(s.Sync, problems), Changes: describeProposals(s), Fields: loadFields(r, s, true)}
	data.Problems = slices.DeleteFunc(problems, func(e entry) bool { return !e.affects(s.Name) || e.Code == admin.CodeProposal })
	if data.Card.Note == "" {
		data.Verification = p.loadVerification(r.Ctx, s)
		if n := display.CountTableConflicts(snapshot.status, s.Name); n > 0 && data.Verification.Tone == web.ToneOK {
			data.Verification.Tone, data.Verification.Text = web.ToneWarn, data.Verification.Text+" "+display.DescribeTableConflicts(n)
		}
	}
	for _, one := range s.Sides {
		running := lists.Filter(data.Card.Systems, func(row system) bool { return one.Has(row.System) })
		data.Systems = append(data.Systems, side{Side: one, Running: running, Schedule: describeSchedule(one.Connection.Settings)})
	}
	return p.views.Page("sync.html", s.Title(), data).Live(), nil
}

func describeProposals(s *mapping.Sync) (all []proposal) {
	for _, v := range s.Pact.Proposals {
		isRefused := v.Proposer == string(s.Site) && v.Rejection.GetSignature().GetSigner().GetSite() != v.Proposer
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
