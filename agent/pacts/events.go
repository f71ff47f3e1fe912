package pacts

import (
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// maxAudited limits record.Audited. It exceeds the number of events that the open proposals and
// invitations of a large pact amount to.
const maxAudited = 8192

// auditEvent is an event for the audit log.
type auditEvent struct {
	by, action, reason string
	details            []any
	alarm              string // if set, also logged as an error
}

// log adds an event to the audit log, once the change is stored.
func (r *replica) log(by, action, reason string, details ...any) {
	r.unlogged = append(r.unlogged, auditEvent{by: by, action: action, reason: printable(reason), details: details})
}

// actor returns the audit log's name for a signer.
func (r *replica) actor(key ledger.PublicKey) string {
	if key == r.self {
		return audit.ByAgent
	}
	return key.Name()
}

func agentNames(keys []ledger.PublicKey) string {
	return strings.Join(lists.Map(keys, ledger.PublicKey.Name), ", ")
}

// changedKeys lists the keys of the pact file that v changes. It returns "" for the first version.
func (r *replica) changedKeys(v *ledger.Version) string {
	previous := lists.Find(r.chain.Versions, func(previous *ledger.Version) bool { return previous.Hash == v.Previous })
	if previous == nil {
		return ""
	}
	var keys []string
	for _, change := range pactfile.Diff(previous.Pact, v.Pact) {
		keys = append(keys, change.Key)
	}
	return strings.Join(keys, ",")
}

// awaits reports whether v is the version with which this agent founds or joins the pact.
func (r *record) awaits(v *ledger.Version) bool {
	return r.Reply != nil && r.Reply.Hash == v.Hash || r.invitationIndex(v.Invitation) >= 0
}

// auditChain logs and reports what the chain has in addition to old.
func (r *replica) auditChain(old *ledger.Ledger) {
	adopted := old.Active() == nil
	for i := len(old.Versions); i < len(r.chain.Versions); i++ {
		v, previous := r.chain.Versions[i], &ledger.Version{}
		if i > 0 {
			previous = r.chain.Versions[i-1]
		}
		var signers []ledger.PublicKey
		for _, s := range v.Signatures {
			signers = append(signers, s.Signer)
		}
		last := v.Signatures[len(v.Signatures)-1]
		details := []any{
			"version", v.Pact.Version, "hash", v.Hash, "proposer", v.Proposer, "signers", agentNames(signers), "signed", formatTime(last.AtMillis),
			"changed", r.changedKeys(v), "added", agentNames(except(v.Agents, previous.Agents)), "removed", agentNames(except(previous.Agents, v.Agents)),
		}
		if adopted && !r.awaits(v) { // it took effect before this agent joined or was rebuilt
			details = append(details, "replayed", true)
		}
		r.log(last.Signer.Name(), "sync version took effect", v.Comment, details...)
		r.dismiss(func(p report) bool { return p.Code == ledger.ErrRejected.Error() }) // superseded by v
		r.dismiss(func(p report) bool {                                                // about a party that has rejoined
			site, _, _ := strings.Cut(p.Subject, " ")
			return p.Code == codeMemberGone && v.Pact.IsMember(crdt.Site(site)) || p.Code == codeRemoved && !p.Alarm && v.Lists(r.self)
		})
		if r.Audited = nil; !adopted && previous.Lists(r.self) {
			r.checkConsent(previous, v)
			r.reportVersion(previous, v)
		}
	}
	for _, k := range r.chain.Keys {
		if !adopted && !k.IsIDKey && old.Key(k.ID) == nil {
			r.log(r.actor(k.Creator()), "sync key created", "", "key", k.ID, "signed", formatTime(k.CreatedMillis()))
		}
	}
	if e := r.chain.Erasure; e != nil && old.Erasure == nil && e.Signer != r.self {
		r.log(e.Signer.Name(), "sync erased at the hub", "", "signed", formatTime(e.AtMillis))
	}
}

// checkConsent revokes the agents that v adds against this site's will: after the invitation was
// canceled, or, for a new member or an agent of this site, without the signature of a trusted agent of
// this site.
func (r *replica) checkConsent(previous, v *ledger.Version) {
	if !v.Lists(r.self) {
		return
	}
	consented := slices.ContainsFunc(except(previous.AgentsOf(r.self.Site), r.Revoked), v.SignedBy)
	for _, key := range except(v.Agents, previous.Agents) {
		cause := "although your side had canceled the invitation"
		if !slices.Contains(r.Withdrawn, v.Hash) {
			if consented || key.Site != r.self.Site && previous.Pact.IsMember(key.Site) {
				continue
			}
			cause = "without the signature of a trusted installation of your side"
		}
		r.raise(codeNoConsent, fmt.Sprintf("%x %s %d", v.Invitation[:], key.Name(), v.Pact.Version), "installation %s has joined in version %d %s. It gets no keys from this one, "+
			"but may get them from others; tell the members, and run %s", key.Name(), v.Pact.Version, cause, removeCommand(v, key))
		r.revoke(key, audit.ByAgent, "it has joined "+cause)
	}
}

// removeCommand returns the command that removes an agent of v, or its site if that has no other.
func removeCommand(v *ledger.Version, key ledger.PublicKey) string {
	party := key.Name()
	if len(v.AgentsOf(key.Site)) == 1 {
		party = string(key.Site)
	}
	return fmt.Sprintf("entente sync remove %s --partner %s", v.Pact.Name, party)
}

// reportVersion reports the changes of members and agents that this agent has not signed.
func (r *replica) reportVersion(previous, v *ledger.Version) {
	number, departure := v.Pact.Version, stepOf(v)
	switch {
	case v.SignedBy(r.self):
		return
	case !v.Lists(r.self) && v.Pact.IsMember(r.self.Site) && !slices.ContainsFunc(previous.AgentsOf(r.self.Site), v.SignedBy):
		r.raise(codeRemoved, fmt.Sprint(number), "the partners have replaced this installation's keys in version %d, and another installation now acts for your side; if you did not ask for that, tell them and the hub's operator", number)
		return
	case !v.Lists(r.self):
		departure.Ends = v.Proposer != r.self.Site
		departure.report(r, codeRemoved, fmt.Sprint(number), "this installation is no longer in the sync since version %d, proposed by %s; synced records stay in your systems", number, v.Proposer)
		return
	}
	for _, site := range previous.Pact.Members {
		subject, consequence := fmt.Sprint(site, " ", number), "it gets no new keys"
		if v.Pact.Ended() {
			consequence = "the sync has ended, and can be removed"
		}
		departure.Site, departure.Ends = site, v.Pact.Ended() && site == v.Proposer
		switch {
		case hasLeft(previous, v, site):
			departure.report(r, codeMemberGone, subject, "%s has left in version %d; %s", site, number, consequence)
		case !v.Pact.IsMember(site):
			departure.report(r, codeMemberGone, subject, "%s was removed in version %d; %s", site, number, consequence)
		case !slices.Equal(previous.AgentsOf(site), v.AgentsOf(site)):
			r.report(codeAgentsChanged, subject, "the installations of %s have changed in version %d; compare their fingerprints with that partner", site, number)
		}
	}
}

// auditPending logs what other agents have done about the next version.
func (r *replica) auditPending() {
	l := r.current()
	for _, inv := range l.Invitations {
		if r.markAudited(inv.Signer, "invitation", invitationName(inv.ID)) {
			r.log(inv.Signer.Name(), "invitation created", "", "invitation", invitationName(inv.ID), "site", inv.Site, "version", inv.Pact.Version, "signed", formatTime(inv.AtMillis))
		}
	}
	for _, v := range l.Proposals {
		if !l.IsEndorsed(v) {
			continue
		}
		for i, s := range v.Signatures {
			action, reason := "sync version accepted", ""
			if i == 0 {
				action, reason = "sync version proposed", v.Comment
			}
			if r.markAudited(s.Signer, "signature", v.Hash.String()) {
				r.log(s.Signer.Name(), action, reason, "version", v.Pact.Version, "hash", v.Hash, "changed", r.changedKeys(v), "signed", formatTime(s.AtMillis))
			}
		}
		if x := v.Rejection; x != nil && r.markAudited(x.Signer, "rejection", v.Hash.String()) {
			r.log(x.Signer.Name(), "sync version rejected", x.Reason, "version", v.Pact.Version, "hash", v.Hash, "signed", formatTime(x.AtMillis))
			if v.SignedBy(r.self) {
				rejectionOf(r.chain.Active(), v).report(r, ledger.ErrRejected.Error(), v.Hash.String(), "%s has rejected version %d (%s)", x.Signer.Site, v.Pact.Version, v.Hash)
			}
		}
	}
}

// markAudited marks another agent's action as logged, and returns whether it must be logged now.
// This agent's own actions are logged where they happen, with the operator's name.
func (r *replica) markAudited(signer ledger.PublicKey, kind, id string) bool {
	event := kind + " " + id + " " + signer.Name()
	if signer == r.self || slices.Contains(r.Audited, event) {
		return false
	}
	r.Audited = append(r.Audited[max(0, len(r.Audited)+1-maxAudited):], event)
	return true
}
