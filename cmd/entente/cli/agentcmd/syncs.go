package agentcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// NewSync returns "entente sync".
func NewSync() *cobra.Command {
	return cmdutil.NewGroup("sync", "Create, change and remove syncs without a browser",
		`Create, change and remove syncs without a browser. A sync is a pact together with your bindings for it. These
commands need a running agent, such as that of entente up, and write its ordinary files.`,
		newSyncConnect(), newSyncCreate(), newSyncEdit(), newSyncExport(), newSyncList(), newSyncShow(), newSyncRemove())
}

// syncSummary is the structured output of "sync ls", and a part of that of "sync show".
type syncSummary struct {
	Name  string `json:"name"`
	Title string `json:"title"`
	State string `json:"state"`
	// Linked is the number of shared records that have a local one.
	Linked   uint32   `json:"linked"`
	Files    []string `json:"files"`
	Problems []string `json:"problems,omitempty"`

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
		return p.Code == admin.CodeRecoveryFile || len(p.Pacts) > 0 && !slices.Contains(p.Pacts, s.Name)
	})
	out.Problems = lists.Map(problems, func(p *adminv1.Problem) string {
		named := proto.CloneOf(p)
		named.Message = s.Names.Message(p)
		return problem.Line(named)
	})
	out.Linked = display.CountLinked(status, s.Name)
	switch out.needsAction = problem.NeedsAction(problems); {
	case s.Pending():
		out.State = "not started"
	case s.Pact.State != adminv1.PactState_PACT_STATE_ACTIVE:
		out.State = display.StateName(s.Pact.State)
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
	c := newQuery("ls", "List the syncs and their state",
		"List the syncs, with their systems, their state and the number of records that they have linked.",
		func(agents *selector, _ []string) error {
			all, err := query(agents, listSyncs)
			if err != nil {
				return err
			}
			needsAction := func(s syncSummary) bool { return s.needsAction }
			return showList(agents.cmd, all.items, "there are no syncs; create one with entente sync create", needsAction, func(w *render.Text) {
				w.Row("NAME", "STATE", "RECORDS", "SYSTEMS")
				for _, s := range all.items {
					w.Row(s.Name, s.State, s.Linked, s.Title)
				}
				if i := slices.IndexFunc(all.items, needsAction); i >= 0 {
					render.Next(w, all.agents[i].CommandLine("sync show", all.items[i].Name))
				}
			})
		}, "name")
	render.AddExitCodeFlag(c, "a sync needs attention")
	return c
}

// syncDetails is the structured output of "sync show".
type syncDetails struct {
	syncSummary
	// Verified has a line for the latest verification, if there has been one.
	Verified []string `json:"verified"`
	// Columns names the sides, and then the shared record if there is a partner.
	Columns []string    `json:"columns"`
	Fields  []syncField `json:"fields"`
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
	d := &syncDetails{syncSummary: summarizeSync(s, status), Verified: []string{}}
	if err := d.addVerified(ctx, api, s.Name); err != nil {
		return nil, err
	}
	for i, side := range s.Sides {
		d.Columns = append(d.Columns, side.Title)
		for _, m := range side.Mappings {
			if m.RecordType == "" { // its pact has ended
				continue
			}
			resp, err := api.EditDraft(ctx, &adminv1.EditDraftRequest{System: m.System})
			if err != nil {
				return nil, err
			}
			d.addRules(resp, i, len(s.Sides), slices.ContainsFunc(side.Mappings, func(other *adminv1.Mapping) bool { return other.RecordType != m.RecordType }))
		}
	}
	if len(s.Sides) == 1 {
		d.Columns = append(d.Columns, "Shared")
	}
	return d, nil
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
	render.Linef(w, "%s: %s, %s linked", d.Title, d.State, display.Count(d.Linked, "record"))
	for _, line := range d.Problems {
		render.Linef(w, "! %s", line)
	}
	if len(d.Verified) == 0 {
		fmt.Fprintln(w, "verified: not yet; run entente verify")
	}
	for _, line := range d.Verified {
		fmt.Fprintln(w, "verified: "+line)
	}
	render.Linef(w, "files: %s", strings.Join(d.Files, ", "))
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

func newSyncShow() *cobra.Command {
	return NewCommand("show NAME", "Show the health and the fields of a sync",
		"Show the problems of a sync, its last verification, its files, and the fields of both sides. NAME is as in entente sync ls.",
		func(c *Session, args []string) error {
			d, err := describeSync(c.Ctx, c.API, args[0])
			if err != nil {
				return err
			}
			return render.Show(c.Command, d, d.write)
		})
}

func newSyncRemove() *cobra.Command {
	req := &adminv1.SyncChange{Remove: adminv1.SyncChange_REMOVE_SYNC}
	c := NewCommand("rm NAME", "End a sync, and delete its bindings",
		`End a sync for good, and delete its binding files and the agent's history of its records. The records stay in their
systems, and the connections in the agent's file. A new sync needs another name, and adopts the links between
the records if it has the same systems and partners. To stop only for a while, use
entente agent pause.`,
		func(c *Session, args []string) error {
			s, err := display.FindSync(c.Ctx, c.API, args[0])
			if err != nil {
				return err
			}
			losses, err := c.ConfirmEnd(s.Name, "End the sync "+render.OneLine(s.Title())+" for good?")
			if err != nil {
				return err
			}
			req.Pact = s.Name
			if _, err := c.ApplyChange(c.Ctx, req); err != nil {
				return err
			}
			return c.Done("removed the sync "+s.Title()+"; its records stay in their systems"+losses, "", nil)
		})
	cmdutil.AddReasonFlag(c, &req.Reason)
	cmdutil.AddYesFlag(c)
	return c
}

// ConfirmEnd asks before a pact stops syncing for good. It returns [display.Losses] for the result, each after a newline.
func (c *Session) ConfirmEnd(name, question string) (losses string, err error) {
	if err := c.Confirm(strings.Join(append(display.Losses(c.Ctx, c.API, name), question), "\n")); err != nil {
		return "", err
	}
	for _, loss := range display.Losses(c.Ctx, c.API, name) { // the agent has kept syncing meanwhile
		losses += "\n" + loss
	}
	return losses, nil
}
