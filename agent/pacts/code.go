package pacts

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity/agenttoken"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/wire"
)

// openedFile is the name of the codeFile in the data directory. The suffix puts it among the files that
// are encrypted at rest.
const openedFile = "invitation.key"

// tokenSeparator joins the two parts of a [Code].
const tokenSeparator = "."

// laterCode matches a code of which one part has a format after the first. The first invitation format has no number.
var laterCode = regexp.MustCompile(`entente-(?:invite|agent)-([2-9]|[1-9]\d)\.`)

// Code is the text that an inviter gives to its partner.
type Code struct {
	Invitation ledger.Code
	// Token admits the partner to the inviter's own hub. It is nil if the partner has joined that hub before, or if
	// somebody else operates the hub.
	Token *agenttoken.Token
}

// ParseCode parses the code of a CreateInvitationResponse. It ignores white space, and its error never quotes text.
func ParseCode(text string) (Code, error) {
	malformed := adminrpc.Refusedf(ledger.ErrCode.Error(), "the invitation code is incomplete or mistyped").WithHint("copy all of it again")
	if _, err := agenttoken.Parse(text); err == nil {
		return Code{}, adminrpc.Refusedf(ledger.ErrCode.Error(),
			"this is a token from a hub's operator, and not an invitation code; the person who runs Entente joins the hub with it, and your partner sends the code")
	}
	if later := laterCode.FindStringSubmatch(text); later != nil {
		return Code{}, adminrpc.Refusedf(ledger.ErrCode.Error(),
			"the invitation code has format %s, but this version of Entente supports 1", later[1]).WithHint("upgrade Entente, and use the code again")
	}
	first, second, hasToken := strings.Cut(text, tokenSeparator)
	invitation, err := ledger.ParseCode(first)
	if err != nil {
		return Code{}, malformed
	}
	if !hasToken {
		return Code{Invitation: invitation}, nil
	}
	token, err := agenttoken.Parse(second)
	if err != nil {
		return Code{}, malformed
	}
	return Code{Invitation: invitation, Token: &token}, nil
}

// CheckSite returns an error if the code has a token for another site.
func (c Code) CheckSite(site crdt.Site) error {
	if c.Token == nil || c.Token.Agent.Site == site {
		return nil
	}
	return adminrpc.Refusedf(string(wire.ReasonInviteWrongSite),
		"the code is for a company named %s, but yours is named %s and cannot be renamed. The code was not used. Either start Entente with the code in a new, "+
			"empty directory, which can run beside this one, or ask your partner for a code for %[2]s, unless that is their name too", c.Token.Agent.Site, site)
}

// OwnHub is the agent's first hub, if that runs in the same process.
type OwnHub interface {
	// Admit returns a token for a site, which replaces its earlier one. It returns "" if the site has joined already,
	// because a token would let its holder take that site's place.
	Admit(ctx context.Context, site crdt.Site, ttl time.Duration) (token string, err error)
	// Withdraw invalidates the token of a site that has not joined.
	Withdraw(ctx context.Context, site crdt.Site) error
}

// addToken adds access to the agent's own hub to the code of a new invitation, if the invited site needs that.
func addToken(ctx context.Context, hub OwnHub, o offer, resp *adminv1.CreateInvitationResponse) error {
	text, err := hub.Admit(ctx, o.site, o.ttl)
	if err != nil {
		return err
	}
	if text == "" {
		return nil
	}
	token, err := agenttoken.Parse(text)
	if err != nil {
		return err
	}
	resp.Code, resp.HubAddress = resp.Code+tokenSeparator+text, token.Addresses[0]
	return nil
}

// hasInvitation reports whether this agent has invited a site to one of the pacts.
func hasInvitation(all []*replica, site crdt.Site) bool {
	return slices.ContainsFunc(all, func(r *replica) bool {
		return slices.ContainsFunc(r.Invitations, func(own invitation) bool { return own.Site == site })
	})
}

// OpenInvitation implements PactService.
func (s *Service) OpenInvitation(ctx context.Context, req *adminv1.OpenInvitationRequest) (*adminv1.OpenInvitationResponse, error) {
	code, err := ParseCode(req.Code)
	if err != nil {
		return nil, err
	}
	if err := code.CheckSite(s.self.Site); err != nil {
		return nil, err
	}
	if code.Token != nil && s.config.JoinHub != nil {
		hub, err := s.config.JoinHub(ctx, *code.Token)
		if err != nil {
			return nil, err
		}
		if err := s.link(hub).awaitViews(ctx); err != nil {
			return nil, err
		}
	}
	preview, err := s.PreviewInvitation(ctx, &adminv1.PreviewInvitationRequest{Code: req.Code})
	if err != nil {
		return nil, err
	}
	if err := s.opened.store(code.Invitation); err != nil {
		return nil, fmt.Errorf("store the invitation code: %w", err)
	}
	return &adminv1.OpenInvitationResponse{Invitation: preview.Invitation}, nil
}

// codeFile keeps the code of OpenInvitation until that is accepted.
type codeFile struct {
	path string
	key  *credentials.FileKey
}

func (f codeFile) store(code ledger.Code) error { return f.key.WriteFile(f.path, []byte(code.Text())) }

// resolve parses the code of a request. An empty one stands for the stored code.
func (f codeFile) resolve(text string) (ledger.Code, error) {
	if text == "" {
		stored, err := f.key.ReadFile(f.path)
		if errors.Is(err, fs.ErrNotExist) {
			return ledger.Code{}, adminrpc.NotFoundf(adminrpc.CodeNotFound, "no invitation is waiting").WithHint("paste the code that your partner has sent you")
		} else if err != nil {
			return ledger.Code{}, err
		}
		text = string(stored)
	}
	code, err := ParseCode(text)
	return code.Invitation, err
}

// forget deletes the stored code if it is the given one.
func (f codeFile) forget(code ledger.Code) {
	if stored, err := f.resolve(""); err == nil && stored == code {
		_ = os.Remove(f.path) // a code that stays is refused as used
	}
}
