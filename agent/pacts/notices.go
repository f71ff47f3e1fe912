package pacts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/wire"
)

// Codes of notices, besides those of packages ledger and wire.
const (
	codeProposal       = admin.CodeProposal
	codeMemberGone     = admin.CodeMemberGone
	codeAgentsChanged  = "pact.agents_changed"
	codeRemoved        = admin.CodeRemoved
	codeRevoked        = "pact.revoked"
	codeNoConsent      = "pact.no_consent"
	codeRemovalDropped = "pact.removal_dropped"
	codeExcluded       = "pact.excluded"
	codeKeys           = "pact.keys"
	codeSuspended      = "pact.suspended"
	codeUpload         = "pact.upload"
	codeFileWrite      = "pact.file_write"
	codeFileDamaged    = "pact.file_damaged"
	codeBadReply       = "invite.bad_reply"
	codeLapsed         = "invite.lapsed"
)

const (
	// reportLifetime is how long a past event stays among the notices, unless it has ended the pact.
	reportLifetime = 7 * 24 * time.Hour
	maxReports     = 64
)

// notice is something that needs an administrator's attention.
type notice struct {
	Code    string `json:"code"`
	Subject string `json:"subject,omitempty"` // distinguishes notices with the same code
	Message string `json:"message"`
	Alarm   bool   `json:"alarm,omitempty"`
	// Step is zero unless the notice is about a step of a partner.
	Step step `json:"step,omitzero"`
	// isProblem means that the agent is not ready. It is never set in a report.
	isProblem bool
}

// problem returns the notice of a pact as a report for the agent's list of problems.
func (n *notice) problem(pact crdt.Pact) *adminv1.Problem {
	name := string(pact)
	p := &adminv1.Problem{
		Code: n.Code, Subject: name, Instance: n.Subject, Pacts: []string{name}, Blocking: n.isProblem, Step: n.Step.info(),
		Message: "sync " + name + ": " + n.Message, Command: []string{"sync", "show", name},
		// The rejection of a proposal is past. That of this site's acceptance, which has no subject, lasts until it leaves.
		Dismissible: n.Code == ledger.ErrRejected.Error() && n.Subject != "",
	}
	p.Since = p.Step.GetAt()
	return p
}

// report is a notice about a past event.
type report struct {
	notice
	AtMillis int64 `json:"at_ms"`
}

// report adds a notice for reportLifetime, unless it is there already. It returns whether it is new.
func (r *replica) report(code, subject, format string, args ...any) bool {
	if slices.ContainsFunc(r.Reports, func(p report) bool { return p.Code == code && p.Subject == subject }) {
		return false
	}
	if len(r.Reports) >= maxReports { // drop the oldest that is not an alarm, if there is one
		i := max(0, slices.IndexFunc(r.Reports, func(p report) bool { return !p.Alarm }))
		r.Reports = slices.Delete(r.Reports, i, i+1)
	}
	r.Reports = append(r.Reports, report{notice{Code: code, Subject: subject, Message: printable(fmt.Sprintf(format, args...))}, r.now})
	return true
}

// report is like replica.report for the step of a partner.
func (s step) report(r *replica, code, subject, format string, args ...any) {
	if r.report(code, subject, format, args...) {
		r.Reports[len(r.Reports)-1].Step = s
	}
}

// dismiss removes the reports that match, and returns whether there were any.
func (r *record) dismiss(matches func(report) bool) bool {
	before := len(r.Reports)
	r.Reports = slices.DeleteFunc(r.Reports, matches)
	return len(r.Reports) < before
}

// raise is like report for an alarm, which also goes to the log and the audit log.
func (r *replica) raise(code, subject, format string, args ...any) {
	if r.report(code, subject, format, args...) {
		p := &r.Reports[len(r.Reports)-1]
		p.Alarm = true
		r.unlogged = append(r.unlogged, auditEvent{by: audit.ByAgent, action: "sync alarm", reason: p.Message, details: []any{"code", code}, alarm: code + ": " + p.Message})
	}
}

// printable returns text from a partner or the hub as one line that cannot control a terminal.
func printable(text string) string {
	const maxRunes = 2 * ledger.MaxTextBytes
	return fmt.Sprintf("%.*s", maxRunes, strings.Map(func(c rune) rune {
		if !unicode.IsPrint(c) {
			return ' '
		}
		return c
	}, text))
}

type noticeList []notice

func (l *noticeList) add(code, subject, format string, args ...any) {
	*l = append(*l, notice{Code: code, Subject: subject, Message: printable(fmt.Sprintf(format, args...))})
}

// addStep is like add for the step of a partner.
func (l *noticeList) addStep(s step, code, subject, format string, args ...any) {
	l.add(code, subject, format, args...)
	(*l)[len(*l)-1].Step = s
}

// findNotices returns the reports, and the notices about the present state.
func (r *replica) findNotices() []notice {
	var all noticeList
	for _, p := range r.Reports {
		all = append(all, p.notice)
	}
	all.addState(r)
	if r.saveErr != nil {
		all.add(codeFileWrite, "", "it does not sync, because its file cannot be written (%v); this is retried, so check the disk", r.saveErr)
	}
	if r.uploadErr != nil && len(r.uploads()) > 0 {
		all.add(codeUpload, "", "the hub lacks versions, keys or invitations of Entente (%v); the upload is retried", r.uploadErr)
	}
	for _, own := range r.Invitations {
		if _, inv := r.withInvitation(own); inv != nil && own.Confirmed == nil && r.now > inv.ExpiresMillis {
			all.addStep(step{Site: inv.Site, AtMillis: inv.ExpiresMillis}, string(wire.ReasonInviteExpired), invitationName(inv.ID),
				"the invitation of %s expired at %s; invite it again, or cancel the invitation", inv.Site, formatTime(inv.ExpiresMillis))
		}
	}
	for _, v := range r.current().Proposals {
		if r.needsAcceptance(v) {
			all.addStep(stepOf(v), codeProposal, v.Hash.String(), "version %d (%s), proposed by %s, needs your answer; review it, then accept or reject it",
				v.Pact.Version, v.Hash, v.Proposer)
		}
	}
	if r.takesPart() {
		all.addKeys(r)
	}
	return all
}

func (l *noticeList) addState(r *replica) {
	switch m := r.Removal; {
	case r.state == adminv1.PactState_PACT_STATE_NOT_LISTED && listsOtherKeys(r):
		l.add(string(wire.ReasonPactNotListed), "", "it lists other keys for this agent than its own (fingerprint %s), so it does not sync. If the disk was lost, join again with the recovery key: "+
			"move the data directory away, and run entente agent init TOKEN --recovery-key-file FILE --replace-keys. "+
			"After entente agent init --rekey, ask a partner to run entente sync invite %s --pact %s --replace. "+
			"Without the recovery key, join as a new member with another site name", r.self.Fingerprint(), r.self.Site, r.name)
		(*l)[len(*l)-1].isProblem = true
	case r.state == adminv1.PactState_PACT_STATE_NOT_LISTED:
		l.add(string(wire.ReasonPactNotListed), "", "this agent's keys (fingerprint %s) are not in the pact, so it does not sync; ask another agent of this site for an invitation "+
			"(entente sync invite %s --pact %s)", r.self.Fingerprint(), r.self.Site, r.name)
	case r.state == adminv1.PactState_PACT_STATE_PENDING && r.hasView:
		if v := r.view.Proposal(r.Reply.Hash); v != nil && v.Rejection != nil {
			l.add(ledger.ErrRejected.Error(), "", "%s has rejected your acceptance (%q); ask for a new invitation, or leave the sync", v.Rejection.Signer.Site, v.Rejection.Reason)
		} else if v == nil && r.view.Invitation(r.Reply.Invitation) == nil {
			l.add(codeLapsed, "", "the invitation by %s has expired or was canceled, or the sync changed first; ask for a new invitation, or leave the sync", r.Reply.Inviter)
		} else if v == nil && !isReplyCurrent(r) {
			l.add(codeLapsed, "", "the terms have changed since you accepted the invitation by %s; enter its code again to review and accept them", r.Reply.Inviter)
		}
	case m.isStalled(r):
		l.add(codeSuspended, "", "it does not sync: another version took effect before the removal that was to end it; to end it, leave %s", r.name)
	case m.suspends() && !m.Complete:
		l.add(codeSuspended, "", "it does not sync, because it changed during a removal; the other members must accept proposal %s, or you can withdraw it", m.Hash)
	case m.suspends() && r.uploadErr != nil && !m.covers(r.self):
		l.add(codeSuspended, "", "it does not sync until the hub has accepted the removal; this is retried")
	case m == nil && r.takesPart() && r.joinedByWithdrawnReply():
		l.add(codeSuspended, "", "it took effect although your side had withdrawn, and does not sync; tell the members by leaving it")
	case r.state == adminv1.PactState_PACT_STATE_WAITING_FOR_KEYS && r.keyErr == nil:
		l.add(codeKeys, "", "it starts to sync when another member is online and has granted the sync's keys")
	}
}

// listsOtherKeys reports whether the pact has an agent with this agent's name and other keys. A pact
// that only has the site's other agents may not be meant for this one.
func listsOtherKeys(r *replica) bool {
	active := cmp.Or(r.chain.Active(), r.view.Active())
	return active != nil && slices.ContainsFunc(active.Agents, func(key ledger.PublicKey) bool { return key.Name() == r.self.Name() && key != r.self })
}

func (l *noticeList) addKeys(r *replica) {
	if r.keyErr != nil {
		l.add(codeKeys, "own", "Entente cannot create or grant a key: %v", r.keyErr)
	}
	active := r.chain.Active()
	for _, key := range r.Revoked {
		if active.Lists(key) {
			l.add(codeRevoked, key.Name(), "agent %s is revoked and gets no new keys; remove it (entente sync remove --partner), or replace its keys (entente sync invite %s --pact %s --replace). "+
				"If the revocation was a mistake, use entente pact trust", key.Name(), key.Site, r.name)
		}
	}
	reported := map[ledger.PublicKey]bool{}
	for _, k := range r.chain.Keys {
		creator := k.Creator()
		if _, ok := r.secret(k); ok || reported[creator] || !active.Lists(creator) {
			continue
		}
		if k.IsGrantedTo(r.self) {
			reported[creator] = true
			l.add(codeKeys, creator.Name(), "key %s of installation %s cannot be unwrapped, so the edits that use it wait; tell that side", k.ID, creator.Name())
		} else if slices.Contains(r.chain.LeftOut(k), r.self) {
			reported[creator] = true
			l.add(codeExcluded, creator.Name(), "agent %s regards this agent as revoked and withholds its keys, so the new edits of %s cannot be read here; "+
				"if that is a mistake, ask that site to run entente pact trust %s %s", creator.Name(), creator.Name(), r.name, r.self.Fingerprint())
		}
	}
}
