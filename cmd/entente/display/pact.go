package display

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/wire"
)

// Terms decodes a version's document. It returns nil if v is nil.
func Terms(v *adminv1.PactVersion) (*pact.Pact, error) {
	if v == nil {
		return nil, nil
	}
	return DecodePact(v.Document)
}

// DecodePact decodes the document of a version or an invitation.
func DecodePact(document []byte) (*pact.Pact, error) {
	p, err := pact.Decode(document)
	if err != nil {
		return nil, fmt.Errorf("%w; use the version of Entente that is running", err)
	}
	return p, nil
}

// AgentName returns "SITE/AGENT".
func AgentName(a *adminv1.PactAgent) string { return a.GetSite() + "/" + a.GetAgent() }

// Join separates names with commas.
func Join[S ~string](sites []S) string {
	return strings.Join(lists.Strings(sites), ", ")
}

// IsOutdated reports whether the hub has revoked this agent, which then learns nothing about the pact.
func IsOutdated(info *adminv1.PactInfo) bool {
	return lists.ContainsBy(info.Notices, (*adminv1.PactNotice).GetCode, string(wire.ReasonAgentRevoked))
}

// CheckHub returns an error if the hub is unreachable, so that proposals may be missing from info, which
// may be nil.
func CheckHub(info *adminv1.PactInfo) error {
	for _, n := range info.GetNotices() {
		if n.Code == string(wire.ReasonHubUnreachable) {
			return adminrpc.Unavailablef(n.Code, "%s", n.Message)
		}
	}
	return nil
}

// DescribeState returns a sentence about the state of a pact, without a period.
func DescribeState(info *adminv1.PactInfo) string {
	if IsOutdated(info) {
		return "sync " + info.Name + " does not sync, because this installation is revoked"
	}
	phrase := map[adminv1.PactState]string{
		adminv1.PactState_PACT_STATE_DRAFT:      "has not been started",
		adminv1.PactState_PACT_STATE_INVITED:    "waits for the invited partner to accept",
		adminv1.PactState_PACT_STATE_PENDING:    "waits for the members' signatures",
		adminv1.PactState_PACT_STATE_ENDED:      "has ended",
		adminv1.PactState_PACT_STATE_LEFT:       "does not sync, because your side has left",
		adminv1.PactState_PACT_STATE_REMOVED:    "does not sync, because you were removed",
		adminv1.PactState_PACT_STATE_NOT_LISTED: "does not list this installation's keys",
	}[info.State]
	return "sync " + info.Name + " " + cmp.Or(phrase, "is "+admin.PactStateName(info.State))
}

// Proposer names the site that has proposed v. If that site joins with v, it also names the inviter,
// whose signature comes next.
func Proposer(prev, v *adminv1.PactVersion) string {
	signature := lists.Find(v.Signatures, func(s *adminv1.PactSignature) bool { return s.Signer.GetSite() != v.Proposer })
	if signature == nil || slices.Contains(prev.GetMembers(), v.Proposer) {
		return v.Proposer
	}
	return v.Proposer + " (invited by " + signature.Signer.GetSite() + ")"
}

// Progress returns what a proposal is waiting for, or who has rejected it.
func Progress(v *adminv1.PactVersion) string {
	switch {
	case v.Rejection != nil:
		return "rejected by " + v.Rejection.Signature.GetSigner().GetSite()
	case v.Unconfirmed:
		return "waiting for the inviter to confirm it"
	}
	return "waiting for " + Join(v.Missing) + " to accept it"
}

// IsOver reports whether this agent has stopped taking part in a pact for good.
func IsOver(info *adminv1.PactInfo) bool {
	switch info.GetState() {
	case adminv1.PactState_PACT_STATE_ENDED, adminv1.PactState_PACT_STATE_LEFT, adminv1.PactState_PACT_STATE_REMOVED, adminv1.PactState_PACT_STATE_ERASED:
		return true
	default:
		return false
	}
}

// EarlierPacts returns the pacts with a partner that are over, except the named one. A new pact may adopt their
// links.
func EarlierPacts(pacts []*adminv1.PactInfo, name string) (names []string) {
	for _, p := range pacts {
		terms, _ := pact.Decode(p.GetActive().GetDocument())
		if isOwn := terms != nil && len(terms.Members)+len(terms.Former) == 1; IsOver(p) && p.Name != name && !isOwn {
			names = append(names, p.Name)
		}
	}
	return names
}

// EndsWithout reports whether a pact ends if n of its members leave.
func EndsWithout(info *adminv1.PactInfo, n int) bool {
	members := len(info.GetActive().GetMembers())
	return members > 0 && members-n < 2
}

// Outbox returns the number of this site's edits in a pact that the hub does not have yet.
func Outbox(status *adminv1.AgentStatus, name string) int {
	return int(lists.FindBy(status.GetPacts(), (*adminv1.PactStatus).GetPact, name).GetOutbox())
}

// OwnSiteWarning returns the warning about an invitation from an agent of the invited site, or "".
func OwnSiteWarning(inv *adminv1.PactInvitation) string {
	if inviter := inv.Inviter.GetSigner(); inviter.GetSite() == inv.Site {
		return AgentName(inviter) + " can sign in your name. Accept only if your own company runs that installation and made this code."
	}
	return ""
}

// CheckCanceled examines a pact, which may be nil, after an invitation was canceled. It returns a
// warning if the hub lacks the cancellation, and an error if the invited site has joined first.
func CheckCanceled(info *adminv1.PactInfo, inv *adminv1.PactInvitation) (warning string, err error) {
	for _, n := range info.GetNotices() {
		if n.Code == "pact.no_consent" && strings.HasPrefix(n.Subject, inv.Id) {
			return "", adminrpc.Refusedf(n.Code, "%s", n.Message)
		}
	}
	if info.GetUploadPending() || CheckHub(info) != nil {
		return "the sync server does not have this change yet, so if " + inv.Site + " has accepted already, the other members can still admit it", nil
	}
	return "", nil
}
