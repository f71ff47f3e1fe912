package pactcmd

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func newPropose() *cobra.Command {
	req := &adminv1.ProposePactRequest{}
	c := newCommand("propose FILE", "Propose a new version of a pact",
		`Propose and sign a new version of a pact. To get a file to edit, run entente pact show --document. The version
number in the file must be the active one or the next. The version takes effect when every member has accepted
it, and until then the previous one keeps syncing. The command asks first if the version removes a member, stops
one of your systems, or stops existing values from syncing. To add a member, use entente pact invite --add-member.`,
		func(s *session, args []string) error {
			terms, err := loadFile(args[0])
			if err != nil {
				return err
			}
			before, self, err := s.get(string(terms.Name))
			if err != nil {
				return err
			}
			if err := s.checkCurrent(args[0], terms, before); err != nil {
				return err
			}
			req.Document, req.BaseVersion = terms.Encode(), before.Active.GetNumber()
			preview, err := s.ProposePact(s.Ctx, &adminv1.ProposePactRequest{Document: req.Document, Reason: req.Reason, DryRun: true})
			if err != nil {
				return err
			}
			d, err := differenceOf(before.History, before.Active, preview.Proposal)
			if err != nil {
				return err
			}
			d.heading = fmt.Sprintf("%s, compared with version %d", args[0], d.From) // the hash changes with the time of signing
			d.write(s.previewOutput())
			disruptive := s.writeConsequences(s.previewOutput(), before.Active, preview.Proposal)
			if req.DryRun {
				return s.Done("preview only: nothing was proposed", "", preview)
			}
			if disruptive || len(d.Warnings) > 0 {
				if err := s.Confirm(fmt.Sprintf("Sign version %d of pact %s?", d.To, d.Pact)); err != nil {
					return err
				}
			}
			resp, err := s.ProposePact(s.Ctx, req)
			if err != nil {
				return err
			}
			return s.Done(describeOutcome(resp.Pact, self, resp.Proposal.Number), "", resp)
		})
	cmdutil.AddDryRunFlag(c, &req.DryRun, "only check the file and show what it changes")
	cmdutil.AddYesFlag(c)
	addSharedReasonFlag(c, &req.Reason)
	return c
}

// reportProposal prints what a proposal changes in the pact as it was before, and then the summary.
func (s *session) reportProposal(before *adminv1.PactInfo, proposal *adminv1.PactVersion, summary string, result any) error {
	d, err := differenceOf(before.History, before.Active, proposal)
	if err != nil {
		return err
	}
	return render.Report(s.Command, render.Result{OK: true, Summary: summary, Result: result}, render.ExitFailed, func(w *render.Text) { d.write(w) })
}

func newReject() *cobra.Command {
	req := &adminv1.RejectProposalRequest{}
	c := newCommand("reject PACT [HASH]", "Reject or withdraw a proposed version",
		`Reject a proposed version, or withdraw one that this site has signed. The active version keeps syncing. HASH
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
			return s.Done(fmt.Sprintf("rejected version %d (%s) of pact %s", proposal.Number, short(proposal.Hash), info.Name), "", resp.Pact)
		})
	addSharedReasonFlag(c, &req.Reason)
	return c
}

func newLeave() *cobra.Command {
	req := &adminv1.LeavePactRequest{}
	c := newCommand("leave PACT", "Leave a pact at once",
		`Leave a pact. Syncing stops at once, and no other member has to agree. The records in every system stay as they
are. The remaining members replace their keys, and if only one remains, the pact ends. To return, you need a new
invitation. To stop syncing for a while, use entente agent pause instead.
The agent deletes the webhooks that it has registered only for this pact. Delete those that you have created by hand.`,
		func(s *session, args []string) error {
			req.Pact = args[0]
			return s.leave(req)
		})
	cmdutil.AddYesFlag(c)
	addSharedReasonFlag(c, &req.Reason)
	return c
}

func (s *session) leave(req *adminv1.LeavePactRequest) error {
	info, _, err := s.get(req.Pact)
	if err != nil {
		return err
	}
	question, next := "Leave pact "+info.Name+"? To return, you need a new invitation.", ""
	if display.EndsWithout(info, 1) {
		question, next = "Leave pact "+info.Name+"? That ends it permanently.", s.CommandLine("pact erase", info.Name)
	}
	losses, err := s.ConfirmEnd(info.Name, question)
	if err != nil {
		return err
	}
	webhooks := s.usesWebhooks(info.Name)
	resp, err := s.LeavePact(s.Ctx, req)
	if err != nil {
		return err
	}
	return s.Done("left pact "+info.Name+uploadNote(resp.Pact)+losses+s.webhookNote(info.Name, webhooks), next, resp.Pact)
}

func newRemove() *cobra.Command {
	req := &adminv1.RemoveFromPactRequest{}
	c := newCommand("remove PACT SITE... | PACT SITE/AGENT", "Remove members or an agent from a pact",
		`Propose to remove members from a pact. Only the remaining members must accept, if they are at least half of all.
Removing one of your own site's agents needs no other site. The removed party keeps what it has received, and can
decrypt nothing that is written afterward. If only one member remains, the pact ends.`,
		func(s *session, args []string) error {
			before, self, err := s.get(args[0])
			if err != nil {
				return err
			}
			req.Pact, req.Sites = before.Name, args[1:]
			if slices.ContainsFunc(req.Sites, func(name string) bool { return strings.Contains(name, "/") }) {
				if len(req.Sites) > 1 {
					return render.Usagef("name either sites or a single agent")
				}
				req.Sites, req.Agent = nil, args[1]
			}
			question := fmt.Sprintf("Remove %s from pact %s?", display.Join(args[1:]), before.Name)
			var losses string
			if len(req.Sites) > 0 && display.EndsWithout(before, len(req.Sites)) {
				losses, err = s.ConfirmEnd(before.Name, question+" That ends it permanently.")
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
			summary := describeOutcome(resp.Pact, self, resp.Proposal.Number)
			if resp.Pact.State != adminv1.PactState_PACT_STATE_ACTIVE { // else it syncs until the others have accepted
				summary += losses + s.webhookNote(before.Name, webhooks)
			}
			return s.reportProposal(before, resp.Proposal, summary, resp)
		})
	c.Args = cobra.MinimumNArgs(2)
	cmdutil.AddYesFlag(c)
	addSharedReasonFlag(c, &req.Reason)
	return c
}

func newRotate() *cobra.Command {
	req := &adminv1.RotatePactKeysRequest{}
	c := newCommand("rotate PACT", "Replace the keys with which this agent encrypts",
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
	c := newCommand("trust PACT FINGERPRINT", "Share keys again with an agent that was revoked by mistake",
		`Once the hub has revoked an agent, this agent gives it no new keys, even if the hub admits it again. If the
revocation was a mistake and the agent's keys are safe, this command undoes that. Confirm the fingerprint with
the partner first. If the keys were stolen, use entente pact invite --replace instead.`,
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
	c := newCommand("erase PACT", "Erase the data of a pact that has ended",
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
