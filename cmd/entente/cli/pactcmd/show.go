package pactcmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const optionalPactHelp = "PACT may be left out if the agent has only one."

func newList() *cobra.Command {
	c := newCommand("list", "List the agent's pacts",
		"List the agent's pacts with their members and open proposals, and print the fingerprint of the agent's keys.",
		func(s *session, _ []string) error {
			pacts, err := s.Pacts(s.Ctx)
			if err != nil {
				return err
			}
			self, err := s.Self(s.Ctx)
			if err != nil {
				return err
			}
			return render.Show(s.Command, pacts, func(w *render.Text) {
				writeList(w, pacts)
				fmt.Fprintf(w, "this agent is %s, with the fingerprint %s\nread aloud: %s\n", display.AgentName(self), self.Fingerprint, display.Words(self.Fingerprint))
			})
		}, "name")
	c.Aliases = []string{"ls"}
	return c
}

func writeList(w *render.Text, pacts []*adminv1.PactInfo) {
	if len(pacts) == 0 {
		fmt.Fprintln(w, "no pacts; create one with entente pact invite, or join one with entente pact accept")
		return
	}
	w.Row("PACT", "STATE", "VERSION", "MEMBERS", "OPEN")
	var unreachable error
	for _, p := range pacts {
		var open []string
		for _, v := range p.Proposals {
			if v.Rejection == nil {
				open = append(open, fmt.Sprintf("version %d waits for %s", v.Number, display.Join(v.Missing)))
			}
		}
		for _, inv := range p.Invitations {
			open = append(open, inv.Site+" is invited")
		}
		version := "-"
		if p.Active != nil {
			version = fmt.Sprint(p.Active.Number)
		}
		state := display.StateName(p.State)
		if display.IsOutdated(p) {
			state = "unknown (this agent is revoked)"
		}
		unreachable = cmp.Or(unreachable, display.CheckHub(p))
		w.Row(p.Name, state, version, render.OrDash(display.Join(p.Active.GetMembers())), render.OrDash(strings.Join(open, "; ")))
	}
	if unreachable != nil {
		fmt.Fprintln(w, unreachable)
	}
}

func newShow() *cobra.Command {
	var document bool
	c := newCommand("show [PACT]", "Show a pact's fields, members, fingerprints and history",
		`Show what a pact shares and in which direction, the fingerprints of its members, who signed each version, and the
open proposals and invitations. With --document, print the active version as a pact file, which you can edit and
pass to entente pact propose.
`+optionalPactHelp,
		func(s *session, args []string) error {
			info, self, err := s.get(cmdutil.OptionalArg(args, 0))
			if err != nil {
				return err
			}
			if !document {
				return render.Show(s.Command, info, func(w *render.Text) { s.writePact(w, info, self) })
			}
			if info.Active == nil {
				return render.Usagef("%s, so it has no version yet", display.DescribeState(info))
			}
			terms, err := display.Terms(info.Active)
			if err != nil {
				return err
			}
			_, err = s.OutOrStdout().Write(pactfile.Format(terms)) // Format escapes control characters
			return err
		})
	c.Flags().BoolVar(&document, "document", false, "print only the active version, as a pact file")
	return c
}

func (s *session) writePact(w *render.Text, info *adminv1.PactInfo, self *adminv1.PactAgent) {
	fmt.Fprintln(w, display.DescribeState(info)+uploadNote(info))
	if info.Hub != "" {
		fmt.Fprintf(w, "it is on hub %s\n", info.Hub)
	}
	if info.Active != nil {
		writeActive(w, info, self)
	}
	if len(info.Invitations)+len(info.Proposals)+len(info.Notices) > 0 {
		fmt.Fprintln(w)
	}
	for _, inv := range info.Invitations {
		fmt.Fprintf(w, "invitation %s: %s has invited %s, until %s\n", short(inv.Id), display.AgentName(inv.Inviter.GetSigner()), inv.Site, dateTime(inv.ExpiresAt))
	}
	for _, v := range info.Proposals {
		fmt.Fprintf(w, "proposal: %s\n  %s\n", describeVersion(info.Active, v), describeProgress(v))
	}
	for _, n := range info.Notices {
		render.Linef(w, "%s: %s", n.Code, n.Message)
	}
	if slices.ContainsFunc(info.Proposals, (*adminv1.PactVersion).GetNeedsAcceptance) {
		render.Next(w, s.CommandLine("pact diff", info.Name))
	}
}

func writeActive(w *render.Text, info *adminv1.PactInfo, self *adminv1.PactAgent) {
	terms, err := display.Terms(info.Active)
	if err != nil {
		w.Fail(err)
		return
	}
	fmt.Fprintf(w, "version %d (%s) has the members %s\n\n", info.Active.Number, short(info.Active.Hash), display.Join(info.Active.Members))
	writeSharing(w, terms, crdt.Site(self.Site))
	if k := info.Key; k != nil {
		fmt.Fprintf(w, "This agent encrypts values with key %s, created on %s.\n", k.Id, dateTime(k.CreatedAt))
	}
	fmt.Fprintln(w)
	writeAgents(w, info.Active.Agents, self)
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

func newDiff() *cobra.Command {
	c := newCommand("diff [PACT | FILE] [VERSION]", "Show what a proposal, a version or a pact file changes",
		`Compare the open proposals of a pact with its active version. With a version number, show what that version
changed. With a pact file, compare the file with the active version.
`+optionalPactHelp,
		func(s *session, args []string) error {
			if len(args) == 1 && isFile(args[0]) {
				return s.diffFile(args[0])
			}
			info, _, err := s.get(cmdutil.OptionalArg(args, 0))
			if err != nil {
				return err
			}
			if len(args) == 2 {
				return s.diffVersion(info, args[1])
			}
			return s.diffProposals(info)
		})
	c.Args = cobra.MaximumNArgs(2)
	return c
}

func (s *session) diffFile(file string) error {
	terms, err := loadFile(file)
	if err != nil {
		return err
	}
	info, _, err := s.get(string(terms.Name))
	if err != nil {
		return err
	}
	active, err := display.Terms(info.Active)
	if err != nil {
		return err
	}
	from := info.Active.GetNumber()
	d := difference{display.Difference{Pact: info.Name, From: from, To: from + 1, Changes: pactfile.Diff(active, terms)}, fmt.Sprintf("%s, compared with version %d", file, from)}
	terms.Version = d.To
	if d.Warnings, err = display.PactWarnings(info.History, terms); err != nil {
		return err
	}
	return render.Show(s.Command, []difference{d}, func(w *render.Text) {
		if d.write(w); len(d.Changes) > 0 {
			render.Next(w, s.CommandLine("pact propose", file))
		}
	})
}

func (s *session) diffVersion(info *adminv1.PactInfo, number string) error {
	var prev *adminv1.PactVersion
	for _, v := range info.History {
		if fmt.Sprint(v.Number) != number {
			prev = v
			continue
		}
		d, err := differenceOf(info.History, prev, v)
		if err != nil {
			return err
		}
		return render.Show(s.Command, []difference{d}, func(w *render.Text) { d.write(w) })
	}
	return render.Usagef("version %q of pact %s has not taken effect; to see the proposals, leave out the version", number, info.Name)
}

func (s *session) diffProposals(info *adminv1.PactInfo) error {
	open := lists.Filter(info.Proposals, func(v *adminv1.PactVersion) bool { return v.Rejection == nil })
	if err := display.CheckHub(info); err != nil && len(open) == 0 {
		return err
	}
	differences := make([]difference, len(open))
	for i, v := range open {
		var err error
		if differences[i], err = differenceOf(info.History, info.Active, v); err != nil {
			return err
		}
	}
	return render.Show(s.Command, differences, func(w *render.Text) {
		if len(open) == 0 {
			fmt.Fprintf(w, "pact %s has no open proposals\n", info.Name)
		}
		for i, v := range open {
			differences[i].write(w)
			if fmt.Fprintln(w, describeProgress(v)); v.NeedsAcceptance {
				render.Next(w, s.CommandLine("pact accept", info.Name, "--confirm", short(v.Hash)))
			}
		}
	})
}
