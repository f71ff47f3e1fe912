// Package sandbox is an in-memory ticket system for trying out and testing Entente,
// and the connector for it. A [Server] offers a small JSON API (see API.md) and a web
// page. The user guide is docs/connectors/sandbox.md.
//
// The connector shows the cheapest use of the port: listings carry records and
// tombstones, and writes return the record.
//
// Within connectors, it may import connectors, kit/... and sim/memory.
package sandbox

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"maps"
	"net/http"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

// Account is the user name that Config.Token authenticates.
const Account = "sync"

const maxBodyBytes = 1 << 20

// Config configures a Server.
type Config struct {
	// Company is shown on the page.
	Company    string
	Vocabulary Vocabulary
	// Token authenticates a connector. If it is empty, no connector is accepted.
	Token connectors.Secret
	// UserTokens maps further API tokens to user names.
	UserTokens map[string]string
	// Users lists the users that the web page offers as authors. Nil means one user.
	// The page asks for no password, so serve it only on loopback.
	Users []string
	// Now returns the current time. Nil means time.Now.
	Now func() time.Time
}

// Server is one ticket system. It is safe for concurrent use.
type Server struct {
	cfg     Config
	system  *memory.System
	handler http.Handler
	// cursorPrefix is random, so that the cursors of an earlier process expire.
	cursorPrefix string
}

// New returns an empty ticket system.
func New(cfg Config) *Server {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if len(cfg.Users) == 0 {
		cfg.Users = []string{"jane@example.com"}
	}
	caps := capabilities()
	s := &Server{cfg: cfg, cursorPrefix: rand.Text()[:8] + ".", system: memory.New(memory.Config{
		Capabilities: &caps, Name: cfg.Vocabulary.Name, Schema: cfg.Vocabulary.Fields, Now: cfg.Now, Account: Account, EntryCorrelation: true,
	})}
	api, page := http.NewServeMux(), http.NewServeMux()
	s.routeAPI(api)
	s.routePage(page)
	root := http.NewServeMux()
	root.Handle("/api/", s.requireToken(api))
	root.Handle("/", http.NewCrossOriginProtection().Handler(withSecurityHeaders(page)))
	s.handler = root
	return s
}

// ServeHTTP serves the API and the web page.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	limit := int64(maxBodyBytes)
	if strings.HasSuffix(r.URL.Path, "/attachments") {
		limit += maxFileBytes
	}
	r.Body = http.MaxBytesReader(w, r.Body, limit)
	s.handler.ServeHTTP(w, r)
}

// System returns the server's store. Tests and demos use it to act as users, to
// inject faults and to count the connector's writes.
func (s *Server) System() *memory.System { return s.system }

// Seed adds a ticket as user, with the vocabulary's defaults.
func (s *Server) Seed(user string, fields map[string]value.Value) connectors.Key {
	return s.system.Create(user, s.withDefaults(fields), time.Time{})
}

func (s *Server) withDefaults(fields map[string]value.Value) map[string]value.Value {
	full := map[string]value.Value{}
	maps.Copy(full, s.cfg.Vocabulary.Defaults)
	maps.Copy(full, fields)
	return full
}

type userKey struct{}

func userOf(ctx context.Context) string {
	user, _ := ctx.Value(userKey{}).(string)
	return user
}

// requireToken rejects requests without a known token.
func (s *Server) requireToken(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		token := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
		user := ""
		if !s.cfg.Token.IsZero() && tokensEqual(token, s.cfg.Token.Reveal()) {
			user = Account
		}
		for t, name := range s.cfg.UserTokens {
			if t != "" && tokensEqual(token, t) {
				user = name
			}
		}
		if user == "" {
			respondError(w, http.StatusUnauthorized, connectors.ClassUnauthenticated, "", "unknown token")
			return
		}
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), userKey{}, user)))
	})
}

func tokensEqual(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

// withSecurityHeaders forbids scripts, framing and caching.
func withSecurityHeaders(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", "default-src 'none'; style-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "same-origin")
		h.Set("Cache-Control", "no-store")
		next.ServeHTTP(w, r)
	})
}
