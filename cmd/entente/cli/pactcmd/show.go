package pactcmd

import (
	"fmt"
	"strings"

	"github.com/entente-sync/entente/cmd/entente/cli/agentcmd"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// writePartners prints the part of "sync show" that is about the pact.
func writePartners(c *agentcmd.Session, w *render.Text, info *adminv1.PactInfo, self *adminv1.PactAgent) {
	if info.Active != nil && render.Wide(c.Command) {
		writeTerms(w, info, self)
	}
	if agents := info.Active.GetAgents(); len(agents) > 1 {
		fmt.Fprintln(w)
		writeAgents(w, agents, self)
	}
	if info.Hub != "" {
		fmt.Fprintf(w, "\nit is on hub %s\n", info.Hub)
	}
	if info.UploadPending {
		fmt.Fprintln(w, uploadNote(info))
	}
	for _, inv := range info.Invitations {
		fmt.Fprintf(w, "\ninvitation %s: %s has invited %s, until %s\n", short(inv.Id), display.AgentName(inv.Inviter.GetSigner()), inv.Site, dateTime(inv.ExpiresAt))
	}
	for _, v := range info.Proposals {
		d, err := differenceOf(info.History, info.Active, v)
		if err != nil {
			w.Fail(err)
			return
		}
		fmt.Fprintln(w)
		d.write(w)
		if fmt.Fprintln(w, describeProgress(v)); v.NeedsAcceptance {
			render.Next(w, c.CommandLine("sync accept", info.Name, "--confirm", short(v.Hash)))
		}
	}
}

// writeTerms prints the active version of a pact, and who has signed the earlier ones.
func writeTerms(w *render.Text, info *adminv1.PactInfo, self *adminv1.PactAgent) {
	terms, err := display.Terms(info.Active)
	if err != nil {
		w.Fail(err)
		return
	}
	fmt.Fprintf(w, "\nversion %d (%s) of the terms has the members %s\n\n", info.Active.Number, short(info.Active.Hash), display.Join(info.Active.Members))
	writeSharing(w, terms, crdt.Site(self.Site))
	if k := info.Key; k != nil {
		fmt.Fprintf(w, "Your side encrypts values with key %s, created on %s.\n", k.Id, dateTime(k.CreatedAt))
	}
	fmt.Fprintln(w)
	w.Row("VERSION", "PROPOSED", "BY", "SIGNED BY", "COMMENT")
	var prev *adminv1.PactVersion
	for _, v := range info.History {
		var signers []string
		for _, signature := range v.Signatures {
			signers = append(signers, display.AgentName(signature.Signer))
		}
		w.Row(v.Number, dateTime(v.ProposedAt), display.Proposer(prev, v), strings.Join(signers, ", "), v.Comment)
		prev = v
	}
}
