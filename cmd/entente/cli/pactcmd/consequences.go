package pactcmd

import (
	"fmt"
	"io"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// writeConsequences describes what follows if next replaces the version active. It returns whether
// that removes a member or stops a system.
func (s *session) writeConsequences(w io.Writer, active, next *adminv1.PactVersion) (disruptive bool) {
	removes := writeMemberChanges(w, active, next)
	return s.warnOfMisfits(w, next.Document) || removes
}

func writeMemberChanges(w io.Writer, active, next *adminv1.PactVersion) (removes bool) {
	added, removed := display.MemberChanges(active, next)
	for _, site := range added {
		fmt.Fprintln(w, display.NewMember(site))
	}
	for _, site := range removed {
		fmt.Fprintln(w, display.RemovedMember(site))
	}
	return len(removed) > 0
}

// warnOfMisfits names the systems whose binding files do not fit a pact document, and returns whether
// there are any.
func (s *session) warnOfMisfits(w io.Writer, document []byte) bool {
	resp, err := s.CheckPactBindings(s.Ctx, &adminv1.CheckPactBindingsRequest{Document: document})
	if err != nil {
		render.Linef(w, "WARNING: cannot check whether your rules fit this version: %s", err.Error())
	}
	for _, m := range resp.GetMisfits() {
		fmt.Fprintf(w, "WARNING: with this version, %s stops syncing until you correct its rules:\n", render.OneLine(s.Names().System(m.System)))
		for _, f := range m.Findings {
			finding := problem.AsFinding(f)
			finding.File = shorten(f.File)
			render.Linef(w, "  %s", finding.Error())
		}
	}
	return len(resp.GetMisfits()) > 0
}

// warnOfDuplicates warns if the agent has had other pacts than the named one, which is new to it. The
// agent no longer knows which systems an erased pact has synced.
func warnOfDuplicates(w io.Writer, pacts []*adminv1.PactInfo, name string) {
	if over := display.EarlierPacts(pacts, name); len(over) > 0 {
		fmt.Fprintf(w, "WARNING: you have synced before, in the sync %s. With the same partner and systems, its records sync again.\n"+
			"If either side has installed Entente anew since, they are DUPLICATED instead. To prevent that, the accepting side\n"+
			"starts Entente with --paused before it accepts, and links the records: see\n%sdocs/manual/06-existing-records.md\n", display.Join(over), render.RepositoryURL)
	}
}

// checkCurrent returns an error unless a pact file is based on the active version, whose changes it
// would otherwise undo.
func (s *session) checkCurrent(file string, terms *pact.Pact, info *adminv1.PactInfo) error {
	if !display.IsCurrent(terms, info) {
		return render.Usagef("%s has version %d, but version %d of sync %s is active, so the file may undo other changes; get a current file with %s, and repeat your edits in it",
			file, terms.Version, info.Active.Number, info.Name, s.CommandLine("sync export", info.Name, "--terms"))
	}
	return nil
}

// invitationWarnings returns the warnings for the version that an invitation offers.
func (s *session) invitationWarnings(offered *pact.Pact) ([]string, error) {
	if offered.Version == 1 {
		return nil, nil
	}
	info, _, err := s.get(string(offered.Name))
	if err != nil {
		return nil, err
	}
	return display.PactWarnings(info.History, offered)
}
