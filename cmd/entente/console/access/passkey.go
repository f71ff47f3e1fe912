package access

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/go-webauthn/webauthn/protocol"
	"github.com/go-webauthn/webauthn/webauthn"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/proto/adminrpc"
)

const maxPasskeys = 10

var errCeremony = errors.New("the passkey was not confirmed in time; try again")

// passkeySite is where a browser can use passkeys. They belong to a host name, and never to an IP address
// (https://www.w3.org/TR/webauthn-3/#rp-id).
type passkeySite struct {
	// Origin is empty if there is no such place.
	Origin string
	// Here means that the request came from Origin.
	Here bool

	host string
}

func (p pages) passkeySite(r *web.Request) passkeySite {
	u := url.URL{Scheme: p.url.Scheme, Host: strings.ToLower(r.Host)} // the handler has checked the host
	switch {
	case net.ParseIP(u.Hostname()) == nil:
		return passkeySite{Origin: u.String(), Here: true, host: u.Hostname()}
	case u.Hostname() == "127.0.0.1" && u.Scheme == "http":
		return passkeySite{Origin: "http://localhost:" + u.Port()}
	}
	return passkeySite{}
}

// webAuthn returns the relying party for a request. A passkey needs no name and no password, so it must be
// discoverable and verify its user.
func (p pages) webAuthn(r *web.Request) (*webauthn.WebAuthn, error) {
	site := p.passkeySite(r)
	if !site.Here {
		return nil, errors.New("passkeys do not work at an IP address; use a password")
	}
	return webauthn.New(&webauthn.Config{
		RPID: site.host, RPDisplayName: "Entente", RPOrigins: []string{site.Origin},
		AuthenticatorSelection: protocol.AuthenticatorSelection{ResidentKey: protocol.ResidentKeyRequirementRequired, UserVerification: protocol.VerificationRequired},
	})
}

// beginCeremony answers passkey.js with the options for the browser. They register a passkey for a, or sign in if a is nil.
func (p pages) beginCeremony(r *web.Request, a *account) web.Response {
	party, err := p.webAuthn(r)
	if err != nil {
		return ceremonyError(err)
	}
	var options any
	g := grant{user: p.clientNetwork(r)}
	if a == nil {
		options, g.ceremony, err = party.BeginDiscoverableLogin()
	} else {
		g.user, g.via = a.Name, viaPasskey
		options, g.ceremony, err = party.BeginRegistration(a, webauthn.WithExclusions(webauthn.Credentials(a.Passkeys).CredentialDescriptors()))
	}
	if err != nil {
		return ceremonyError(err)
	}
	return jsonResponse(map[string]any{"ceremony": p.ceremonies.add(g, p.now()), "options": options})
}

func ceremonyError(err error) web.Response {
	return jsonResponse(map[string]string{"error": web.ErrorText(err)})
}

func jsonResponse(value any) web.Response {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(value) // fails only if the browser has disconnected
	})
}

// checkPasskey begins a sign-in, or finishes it if the form has the browser's answer.
func (p pages) checkPasskey(r *web.Request) (web.Response, error) {
	if r.PostFormValue("credential") == "" {
		return p.beginCeremony(r, nil), nil
	}
	a, err := p.identifyByPasskey(r)
	if err != nil {
		p.auditRefusal(r, adminrpc.Caller{Name: a.Name, Via: viaPasskey}, fmt.Sprintf("%.200s", err))
		return backToLogin(attempt{next: p.next(r)}, "This passkey was not accepted. It may have been removed, or belong to another console."), nil
	}
	return p.startSession(r, a.grant(viaPasskey), p.next(r)), nil
}

func (p pages) identifyByPasskey(r *web.Request) (account, error) {
	begun, ok := p.ceremonies.take(r.PostFormValue("ceremony"), p.now())
	if !ok {
		return account{}, errCeremony
	}
	answer, err := protocol.ParseCredentialRequestResponseBytes([]byte(r.PostFormValue("credential")))
	if err != nil {
		return account{}, err
	}
	a, ok := p.accounts.find(withID(string(answer.Response.UserHandle)))
	if !ok {
		return a, errors.New("the passkey belongs to no account")
	}
	party, err := p.webAuthn(r)
	if err != nil {
		return a, err
	}
	a.Passkeys = slices.Clone(a.Passkeys)
	_, used, err := party.ValidatePasskeyLogin(func(_, _ []byte) (webauthn.User, error) { return a, nil }, *begun.ceremony, answer)
	if err != nil {
		return a, err
	}
	if used.Authenticator.CloneWarning {
		return a, errors.New("the passkey's counter went back, so it may have been copied")
	}
	a.Passkeys[slices.IndexFunc(a.Passkeys, func(c webauthn.Credential) bool { return bytes.Equal(c.ID, used.ID) })] = *used
	p.accounts.remember(a)
	return a, nil
}

// addPasskey adds the passkey in the browser's answer to a.
func (p pages) addPasskey(r *web.Request, a *account) error {
	begun, ok := p.ceremonies.take(r.PostFormValue("ceremony"), p.now())
	if !ok || begun.via != viaPasskey || begun.user != a.Name {
		return errCeremony
	}
	if len(a.Passkeys) >= maxPasskeys {
		return fmt.Errorf("an account can have at most %d passkeys", maxPasskeys)
	}
	answer, err := protocol.ParseCredentialCreationResponseBytes([]byte(r.PostFormValue("credential")))
	if err != nil {
		return err
	}
	party, err := p.webAuthn(r)
	if err != nil {
		return err
	}
	if a.Stamp == "" { // the passkey has the ID of the draft with which the ceremony began
		a.ID = string(begun.ceremony.UserID)
	}
	created, err := party.CreateCredential(a, *begun.ceremony, answer)
	if err != nil {
		return fmt.Errorf("the passkey was not accepted: %w", err)
	}
	a.Passkeys = append(slices.Clone(a.Passkeys), *created)
	if a.Initial {
		a.Password, a.Initial = "", false
	}
	return nil
}
