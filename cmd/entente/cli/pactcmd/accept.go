package pactcmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	agentpacts "github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/agent/setup"
	"github.com/entente-sync/entente/cmd/entente/cli/authoring"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/wire"
)

type acceptFlags struct {
	fingerprint, hash, reason, codeFile string
	dryRun                              bool
	binding                             bindingFlags
}

func newAccept() *cobra.Command {
	var f acceptFlags
	c := newCommand("accept CODE|SYNC", "Accept an invitation, or a partner's proposed change",
		`With an invitation code, show what the sync would share and in which direction, and join it if you agree. To read
the code from standard input, give - and --yes.

With the name of a sync, show what the proposed version changes, and sign it if you agree. It takes effect when
every member has signed it. Until then, the previous version keeps syncing.`,
		func(s *session, args []string) error {
			switch {
			case f.codeFile != "" || args[0] == "-":
				code, err := cmdutil.ReadSecret(s.Command, cmp.Or(f.codeFile, "-"))
				if err != nil {
					return err
				}
				return f.acceptInvitation(s, code)
			case ledger.IsCode(args[0]):
				return f.acceptInvitation(s, args[0])
			}
			return f.acceptProposal(s, args[0])
		})
	c.Args = func(c *cobra.Command, args []string) error {
		if f.codeFile != "" {
			return cobra.ExactArgs(0)(c, args)
		}
		return cobra.ExactArgs(1)(c, args)
	}
	flags := c.Flags()
	flags.StringVar(&f.fingerprint, "fingerprint", "", "accept only if the inviter, or the installation that a proposal adds, has this fingerprint")
	flags.StringVar(&f.hash, "confirm", "", "accept without asking, but only the invitation or proposal with this hash")
	cmdutil.AddDryRunFlag(c, &f.dryRun, "only show what would be accepted")
	flags.StringVar(&f.codeFile, "code-file", "", "file with the invitation code, instead of the argument")
	cmdutil.AddIfNeededFlag(c, "you have joined with the code already")
	f.binding.add(c)
	cmdutil.AddYesFlag(c)
	cmdutil.AddReasonFlag(c, &f.reason)
	return c
}

// previewOutput returns where to print what the user is asked about.
func (s *session) previewOutput() io.Writer {
	if render.Structured(s.Command) {
		return s.ErrOrStderr()
	}
	return s.OutOrStdout()
}

func (f *acceptFlags) confirm(s *session, question string) error {
	if f.hash != "" {
		return nil
	}
	return s.Confirm(question)
}

// preview returns what a code offers. If the code admits to the inviter's hub, the agent joins that first.
func (f *acceptFlags) preview(s *session, text string) (*adminv1.PreviewInvitationResponse, error) {
	code, _ := agentpacts.ParseCode(text) // the agent reports a malformed code
	if code.Token != nil && !f.dryRun {
		if _, err := s.OpenInvitation(s.Ctx, &adminv1.OpenInvitationRequest{Code: text}); err != nil {
			return nil, err
		}
	}
	preview, err := s.PreviewInvitation(s.Ctx, &adminv1.PreviewInvitationRequest{Code: text, Fingerprint: f.fingerprint})
	if code.Token != nil && f.dryRun && adminrpc.CodeOf(err) == string(wire.ReasonInviteUnknown) {
		return nil, render.Usagef("--dry-run does not join the inviter's hub, which has the invitation; without it, the command still asks before it accepts")
	}
	return preview, err
}

func (f *acceptFlags) acceptInvitation(s *session, code string) error {
	preview, err := f.preview(s, code)
	if adminrpc.CodeOf(err) == "invite.accepted" {
		if cmdutil.IfNeeded(s.Command) {
			return s.Done("you have joined with this code already, so nothing was changed", "", nil)
		}
		return f.withBindingHint(s, err)
	}
	if err != nil {
		return err
	}
	inv := preview.Invitation
	terms, err := display.DecodePact(inv.Document)
	if err != nil {
		return err
	}
	pacts, err := s.PactsWithHistories(s.Ctx)
	if err != nil {
		return err
	}
	template := cmp.Or(f.binding.Template, setup.Counterpart(inv.Template))
	if f.binding.From != "" {
		f.binding.Template = template
	}
	binding, err := f.binding.prepare(s, terms, inv.Agents)
	if err != nil {
		return err
	}
	w := render.NewText(s.previewOutput())
	fmt.Fprintf(w, "%s invites %s to the sync %s (invitation hash %s), with the members %s.\n\n",
		display.AgentName(inv.Inviter.GetSigner()), inv.Site, inv.Pact, short(inv.Hash), display.Join(terms.Members))
	if warning := display.OwnSiteWarning(inv); warning != "" {
		fmt.Fprintf(w, "WARNING: %s\n\n", warning)
	}
	writeSharing(w, terms, crdt.Site(inv.Site))
	fmt.Fprintln(w)
	f.binding.writeSends(w, binding)
	fmt.Fprintln(w)
	writeAgents(w, append(inv.Agents, preview.Self), preview.Self)
	fmt.Fprintln(w)
	s.warnOfMisfits(w, inv.Document)
	warnOfDuplicates(w, pacts, inv.Pact)
	writeWarnings(w, display.NamesakeWarnings(pacts, inv.Agents, inv.Site))
	if err := w.Flush(); err != nil {
		return err
	}
	authoring.PrintWarnings(s.Command, binding.GetWarnings())
	if f.dryRun {
		source := s.Flags().Args()
		if f.codeFile != "" {
			source = []string{"--code-file", f.codeFile}
		}
		next := s.CommandLine("sync accept", slices.Concat(source, []string{"--confirm", short(inv.Hash)}, f.binding.Args())...)
		return s.Done("preview only: nothing was changed", next, inv)
	}
	if err := f.confirm(s, "Accept the invitation?"); err != nil {
		return err
	}
	resp, err := s.AcceptInvitation(s.Ctx, &adminv1.AcceptInvitationRequest{Code: code, Fingerprint: f.fingerprint, Hash: cmp.Or(f.hash, inv.Hash), Reason: f.reason})
	if err != nil {
		return err
	}
	f.binding.Template = template // also for the command that is suggested without --from
	note, next := f.binding.install(s, binding, inv.Pact), s.CommandLine("status")
	if files := binding.GetFiles(); len(files) > 0 && filepath.Ext(files[0].Name) == ".draft" {
		next = ""
	}
	info := s.awaitActive(resp.Pact, terms.Version)
	return s.Done(strings.TrimSpace(note+"\n"+s.describeOutcome(info, preview.Self, terms.Version)), next, info)
}

// withBindingHint adds the commands that write the missing bindings to the error for a code that this
// agent has used already.
func (f *acceptFlags) withBindingHint(s *session, used error) error {
	pacts, _ := s.Pacts(s.Ctx) // without them, the error has no hint
	for _, p := range pacts {
		if p.State == adminv1.PactState_PACT_STATE_ACTIVE && s.lacksBinding(p.Name) {
			used = fmt.Errorf("%w; to add your system to the sync %s, run %s", used, p.Name, f.binding.initCommand(s, p.Name))
		}
	}
	return used
}

func (f *acceptFlags) acceptProposal(s *session, name string) error {
	info, self, err := s.get(name)
	switch hasBinding := len(f.binding.Args()) > 0; {
	case adminrpc.CodeOf(err) == "pact.no_match" && (hasBinding || f.fingerprint != ""):
		return render.Usagef("%q is neither a sync nor an invitation code; copy the whole code", name)
	case err != nil:
		return err
	case hasBinding:
		return render.Usagef("--from and its related flags apply only to an invitation code; to add your system to the sync %s, run %s", name, f.binding.initCommand(s, name))
	}
	proposal, err := selectProposal(info, f.hash, "--confirm HASH", (*adminv1.PactVersion).GetNeedsAcceptance)
	if err != nil {
		return err
	}
	d, err := differenceOf(info.History, info.Active, proposal)
	if err != nil {
		return err
	}
	if err := checkNewAgents(info.Active, proposal, f.fingerprint); err != nil {
		return err
	}
	pacts, err := s.PactsWithHistories(s.Ctx)
	if err != nil {
		return err
	}
	w := s.previewOutput()
	d.write(w)
	var change *adminv1.SyncChange
	if !display.FollowsTables(s.Ctx, s.API, info, proposal) {
		s.writeConsequences(w, info.Active, proposal)
	} else if change, err = f.previewTables(s, info, proposal); err != nil {
		return err
	}
	writeWarnings(w, display.NamesakeWarnings(pacts, proposal.Agents, display.AllMembers(info)...))
	if f.dryRun {
		return s.Done("preview only: nothing was changed", s.CommandLine("sync accept", name, "--confirm", short(proposal.Hash)), d)
	}
	if err := f.confirm(s, fmt.Sprintf("Accept version %d?", proposal.Number)); err != nil {
		return err
	}
	if change != nil {
		return applyTables(s, change, proposal.Number)
	}
	resp, err := s.AcceptProposal(s.Ctx, &adminv1.AcceptProposalRequest{Pact: name, Hash: proposal.Hash, Reason: f.reason})
	if err != nil {
		return err
	}
	return s.Done(s.describeOutcome(resp.Pact, self, proposal.Number), "", resp.Pact)
}

// previewTables prints what a proposal means for the site's databases, and returns the change that accepts it.
func (f *acceptFlags) previewTables(s *session, info *adminv1.PactInfo, v *adminv1.PactVersion) (*adminv1.SyncChange, error) {
	change := &adminv1.SyncChange{Pact: info.Name, Accept: v.Hash, Reason: f.reason}
	proposal, err := s.ProposeChange(s.Ctx, change)
	if err != nil {
		return nil, err
	}
	writeMemberChanges(s.previewOutput(), info.Active, v)
	cmdutil.WriteChanges(s.previewOutput(), proposal)
	if change.Revision = proposal.Revision; len(proposal.Preparations) > 0 {
		change.Prepare = adminv1.SyncChange_PREPARE_RUN
	}
	return change, nil
}

func applyTables(s *session, change *adminv1.SyncChange, version uint32) error {
	applied, err := s.ApplyChange(s.Ctx, change)
	if err != nil {
		return err
	}
	if len(applied.Preparations) > 0 {
		return errors.New("nothing was accepted, because a database has changed in the meantime; run the command again")
	}
	info, self, err := s.get(change.Pact)
	if err != nil {
		return err
	}
	return s.Done(s.describeOutcome(info, self, version), "", info)
}

// checkNewAgents returns an error unless the only key that a proposal adds has the given fingerprint.
// An empty one matches every proposal.
func checkNewAgents(active, proposal *adminv1.PactVersion, fingerprint string) error {
	if fingerprint == "" {
		return nil
	}
	want, err := ledger.ParseFingerprint(fingerprint)
	if err != nil {
		return render.Usagef("--fingerprint: a fingerprint has 64 hexadecimal digits")
	}
	added := lists.Without(proposal.Agents, func(a *adminv1.PactAgent) bool {
		return lists.ContainsBy(active.GetAgents(), (*adminv1.PactAgent).GetFingerprint, a.Fingerprint)
	})
	if len(added) == 0 {
		return render.Usagef("version %d adds no installation, so --fingerprint does not apply", proposal.Number)
	}
	for _, a := range added {
		if a.Fingerprint != want.String() {
			return adminrpc.Refusedf("invite.fingerprint", "version %d adds %s with the fingerprint %s, not the expected one", proposal.Number, display.AgentName(a), a.Fingerprint).
				WithHint("do not accept; compare the fingerprint with that partner again")
		}
	}
	return nil
}

// minHashDigits is the shortest prefix of a hash that selects a proposal.
const minHashDigits = 8

// selectProposal returns the proposal whose hash starts with prefix or, if that is empty, the only
// eligible one. usage tells the user how to give a hash.
func selectProposal(info *adminv1.PactInfo, prefix, usage string, eligible func(*adminv1.PactVersion) bool) (*adminv1.PactVersion, error) {
	if prefix != "" && len(prefix) < minHashDigits {
		return nil, render.Usagef("give at least %d digits of the proposal's hash", minHashDigits)
	}
	found := lists.Without(info.Proposals, func(v *adminv1.PactVersion) bool {
		return !strings.HasPrefix(v.Hash, prefix) || prefix == "" && !eligible(v)
	})
	switch {
	case len(found) > 1:
		return nil, render.Usagef("sync %s has %d open proposals; compare them with entente sync show, and choose one with %s", info.Name, len(found), usage)
	case len(found) == 0 && display.CheckHub(info) != nil:
		return nil, display.CheckHub(info)
	case len(found) == 0 && prefix != "":
		return nil, render.Usagef("sync %s has no proposal %s; it may have taken effect or been replaced; see entente sync show", info.Name, prefix)
	case len(found) == 0:
		return nil, render.Usagef("sync %s has no proposal that waits for you; see entente sync show", info.Name)
	}
	return found[0], nil
}
