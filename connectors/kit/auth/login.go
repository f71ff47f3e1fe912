package auth

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"golang.org/x/oauth2"

	"github.com/entente-sync/entente/connectors"
)

// DefaultRedirectURL is the redirect URL to register with the authorization server,
// unless LoginOptions names another.
const DefaultRedirectURL = "http://127.0.0.1:8976/callback"

// LoginOptions configures Login.
type LoginOptions struct {
	// RedirectURL is the client's registered redirect URL. Empty means
	// DefaultRedirectURL. Unless Paste is set, it must be an http URL with a
	// loopback host (RFC 8252, section 7.3); port 0 selects a free port.
	RedirectURL string
	// Show is called once with the URL that the user must open in a browser.
	Show func(authorizationURL string)
	// Paste replaces the loopback listener, for a browser on another machine. Login
	// reads one line from it: the URL that the browser was redirected to.
	Paste io.Reader
}

// Login runs the authorization code flow (RFC 6749, section 4.1) with PKCE
// (RFC 7636) and stores the result in env.State, where a running agent finds it.
// It waits for the user until ctx is done. A failed login keeps the previous one.
func Login(ctx context.Context, env connectors.Env, opts LoginOptions) error {
	redirect, err := url.Parse(cmp.Or(opts.RedirectURL, DefaultRedirectURL))
	if err != nil {
		return errRelativeRedirect
	}
	login, err := BeginLogin(env, redirect)
	if err != nil {
		return err
	}
	results := make(chan url.Values, 1)
	if opts.Paste == nil {
		stop, err := listen(ctx, redirect, login.State, results)
		if err != nil {
			return err
		}
		defer stop()
	}
	opts.Show(login.URL())
	if opts.Paste != nil {
		go func() { results <- readPasted(opts.Paste) }()
	}
	select {
	case query := <-results:
		if query == nil {
			return errors.New("want the complete URL from the browser's address bar, including the part after the question mark")
		}
		return login.Finish(ctx, query)
	case <-ctx.Done():
		return fmt.Errorf("the login was not completed: %w", ctx.Err())
	}
}

// PendingLogin is a [Login] whose caller receives the redirect itself.
type PendingLogin struct {
	// State is the state parameter, which identifies the login in the redirect.
	State string

	env               connectors.Env
	authURL, redirect *url.URL
	verifier          string
}

var errRelativeRedirect = errors.New("the redirect URL must be an absolute URL")

// BeginLogin validates the settings for a login. It does no I/O.
func BeginLogin(env connectors.Env, redirect *url.URL) (*PendingLogin, error) {
	switch {
	case env.Auth.Method != connectors.AuthAuthorizationCode:
		return nil, fmt.Errorf("connection %s needs no login: its auth.method is not %s", env.Name, connectors.AuthAuthorizationCode)
	case env.State == nil:
		return nil, fmt.Errorf("connection %s has no storage for a login", env.Name)
	case !redirect.IsAbs():
		return nil, errRelativeRedirect
	}
	if _, err := newServer(env); err != nil {
		return nil, err
	}
	authURL, err := endpointURL(env, "auth.auth_url", env.Auth.OAuth.AuthURL)
	if err != nil {
		return nil, err
	}
	return &PendingLogin{State: rand.Text(), env: env, authURL: authURL, redirect: redirect, verifier: oauth2.GenerateVerifier()}, nil
}

// URL returns the page on which the user signs in.
func (l *PendingLogin) URL() string {
	config := oauth2.Config{
		ClientID: l.env.Auth.ClientID, Scopes: l.env.Auth.OAuth.Scopes,
		Endpoint: oauth2.Endpoint{AuthURL: l.authURL.String()}, RedirectURL: l.redirect.String(),
	}
	extra := []oauth2.AuthCodeOption{oauth2.S256ChallengeOption(l.verifier)}
	if audience := l.env.Auth.OAuth.Audience; audience != "" {
		extra = append(extra, oauth2.SetAuthURLParam("audience", audience))
	}
	if isGoogle(config.Scopes) {
		extra = append(extra, oauth2.AccessTypeOffline, oauth2.ApprovalForce)
	}
	return config.AuthCodeURL(l.State, extra...)
}

// Finish exchanges the code in the query of the redirect, and stores the result in the connection's State.
func (l *PendingLogin) Finish(ctx context.Context, query url.Values) error {
	switch {
	case !hasState(query, l.State):
		return errWrongState
	case query.Has("error"):
		description := safeDescription(query.Get("error_description"))
		return fmt.Errorf("the authorization server refused the login (%s)", reason(query.Get("error"), description))
	case query.Get("code") == "":
		return errors.New("the redirect has no code parameter")
	}
	server, err := newServer(l.env)
	if err != nil {
		return err
	}
	defer server.client.CloseIdleConnections()
	params := url.Values{"code": {query.Get("code")}, "code_verifier": {l.verifier}, "redirect_uri": {l.redirect.String()}}
	token, err := server.requestAsClient(ctx, "authorization_code", params)
	if err != nil {
		return server.classify(err, "check the client ID and secret, and log in again")
	}
	login := grant{LoginID: rand.Text(), RefreshToken: token.RefreshToken}
	if token.RefreshToken == "" {
		if !token.Expiry.IsZero() {
			return errors.New("the access token expires and the server issued no refresh token; " +
				"add the OAuth scope for offline access (often offline_access)")
		}
		login.AccessToken = token.AccessToken
	}
	if err := connectors.StoreJSON(l.env.State, loginKey, login); err != nil {
		return fmt.Errorf("store the login: %w", err)
	}
	return nil
}

// Logout deletes the stored login of a connection, if it has one.
func Logout(state connectors.State) error {
	if err := state.Set(loginKey, nil); err != nil {
		return err
	}
	return state.Set(rotatedKey, nil)
}

var errWrongState = errors.New("the URL does not belong to this login (wrong state parameter); log in again and use the new link")

func hasState(query url.Values, state string) bool {
	return subtle.ConstantTimeCompare([]byte(query.Get("state")), []byte(state)) == 1
}

// readPasted returns the query of a pasted URL, or nil if it has none.
func readPasted(in io.Reader) url.Values {
	line, _ := bufio.NewReader(in).ReadString('\n') // a failed read leaves no valid URL
	u, err := url.Parse(strings.TrimSpace(line))
	if err != nil || u.RawQuery == "" {
		return nil
	}
	return u.Query()
}

// listen serves the redirect URL and sends the first query with the right state
// to results. It replaces port 0 in redirect with the port that it got.
func listen(ctx context.Context, redirect *url.URL, state string, results chan<- url.Values) (stop func(), err error) {
	host := redirect.Hostname()
	if addr, _ := netip.ParseAddr(host); redirect.Scheme != "http" || host != "localhost" && !addr.IsLoopback() {
		return nil, errors.New("the redirect URL is not an http URL on this machine; use --paste")
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(host, cmp.Or(redirect.Port(), "80")))
	if err != nil {
		return nil, fmt.Errorf("cannot receive the redirect (%w); free the port or use --paste", err)
	}
	if redirect.Port() == "0" {
		_, port, _ := net.SplitHostPort(listener.Addr().String())
		redirect.Host = net.JoinHostPort(host, port)
	}
	server := &http.Server{ReadHeaderTimeout: 10 * time.Second, Handler: callbackHandler(state, results)}
	go func() { _ = server.Serve(listener) }() // returns when stop is called
	return func() { _ = server.Close() }, nil
}

func callbackHandler(state string, results chan<- url.Values) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		if !hasState(query, state) {
			// Any web page can send this request, so it must not end the login.
			http.Error(w, errWrongState.Error(), http.StatusBadRequest)
			return
		}
		const page = "Entente received the response. Close this tab and return to the terminal.\n"
		w.Header().Set("Content-Length", fmt.Sprint(len(page)))
		_, _ = io.WriteString(w, page)
		_ = http.NewResponseController(w).Flush() // before the result closes the server
		select {
		case results <- query:
		default:
		}
	}
}
