package pactcmd

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/agentcmd"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// propose implements agentcmd.ProposeFunc. It asks first if the version removes a member, stops a system, or keeps existing
// values from syncing.
func propose(c *agentcmd.Session, file, reason string, dryRun bool) error {
	s := &session{c}
	terms, err := loadFile(file)
	if err != nil {
		return err
	}
	before, self, err := s.get(string(terms.Name))
	if err != nil {
		return err
	}
	if err := s.checkCurrent(file, terms, before); err != nil {
		return err
	}
	req := &adminv1.ProposePactRequest{Document: terms.Encode(), Reason: reason, DryRun: true}
	preview, err := s.ProposePact(s.Ctx, req)
	if adminrpc.CodeOf(err) == "pact.unchanged" {
		return s.Done("these terms are already active, so nothing was proposed", "", nil)
	}
	if err != nil {
		return err
	}
	d, err := differenceOf(before.History, before.Active, preview.Proposal)
	if err != nil {
		return err
	}
	d.heading = fmt.Sprintf("%s, compared with version %d", file, d.From) // the hash changes with the time of signing
	d.write(s.previewOutput())
	disruptive := s.writeConsequences(s.previewOutput(), before.Active, preview.Proposal)
	if dryRun {
		if err := s.Done("preview only: nothing was proposed", s.CommandLine("sync apply", file), preview); err != nil {
			return err
		}
		return render.ExitIfFound(s.Command, true)
	}
	if disruptive || len(d.Warnings) > 0 {
		if err := s.Confirm(fmt.Sprintf("Propose version %d?", d.To)); err != nil {
			return err
		}
	}
	req.DryRun, req.BaseVersion = false, before.Active.GetNumber()
	resp, err := s.ProposePact(s.Ctx, req)
	if err != nil {
		return err
	}
	return s.Done(s.describeOutcome(resp.Pact, self, resp.Proposal.Number), "", resp)
}

func newReject() *cobra.Command {
	req := &adminv1.RejectProposalRequest{}
	c := newCommand("reject SYNC [HASH]", "Reject a partner's proposed change, or withdraw yours",
		`Reject a proposed version, or withdraw one that you have signed. The active version keeps syncing. HASH
selects the proposal if there are several.`,
		func(s *session, args []string) error {
			info, _, err := s.get(args[0])
			if err != nil {
				return err
			}
			proposal, err := selectProposal(info, cmdutil.OptionalArg(args, 1), "HASH", func(v *adminv1.PactVersion) bool { return v.Rejection == nil })
			if err != nil {
				return err
			}
			req.Pact, req.Hash = info.Name, proposal.Hash
			resp, err := s.RejectProposal(s.Ctx, req)
			if err != nil {
				return err
			}
			return s.Done(fmt.Sprintf("rejected version %d (%s) of %s", proposal.Number, short(proposal.Hash), s.title(info.Name)), "", resp.Pact)
		})
	addSharedReasonFlag(c, &req.Reason)
	return c
}

// removal holds the flags of "sync remove".
type removal struct {
	partners  []string
	keepFiles bool
	reason    string
}

func newRemove() *cobra.Command {
	var r removal
	c := newCommand("remove SYNC", "End a sync, or remove a partner from it",
		`End your part in a sync at once, and delete its rules and its history. No partner has to agree. The records stay in
their systems. Entente deletes the webhooks that it has registered only for this sync. A new sync needs another
name, and adopts the links between the records if it has the same systems and partners. To stop only for a while,
use entente sync pause.

With --partner, propose to remove that partner instead. Only the remaining members must accept, if they are at least
half of all. Removing one of your own installations needs nobody else. Whoever is removed keeps what it has received,
and can decrypt nothing that is written afterward. If only one member remains, the sync ends.`,
		r.run)
	c.Flags().StringArrayVar(&r.partners, "partner", nil, "remove only this partner, or this installation, such as acme/lab; may be repeated")
	c.Flags().BoolVar(&r.keepFiles, "keep-files", false, "end the sync, but keep the files of its rules, and its history until entente pact erase")
	c.MarkFlagsMutuallyExclusive("partner", "keep-files")
	cmdutil.AddYesFlag(c)
	addSharedReasonFlag(c, &r.reason)
	return c
}

func (r *removal) run(s *session, args []string) error {
	if args[0] == "" { // it would select the only sync
		return render.Usagef("name the sync to remove")
	}
	info, self, err := s.get(args[0])
	if err != nil {
		return err
	}
	if len(r.partners) > 0 {
		return r.removePartners(s, info, self)
	}
	title := s.title(info.Name)
	losses, err := s.confirmEnd(info.Name, "End the sync "+title+" for good?")
	if err != nil {
		return err
	}
	webhooks := s.usesWebhooks(info.Name)
	if !r.keepFiles {
		_, err := s.ApplyChange(s.Ctx, &adminv1.SyncChange{Pact: info.Name, Remove: adminv1.SyncChange_REMOVE_SYNC, Reason: r.reason})
		if err == nil {
			return s.Done("removed the sync "+title+"; its records stay in their systems"+losses+s.webhookNote(info.Name, webhooks), "", nil)
		}
		if adminrpc.CodeOf(err) != "config.read_only" { // read-only files must not keep anybody in a sync
			return err
		}
	}
	resp, err := s.LeavePact(s.Ctx, &adminv1.LeavePactRequest{Pact: info.Name, Reason: r.reason})
	if err != nil {
		return err
	}
	next := s.CommandLine("pact erase", info.Name)
	if !display.EndsWithout(info, 1) {
		next += " --local"
	}
	summary := "left the sync " + title + "; the files of its rules are still there, and so is its history"
	return s.Done(summary+uploadNote(resp.Pact)+losses+s.webhookNote(info.Name, webhooks), next, resp.Pact)
}

func (r *removal) removePartners(s *session, before *adminv1.PactInfo, self *adminv1.PactAgent) (err error) {
	req := &adminv1.RemoveFromPactRequest{Pact: before.Name, Sites: r.partners, Reason: r.reason}
	if slices.ContainsFunc(req.Sites, func(name string) bool { return strings.Contains(name, "/") }) {
		if len(req.Sites) > 1 {
			return render.Usagef("name either partners or a single installation")
		}
		req.Sites, req.Agent = nil, r.partners[0]
	}
	question := fmt.Sprintf("Remove %s from %s?", display.Join(r.partners), s.title(before.Name))
	var losses string
	if len(req.Sites) > 0 && display.EndsWithout(before, len(req.Sites)) {
		losses, err = s.confirmEnd(before.Name, question+" That ends it for good.")
	} else {
		err = s.Confirm(question)
	}
	if err != nil {
		return err
	}
	webhooks := s.usesWebhooks(before.Name)
	resp, err := s.RemoveFromPact(s.Ctx, req)
	if err != nil {
		return err
	}
	summary := s.describeOutcome(resp.Pact, self, resp.Proposal.Number)
	if resp.Pact.State != adminv1.PactState_PACT_STATE_ACTIVE { // else it syncs until the others have accepted
		summary += losses + s.webhookNote(before.Name, webhooks)
	}
	d, err := differenceOf(before.History, before.Active, resp.Proposal)
	if err != nil {
		return err
	}
	return render.Report(s.Command, render.Result{OK: true, Summary: summary, Result: resp}, render.ExitFailed, func(w *render.Text) { d.write(w) })
}

// confirmEnd asks before a pact stops syncing for good. It returns [display.Losses] for the result, each after a newline.
func (s *session) confirmEnd(name, question string) (losses string, err error) {
	if err := s.Confirm(strings.Join(append(display.Losses(s.Ctx, s.API, name), question), "\n")); err != nil {
		return "", err
	}
	for _, loss := range display.Losses(s.Ctx, s.API, name) { // the agent has kept syncing meanwhile
		losses += "\n" + loss
	}
	return losses, nil
}

func newRotate() *cobra.Command {
	req := &adminv1.RotatePactKeysRequest{}
	c := newCommand("rotate SYNC", "Replace the keys with which this agent encrypts",
		`Replace the keys with which this agent encrypts its changes in a pact. Existing data is not encrypted again. The
agent also does this by itself every 90 days, and whenever a member leaves, is removed or is revoked.`,
		func(s *session, args []string) error {
			req.Pact = args[0]
			resp, err := s.RotatePactKeys(s.Ctx, req)
			if err != nil {
				return err
			}
			return s.Done("replaced this agent's keys in pact "+resp.Pact.Name+uploadNote(resp.Pact), "", resp.Pact)
		})
	cmdutil.AddReasonFlag(c, &req.Reason)
	return c
}

func newTrust() *cobra.Command {
	req := &adminv1.RestoreTrustRequest{}
	c := newCommand("trust SYNC FINGERPRINT", "Share keys again with an agent that was revoked by mistake",
		`Once the hub has revoked an agent, this agent gives it no new keys, even if the hub admits it again. If the
revocation was a mistake and the agent's keys are safe, this command undoes that. Confirm the fingerprint with
the partner first. If the keys were stolen, use entente sync invite --replace instead.`,
		func(s *session, args []string) error {
			req.Pact, req.Fingerprint = args[0], args[1]
			resp, err := s.RestoreTrust(s.Ctx, req)
			if err != nil {
				return err
			}
			return s.Done("the agent with this fingerprint is trusted again, and can read your edits in pact "+resp.Pact.Name, "", resp.Pact)
		})
	cmdutil.AddReasonFlag(c, &req.Reason)
	return c
}

func newErase() *cobra.Command {
	req := &adminv1.ErasePactRequest{}
	var localOnly bool
	c := newCommand("erase SYNC", "Erase the data of a pact that has ended",
		`Make the hub delete all data and keys of a pact that has ended, and delete this agent's copy. The records in your
systems, the partners' copies, and the hub's earlier backups stay. The pact's name cannot be used again.
If you have left a pact that others continue, delete your copy with --local. The command lists any webhook
that is left in your systems.`,
		func(s *session, args []string) error {
			req.Pact, req.Hub, req.Local = args[0], !localOnly, true
			where := "at the hub and at this agent"
			if localOnly {
				where = "at this agent"
			}
			if err := s.Confirm(fmt.Sprintf("Permanently erase the data of pact %s %s?", req.Pact, where)); err != nil {
				return err
			}
			resp, err := s.ErasePact(s.Ctx, req)
			if err != nil {
				return err
			}
			return s.Done(fmt.Sprintf("erased pact %s %s%s", req.Pact, where, uploadNote(resp.Pact)+s.webhookNote(req.Pact, false)), "", resp.Pact)
		})
	c.Flags().BoolVar(&localOnly, "local", false, "erase only this agent's copy")
	cmdutil.AddYesFlag(c)
	cmdutil.AddReasonFlag(c, &req.Reason)
	return c
}
