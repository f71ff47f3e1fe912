package web

import (
	"cmp"
	"context"
	"errors"
	"html/template"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// maxBodyBytes limits a request's body. The largest forms carry a binding.
const maxBodyBytes = 4 << 20

// ContentSecurityPolicy allows only the site's own scripts, styles, fonts and images, and no
// framing. It omits form-action, which browsers also apply to the redirect to an OAuth provider.
const ContentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; img-src 'self'; " +
	"connect-src 'self'; base-uri 'none'; frame-ancestors 'none'"

// Config configures a [Site].
type Config struct {
	Nav []NavItem
	// Frame is called for each page of a signed-in user. It may be nil.
	Frame func(context.Context) Frame
	// Names is called at most once for a request, and only if its page names a system or a sync. It may be nil.
	Names func(context.Context) *names.Names
	// Logo returns the logo of a connector, or nil if it is unknown. It may be nil.
	Logo func(connector string) *adminv1.Logo
	// Manual returns the address in the manual for the page that was registered with a pattern. It may be nil.
	Manual func(pattern string) string
	// Log receives the errors of templates. The default discards them.
	Log *slog.Logger
	// Now defaults to time.Now.
	Now func() time.Time
}

// NavItem is a link in the navigation. It is marked as current on all paths below Path.
type NavItem struct {
	Label, Path, Icon string
	// AdminOnly hides the link from viewers.
	AdminOnly bool
	// Secondary puts the link below the others, for what a beginner does not need.
	Secondary bool
	// Also has further paths at and below which the link is current.
	Also []string
}

// Frame is the changing part of the layout.
type Frame struct {
	// Name identifies the console, such as the site's name. Detail is shown below it.
	Name, Detail string
	// Counts holds the number of items that need attention, by NavItem.Path.
	Counts  map[string]int
	Banners []Banner
	// HasAccountPage makes the user's name a link to /account.
	HasAccountPage bool
}

// Banner is a message at the top of a page. Link and LinkText are optional.
type Banner struct {
	Tone                 Tone
	Text, Link, LinkText string
}

// User is a signed-in person.
type User struct {
	Name string
	// Admin is false for a viewer.
	Admin bool
}

type userKey struct{}

// WithUser returns a context for the requests of a signed-in user.
func WithUser(ctx context.Context, user User) context.Context {
	return context.WithValue(ctx, userKey{}, user)
}

// UserFrom returns the user of a request, and whether there is one.
func UserFrom(ctx context.Context) (User, bool) {
	user, ok := ctx.Value(userKey{}).(User)
	return user, ok
}

type namesKey struct{}

// Names returns the names of the systems and syncs for the context of a request. They are loaded at the first call.
func Names(ctx context.Context) *names.Names {
	if load, ok := ctx.Value(namesKey{}).(func() *names.Names); ok {
		return load()
	}
	return &names.Names{}
}

// Handler answers a request. An error is shown as an error page; an *adminrpc.Error selects its
// status and hint.
type Handler func(*Request) (Response, error)

// Site is the http.Handler of one console. It authenticates nobody: the server in front of it calls
// [WithUser]. Register all handlers before the first request.
type Site struct {
	config     Config
	mux        *http.ServeMux
	origins    *http.CrossOriginProtection
	layout     *template.Template
	views      *Templates
	patterns   []string
	amendFrame func(*http.Request, *Frame)
}

// NewSite returns a site that serves only the static files.
func NewSite(config Config) *Site {
	config.Log = cmp.Or(config.Log, slog.New(slog.DiscardHandler))
	if config.Now == nil {
		config.Now = time.Now
	}
	if config.Logo == nil {
		config.Logo = func(string) *adminv1.Logo { return nil }
	}
	s := &Site{config: config, mux: http.NewServeMux(), origins: http.NewCrossOriginProtection()}
	s.layout = template.Must(template.New("").Funcs(commonFuncs(config)).ParseFS(templateFiles, "layout.html"))
	s.views = s.parse(templateFiles, "error.html", nil)
	s.mux.Handle("GET /static/", Static())
	s.HandleQuery("/", func(*Request) (Response, error) { return nil, NotFoundf("there is no page at this address") })
	return s
}

// AmendFrame lets the server in front of the site change each result of Config.Frame.
func (s *Site) AmendFrame(amend func(*http.Request, *Frame)) { s.amendFrame = amend }

// Patterns returns those of the registered handlers.
func (s *Site) Patterns() []string { return s.patterns }

// Now returns the time of the site's clock.
func (s *Site) Now() time.Time { return s.config.Now() }

// Handle registers a handler for signed-in users, with a pattern of http.ServeMux. Viewers may only
// use GET and HEAD.
func (s *Site) Handle(pattern string, h Handler) {
	s.HandleQuery(pattern, func(r *Request) (Response, error) {
		if !r.Admin && r.Method != http.MethodGet && r.Method != http.MethodHead {
			return nil, adminrpc.ReadOnlyError()
		}
		return h(r)
	})
}

// HandlePage is Handle for both the GET and the POST of a path.
func (s *Site) HandlePage(path string, h Handler) {
	s.Handle("GET "+path, h)
	s.Handle("POST "+path, h)
}

// HandleForm registers the GET and the POST of a page that consists of a form, and is thus only for administrators.
func (s *Site) HandleForm(path string, h Handler) {
	s.HandlePage(path, func(r *Request) (Response, error) {
		if !r.Admin {
			return nil, adminrpc.ReadOnlyError()
		}
		return h(r)
	})
}

// HandleQuery is like Handle for a POST without side effects, such as a preview, which viewers may
// also send.
func (s *Site) HandleQuery(pattern string, h Handler) {
	s.HandlePublic(pattern, func(r *Request) (Response, error) {
		if _, ok := UserFrom(r.Ctx); !ok {
			return s.errorPage(http.StatusUnauthorized, "Sign in", &adminrpc.Error{Message: "you are not signed in"}), nil
		}
		return h(r)
	})
}

// HandlePublic registers a handler that needs no user. Without one, its pages have no navigation.
func (s *Site) HandlePublic(pattern string, h Handler) {
	s.patterns = append(s.patterns, pattern)
	s.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		response, err := h(newRequest(r))
		if err != nil {
			response = s.explain(err)
		}
		response.ServeHTTP(w, r)
	})
}

// ServeHTTP sets the security headers, checks the request's origin and size, and calls its handler.
func (s *Site) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Content-Security-Policy", ContentSecurityPolicy)
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cache-Control", "no-store")
	if s.origins.Check(r) != nil {
		e := &adminrpc.Error{Message: "the request came from another website, so nothing was changed"}
		s.errorPage(http.StatusForbidden, "Not allowed", e).ServeHTTP(w, r)
		return
	}
	r.Body = http.MaxBytesReader(w, r.Body, maxBodyBytes)
	if err := parseForm(r); err != nil {
		s.explain(adminrpc.Invalidf("the request is malformed or larger than %d MiB, so nothing was changed", maxBodyBytes>>20)).ServeHTTP(w, r)
		return
	}
	if ctx := r.Context(); s.config.Names != nil {
		r = r.WithContext(context.WithValue(ctx, namesKey{}, sync.OnceValue(func() *names.Names { return s.config.Names(ctx) })))
	}
	s.mux.ServeHTTP(w, r)
}

// parseForm is r.ParseForm, and makes the content of an uploaded file the value of its field. A hidden field with the
// same name can thus carry the file to a later request.
func parseForm(r *http.Request) error {
	if !strings.HasPrefix(r.Header.Get("Content-Type"), "multipart/form-data") {
		return r.ParseForm()
	}
	if err := r.ParseMultipartForm(maxBodyBytes); err != nil {
		return err
	}
	for name := range r.MultipartForm.File {
		file, _, err := r.FormFile(name) // it is in memory, and needs no closing
		if err != nil {
			return err
		}
		content, err := io.ReadAll(file)
		if err != nil {
			return err
		}
		r.PostForm.Set(name, string(content))
	}
	return nil
}

// NotFoundf returns the error for an address that names nothing.
func NotFoundf(format string, args ...any) error {
	return adminrpc.NotFoundf("", format, args...)
}

// explain returns the error page for a handler's error.
func (s *Site) explain(err error) *Page {
	e := asError(err)
	switch e.Status {
	case adminrpc.Invalid:
		return s.errorPage(http.StatusBadRequest, "Invalid request", e)
	case adminrpc.NotFound:
		return s.errorPage(http.StatusNotFound, "Not found", e)
	case adminrpc.Refused:
		return s.errorPage(http.StatusConflict, "Not possible now", e)
	case adminrpc.Denied:
		return s.errorPage(http.StatusForbidden, "Not allowed", e)
	case adminrpc.Unavailable:
		return s.errorPage(http.StatusServiceUnavailable, "Temporarily unavailable", e).Live()
	}
	return s.errorPage(http.StatusInternalServerError, "Something went wrong", e)
}

func (s *Site) errorPage(status int, title string, e *adminrpc.Error) *Page {
	page := s.views.Page("error.html", title, e)
	page.status = status
	return page
}

// asError returns any error as one of the admin API.
func asError(err error) *adminrpc.Error {
	if e, ok := errors.AsType[*adminrpc.Error](err); ok {
		return e
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return &adminrpc.Error{Status: adminrpc.Unavailable, Message: "the request took too long", Hint: "check its result, and try again"}
	}
	return &adminrpc.Error{Status: adminrpc.Internal, Message: err.Error()}
}

// ErrorText returns an error as sentences for users: its message and hint, without its code and its command.
// [Form.SetError], [RedirectError] and the error page also give the systems and syncs their names.
func ErrorText(err error) string { return errorText(context.Background(), err) }

// errorText is [ErrorText] with the names of the request that ctx belongs to.
func errorText(ctx context.Context, err error) string {
	e := asError(err)
	message := e.Message
	if e.Phrase != nil {
		message = Names(ctx).Phrase(e.Phrase)
	}
	return strings.TrimSpace(Sentence(message) + " " + Sentence(e.Hint))
}
