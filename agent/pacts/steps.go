package pacts

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/ledger"
)

// This file derives the state of a partnership from the ledger, so that all members see the same names, times and reasons.

// step is the stored form of an adminv1.PartnerStep.
type step struct {
	Site     crdt.Site `json:"site,omitempty"`
	AtMillis int64     `json:"at_ms,omitempty"`
	Reason   string    `json:"reason,omitempty"`
	Fields   []string  `json:"fields,omitempty"`
	Ends     bool      `json:"ends,omitempty"`
}

// stepOf returns the step of the site that has proposed v.
func stepOf(v *ledger.Version) step {
	return step{Site: v.Proposer, AtMillis: v.ProposedMillis, Reason: printable(v.Comment)}
}

// info returns nil for the zero step.
func (s step) info() *adminv1.PartnerStep {
	if s.Site == "" {
		return nil
	}
	info := &adminv1.PartnerStep{Site: string(s.Site), Reason: s.Reason, Fields: s.Fields, Ends: s.Ends}
	if s.AtMillis != 0 {
		info.At = timestamp(s.AtMillis)
	}
	return info
}

// rejectionOf returns the step of the site that has rejected v, which was proposed as the version after active.
func rejectionOf(active, v *ledger.Version) step {
	s := step{Site: v.Rejection.Signer.Site, AtMillis: v.Rejection.AtMillis, Reason: printable(v.Rejection.Reason)}
	if active == nil {
		return s
	}
	for _, change := range pactfile.Diff(active.Pact, v.Pact) {
		path := strings.Split(change.Key, ".")
		if change.Old != "" || len(path) < 2 || path[len(path)-2] != "fields" {
			s.Fields = nil
			break
		}
		s.Fields = append(s.Fields, path[len(path)-1])
	}
	return s
}

// endingOf returns the step that has ended the pact for this agent, or the zero step.
func endingOf(r *replica) (s step) {
	if m := r.Removal; m != nil && m.covers(r.self) { // the hub does not have the version yet
		return step{Site: r.self.Site, Reason: printable(m.Comment), Ends: true}
	}
	for i := len(r.chain.Versions) - 1; i > 0 && r.isOver(); i-- {
		if r.chain.Versions[i-1].Lists(r.self) {
			s = stepOf(r.chain.Versions[i])
			s.Ends = true
			break
		}
	}
	return s
}

// waitsOf returns a notice for each partner whose answer this site awaits.
func waitsOf(r *replica) (all noticeList) {
	active := r.chain.Active()
	for _, inv := range r.openInvitations() {
		isMember := active != nil && active.Pact.IsMember(inv.Site)
		isListed := slices.ContainsFunc(all, func(n notice) bool { return n.Step.Site == inv.Site })
		if !isMember && !isListed && r.now <= inv.ExpiresMillis {
			all.addStep(step{Site: inv.Site, AtMillis: inv.AtMillis}, admin.CodeInvited, string(inv.Site), "%s is invited, and has not joined yet", inv.Site)
		}
	}
	for _, v := range r.current().Proposals {
		if v.Proposer != r.self.Site || v.Rejection != nil || !r.isEndorsed(v) {
			continue
		}
		for _, site := range except(r.chain.Missing(v), []crdt.Site{r.self.Site}) {
			all.addStep(step{Site: site, AtMillis: v.ProposedMillis}, admin.CodeOwnProposal, string(site)+"/"+v.Hash.String(),
				"version %d waits for the answer of %s", v.Pact.Version, site)
		}
	}
	return all
}
