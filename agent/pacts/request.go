package pacts

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/wire"
)

// Codes of the errors of commands, besides those of packages ledger and wire.
const (
	codeState       = "pact.state"
	codeNoMatch     = "pact.no_match"
	codeNameTaken   = "pact.name_taken"
	codeHubUnknown  = "pact.hub_unknown"
	codeUnchanged   = "pact.unchanged"
	codeUnconfirmed = "pact.unconfirmed"
	codeFingerprint = "invite.fingerprint"
	codeAccepted    = "invite.accepted"
	codeUsed        = "invite.used"
)

func errUnknown(name crdt.Pact) error {
	return adminrpc.NotFoundf(codeNoMatch, "there is no sync %q", name).WithHint("check the name").WithCommand("entente sync list")
}

func errNameTaken(format string, name crdt.Pact) error {
	return adminrpc.Refusedf(codeNameTaken, format, name).WithHint("give the new sync another name").WithCommand("add --name")
}

// isNameTaken reports whether the hub has refused the first entry of a pact because of another pact.
func isNameTaken(err error) bool {
	return errors.Is(err, ledger.ErrSignature) || errors.Is(err, ledger.ErrStale) || errors.Is(err, ledger.ErrFork) ||
		wire.ReasonOf(err) == wire.ReasonPactNotMember || wire.ReasonOf(err) == wire.ReasonPactErased
}

// stateError returns the error for a command that does not fit the pact. The message continues
// "pact NAME ".
func (r *replica) stateError(format string, args ...any) *adminrpc.Error {
	return adminrpc.Refusedf(codeState, "sync %s %s", r.name, fmt.Sprintf(format, args...))
}

// isRefusal reports whether the hub has answered a call with an error that a retry does not change.
func isRefusal(err error) bool {
	e, ok := errors.AsType[*wire.Error](err)
	return ok && !e.Retryable()
}

// refusal converts an error of package ledger or of the hub for the admin API.
func refusal(err error) error {
	for _, known := range []error{ledger.ErrCode, ledger.ErrInviter} {
		if errors.Is(err, known) {
			return adminrpc.Refusedf(known.Error(), "%s", strings.TrimPrefix(err.Error(), known.Error()+": "))
		}
	}
	e, ok := errors.AsType[*wire.Error](err)
	if !ok {
		e = wire.LedgerError(err)
	}
	message := printable(strings.TrimPrefix(e.Error(), string(e.Reason)+": "))
	if e.Retryable() {
		return adminrpc.Unavailablef(string(e.Reason), "%s", message).WithHint("check whether the change arrived, and try again")
	}
	return adminrpc.Refusedf(printable(string(e.Reason)), "%s", message)
}

// offer is a parsed CreateInvitationRequest.
type offer struct {
	name        crdt.Pact
	site        crdt.Site
	terms       *pact.Pact // nil for those of the active version
	replace     bool
	ttl         time.Duration
	fingerprint *ledger.Fingerprint
	template    string
}

func parseOffer(req *adminv1.CreateInvitationRequest) (o offer, err error) {
	o = offer{name: crdt.Pact(req.Pact), replace: req.Replace, ttl: defaultInvitationTTL, template: req.Template}
	if o.site, err = crdt.ParseSite(req.Site); err != nil {
		return o, adminrpc.Invalidf("the invited site: %v", err)
	}
	if req.Ttl != nil {
		if o.ttl = req.Ttl.AsDuration(); o.ttl <= 0 || o.ttl > maxInvitationTTL {
			return o, adminrpc.Invalidf("an invitation must be valid for more than 0 and at most %v", maxInvitationTTL)
		}
	}
	if len(req.Document) > 0 {
		if o.terms, err = parseDocument(req.Document); err != nil {
			return o, err
		}
		if req.Pact != "" && o.name != o.terms.Name {
			return o, adminrpc.Invalidf("the document is for pact %s, not %q", o.terms.Name, req.Pact)
		}
		o.name = o.terms.Name
	}
	if o.name == "" {
		return o, adminrpc.Invalidf("give a pact or a document")
	}
	o.fingerprint, err = parseFingerprint(req.Fingerprint)
	return o, err
}

func parseDocument(document []byte) (*pact.Pact, error) {
	terms, err := pact.Decode(document)
	if err != nil {
		return nil, adminrpc.Errorf(adminrpc.Invalid, string(wire.ReasonPactInvalid), "%v", err)
	}
	return terms, nil
}

// parseFingerprint returns nil for an empty text.
func parseFingerprint(text string) (*ledger.Fingerprint, error) {
	if text == "" {
		return nil, nil
	}
	f, err := ledger.ParseFingerprint(text)
	if err != nil {
		return nil, adminrpc.Invalidf("a fingerprint has 64 hexadecimal digits")
	}
	return &f, nil
}
