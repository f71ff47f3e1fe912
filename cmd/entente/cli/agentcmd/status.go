package agentcmd

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/hubdial"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/problem"
)

// NewStatus returns "entente status".
func NewStatus() *cobra.Command {
	var every time.Duration
	c := newQuery("status", "Show whether everything syncs, and if not, why",
		`Show what the console's first page says: whether anything is wrong, each sync with its state and its
records, and what needs you. To fix something, run entente inbox.

With --details, show the figures of each agent and its systems instead. Below the table is the agent's list
of problems, each with its cause, code, start and remedy. A problem is critical if changes do not sync, a
warning if somebody should act, and info if it is an ordinary wait. --json, -o nagios and the metrics have
the same list.

  READY      whether edits can sync now; a pause or a hold does not count against it
  HUB        connected, disconnected, or reachable if the hub responds but none of the pacts can run
  FEED       how far the agent has read the pact's changes on the hub, and the latest position
  OUTBOX     local changes that the hub has not confirmed yet
  CONFLICTS  open conflicts of the pact
  LINKED     records of the system that sync
  WAITING    queued reads and unfinished writes in the system
  IN DOUBT   writes with an unknown result, such as after a timeout; the agent checks them before it retries
  HOLDS      holds of the system that need your action

For each partner, a line gives the result of its latest entente verify. Changes of yours that it
has not applied are a problem; entente inbox lists them.

The tables of a sync share one line, and a problem that many of them have is shown for the first few.

-o wide adds to --details. Each table has its own lines, and DETACHED counts the records that were linked but no
longer sync. Further lines give a digest of all that the agent has received in each pact, and tell when
each partner's agent had the same. That checks the hub, not the systems. If you suspect the hub, compare
the digest with your partner's by phone while nobody edits.`,
		func(agents *selector, _ []string) error {
			switch {
			case render.Nagios(agents.cmd):
				return checkAgents(agents)
			case every == 0:
				return showStatus(agents)
			case every < minWatchInterval:
				return render.Usagef("--watch must be at least %s", minWatchInterval)
			}
			return watchStatus(agents, every)
		}, "site", "agent")
	render.AddExitCodeFlag(c, "an agent has a warning or a critical problem")
	render.AllowNagios(c)
	c.Flags().DurationVar(&every, "watch", 0, "repeat at this interval, such as 2s, until interrupted")
	c.Flags().Bool("details", false, "show the engine's figures and messages, for operators")
	c.MarkFlagsMutuallyExclusive("watch", "exit-code")
	return c
}

func showStatus(agents *selector) error {
	c := agents.cmd
	statuses, err := queryOne(agents, (*admin.API).Status)
	if err != nil {
		return err
	}
	needsAction := func(s *adminv1.AgentStatus) bool { return problem.NeedsAction(s.Problems) }
	return showList(c, statuses.items, "no agents", needsAction, func(w *render.Text) {
		if details, _ := c.Flags().GetBool("details"); !details && !render.Wide(c) { // the flag exists
			for i, status := range statuses.items {
				if len(statuses.items) > 1 {
					fmt.Fprintf(w, "%s%s: ", strings.Repeat("\n", min(i, 1)), status.Site)
				}
				agent := statuses.agents[i]
				writeOverview(w, agent, display.LoadOverview(agent.Ctx, agent.API, status, time.Now()))
			}
			return
		}
		if !render.Wide(c) {
			for _, status := range statuses.items {
				foldTables(status)
			}
		}
		writeStatusTable(w, statuses.items, render.Wide(c))
		for i, status := range statuses.items {
			writeProblems(w, statuses.agents[i], status)
			writeStatusDetails(w, status)
			writePartnerChecks(w, status, time.Now())
			if render.Wide(c) {
				writeAttestations(w, status)
			}
		}
	})
}

// writeOverview prints what the console's first page says, and the command for the most urgent next step.
func writeOverview(w *render.Text, agent *Session, o *display.Overview) {
	render.Linef(w, "%s", strings.TrimSpace(o.Verdict.Text+". "+o.Verdict.Reason))
	for _, s := range o.Syncs {
		summary := strings.TrimSuffix(s.Summary+", "+s.Needs, ", ")
		w.Row("  "+s.Title(), s.Text, render.OneLine(strings.TrimSpace(summary+". "+s.Reason)))
	}
	for _, n := range o.Notices {
		render.Linef(w, "- %s", render.OneLine(strings.TrimSpace(n.Headline+". "+n.Subtitle)))
	}
	if len(o.Notices) == 0 {
		return
	}
	if first := o.Notices[0]; first.Severity > adminv1.InboxItem_SEVERITY_NONE {
		render.Next(w, agent.CommandLine("inbox show", first.Id))
	} else if first.Resume != "" {
		render.Next(w, agent.CommandLine("sync resume", first.Resume))
	}
}

const (
	minWatchInterval = 100 * time.Millisecond
	// clearScreen moves the cursor home and erases the terminal.
	clearScreen = "\x1b[H\x1b[J"
)

// watchStatus repeats showStatus until the command is interrupted. Only the first attempt must succeed: later, an
// agent that does not respond may be restarting.
func watchStatus(agents *selector, every time.Duration) error {
	c := agents.cmd
	for ctx, first := c.Context(), true; ; first = false {
		if render.IsTerminal(c.OutOrStdout()) && !render.Structured(c) {
			fmt.Fprint(c.OutOrStdout(), clearScreen)
		}
		switch err := showStatus(agents); {
		case err == nil, ctx.Err() != nil:
		case first:
			return err
		default:
			c.PrintErrln(render.OneLine(err.Error()))
		}
		if !retry.Sleep(ctx, every) {
			return nil
		}
	}
}

// foldTables replaces the tables of each sync that has several by one system with their sums. Of their problems, it
// keeps the first few with each code.
func foldTables(s *adminv1.AgentStatus) {
	isFolded := map[string]bool{}
	for _, p := range s.Pacts {
		isTable := func(system *adminv1.SystemStatus) bool { return system.Pact == p.Pact && system.Table }
		sum, most := &adminv1.SystemStatus{Pact: p.Pact}, 0
		tables, linked := map[string]int{}, map[string]uint32{} // by connection
		for _, system := range s.Systems {
			if !isTable(system) {
				continue
			}
			tables[system.Connection]++
			linked[system.Connection] += system.Linked - system.Detached
			sum.PendingReads += system.PendingReads
			sum.PendingWrites += system.PendingWrites
			sum.InDoubt += system.InDoubt
			sum.Holds += system.Holds
			most, isFolded[system.System] = max(most, tables[system.Connection]), true
		}
		if most > 1 {
			sum.System = fmt.Sprintf("%s (%d tables)", strings.Join(lists.SortedKeys(tables), ", "), most)
			sum.Linked = slices.Min(slices.Collect(maps.Values(linked)))
			s.Systems = append(slices.DeleteFunc(s.Systems, isTable), sum)
		}
	}
	const shownMax = 5
	alike := map[string][]*adminv1.Problem{}
	s.Problems = slices.DeleteFunc(s.Problems, func(p *adminv1.Problem) bool {
		if isFolded[p.Subject] {
			alike[p.Code] = append(alike[p.Code], p)
		}
		return isFolded[p.Subject] && len(alike[p.Code]) > shownMax
	})
	for _, all := range alike {
		if len(all) > shownMax {
			all[shownMax-1].Message += fmt.Sprintf(" (-o wide shows %d more of this kind)", len(all)-shownMax)
		}
	}
}

func writeStatusTable(w *render.Text, statuses []*adminv1.AgentStatus, wide bool) {
	row := func(cells ...any) {
		if !wide {
			cells = cells[:len(cells)-1]
		}
		w.Row(cells...)
	}
	row("SITE", "AGENT", "READY", "HUB", "PACT", "FEED", "OUTBOX", "CONFLICTS", "SYSTEM", "LINKED", "WAITING", "IN DOUBT", "HOLDS", "DETACHED")
	for _, s := range statuses {
		site, agent, ready, hub := s.Site, s.Agent, render.YesNo(s.Ready), "connected"
		if slices.ContainsFunc(admin.Hubs(s), func(h *adminv1.UplinkStatus) bool { return !h.GetConnected() }) {
			hub = "disconnected"
			if problem.Has(s.Problems, admin.CodePactRefused) && !problem.Has(s.Problems, admin.CodeHubDisconnected) {
				hub = "reachable"
			}
		}
		add := func(pact, system []any) {
			row(slices.Concat([]any{site, agent, ready, hub}, pact, system)...)
			site, agent, ready, hub = "", "", "", "" // shown only in the agent's first row
		}
		pactCells := func(p *adminv1.PactStatus) []any {
			return []any{fmt.Sprintf("%s@%d", p.Pact, p.Version), fmt.Sprintf("%d/%d", p.Cursor, p.Head), p.Outbox, p.Conflicts}
		}
		dashes := []any{"-", "-", "-", "-", "-", "-"}
		systems := slices.SortedStableFunc(slices.Values(s.Systems), func(a, b *adminv1.SystemStatus) int { return cmp.Compare(a.Pact, b.Pact) })
		for i, system := range systems {
			pact := []any{"", "", "", ""} // shown only in the pact's first row
			if i == 0 || systems[i-1].Pact != system.Pact {
				pact = pactCells(findPact(s, system.Pact))
			}
			add(pact, []any{system.System, system.Linked - system.Detached, system.PendingReads + system.PendingWrites, system.InDoubt, system.Holds, system.Detached})
		}
		for _, p := range s.Pacts {
			if !lists.ContainsBy(s.Systems, (*adminv1.SystemStatus).GetPact, p.Pact) {
				add(pactCells(p), dashes)
			}
		}
		if len(s.Systems)+len(s.Pacts) == 0 {
			add(dashes[:4], dashes)
		}
	}
}

// writeProblems prints the problems of an agent, and the command for each that needs action.
func writeProblems(w io.Writer, agent *Session, s *adminv1.AgentStatus) {
	suggested := map[string]bool{"": true}
	for _, p := range s.Problems {
		fmt.Fprintf(w, "%s/%s: %s\n", s.Site, s.Agent, problem.Text(p))
		next := ""
		switch {
		case len(p.Command) == 0, p.Severity < problem.Warning && !p.Blocking && p.Code != admin.CodeSystemPaused:
		case p.Command[0] != "doctor":
			next = agent.CommandLine(p.Command[0], p.Command[1:]...)
		case s.ConfigFile != "":
			next = "entente doctor -f " + render.Quote(s.ConfigFile)
		}
		if !suggested[next] {
			suggested[next] = true
			render.Next(w, next)
		}
	}
}

// writeStatusDetails prints a line for each notable fact about an agent that is not a problem.
func writeStatusDetails(w io.Writer, s *adminv1.AgentStatus) {
	name := s.Site + "/" + s.Agent
	line := func(format string, args ...any) {
		render.Linef(w, "%s: %s", name, fmt.Sprintf(format, args...))
	}
	for _, h := range admin.Hubs(s) {
		label := "the hub"
		if len(s.FurtherHubs) > 0 {
			label = "hub " + cmp.Or(h.GetName(), admin.FirstHub)
		}
		if path := h.GetPath(); h.GetConnected() && path != "" && path != (hubdial.Path{}).String() {
			line("connected to %s by %s", label, path)
		}
	}
	for _, p := range s.Pacts {
		if len(s.FurtherHubs) > 0 {
			line("pact %s is on hub %s", p.Pact, cmp.Or(p.Hub, admin.FirstHub))
		}
		if !p.Reseeding && p.ReseedRefused > 0 {
			line("pact %s: the last reseed has finished: the hub accepted %d registers and refused %d", p.Pact, p.ReseedAccepted, p.ReseedRefused)
		}
	}
	for _, c := range s.Connections {
		writeConnection(w, name, c)
	}
	for _, system := range s.Systems {
		if n := system.PendingAttachments; n > 0 {
			line("system %s: %s not transferred yet", system.System, admin.Count(n, "attachment"))
		}
	}
}

// writeAttestations prints the digest of each pact, and the last match with each partner.
func writeAttestations(w io.Writer, s *adminv1.AgentStatus) {
	for _, p := range s.Pacts {
		prefix := fmt.Sprintf("%s/%s: pact %s:", s.Site, s.Agent, p.Pact)
		fmt.Fprintln(w, prefix, "state digest", p.Digest)
		for _, partner := range p.PartnerAttestations {
			switch {
			case partner.Matched == nil:
				fmt.Fprintln(w, prefix, "no attestation of", partner.Partner, "has matched yet")
			case partner.Digest == p.Digest:
				fmt.Fprintln(w, prefix, partner.Partner, "had received the same changes at", rfc3339(partner.Matched))
			default:
				fmt.Fprintln(w, prefix, partner.Partner, "last matched at", rfc3339(partner.Matched), "with the earlier digest", partner.Digest)
			}
		}
	}
}

func findPact(s *adminv1.AgentStatus, name string) *adminv1.PactStatus {
	return cmp.Or(lists.FindBy(s.Pacts, (*adminv1.PactStatus).GetPact, name), &adminv1.PactStatus{Pact: name})
}
