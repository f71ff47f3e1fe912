package agentcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// PartnerCommands are the parts of "entente sync" that deal with pacts, which package pactcmd implements.
type PartnerCommands struct {
	Invite, Accept, Reject, Remove *cobra.Command
	Propose                        ProposeFunc
	// Write prints the members of a sync, and what they have yet to accept. self is this agent.
	Write func(c *Session, w *render.Text, info *adminv1.PactInfo, self *adminv1.PactAgent)
}

// NewSync returns "entente sync".
func NewSync(partner PartnerCommands) *cobra.Command {
	c := cmdutil.NewGroup("sync", "Create, change, pause and remove syncs, and invite partners",
		`Create, change, pause and remove syncs, and invite partners. Entente must be running. Name a sync or a system as the
console shows it, such as "Zendesk → Jira OPS" or "zendesk jira ops", or by the short name that entente sync list prints.`)
	cmdutil.AddGroup(c, "Your syncs", newSyncList(), newSyncShow(partner), newSyncConnect(), newSyncCreate(), newSyncEdit(), newLoad(), newPause(), newResume(), partner.Remove)
	cmdutil.AddGroup(c, "With a partner", partner.Invite, partner.Accept, partner.Reject)
	cmdutil.AddGroup(c, "With files", newSyncExport(), newPlan(partner.Propose), newApply(partner.Propose), newRollback())
	return c
}

// syncSummary is the structured output of "sync list", and a part of that of "sync show".
type syncSummary struct {
	Name  string `json:"name"`
	Title string `json:"title"`
	State string `json:"state"`
	// Linked is the number of shared records that have a local one.
	Linked   uint32   `json:"linked"`
	Files    []string `json:"files"`
	Problems []string `json:"problems,omitempty"`
	// Open has a phrase for each invitation and proposed change that somebody has yet to accept.
	Open []string `json:"open,omitempty"`

	needsAction bool
}

func summarizeSync(s *display.Sync, status *adminv1.AgentStatus) syncSummary {
	out := syncSummary{Name: s.Name, Title: s.Title(), Files: []string{}}
	for _, side := range s.Sides {
		for _, m := range side.Mappings {
			out.Files = lists.Add(out.Files, m.File)
		}
	}
	problems := lists.Without(status.Problems, func(p *adminv1.Problem) bool {
		return p.Code == admin.CodeRecoveryFile || p.Code == admin.CodeBackupLocal || len(p.Pacts) > 0 && !slices.Contains(p.Pacts, s.Name)
	})
	out.Problems = lists.Map(problems, func(p *adminv1.Problem) string {
		named := proto.CloneOf(p)
		named.Message = s.Names.Labeled(p)
		return problem.Line(named)
	})
	out.Linked = display.CountLinked(status, s.Name)
	for _, v := range s.Pact.Proposals {
		if v.Rejection == nil {
			out.Open = append(out.Open, fmt.Sprintf("version %d waits for %s", v.Number, display.Join(v.Missing)))
		}
	}
	for _, inv := range s.Pact.Invitations {
		out.Open = append(out.Open, inv.Site+" is invited")
	}
	isActive := s.Pact.State == adminv1.PactState_PACT_STATE_ACTIVE
	switch out.needsAction = problem.NeedsAction(problems); {
	case display.IsOutdated(s.Pact):
		out.State = "revoked"
	case s.Pending() && (isActive || len(s.Partners) == 0):
		out.State = "not started"
	case !isActive:
		out.State = admin.PactStateName(s.Pact.State)
	case problem.Worst(problems) == problem.Critical:
		out.State = "interrupted"
	case slices.ContainsFunc(status.Systems, func(system *adminv1.SystemStatus) bool { return system.Pact == s.Name && system.Pause != nil }):
		out.State = "paused"
	case out.needsAction:
		out.State = "needs attention"
	default:
		out.State = "syncing"
	}
	return out
}

func listSyncs(api *admin.API, ctx context.Context) (summaries []syncSummary, err error) { //nolint:revive // the form of a method expression
	all, err := display.ListSyncs(ctx, api)
	if err != nil {
		return nil, err
	}
	status, err := api.Status(ctx)
	if err != nil {
		return nil, err
	}
	for _, s := range all {
		summaries = append(summaries, summarizeSync(s, status))
	}
	return summaries, nil
}

func newSyncList() *cobra.Command {
	c := newQuery("list", "List the syncs and their state",
		`List the syncs, with their state, the number of records that they have linked, and what a partner or you have yet
to accept. With -o wide, also print your fingerprint, which a partner may want to compare.`,
		func(agents *selector, _ []string) error {
			all, err := query(agents, listSyncs)
			if err != nil {
				return err
			}
			needsAction := func(s syncSummary) bool { return s.needsAction }
			var fingerprints listing[*adminv1.PactAgent]
			if render.Wide(agents.cmd) {
				if fingerprints, err = queryOne(agents, (*admin.API).Self); err != nil {
					return err
				}
			}
			err = render.Show(agents.cmd, append([]syncSummary{}, all.items...), func(w *render.Text) {
				if len(all.items) == 0 {
					fmt.Fprintln(w, "there are no syncs; create one with entente sync create or entente sync invite")
				} else {
					w.Row("SYNC", "SHORT NAME", "STATE", "RECORDS", "TO ACCEPT")
				}
				for _, s := range all.items {
					w.Row(s.Title, s.Name, s.State, s.Linked, render.OrDash(strings.Join(s.Open, "; ")))
				}
				for _, self := range fingerprints.items {
					fmt.Fprintf(w, "you are %s, with the fingerprint %s\nread aloud: %s\n", display.AgentName(self), self.Fingerprint, display.Words(self.Fingerprint))
				}
				if i := slices.IndexFunc(all.items, needsAction); i >= 0 {
					render.Next(w, all.agents[i].CommandLine("sync show", all.items[i].Name))
				}
			})
			if err != nil {
				return err
			}
			return render.ExitIfFound(agents.cmd, slices.ContainsFunc(all.items, needsAction))
		}, "name")
	render.AddExitCodeFlag(c, "a sync needs attention")
	return c
}

// syncDetails is the part "sync" in the structured output of "sync show".
type syncDetails struct {
	syncSummary
	// Verified has a line for the latest verification, if there has been one.
	Verified []string `json:"verified"`
	// Columns names the sides, and then the shared record if there is a partner.
	Columns []string    `json:"columns"`
	Fields  []syncField `json:"fields"`

	// loads has the latest load of each system, and the plans that are running.
	loads    []*adminv1.Scan
	versions []*adminv1.BindingVersion
	titles   *names.Names
}

// syncField is one field of the pact.
type syncField struct {
	Name string `json:"name"`
	// Local and Direction have an element for each side. They are empty if the side does not sync the field.
	Local     []string `json:"local"`
	Direction []string `json:"direction"`
}

// arrow shows the ways in which the field flows between the first side and the second, or else the partner.
func (f *syncField) arrow() string {
	sends := func(side int) bool {
		return side >= len(f.Local) || f.Local[side] != "" && f.Direction[side] != "receive"
	}
	receives := func(side int) bool { return side >= len(f.Local) || f.Local[side] != "" && f.Direction[side] != "send" }
	return map[[2]bool]string{{true, true}: "<->", {true, false}: "->", {false, true}: "<-"}[[2]bool{sends(0) && receives(1), sends(1) && receives(0)}]
}

func describeSync(ctx context.Context, api *admin.API, name string) (*syncDetails, error) {
	s, err := display.FindSync(ctx, api, name)
	if err != nil {
		return nil, err
	}
	status, err := api.Status(ctx)
	if err != nil {
		return nil, err
	}
	d := &syncDetails{syncSummary: summarizeSync(s, status), Verified: []string{}, titles: s.Names}
	if slices.ContainsFunc(status.Systems, func(system *adminv1.SystemStatus) bool { return system.Pact == s.Name }) {
		if err := d.addHistory(ctx, api, s); err != nil {
			return nil, err
		}
	}
	var types []string
	for _, side := range s.Sides {
		types = append(types, lists.Map(side.Mappings, (*adminv1.Mapping).GetRecordType)...)
	}
	qualify := len(lists.SortedSet(types)) > 1
	for i, side := range s.Sides {
		d.Columns = append(d.Columns, side.Title)
		for _, m := range side.Mappings {
			if m.RecordType == "" { // its pact has ended
				continue
			}
			resp, err := api.EditDraft(ctx, &adminv1.EditDraftRequest{System: m.System})
			if err != nil { // the rest is all the more needed while a system is down
				d.Problems = append(d.Problems, fmt.Sprintf("the fields of %s cannot be shown: %v", s.Names.System(m.System), err))
				continue
			}
			d.addRules(resp, i, len(s.Sides), qualify)
		}
	}
	if len(s.Sides) == 1 {
		d.Columns = append(d.Columns, "Shared")
	}
	return d, nil
}

// addHistory adds the loads, the versions and the verifications of a sync that has a running system.
func (d *syncDetails) addHistory(ctx context.Context, api *admin.API, s *display.Sync) error {
	scans, err := api.Scans(ctx, &adminv1.ListScansRequest{Name: s.Name})
	if err != nil {
		return err
	}
	d.loads = lists.Filter(scans, func(one *adminv1.Scan) bool {
		return one.Kind != adminv1.Scan_KIND_VERIFY && (one.Kind != adminv1.Scan_KIND_PLAN || admin.IsOpenScan(one))
	})
	versions, err := api.Bindings(ctx)
	if err != nil {
		return err
	}
	d.versions = lists.Filter(versions, func(v *adminv1.BindingVersion) bool {
		return slices.ContainsFunc(s.Sides, func(side display.Side) bool { return side.Has(v.System) })
	})
	return d.addVerified(ctx, api, s.Name)
}

// addVerified adds the result of the last verifications of a pact's systems, with the time of the oldest.
func (d *syncDetails) addVerified(ctx context.Context, api *admin.API, pact string) error {
	all, err := api.Verifications(ctx, "")
	if err != nil {
		return err
	}
	var done []display.Verification
	for _, v := range all {
		if v.Pact == pact && v.State == adminv1.Scan_STATE_DONE {
			done = append(done, display.Verification{Scan: v, Agent: api})
		}
	}
	if len(done) == 0 {
		return nil
	}
	pairs, err := display.CountPairs(ctx, done)
	if err != nil {
		return err
	}
	oldest := slices.MinFunc(done, func(a, b display.Verification) int { return a.Finished.AsTime().Compare(b.Finished.AsTime()) })
	d.Verified = append(d.Verified, fmt.Sprintf("%s (%s)", pairs, dateTime(oldest.Finished)))
	return nil
}

// addRules adds the fields of one binding of a side. qualify puts the record type before their names.
func (d *syncDetails) addRules(binding *adminv1.EditDraftResponse, side, sides int, qualify bool) {
	for _, rule := range binding.Rules {
		name := rule.Field
		if qualify {
			name = binding.Mapping.RecordType + "." + name
		}
		i := slices.IndexFunc(d.Fields, func(f syncField) bool { return f.Name == name })
		if i < 0 {
			i, d.Fields = len(d.Fields), append(d.Fields, syncField{name, make([]string, sides), make([]string, sides)})
		}
		if d.Fields[i].Local[side] = strings.Join(rule.LocalFields, ", "); rule.Source == "" {
			continue
		}
		if d.Fields[i].Direction[side] = rule.Keys["direction"]; rule.Keys["direction"] == "" {
			d.Fields[i].Direction[side] = rule.Directions[0]
		}
	}
}

func (d *syncDetails) write(w *render.Text) {
	render.Linef(w, "%s: %s, %s linked", d.Title, d.State, admin.Count(d.Linked, "record"))
	for _, line := range d.Problems {
		render.Linef(w, "! %s", line)
	}
	if len(d.Verified) == 0 {
		fmt.Fprintln(w, "verified: not yet; run entente verify")
	}
	for _, line := range d.Verified {
		fmt.Fprintln(w, "verified: "+line)
	}
	render.Linef(w, "files: %s", render.OrDash(strings.Join(d.Files, ", ")))
	if len(d.loads) > 0 {
		fmt.Fprintln(w)
		writeJobs(w, d.titles, d.loads)
	}
	if len(d.Fields) == 0 {
		return
	}
	fmt.Fprintln(w)
	header := []any{"FIELD"}
	for _, title := range d.Columns {
		header = append(header, title)
	}
	w.Row(slices.Insert(header, 2, "")...)
	for _, f := range d.Fields {
		cells := []any{f.Name}
		for _, local := range append(f.Local, f.Name)[:len(d.Columns)] {
			cells = append(cells, render.OrDash(local))
		}
		w.Row(slices.Insert(cells, 2, any(f.arrow()))...)
	}
}

func newSyncShow(partner PartnerCommands) *cobra.Command {
	return NewCommand("show [SYNC|SYSTEM]", "Show the state, the fields and the partners of a sync",
		`Show the problems of a sync, its last verification, the progress of its loads, and the fields of both sides. With a
partner, also show the fingerprints, the invitations, and what a proposed version would change. With -o wide, add
the shared terms, and the earlier versions of the terms and the rules. SYNC may be left out if there is only one.`,
		func(c *Session, args []string) error {
			resp, err := c.GetPact(c.Ctx, &adminv1.GetPactRequest{Pact: c.SyncID(cmdutil.OptionalArg(args, 0))})
			if err != nil {
				return err
			}
			d, err := describeSync(c.Ctx, c.API, resp.Pact.Name)
			if err != nil {
				return err
			}
			return render.Show(c.Command, render.Object{"sync": d, "loads": d.loads, "versions": d.versions, "terms": resp.Pact}, func(w *render.Text) {
				d.write(w)
				if render.Wide(c.Command) && len(d.versions) > 0 {
					fmt.Fprintln(w)
					writeVersions(w, d.titles, d.versions)
				}
				partner.Write(c, w, resp.Pact, resp.Self)
			})
		})
}
