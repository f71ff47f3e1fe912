package demo

import (
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// tourConfig describes a running demo.
type tourConfig struct {
	// URL is the base URL of the tour's server.
	URL string `json:"url"`
	// Dir is the state directory.
	Dir     string `json:"dir"`
	Metrics string `json:"metrics"`
	// Unpaired means that the agents start without a connection, a pact or a binding.
	Unpaired bool     `json:"unpaired"`
	Hub      tourHub  `json:"hub"`
	Acme     *company `json:"acme"`
	Globex   *company `json:"globex"`
	// Guided enables the steps. They need two ticket systems that sync both ways.
	Guided bool `json:"guided"`
	// Comments enables the step about a comment.
	Comments bool `json:"-"`
	// Gap enables the steps about a hold. It may be nil.
	Gap *tourGap `json:"gap,omitempty"`
	// Hints are further things to try, as sentences.
	Hints []string `json:"-"`
}

// tourHub describes the demo's hub.
type tourHub struct {
	Address string `json:"address"`
	Socket  string `json:"socket"`
	// Console is the URL that redirects to a login link. newTour sets it.
	Console string `json:"console"`
}

// tourConnection holds the settings with which an agent reaches a simulator, keyed as in agent.yaml.
type tourConnection struct {
	Name      string            `json:"name"`
	Connector string            `json:"connector"`
	URL       string            `json:"url"`
	Method    string            `json:"method"`
	Username  string            `json:"username,omitempty"`
	ClientID  string            `json:"client_id,omitempty"`
	TokenURL  string            `json:"token_url,omitempty"`
	Secret    string            `json:"secret"`
	Options   map[string]string `json:"options,omitempty"`
	// Scope selects the simulator's default project, as in a binding.
	Scope map[string]string `json:"scope,omitempty"`
}

// tourGap is a priority that one side's binding does not map.
type tourGap struct {
	Site  string `json:"site"`
	Value string `json:"value"`
	// MapsTo is the pact's value that suits Value.
	MapsTo string `json:"maps_to"`
}

type server struct {
	tourConfig
	sides [2]*company
	// seeds holds the titles of the tickets that existed at the start.
	seeds map[string]bool

	acting sync.Mutex // held while a step is carried out

	mu     sync.Mutex
	ticket connectors.Key  // the tour's ticket at Acme, or ""
	done   map[string]bool // by the name of the step
}

// newTour returns the tour's handler. The systems must have their initial tickets.
func newTour(c tourConfig, sides [2]*company) http.Handler {
	s := &server{tourConfig: c, sides: sides, seeds: map[string]bool{}, done: map[string]bool{}}
	s.Hub.Console = c.URL + "/console/hub"
	for _, side := range s.sides {
		side.Console, side.api = c.URL+"/console/"+side.Site, admin.NewClient(side.Socket)
		for _, t := range side.tickets() {
			s.seeds[t.Fields["title"]] = true
		}
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /info.json", func(w http.ResponseWriter, _ *http.Request) { simkit.WriteJSON(w, http.StatusOK, s.tourConfig) })
	mux.HandleFunc("GET /console/{site}", s.openConsole)
	mux.HandleFunc("GET /systems/{site}/tickets.json", s.withTickets(listTickets))
	mux.HandleFunc("POST /systems/{site}/tickets", s.withTickets(saveTicket))
	mux.HandleFunc("POST /steps/{name}", s.runStep)
	mux.HandleFunc("POST /systems/{site}/pause", s.pause)
	mux.Handle("/", s.newSite())
	return guard(mux)
}

// guard rejects the requests of other web sites, except for a link to the start page. A site that
// points its own name to the loopback address (DNS rebinding) is recognized by the Host header.
func guard(next http.Handler) http.Handler {
	next = http.NewCrossOriginProtection().Handler(next) // for browsers that send only Origin
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host, _, err := net.SplitHostPort(r.Host)
		if err != nil {
			host = r.Host
		}
		isOwn := slices.Contains([]string{"", "none", "same-origin"}, r.Header.Get("Sec-Fetch-Site"))
		isLink := r.Method == http.MethodGet && r.URL.Path == "/" && r.Header.Get("Sec-Fetch-Dest") == "document"
		if host != "127.0.0.1" && host != "localhost" || !isOwn && !isLink {
			http.Error(w, "Open the address in the output of the demo.", http.StatusForbidden)
			return
		}
		w.Header().Set("Cache-Control", "no-store")
		next.ServeHTTP(w, r)
	})
}

// side returns the side of a site, or nil.
func (s *server) side(site string) *company {
	return lists.Find(s.sides[:], func(c *company) bool { return c.Site == site })
}

func (s *server) openConsole(w http.ResponseWriter, r *http.Request) {
	req := &adminv1.CreateLoginLinkRequest{Role: adminv1.ConsoleRole_CONSOLE_ROLE_VIEWER, User: "demo viewer", Path: r.FormValue("next")}
	var service adminv1.ConsoleServiceClient
	switch side, role := s.side(r.PathValue("site")), r.FormValue("role"); {
	case role != "" && role != "viewer" && role != "admin":
		http.Error(w, "The role must be viewer or admin.", http.StatusBadRequest)
		return
	case side != nil:
		if service = side.api; role != "viewer" {
			req.Role, req.User = adminv1.ConsoleRole_CONSOLE_ROLE_ADMIN, "demo administrator"
		}
	case r.PathValue("site") == "hub":
		service = adminrpc.Bind(adminrpc.NewClient(s.Hub.Socket, "hub node"), adminv1.NewConsoleServiceClient)
	default:
		http.NotFound(w, r)
		return
	}
	link, err := service.CreateLoginLink(r.Context(), req)
	if err != nil {
		http.Error(w, "Cannot open the console: "+err.Error(), http.StatusBadGateway)
		return
	}
	http.Redirect(w, r, link.Url, http.StatusSeeOther)
}

func (s *server) pause(w http.ResponseWriter, r *http.Request) {
	side := s.side(r.PathValue("site"))
	if side == nil {
		http.NotFound(w, r)
		return
	}
	respond(w, r, struct{}{}, side.setPaused(r.Context(), r.PostFormValue("paused") == "true"))
}

// respond ends a POST. A test gets result or the error as JSON, and a browser the start page.
func respond(w http.ResponseWriter, r *http.Request, result any, err error) {
	switch wantsJSON := strings.Contains(r.Header.Get("Accept"), "application/json"); {
	case wantsJSON && err != nil:
		simkit.WriteJSON(w, http.StatusUnprocessableEntity, map[string]string{"error": err.Error()})
	case wantsJSON:
		simkit.WriteJSON(w, http.StatusOK, result)
	case err != nil:
		web.RedirectError("/", err).ServeHTTP(w, r)
	default:
		http.Redirect(w, r, "/", http.StatusSeeOther)
	}
}
