package agentcmd

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/internal/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/hubdial"
)

func newStatus() *cobra.Command {
	var agents selector
	c := &cobra.Command{
		Use:   "status",
		Short: "Show whether each agent is syncing, and if not, why",
		Long: `Show the state of each agent and its systems. Problems are listed below the table, as is
the path to the hub if it uses a proxy or a WebSocket.

  READY      whether edits can sync now; a pause or a hold does not count against it. A standby
             shows standby if it could take over
  HUB        connected, disconnected, or reachable if the hub responds but none of the pacts can run
  FEED       how far the agent has read the pact's changes on the hub, and the latest position
  OUTBOX     local changes that the hub has not confirmed yet
  CONFLICTS  open conflicts of the pact
  LINKED     records of the system that sync
  WAITING    queued reads and unfinished writes in the system
  IN DOUBT   writes with an unknown result, such as after a timeout; the agent checks them before it retries
  HOLDS      holds of the system that need your action

With -o wide, DETACHED counts the records that were linked but no longer sync. Further lines give a
digest of each pact's state, and tell when each partner last had the same state. If you suspect the
hub, compare the digest with your partner's by phone while nobody edits.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			statuses, err := queryOne(c.Context(), &agents, (*admin.API).Status)
			if err != nil {
				return err
			}
			needsAttention := func(s *adminv1.AgentStatus) bool { return len(s.Problems) > 0 || s.Holds > 0 }
			return showList(c, statuses.items, "no agents", needsAttention, func(w io.Writer) error {
				if err := writeStatusTable(w, statuses.items, render.Wide(c)); err != nil {
					return err
				}
				for i, status := range statuses.items {
					writeStatusDetails(w, statuses.agents[i], status)
					if render.Wide(c) {
						writeHeads(w, status)
					}
				}
				return nil
			})
		},
	}
	render.AddExitCodeFlag(c, "an agent is not ready, has an alarm or has a hold that needs action")
	agents.addFlags(c, "site", "agent")
	return c
}

func writeStatusTable(w io.Writer, statuses []*adminv1.AgentStatus, wide bool) error {
	t := render.NewTable(w)
	row := func(cells ...any) {
		if !wide {
			cells = cells[:len(cells)-1]
		}
		t.Row(cells...)
	}
	row("SITE", "AGENT", "READY", "HUB", "PACT", "FEED", "OUTBOX", "CONFLICTS", "SYSTEM", "LINKED", "WAITING", "IN DOUBT", "HOLDS", "DETACHED")
	for _, s := range statuses {
		site, agent, ready, hub := s.Site, s.Agent, render.YesNo(s.Ready), "connected"
		if s.Ready && s.Failover.GetStandby() {
			ready = "standby"
		}
		if slices.ContainsFunc(admin.Hubs(s), func(h *adminv1.UplinkStatus) bool { return !h.GetConnected() }) {
			hub = "disconnected"
			if hasProblem(s, admin.CodePactRefused) && !hasProblem(s, admin.CodeHubDisconnected) {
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
			add(pact, []any{system.System, system.Linked, system.PendingReads + system.PendingWrites, system.InDoubt, system.Holds, system.Detached})
		}
		for _, p := range s.Pacts {
			if !slices.ContainsFunc(s.Systems, func(system *adminv1.SystemStatus) bool { return system.Pact == p.Pact }) {
				add(pactCells(p), dashes)
			}
		}
		if len(s.Systems)+len(s.Pacts) == 0 {
			add(dashes[:4], dashes)
		}
	}
	return t.Flush()
}

// describeLast returns a remark with a time, or "" if the time is unset.
func describeLast(event string, at *timestamppb.Timestamp) string {
	if at == nil {
		return ""
	}
	return " (" + event + " " + rfc3339(at) + ")"
}

// writeStatusDetails prints a line for each problem or other notable state of an agent.
func writeStatusDetails(w io.Writer, agent *client, s *adminv1.AgentStatus) {
	name := s.Site + "/" + s.Agent
	line := func(format string, args ...any) {
		fmt.Fprintf(w, "%s: %s\n", name, render.OneLine(fmt.Sprintf(format, args...)))
	}
	if s.Failover != nil {
		line("%s", describeFailover(s.Failover))
	}
	for _, problem := range slices.Concat(s.Problems, s.Notices) {
		line("%s", problem.Message)
	}
	if s.ConfigFile != "" && hasProblem(s, diagnosable...) {
		render.Next(w, "entente doctor -f "+render.Quote(s.ConfigFile))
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
		for _, pause := range p.PartnerPauses {
			line("%s has paused %s %s", pause.Site, pause.System, describePause(pause))
		}
		for _, partner := range p.Partners {
			switch {
			case !partner.Connected:
				line("pact %s: %s is not connected to the hub%s; its changes and yours sync when it is back", p.Pact, partner.Site, describeLast("last seen", partner.LastSeen))
			case !partner.Syncing && !slices.ContainsFunc(p.PartnerPauses, func(pause *adminv1.Pause) bool { return pause.Site == partner.Site }):
				line("pact %s: %s is connected but does not sync%s; its system is down, paused or not set up", p.Pact, partner.Site, describeLast("last synced", partner.LastSyncing))
			}
		}
		for _, m := range p.Storage {
			if m.HubRefusal != "" {
				line("pact %s: %s has reached a storage limit, and the hub refuses its changes (%s)", p.Pact, m.Site, m.HubRefusal)
			}
			if m.Dropping {
				line("pact %s: %s has reached this agent's limit of %d bytes, and its changes are dropped (op.over_limit)", p.Pact, m.Site, m.LimitBytes)
			}
		}
		if p.Reseeding {
			line("pact %s: reseeding the hub: %d registers accepted, %d refused, at most %d remaining", p.Pact, p.ReseedAccepted, p.ReseedRefused, p.ReseedRemaining)
		} else if p.ReseedRefused > 0 {
			line("pact %s: the last reseed has finished: the hub accepted %d registers and refused %d", p.Pact, p.ReseedAccepted, p.ReseedRefused)
		}
	}
	for _, c := range s.Connections {
		writeConnection(w, name, c)
	}
	for _, system := range s.Systems {
		// The agent counts as ready while polls succeed, even if reads or writes fail.
		if f := system.LastFailure; f != nil && system.PendingReads+system.PendingWrites > 0 {
			line("system %s: last failed call at %s: %s: %s", system.System, rfc3339(f.At), f.Code, f.Message)
		}
		for _, field := range system.MissingFields {
			line("system %s: field %q is missing or hidden and is not synced; run entente doctor", system.System, field)
		}
		for _, warning := range system.Warnings {
			line("system %s: %s", system.System, warning)
		}
		for _, write := range system.AmbiguousWrites {
			subject := "the create of record " + write.Record
			if write.Key != "" {
				subject = fmt.Sprintf("a new entry in the %s of record %s", write.Collection, write.Key)
			}
			line("system %s: %s has no known result; it is retried after %s unless it appears first (ambiguous_wait); other records keep syncing",
				system.System, subject, rfc3339(write.RetryAt))
		}
		if n := system.PendingAttachments; n > 0 {
			line("system %s: %s not transferred yet", system.System, render.Count(int(n), "attachment"))
		}
		for _, kind := range system.ActiveBrakes {
			if kind == restoredBrake {
				continue // see writeRestored
			}
			line("system %s: the brake %s is engaged, and holds all changes of that kind", system.System, kind)
			render.Next(w, agent.command("brakes show", system.System, kind))
		}
		if system.Pause != nil {
			line("system %s is paused %s", system.System, describePause(system.Pause))
			render.Next(w, agent.command("agent resume", system.System))
		}
	}
	writeRestored(w, agent, s.Systems, line)
	if s.Holds > 0 {
		line("%s, with %s waiting for an operator", render.Count(int(s.HoldCauses), "cause"), render.Count(int(s.Holds), "hold"))
		render.Next(w, agent.command("holds"))
	}
}

func describeFailover(f *adminv1.FailoverStatus) string {
	switch {
	case f.Standby && f.ActiveCopy != "":
		return fmt.Sprintf("copy %s is a standby; %s is active", f.Copy, f.ActiveCopy)
	case f.Standby:
		return fmt.Sprintf("copy %s is a standby; no copy is known to be active", f.Copy)
	case f.StandbyCopy != "":
		return fmt.Sprintf("copy %s is active; %s is a standby", f.Copy, f.StandbyCopy)
	}
	return fmt.Sprintf("copy %s is active; no standby is connected", f.Copy)
}

// writeHeads prints the digest of each pact, and the last match with each partner.
func writeHeads(w io.Writer, s *adminv1.AgentStatus) {
	for _, p := range s.Pacts {
		prefix := fmt.Sprintf("%s/%s: pact %s:", s.Site, s.Agent, p.Pact)
		fmt.Fprintln(w, prefix, "state digest", p.Digest)
		for _, partner := range p.PartnerHeads {
			switch {
			case partner.Matched == nil:
				fmt.Fprintln(w, prefix, "no head of", partner.Partner, "has matched yet")
			case partner.Digest == p.Digest:
				fmt.Fprintln(w, prefix, partner.Partner, "had this state at", rfc3339(partner.Matched))
			default:
				fmt.Fprintln(w, prefix, partner.Partner, "last matched at", rfc3339(partner.Matched), "with the earlier digest", partner.Digest)
			}
		}
	}
}

// diagnosable lists the problems whose cause "entente doctor" can find.
var diagnosable = []string{
	admin.CodeHubDisconnected, admin.CodeHubSilent, admin.CodePactRefused,
	admin.CodeAuthFailed, admin.CodePollFailed,
}

func hasProblem(s *adminv1.AgentStatus, kinds ...string) bool {
	return slices.ContainsFunc(s.Problems, func(p *adminv1.Problem) bool { return slices.Contains(kinds, p.Code) })
}

func findPact(s *adminv1.AgentStatus, name string) *adminv1.PactStatus {
	if i := slices.IndexFunc(s.Pacts, func(p *adminv1.PactStatus) bool { return p.Pact == name }); i >= 0 {
		return s.Pacts[i]
	}
	return &adminv1.PactStatus{Pact: name}
}
