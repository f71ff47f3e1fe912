package pactcmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/setup"
	"github.com/entente-sync/entente/cmd/entente/cli/authoring"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

type inviteFlags struct {
	request    adminv1.CreateInvitationRequest
	pact, name string
	hubAddress string
	ttl        time.Duration
	binding    bindingFlags
	save       cmdutil.SaveFlag
	addMember  bool
	cancel     bool
	mayRename  bool // the pact's name is only that of a built-in pact
}

func newInvite() *cobra.Command {
	var f inviteFlags
	c := newCommand("invite PARTNER", "Invite a partner to a sync",
		`Invite a partner, and print the code that it needs to accept. PARTNER is that company's short name. Send it the code
directly: the code proves to each of you that the other's keys are genuine. It works once. Under entente up, the
partner only needs to run entente up CODE.

Each partner gets a new sync, which starts when it accepts. --pact chooses what is shared: a file of terms, or one of
`+strings.Join(builtin.Names(), ", ")+`.

With --add-member, the partner joins one of your syncs instead, and gets the records of all its members. They must
accept too.

With --cancel, the code stops working. Name the partner or the sync, followed by the ID from entente sync show if there
are several invitations. If the partner has accepted and waits for other members, your signature is withdrawn.

To add a second installation of your own, give your own name as PARTNER. To replace the keys of a partner that has run
entente agent init --rekey with its recovery key, add --replace.`,
		f.run)
	c.Args = func(c *cobra.Command, args []string) error {
		if f.cancel {
			return cobra.RangeArgs(1, 2)(c, args)
		}
		return cobra.ExactArgs(1)(c, args)
	}
	flags := c.Flags()
	flags.BoolVar(&f.cancel, "cancel", false, "cancel the invitation, or dismiss the notice about one that has lapsed")
	flags.StringVar(&f.pact, "pact", "", "the kind of records, a file of terms, or an existing sync (default: "+builtin.Ticket+", or the only sync where an existing one is needed)")
	flags.BoolVar(&f.addMember, "add-member", false, "add the partner to an existing sync, whose records it then gets from all members")
	flags.StringVar(&f.name, "name", "", "short name of the new sync (default: that of --pact, or a free variant of it)")
	flags.DurationVar(&f.ttl, "ttl", 72*time.Hour, "how long the code is valid, at most 720h")
	flags.StringVar(&f.request.Fingerprint, "fingerprint", "", "admit only the installation with this fingerprint, even if another has the code")
	flags.BoolVar(&f.request.Replace, "replace", false, "the invited installation replaces all others of PARTNER")
	flags.StringVar(&f.request.Hub, "hub", "", "put a new sync on this hub, as named with entente agent join (default: the first hub)")
	flags.StringVar(&f.hubAddress, "hub-address", "", "under entente up, open the hub to other machines, which reach it at this HOST or HOST:PORT; it is remembered")
	flags.StringVar(&f.binding.change.Like, "like", "", "with --from, "+display.LikeUsage)
	c.MarkFlagsMutuallyExclusive("add-member", "name")
	c.MarkFlagsMutuallyExclusive("hub", "hub-address")
	f.binding.add(c)
	for _, other := range []string{"pact", "add-member", "replace", "template"} {
		c.MarkFlagsMutuallyExclusive("like", other)
	}
	f.save.Add(c, "code")
	f.save.Wrap(c)
	cmdutil.AddYesFlag(c)
	cmdutil.AddReasonFlag(c, &f.request.Reason)
	return c
}

func (f *inviteFlags) run(s *session, args []string) error {
	if f.cancel {
		return s.cancel(&adminv1.CancelInvitationRequest{Pact: args[0], Id: cmdutil.OptionalArg(args, 1), Reason: f.request.Reason})
	}
	site, err := crdt.ParseSite(args[0])
	if err != nil {
		return render.UsageError(err)
	}
	self, err := s.Self(s.Ctx)
	if err != nil {
		return err
	}
	pacts, err := s.Pacts(s.Ctx)
	if err != nil {
		return err
	}
	terms, err := f.resolveTerms(s, pacts, crdt.Site(self.Site), site)
	if err != nil {
		return err
	}
	f.request.Site, f.request.Ttl, f.request.Template = string(site), durationpb.New(f.ttl), f.binding.Template
	checked, err := f.setHubAddress(s)
	if err != nil {
		return err
	}
	wanted, bound := terms.Name, s.bindingFiles()
	resp, binding, err := f.create(s, terms, pacts, bound, self.Site)
	if err != nil {
		return err
	}
	inv, code, reach := resp.Invitation, resp.Code, display.DescribeReach(resp.HubAddress)
	if checked != "" {
		reach = checked
	} else if display.IsLoopback(resp.HubAddress) {
		reach += " For a partner elsewhere, invite again with --hub-address HOST."
	}
	if f.save.Path != "" {
		if err := f.save.Write(code); err != nil {
			return fmt.Errorf("%w; cancel the invitation with %s, and invite again", err, s.CommandLine("sync invite", "--cancel", inv.Pact, inv.Id))
		}
		resp.Code, code = "", "(in "+f.save.Path+")"
	}
	offered, err := display.DecodePact(inv.Document)
	if err != nil {
		return err
	}
	warnings, err := s.invitationWarnings(offered)
	if err != nil {
		return err
	}
	note := f.binding.install(s, binding, inv.Pact)
	summary := fmt.Sprintf("invited %s to the sync %s (short name %s)", inv.Site, s.title(inv.Pact), inv.Pact)
	if terms.Name != wanted {
		why := fmt.Sprintf("the name %s is taken, so the sync is", wanted)
		if isWithOthers(pacts, wanted, inv.Site) {
			why = fmt.Sprintf("sync %s is not with %s, so this is a separate sync,", wanted, inv.Site)
		} else if files := bound[wanted]; binding != nil && len(files) > 0 {
			why = fmt.Sprintf("%s belongs to sync %s, so this is a separate sync,", files[0], wanted)
		}
		note = strings.TrimSpace(fmt.Sprintf("%s named %s; use that name in later commands\n%s", why, terms.Name, note))
	}
	var warning strings.Builder
	if offered.Version == 1 {
		warnOfDuplicates(&warning, pacts, inv.Pact)
		for _, file := range bound[offered.Name] {
			fmt.Fprintf(&warning, "%s will get the records that the existing rules in %s select\n", inv.Site, file)
		}
	} else if !isWith(pacts, offered.Name, inv.Site) {
		fmt.Fprintln(&warning, display.NewMember(inv.Site))
	}
	writeWarnings(&warning, warnings)
	note = strings.TrimSpace(note + "\n" + warning.String())
	return render.Show(s.Command, render.Result{OK: true, Summary: strings.TrimSpace(summary + "\n" + note), Result: resp}, func(w *render.Text) {
		fmt.Fprintf(w, "%s, which shares:\n\n", summary)
		writeSharing(w, offered, crdt.Site(self.Site))
		if binding != nil {
			fmt.Fprintln(w)
			f.binding.writeSends(w, binding)
		}
		if note != "" {
			fmt.Fprintf(w, "\n%s\n", note)
		}
		fmt.Fprintf(w, "\nYour fingerprint is %s.\nTo compare it by phone, read aloud: %s\n", self.Fingerprint, display.Words(self.Fingerprint))
		if resp.HubAddress == "" {
			fmt.Fprintf(w, "Give this code to %s directly, not through the hub's operator. It works once, until %s:\n\n", inv.Site, dateTime(inv.ExpiresAt))
		} else {
			fmt.Fprintf(w, "\n%s\nGive this code to %s, which runs entente up CODE. It works once, until %s:\n\n", reach, inv.Site, dateTime(inv.ExpiresAt))
		}
		fmt.Fprintf(w, "  %s\n", code)
	})
}

// setHubAddress applies --hub-address, and returns the result of its test, or "" without that flag.
func (f *inviteFlags) setHubAddress(s *session) (string, error) {
	if f.hubAddress == "" {
		return "", nil
	}
	resp, err := s.UpdateSettings(s.Ctx, &adminv1.UpdateSettingsRequest{Section: admin.SectionAddress, Values: map[string]string{admin.KeyPublicAddress: f.hubAddress}})
	if len(resp.GetProblems()) > 0 {
		return "", render.Usagef("--hub-address: %s", resp.Problems[0].Message)
	}
	return resp.GetTest().GetMessage(), err
}

// maxRenames limits the other names that are tried if that of a built-in pact is taken.
const maxRenames = 9

// create prepares the binding and creates the invitation. If it chooses another name, it changes terms.
// bound is the result of bindingFiles.
func (f *inviteFlags) create(s *session, terms *pact.Pact, pacts []*adminv1.PactInfo, bound map[crdt.Pact][]string, self string) (*adminv1.CreateInvitationResponse, *adminv1.Proposal, error) {
	names := []crdt.Pact{terms.Name}
	if f.mayRename {
		names = append(names, variantsOf(terms.Name, self, f.request.Site)...)
	}
	warned := false
	var refusal error
	for _, terms.Name = range names {
		if !f.needsActivePact(self) && isWithOthers(pacts, terms.Name, f.request.Site) {
			refusal = render.Usagef("%s is not a member of sync %s. To keep it apart from the other partners, invite it to a new sync, with a kind of records "+
				"or a file as --pact and a new --name. To share all records of sync %[2]s with it, add --add-member", f.request.Site, terms.Name)
			continue
		}
		// After an invitation has expired, only its binding is left of the pact.
		if files := bound[terms.Name]; f.mayRename && f.binding.From != "" && len(files) > 0 && !isWith(pacts, terms.Name, f.request.Site) {
			refusal = render.Usagef("%s belongs to sync %s; choose another --name", files[0], terms.Name)
			continue
		}
		binding, err := f.binding.prepare(s, terms, nil)
		if err != nil {
			return nil, nil, err
		}
		if !warned && authoring.PrintWarnings(s.Command, binding.GetWarnings()) {
			if err := s.Confirm("Invite " + f.request.Site + " with these rules?"); err != nil {
				return nil, nil, err
			}
			warned = true
		}
		if f.request.Pact == "" {
			f.request.Document = terms.Encode()
		}
		resp, err := s.CreateInvitation(s.Ctx, &f.request)
		if adminrpc.CodeOf(err) != "pact.name_taken" {
			return resp, binding, err
		}
		refusal = err
	}
	return nil, nil, refusal
}

// variantsOf returns the names to try if that of a built-in pact is taken.
func variantsOf(name crdt.Pact, self, invited string) (names []crdt.Pact) {
	for n := 1; n <= maxRenames; n++ {
		text := fmt.Sprintf("%s-%s-%s", name, self, invited)
		if n > 1 {
			text += fmt.Sprintf("-%d", n)
		}
		if variant, err := crdt.ParsePact(text); err == nil {
			names = append(names, variant)
		}
	}
	return names
}

// needsActivePact reports whether the invitation is meant to change an existing pact.
func (f *inviteFlags) needsActivePact(self string) bool {
	return f.addMember || f.request.Replace || f.request.Site == self
}

// isWith reports whether site is a member of the named pact.
func isWith(pacts []*adminv1.PactInfo, name crdt.Pact, site string) bool {
	p := lists.FindBy(pacts, (*adminv1.PactInfo).GetName, string(name))
	return slices.Contains(p.GetActive().GetMembers(), site)
}

// isWithOthers reports whether the named pact is active without site, or is offered to another site.
func isWithOthers(pacts []*adminv1.PactInfo, name crdt.Pact, site string) bool {
	p := lists.FindBy(pacts, (*adminv1.PactInfo).GetName, string(name))
	if p.GetState() == adminv1.PactState_PACT_STATE_ACTIVE {
		return !slices.Contains(p.Active.GetMembers(), site)
	}
	return slices.ContainsFunc(p.GetInvitations(), func(inv *adminv1.PactInvitation) bool { return inv.Site != site })
}

// resolveTerms returns the terms to offer. If they are those of an active pact, it names that in the
// request.
func (f *inviteFlags) resolveTerms(s *session, pacts []*adminv1.PactInfo, self, invited crdt.Site) (terms *pact.Pact, err error) {
	pacts = lists.FilterBy(pacts, (*adminv1.PactInfo).GetState, adminv1.PactState_PACT_STATE_ACTIVE)
	if !f.needsActivePact(string(self)) {
		f.pact = cmp.Or(f.pact, builtin.Ticket)
	}
	if f.pact == "" && f.name == "" && len(pacts) > 1 {
		return nil, render.Usagef("there are %d syncs; choose one with --pact", len(pacts))
	}
	// The first pact made from a built-in one has its name, but the next partner must not land in it.
	isTemplate := !f.needsActivePact(string(self)) && slices.Contains(builtin.Names(), f.pact)
	existing := lists.Find(pacts, func(p *adminv1.PactInfo) bool { return p.Name == f.pact || f.pact == "" })
	if existing != nil && f.name == "" && !isTemplate {
		f.request.Pact = existing.Name
		return display.Terms(existing.Active)
	}
	switch source := cmp.Or(f.pact, builtin.Ticket); {
	case f.binding.change.Like != "":
		if terms, err = f.termsLike(s, self, invited); err != nil {
			return nil, err
		}
		f.mayRename = f.name == ""
	case isFile(source):
		if terms, err = loadFile(source); err != nil {
			return nil, err
		}
	case self == invited:
		return nil, render.Usagef("%s is your own name, and a new sync needs a partner; to add an installation to an existing sync, give its name with --pact", self)
	default:
		extras, err := f.binding.extras(s, source)
		if err != nil {
			return nil, err
		}
		if _, terms, err = builtin.PactWith(source, extras, crdt.Pact(source), self, invited); err != nil {
			return nil, render.Usagef("--pact is neither an active sync nor a file, and there is %w", err)
		}
		f.mayRename = f.name == "" && !f.request.Replace
	}
	if terms.Name, err = crdt.ParsePact(cmp.Or(f.name, string(terms.Name))); err != nil {
		return nil, render.Usagef("--name: %w", err)
	}
	switch info := lists.FindBy(pacts, (*adminv1.PactInfo).GetName, string(terms.Name)); {
	case f.addMember && info == nil:
		return nil, render.Usagef("--add-member: there is no active sync %s; see %s", terms.Name, s.CommandLine("sync list"))
	case f.needsActivePact(string(self)) && info != nil && isFile(f.pact):
		return terms, s.checkCurrent(f.pact, terms, info)
	}
	return terms, nil
}

// termsLike returns the terms of the sync that --like names, for another partner. It sets the template of that sync's rules.
func (f *inviteFlags) termsLike(s *session, self, invited crdt.Site) (*pact.Pact, error) {
	like := &f.binding.change.Like
	if *like = s.Names().ID(*like); f.binding.From == "" {
		return nil, render.Usagef("--like needs --from")
	}
	earlier, err := display.FindSync(s.Ctx, s.API, *like)
	if err != nil {
		return nil, err
	}
	resp, err := s.ExportSync(s.Ctx, &adminv1.ExportSyncRequest{Pact: *like})
	if err != nil {
		return nil, err
	}
	terms, err := setup.ImportTerms(resp.Exported, "", self)
	if err != nil {
		return nil, render.Usagef("--like: %w", err)
	}
	for _, side := range earlier.Sides {
		if connection, _, _ := strings.Cut(f.binding.From, ":"); side.Connection.GetName() == connection {
			f.binding.Template = side.Mappings[0].Template
		}
	}
	terms.Name, terms.Members = crdt.Pact(cmp.Or(builtin.Identify(terms), "sync")), lists.SortedSet([]crdt.Site{self, invited})
	return terms, nil
}

// cancel cancels an invitation. req.Pact may also be a display name, or a site that has only one invitation.
func (s *session) cancel(req *adminv1.CancelInvitationRequest) error {
	titles := s.Names()
	var invitations []*adminv1.PactInvitation
	for _, sync := range titles.Syncs {
		invitations = append(invitations, lists.FilterBy(sync.Pact.Invitations, (*adminv1.PactInvitation).GetSite, req.Pact)...)
	}
	if req.Id == "" && len(invitations) == 1 {
		req.Pact, req.Id = invitations[0].Pact, invitations[0].Id
	} else if titles.Sync(req.Pact) == req.Pact {
		req.Pact = titles.ID(req.Pact)
	}
	resp, err := s.CancelInvitation(s.Ctx, req)
	if err != nil {
		return err
	}
	inv := resp.Invitation
	if inv == nil {
		return s.Done("dismissed the notice about the lapsed invitation to "+render.OneLine(titles.Sync(req.Pact)), "", nil)
	}
	summary := fmt.Sprintf("canceled the invitation of %s to %s", inv.Site, render.OneLine(titles.Sync(inv.Pact)))
	info, _, _ := s.get(inv.Pact) // nil if the pact consisted only of the invitation
	warning, err := display.CheckCanceled(info, inv)
	if err != nil {
		return err
	}
	if warning != "" {
		summary += "\n" + warning + "; entente status then reports that"
	}
	for _, a := range info.GetActive().GetAgents() {
		if a.Site == inv.Site && a.Revoked {
			summary += fmt.Sprintf("\n%s stays revoked and gets no new keys; if its keys are safe, run: %s", display.AgentName(a), s.CommandLine("pact trust", inv.Pact, a.Fingerprint))
		}
	}
	return s.Done(summary, "", inv)
}
