// Package access serves the web console of an agent or a hub node behind a login.
//
// A [Server] owns the listener and the sessions. A user signs in with a one-time link from the admin API's
// ConsoleService, with the password or passkey of an account, or through an OpenID Connect provider. The server passes each
// request of a session to the console with the user in its context, both for the pages and for
// the admin API, which refuses a viewer's changes and writes the user's name to the audit log.
//
// Links and sessions exist only in memory, so a restart signs every user out. Accounts are stored.
//
// Within cmd/entente, it may import web.
package access

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/net/netutil"
	"golang.org/x/time/rate"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

const (
	// LinkLifetime is how long a login link is valid.
	LinkLifetime = 10 * time.Minute

	sessionIdle     = time.Hour
	sessionLifetime = 12 * time.Hour

	// Anonymous clients cause refusals, and must not be able to fill the disk with them.
	refusalInterval = 10 * time.Minute
	refusalBurst    = 10

	maxUserBytes = 100
	// maxConnections leaves the process's other file descriptors to syncing.
	maxConnections = 512
	shutdownGrace  = 2 * time.Second

	// The default ports lie below those that systems give to outgoing connections.
	firstPort, portCount, portAttempts = 20_000, 10_000, 20
)

// The values of adminrpc.Caller.Via for console sessions.
const (
	viaLink     = "console link"
	viaOIDC     = "console OIDC"
	viaPassword = "console password"
	viaPasskey  = "console passkey"
)

// Config configures a [Server]. With the zero Config, the console is off until the first login link
// is created, and then listens on a free loopback port. With accounts or OIDC, it is on from the start.
type Config struct {
	// Listener is the console's port. Run closes it.
	Listener net.Listener
	// DataDir is the data directory of the process. Without a Listener it determines the port, so that bookmarks and
	// registered redirect URLs outlast a restart.
	DataDir string
	// URL is the scheme, host and port at which browsers reach the console. The default is the
	// listener's address. Requests for other hosts than this one and loopback are refused.
	URL string
	// TLS is nil for plain HTTP.
	TLS *tls.Config
	// OIDC is nil without single sign-on. [Server.Update] replaces it.
	OIDC *configfile.OIDC
	// Accounts stores the accounts in DataDir. If it is nil, there are no passwords and passkeys.
	Accounts Files
	// ViewersOnly makes every user a viewer.
	ViewersOnly bool
	// Command is the command that creates a link, for the login page.
	Command string
}

// ConfigFrom returns the Config for the console of a configuration file.
func ConfigFrom(c configfile.Console, dataDir string) Config {
	return Config{Listener: c.Listener, DataDir: dataDir, URL: c.URL, TLS: c.TLS, OIDC: c.OIDC}
}

// AuditFunc records an event, like the method Record of an agent's audit log.
type AuditFunc func(by, action, reason string, details ...any)

// Server is the listener and the login of one console. It is safe for concurrent use.
type Server struct {
	config          Config
	audit           AuditFunc
	log             *slog.Logger
	now             func() time.Time
	links, sessions *table
	opened          chan struct{} // closed when listener is set
	ceremonies      *table        // of passkeys
	accounts        accounts
	attempts        *attempts // with passwords
	settings        atomic.Pointer[settings]

	mu       sync.Mutex
	listener net.Listener
	url      *url.URL // set with listener
	stopped  bool
	refusals *rate.Limiter
	omitted  int // refusals since the last one that was recorded
}

// settings is the part of the configuration that can change while a server runs.
type settings struct {
	name string
	oidc *relyingParty // nil without OIDC
}

// New returns a server. It does no I/O.
func New(config Config, audit AuditFunc, log *slog.Logger) *Server {
	s := &Server{
		config: config, audit: audit, log: log, now: time.Now, opened: make(chan struct{}),
		links: newTable(LinkLifetime, LinkLifetime), sessions: newTable(sessionIdle, sessionLifetime),
		refusals: rate.NewLimiter(rate.Every(refusalInterval), refusalBurst), attempts: newAttempts(),
		ceremonies: newTable(LinkLifetime, LinkLifetime), accounts: accounts{files: config.Accounts, path: filepath.Join(config.DataDir, accountsFile)},
	}
	s.Update("", config.OIDC)
	return s
}

// Update sets the site's display name and the single sign-on, which may be empty and nil. If the provider or the users
// of the latter change, its sessions end.
func (s *Server) Update(name string, oidc *configfile.OIDC) {
	next := &settings{name: name}
	if oidc != nil {
		next.oidc = &relyingParty{OIDC: *oidc, redirectURL: s.RedirectURL}
	}
	s.settings.Store(next)
}

// RedirectURL returns the redirect URI for single sign-on. It is only a path while the console is off.
func (s *Server) RedirectURL() string {
	select {
	case <-s.opened:
		return s.url.String() + callbackPath
	default:
		return callbackPath
	}
}

// isValid reports whether the account or the single sign-on that has made a grant is unchanged.
func (s *Server) isValid(g grant) bool {
	if g.via == viaOIDC {
		oidc := s.settings.Load().oidc
		return oidc != nil && oidc.stamp() == g.stamp
	}
	a, _ := s.accounts.find(withID(g.account)) // a link has neither an account nor a stamp
	return a.Stamp == g.stamp && s.now().Sub(g.signedIn) < sessionLifetime
}

// Handle adds ConsoleService to the mux of an admin socket.
func (s *Server) Handle(mux *http.ServeMux) {
	mux.Handle(adminv1.NewConsoleServiceHandler(s, adminrpc.HandlerOptions()))
}

// CreateLoginLink implements ConsoleService.
func (s *Server) CreateLoginLink(ctx context.Context, req *adminv1.CreateLoginLinkRequest) (*adminv1.CreateLoginLinkResponse, error) {
	caller := adminrpc.CallerFrom(ctx)
	g := grant{user: cmp.Or(req.User, caller.Name, "unknown"), via: viaLink, admin: req.Role == adminv1.ConsoleRole_CONSOLE_ROLE_ADMIN, path: req.Path}
	g.isOperator = req.User == ""
	switch {
	case slices.Contains([]string{viaLink, viaOIDC, viaPassword, viaPasskey}, caller.Via): // the session could outlive its limit, and take any name
		return nil, adminrpc.Errorf(adminrpc.Denied, "console.session", "a console session cannot create login links")
	case !g.admin && req.Role != adminv1.ConsoleRole_CONSOLE_ROLE_VIEWER:
		return nil, adminrpc.Invalidf("the role must be admin or viewer")
	case g.admin && s.config.ViewersOnly:
		return nil, adminrpc.Invalidf("this console has only the role viewer")
	case !isValidName(req.User):
		return nil, adminrpc.Invalidf("the user's name must be printable, and at most %d bytes long", maxUserBytes)
	case req.Path != "" && !web.IsLocalPath(req.Path):
		return nil, adminrpc.Invalidf("%q is not a path of the console, such as /inbox", req.Path)
	}
	base, err := s.open()
	if err != nil {
		return nil, err
	}
	now := s.now()
	s.audit(caller.String(), "console login link created", "", "user", g.user, "role", g.role())
	return &adminv1.CreateLoginLinkResponse{
		Url: base + "/login#" + s.links.add(g, now), ExpireTime: timestamppb.New(now.Add(LinkLifetime)), ConsoleUrl: base,
	}, nil
}

// open makes sure that the console has a listener, and returns its base URL.
func (s *Server) open() (_ string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopped {
		return "", adminrpc.Unavailablef("start.listen", "the console has stopped").WithHint("check the log")
	}
	if s.listener != nil {
		return s.url.String(), nil
	}
	if s.config.URL != "" {
		if s.url, err = url.Parse(strings.TrimSuffix(s.config.URL, "/")); err != nil {
			return "", err
		}
	}
	if s.listener = s.config.Listener; s.listener == nil {
		if s.listener, err = s.listenOnLoopback(); err != nil {
			return "", adminrpc.Unavailablef("start.listen", "cannot start the console: %v", err).WithHint("set console.listen")
		}
	}
	if s.url == nil {
		s.url = &url.URL{Scheme: "http", Host: s.listener.Addr().String()}
		if s.config.TLS != nil {
			s.url.Scheme = "https"
		}
	}
	close(s.opened)
	return s.url.String(), nil
}

// listenOnLoopback listens on the port of the data directory, or else on the next free one.
func (s *Server) listenOnLoopback() (net.Listener, error) {
	if s.config.DataDir == "" {
		return net.Listen("tcp", "127.0.0.1:0")
	}
	dir, err := filepath.Abs(s.config.DataDir)
	if err != nil {
		return nil, err
	}
	if target, err := filepath.EvalSymlinks(dir); err == nil {
		dir = target
	}
	usual := firstPort + int(crc32.ChecksumIEEE([]byte(dir))%portCount)
	for port := usual; ; port++ {
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err == nil && port != usual {
			s.log.Warn("another program uses the console's port, so bookmarks and OAuth redirect URLs need the new one", "usual", usual, "port", port)
		}
		if err == nil || port == usual+portAttempts {
			return l, err
		}
	}
}

// Run serves the console until ctx ends. Once the console is on, it calls newSite and adds the login
// pages to the result. A listener that fails is logged and is not an error, so that syncing continues.
// Run can be called only once.
func (s *Server) Run(ctx context.Context, newSite func() *web.Site) error {
	defer s.stop()
	if err := s.accounts.load(); err != nil {
		s.log.Error("cannot read the console's accounts; restore or delete the file, and restart. Login links still work", "file", s.accounts.path, "error", err)
	}
	if s.config.Listener != nil || s.config.OIDC != nil || len(s.accounts.list()) > 0 {
		if _, err := s.open(); err != nil {
			s.log.Error("the console has not started", "error", err)
		}
	}
	select {
	case <-ctx.Done():
		return nil
	case <-s.opened:
	}
	server := &http.Server{
		Handler: s.handler(newSite()), ReadHeaderTimeout: 10 * time.Second, ReadTimeout: time.Minute, IdleTimeout: time.Minute, MaxHeaderBytes: 64 << 10,
		BaseContext: func(net.Listener) context.Context { return ctx },
		ErrorLog:    slog.NewLogLogger(s.log.Handler(), slog.LevelDebug), // failed handshakes of anonymous clients
	}
	listener := s.listener
	if !s.isBehindProxy() {
		listener = &fairListener{Listener: listener, open: map[string]int{}}
	}
	listener = netutil.LimitListener(listener, maxConnections)
	if s.config.TLS != nil {
		listener = tls.NewListener(listener, s.config.TLS)
	}
	s.log.Info("console started", "url", s.url.String())
	var serving sync.WaitGroup
	defer serving.Wait()
	serving.Go(func() {
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			s.log.Error("the console has stopped; restart the process to use it again", "error", err)
			s.stop()
		}
	})
	<-ctx.Done()
	grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownGrace)
	defer cancel()
	if server.Shutdown(grace) != nil {
		_ = server.Close() // aborts the requests that outlasted the grace period
	}
	return nil
}

func (s *Server) stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopped = true
	if s.listener != nil {
		_ = s.listener.Close() // fails if the HTTP server has closed it
	}
}

// auditRefusal records a failed login, unless there have been too many.
func (s *Server) auditRefusal(r *web.Request, by adminrpc.Caller, reason string) {
	s.mu.Lock()
	if !s.refusals.AllowN(s.now(), 1) {
		s.omitted++
		s.mu.Unlock()
		return
	}
	details := []any{"address", clientAddress(r)}
	if s.omitted > 0 {
		details = append(details, "earlier_refusals_not_recorded", s.omitted)
	}
	s.omitted = 0
	s.mu.Unlock()
	s.audit(by.String(), "console login refused", reason, details...)
}
