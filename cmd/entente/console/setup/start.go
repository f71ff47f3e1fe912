package setup

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// maxColumns limits the fields in the table of sample records.
const maxColumns = 4

// The answers about existing records.
const (
	existingLater  = "later"
	existingCopy   = "copy"
	existingDecide = "decide"
)

// columns returns the fields that the samples have values for, beginning with those that name a record.
func columns(p *adminv1.SetupPreview) (names []string) {
	for _, name := range slices.Concat([]string{"title", "name", "email", "sku", "status", "priority"}, p.Sends) {
		if !slices.Contains(names, name) && slices.ContainsFunc(p.Samples, func(s *adminv1.RecordPreview) bool { return sent(s, name) != "" }) {
			names = append(names, name)
		}
	}
	return names[:min(len(names), maxColumns)]
}

// sent returns the value that a sample sends for a field, on one line.
func sent(sample *adminv1.RecordPreview, field string) string {
	f := lists.FindBy(sample.Fields, (*adminv1.FieldPreview).GetField, field)
	return strings.Join(strings.Fields(f.GetSent()), " ")
}

// setupData describes a sync that has not been started.
type setupData struct {
	Sync    *display.Sync
	Preview *adminv1.Proposal
	Sides   []*sideData
	// Blocked means that a mapping has an error, and Failed that a check has failed.
	Blocked, Failed, Untimed bool
	// FieldsScreen is the address of the third screen.
	FieldsScreen string
}

type sideData struct {
	Title    string
	Previews []*adminv1.SetupPreview
	// Read, Shared and Created are the sums of the previews, and More is true if one is.
	Read, Shared, Created uint32
	More                  bool
	// Problems need attention, and Passed do not.
	Problems, Passed []checkLine
}

type checkLine struct {
	Tone       web.Tone
	Text, Next string
}

// loadSetup returns nil and the page to show instead if the sync has no waiting systems.
func (p *pages) loadSetup(r *web.Request) (*setupData, web.Response, error) {
	s, err := display.FindSync(r.Ctx, p.api, r.Query("sync"))
	switch {
	case err != nil:
		return nil, nil, err
	case len(s.Sides) == 0:
		return nil, web.Redirect(web.URL("/setup", "sync", s.Name), ""), nil
	case !s.Pending():
		return nil, web.RedirectWith(s.Path(), web.ToneInfo, "This sync has already been started."), nil
	}
	d := &setupData{Sync: s, FieldsScreen: fieldsScreen(s, r.Query("partner"))}
	if d.Preview, err = p.api.ProposeChange(r.Ctx, &adminv1.SyncChange{Pact: s.Name, Sample: true}); err != nil {
		return nil, nil, err
	}
	d.Blocked, d.Untimed = display.IsBlocked(d.Preview), display.IsUntimed(d.Preview)
	for _, side := range s.Sides {
		one := &sideData{Title: side.Title}
		for _, preview := range d.Preview.Previews {
			if side.Has(preview.System) {
				one.Previews, one.More = append(one.Previews, preview), one.More || preview.More
				one.Read, one.Shared, one.Created = one.Read+preview.Read, one.Shared+preview.Shared, one.Created+preview.GetCreated()
			}
		}
		d.Sides = append(d.Sides, one)
	}
	return d, nil, nil
}

// check is the fourth screen, and an invited partner's last.
func (p *pages) check(r *web.Request) (web.Response, error) {
	d, instead, err := p.loadSetup(r)
	if d == nil {
		return instead, err
	}
	resp, err := p.api.CheckSetup(r.Ctx, &adminv1.CheckSetupRequest{Pact: d.Sync.Name})
	if err != nil {
		return nil, err
	}
	for _, c := range resp.Checks {
		if i := slices.IndexFunc(d.Sync.Sides, func(side display.Side) bool { return side.Has(c.Subject) || c.Subject == "" }); i >= 0 {
			d.Sides[i].add(newCheckLine(d.Sync.Names, c, len(d.Sync.Sides[i].Mappings) > 1))
		}
		d.Failed = d.Failed || c.Severity == problem.Critical
	}
	return p.views.Page("check.html", "Check "+d.Sync.Title(), d), nil
}

// newCheckLine describes a check. named means that the line begins with the name of its system.
// newCheckLine begins the line with the name of the subject if named is true.
func newCheckLine(n *names.Names, c *adminv1.Problem, named bool) checkLine {
	line := checkLine{Text: web.Sentence(n.Message(c)), Tone: map[adminv1.Problem_Severity]web.Tone{
		problem.Passed: web.ToneOK, problem.Info: web.ToneInfo, problem.Skipped: web.ToneWait,
		problem.Warning: web.ToneWarn, problem.Critical: web.ToneBad,
	}[c.Severity]}
	if named {
		line.Text = n.Subject(c) + ": " + n.Message(c)
	}
	if !strings.Contains(c.Remedy, "entente ") { // the console has a page for each such command
		line.Next = web.Sentence(c.Remedy)
	}
	return line
}

func (s *sideData) add(line checkLine) {
	if line.Tone == web.ToneWarn || line.Tone == web.ToneBad {
		s.Problems = append(s.Problems, line)
	} else {
		s.Passed = append(s.Passed, line)
	}
}

// Choices returns the possible answers about existing records, beginning with the default. It returns none if no
// answer would make a difference.
func (d *setupData) Choices() []web.Option {
	sharing := 0
	for _, side := range d.Sides {
		if side.Shared > 0 || side.More && slices.ContainsFunc(side.Previews, func(p *adminv1.SetupPreview) bool { return len(p.Sends) > 0 }) {
			sharing++
		}
	}
	later := web.Option{Value: existingLater, Label: "Only from now on", Help: "A record is shared when it is created or next changed. You can share the older ones later."}
	all := web.Option{Value: existingCopy, Label: "Existing records too", Help: "That includes closed ones. The other system may send an e-mail for each."}
	decide := web.Option{
		Value: existingDecide, Label: "Both sides may have the same records",
		Help: "Choose this if they were synced or copied before. Records with the same key are linked. For others, the inbox lets you link them instead of copying them.",
	}
	switch mayOverlap := sharing > 1 || sharing == 1 && len(d.Sync.Sides) == 1; {
	case sharing == 0, d.Untimed && !mayOverlap:
		return nil
	case d.Untimed:
		all.Label, all.Help = "The two sides have different records", "Each side gets the other's."
		return []web.Option{decide, all}
	case mayOverlap:
		return []web.Option{later, all, decide}
	}
	return []web.Option{later, all}
}

// Counts says how many records the sync covers, and why the others stay.
func (d *setupData) Counts() []string { return display.DescribeCounts(d.Sync, d.Preview) }

// Estimate describes the time and space of the first load. It returns "" unless tables have rows.
func (d *setupData) Estimate() string {
	if d.Preview.Load == nil {
		return ""
	}
	return admin.DescribeEstimate(d.Preview.Load)
}

// start is the last screen.
func (p *pages) start(r *web.Request) (web.Response, error) {
	d, instead, err := p.loadSetup(r)
	if d == nil {
		return instead, err
	}
	form := r.Submitted()
	page := p.views.Page("start.html", "Start "+d.Sync.Title(), d).WithForm(form)
	if !r.Posted {
		return page, nil
	}
	answer := form.Get("existing")
	start := &adminv1.Start{Distinct: answer == existingCopy, Existing: d.Untimed || answer == existingCopy || answer == existingDecide}
	if start.Existing && len(d.Preview.Load.GetShortages()) > 0 && form.Get("ignore-size") == "" {
		form.Fail("ignore-size", "the tables do not fit; make room first, or confirm this")
		return page, nil
	}
	resp, err := display.StartSync(r.Ctx, p.api, d.Preview, form.Get("revision"), start)
	switch form.SetError(err); {
	case err != nil:
		return page, nil
	case len(d.Sync.Sides)+len(d.Sync.Partners) == 1:
		return web.Redirect(web.URL(d.Sync.Path()+"/invite", "partner", r.Query("partner")), ""), nil
	case !resp.PactActive:
		return web.Redirect(d.Sync.Path(), "The setup is complete. Syncing begins as soon as both sides have confirmed the invitation."), nil
	case form.Get("trial") != "":
		return p.trial(r)
	}
	return web.Redirect(d.Sync.Path(), "The sync has started."), nil
}

func (p *pages) startDryRun(r *web.Request) (web.Response, error) {
	back := r.URL.Query()
	resp, err := p.api.StartPlan(r.Ctx, &adminv1.StartPlanRequest{System: r.PostFormValue("system")})
	if err != nil {
		return web.RedirectError("/setup/check?"+back.Encode(), err), nil
	}
	back.Set("plan", resp.Plan.Id)
	return web.Redirect("/setup/dry-run?"+back.Encode(), ""), nil
}

func (p *pages) dryRun(r *web.Request) (web.Response, error) {
	plan, err := p.api.Scan(r.Ctx, r.Query("plan"))
	if err != nil {
		return nil, err
	}
	page := p.views.Page("dry_run.html", "Dry run of "+web.Names(r.Ctx).System(plan.System), plan)
	if plan.State == adminv1.Scan_STATE_RUNNING {
		page.Live()
	}
	return page, nil
}
