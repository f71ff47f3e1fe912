package pactcmd

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// shortHashDigits is the length to which hashes and IDs are cut for display.
const shortHashDigits = 12

func short(hash string) string { return hash[:min(len(hash), shortHashDigits)] }

func dateTime(t *timestamppb.Timestamp) string { return t.AsTime().Format(time.DateTime) + " UTC" }

// quoted returns a partner's comment or reason as a suffix for a line, or "".
func quoted(text string) string {
	if text == "" {
		return ""
	}
	return `: "` + render.OneLine(text) + `"`
}

// writeSharing describes what p shares, and in which direction, from the point of view of site.
func writeSharing(w *render.Text, p *pact.Pact, site crdt.Site) {
	header := []any{"FIELD", "TYPE", "DIRECTION", "WRITTEN BY"}
	inlineRules := p.Table != nil // every column has a rule, so a separate list would repeat them all
	if inlineRules {
		header = append(header, "RULES")
	}
	w.Row(header...)
	for _, f := range display.PactFields(p, site) {
		typ := string(f.Definition.Type)
		if f.Definition.To != "" {
			typ += " to " + string(f.Definition.To)
		}
		row := []any{f.Name, typ, string(f.Direction), f.Writers}
		if inlineRules {
			row = append(row, strings.Join(f.Rules, " "))
		}
		w.Row(row...)
	}
	for _, f := range display.PactFields(p, site) {
		if len(f.Rules) > 0 && !inlineRules {
			render.Linef(w, "%s: %s", f.Name, strings.Join(f.Rules, " "))
		}
	}
	for _, rule := range display.PactRules(p) {
		fmt.Fprintln(w, rule)
	}
	if p.Unencrypted {
		fmt.Fprintln(w, "WARNING:", display.Unencrypted)
	}
}

func writeAgents(w *render.Text, agents []*adminv1.PactAgent, self *adminv1.PactAgent) {
	w.Row("MEMBER", "FINGERPRINT", "NOTE")
	for _, a := range agents {
		note := ""
		if a.Revoked {
			note = "revoked"
		} else if a.Fingerprint == self.GetFingerprint() {
			note = "you"
		}
		w.Row(display.AgentName(a), a.Fingerprint, note)
	}
	fmt.Fprintln(w, "\nTo compare the fingerprints by phone, read aloud:")
	for _, a := range agents {
		fmt.Fprintf(w, "  %s: %s\n", display.AgentName(a), display.Words(a.Fingerprint))
	}
}

// difference is what a version changes, with a line that introduces it.
type difference struct {
	display.Difference
	heading string
}

// differenceOf compares a version with the previous one, which is nil for the first.
func differenceOf(history []*adminv1.PactVersion, prev, next *adminv1.PactVersion) (difference, error) {
	d, err := display.ComparePacts(history, prev, next)
	return difference{d, describeVersion(prev, next)}, err
}

func (d *difference) write(w io.Writer) {
	fmt.Fprintln(w, d.heading)
	for _, c := range d.Changes {
		if c.Old != "" {
			render.Linef(w, "- %s: %s", c.Key, c.Old)
		}
		if c.New != "" {
			render.Linef(w, "+ %s: %s", c.Key, c.New)
		}
	}
	if len(d.Changes) == 0 {
		fmt.Fprintln(w, "no differences")
	}
	writeWarnings(w, d.Warnings)
}

// describeVersion returns a line about the origin of v. prev is the version before it, or nil.
func describeVersion(prev, v *adminv1.PactVersion) string {
	return fmt.Sprintf("version %d (%s), proposed by %s on %s%s", v.Number, short(v.Hash), display.Proposer(prev, v), dateTime(v.ProposedAt), quoted(v.Comment))
}

// describeProgress returns what a proposal is waiting for.
func describeProgress(v *adminv1.PactVersion) string {
	return display.Progress(v) + quoted(v.Rejection.GetReason())
}

// describeOutcome summarizes a pact after this agent has signed the version with the given number.
func (s *session) describeOutcome(info *adminv1.PactInfo, self *adminv1.PactAgent, number uint32) string {
	title, state := s.title(info.Name), strings.TrimPrefix(display.DescribeState(info), "sync "+info.Name)
	summary := title + state
	if info.GetActive().GetNumber() >= number {
		summary = fmt.Sprintf("version %d of %s has taken effect; the sync%s", number, title, state)
	}
	for _, v := range info.Proposals {
		if v.Number == number && v.Rejection == nil && signedBy(v, self) {
			summary = fmt.Sprintf("signed version %d (%s) of %s; %s", number, short(v.Hash), title, describeProgress(v))
		}
	}
	return summary + uploadNote(info)
}

func uploadNote(info *adminv1.PactInfo) string {
	if !info.GetUploadPending() {
		return ""
	}
	return "\nyour partners cannot get this change yet; Entente keeps sending it"
}

func signedBy(v *adminv1.PactVersion, agent *adminv1.PactAgent) bool {
	return slices.ContainsFunc(v.Signatures, func(s *adminv1.PactSignature) bool { return s.Signer.GetSite() == agent.GetSite() })
}

func writeWarnings(w io.Writer, warnings []string) {
	for _, warning := range warnings {
		fmt.Fprintln(w, "WARNING:", warning)
	}
}
