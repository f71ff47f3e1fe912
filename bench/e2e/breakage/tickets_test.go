//go:build servers && long

package breakage

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/githubsim"
	"github.com/entente-sync/entente/connectors/sim/servicenowsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
)

func ticketBreakages() []breakage {
	jira, serviceNow := simulatedPair("jira", "servicenow"), simulatedPair("servicenow", "jira")
	return []breakage{{
		name: "Jira token revoked", systems: jira,
		inflict: intercept(func(_ http.ResponseWriter, r *http.Request) bool {
			r.Header.Del("Authorization")
			return false
		}),
		want: symptom{code: "system.unauthenticated", cause: "credentials"},
	}, {
		name: "Jira Browse permission lost", systems: jira,
		inflict: intercept(func(w http.ResponseWriter, r *http.Request) bool {
			if strings.Contains(r.URL.Path, "/search") {
				return refuse(r.Method, "", http.StatusBadRequest, `{"errorMessages":["The value 'OPS' does not exist for the field 'project'."]}`)(w, r)
			}
			return refuse(http.MethodPost, "/bulkfetch", http.StatusOK, `{"issues":[],"issueErrors":[]}`)(w, r) || strings.Contains(r.URL.Path, "/issue") &&
				refuse(r.Method, "", http.StatusNotFound, `{"errorMessages":["Issue does not exist or you do not have permission to see it."]}`)(w, r)
		}),
		want: symptom{code: "system.invalid", cause: "does not exist for the field"},
	}, {
		name: "Jira Browse permission lost, searches empty", systems: jira, inflict: intercept(hideProject),
		want: symptom{code: "system.invalid", cause: "Browse projects"},
	}, {
		name: "Jira down", systems: jira,
		inflict: func(s *scene) func() {
			must(s, s.simulator().server.Close())
			return s.simulator().listen
		},
		want: symptom{code: "system.unavailable", cause: "refused"},
	}, {
		name: "Jira behind a login page", systems: jira,
		inflict: func(s *scene) func() {
			s.simulator().SetFaults(simkit.Fault{Type: simkit.FaultLoginPage})
			return func() { s.simulator().SetFaults() }
		},
		want: symptom{code: "system.malformed", cause: "HTML"},
	}, {
		name: "Jira with a wrong certificate",
		systems: func(s *scene) (near, far system) {
			return simulate(s, "jira", newCertificate(s)), simulate(s, "servicenow", nil)
		},
		inflict: func(s *scene) func() {
			right := s.simulator().certificate
			s.simulator().restart(newCertificate(s))
			return func() { s.simulator().restart(right) }
		},
		want: symptom{code: "system.unavailable", cause: "certificate"},
	}, {
		name: "Jira validator refuses a transition", systems: jira,
		inflict: func(s *scene) func() {
			repair := intercept(refuse(http.MethodPost, "/transitions", http.StatusBadRequest, `{"errorMessages":["A reviewer must approve the issue first."],"errors":{}}`))(s)
			s.far.system.(*simulated).edit(s.far.records[0], "status", "In Progress")
			return func() {
				repair()
				s.awaitField(s.near, "status", "In Progress")
			}
		},
		want: symptom{code: "system.invalid", cause: "status", detail: "A reviewer must approve"},
	}, {
		name: "Jira priority without a mapping", systems: jira,
		inflict: func(s *scene) func() {
			repair := s.editBinding(strings.NewReplacer("[Low, Lowest]", "Low", "unmapped: category", "unmapped: hold"))
			s.simulator().edit(s.near.records[0], "priority", "Lowest")
			return func() {
				repair()
				s.awaitField(s.far, "priority", "4 - Low")
			}
		},
		want: symptom{code: "value.unmapped", cause: "priority", detail: "Lowest"},
	}, {
		name: "Jira too slow to keep up", systems: jira,
		inflict: func(s *scene) func() {
			repair := intercept(func(_ http.ResponseWriter, r *http.Request) bool {
				if r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/issue") {
					time.Sleep(25 * time.Second) // below the timeout, so no call fails
				}
				return false
			})(s)
			for range 100 { // eight at a time, so the last waits five minutes
				s.far.records = append(s.far.records, s.far.system.create(s.nextText()))
			}
			return repair
		},
		want: symptom{code: "system.slow", cause: "has waited"},
	}, {
		name: "ServiceNow rate limit", systems: serviceNow,
		inflict: intercept(func(w http.ResponseWriter, r *http.Request) bool {
			w.Header().Set("Retry-After", "60")
			return refuse(r.Method, "", http.StatusTooManyRequests, serviceNowError("Rate limit exceeded", "Rate limit of 500 requests per hour for Table API exceeded"))(w, r)
		}),
		want: symptom{code: "system.throttled", cause: "500 requests per hour"},
	}, {
		name: "ServiceNow write ACL", systems: serviceNow,
		inflict: intercept(refuse(http.MethodPatch, "", http.StatusForbidden, serviceNowError("Operation Failed", "ACL Exception Update Failed due to security constraints"))),
		want:    symptom{code: "system.denied", cause: "security constraints"},
	}, {
		name: "ServiceNow field ACL drops writes", systems: serviceNow,
		inflict: func(s *scene) func() {
			return s.changeServiceNow(func(in *servicenowsim.Instance) {
				in.ReadOnly = func(_, field string) bool { return field == "short_description" }
			})
		},
		want: symptom{code: "system.denied", cause: "discarded the value"},
	}, {
		name: "ServiceNow new mandatory field", systems: serviceNow,
		inflict: intercept(refuse(http.MethodPost, "/table/incident", http.StatusForbidden,
			serviceNowError("Operation Failed", "Data Policy Exception: \n\tThe following fields are mandatory: Location"))),
		want: symptom{code: "create.refused", cause: "servicenow", detail: "Location"},
	}, {
		name: "ServiceNow journal hidden", systems: serviceNow, inflict: hideTable("sys_journal_field"),
		want: symptom{code: "system.hidden_entries", cause: "sys_journal_field"},
	}, {
		name: "ServiceNow incidents hidden", systems: serviceNow, inflict: hideTable("incident"),
		want: symptom{code: "system.denied", cause: "incident"},
	}, {
		name: "GitHub GraphQL quota used up", systems: simulatedPair("github", "jira"),
		inflict: intercept(refuse(http.MethodPost, "/graphql", http.StatusOK, `{"errors":[{"type":"RATE_LIMITED","message":"API rate limit exceeded for user ID 7."}]}`)),
		want:    symptom{code: "system.throttled", cause: "exceeded for user ID 7"},
	}}
}

// hideProject answers as Jira Cloud's current search does for a project that the account may not browse.
func hideProject(w http.ResponseWriter, r *http.Request) bool {
	switch path := r.URL.Path; {
	case strings.Contains(path, "/search"):
		return refuse(r.Method, "", http.StatusOK, `{"issues":[],"isLast":true}`)(w, r)
	case strings.HasSuffix(path, "/bulkfetch"):
		return refuse(r.Method, "", http.StatusOK, `{"issues":[],"issueErrors":[]}`)(w, r)
	case strings.Contains(path, "/issue"), strings.Contains(path, "/project"):
		return refuse(r.Method, "", http.StatusNotFound, `{"errorMessages":["It does not exist or you do not have permission to see it."]}`)(w, r)
	}
	return false
}

func simulatedPair(near, far string) func(*scene) (system, system) {
	return func(s *scene) (system, system) { return simulate(s, near, nil), simulate(s, far, nil) }
}

// simulator returns near's system.
func (s *scene) simulator() *simulated { return s.near.system.(*simulated) }

// awaitField waits until a ticket of a site's simulator has a value.
func (s *scene) awaitField(at *site, field, value string) {
	s.await("the "+field+" "+value, false, func() (err error) {
		at.system.(*simulated).Use(func(t simkit.Tracker) {
			if !slices.ContainsFunc(t.Tickets(), func(t simkit.Ticket) bool { return t.Fields[field] == value }) {
				err = errors.New("no ticket has it")
			}
		})
		return err
	})
}

// editBinding changes near's binding, and returns the repair.
func (s *scene) editBinding(change *strings.Replacer) (repair func()) {
	files, _ := filepath.Glob(filepath.Join(s.near.agent.Dir, "bindings", "*.yaml")) // the pattern is valid
	text, err := os.ReadFile(files[0])
	must(s, err)
	load := func(text string) {
		rig.WriteFile(s, files[0], text)
		s.near.agent.Entente("agent", "reload")
	}
	load(change.Replace(string(text)))
	return func() { load(string(text)) }
}

// changeServiceNow sets ACLs of near's simulator, and returns the repair.
func (s *scene) changeServiceNow(change func(*servicenowsim.Instance)) (repair func()) {
	use := func(f func(*servicenowsim.Instance)) {
		s.simulator().Use(func(t simkit.Tracker) { f(t.(*servicenowsim.Instance)) })
	}
	use(change)
	return func() { use(func(in *servicenowsim.Instance) { in.Hidden, in.ReadOnly = nil, nil }) }
}

func hideTable(name string) func(*scene) func() {
	return func(s *scene) func() {
		return s.changeServiceNow(func(in *servicenowsim.Instance) {
			in.Hidden = func(table string, _ map[string]string, _ string) bool { return table == name }
		})
	}
}

func serviceNowError(message, detail string) string {
	return fmt.Sprintf(`{"error":{"message":%q,"detail":%q},"status":"failure"}`, message, detail)
}

// gateway gets each request before the simulator, and reports whether it has answered it.
type gateway func(http.ResponseWriter, *http.Request) bool

// intercept puts a gateway in front of near's simulator until the repair.
func intercept(g gateway) func(*scene) func() {
	return func(s *scene) func() {
		s.simulator().gateway.Store(&g)
		return func() { s.simulator().gateway.Store(nil) }
	}
}

// refuse answers the requests that have a method, and whose path has a suffix.
func refuse(method, suffix string, status int, body string) gateway {
	return func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method != method || !strings.HasSuffix(r.URL.Path, suffix) {
			return false
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body) // the client may be gone
		return true
	}
}

// ticketPact pairs a ticket system with its ready binding.
type ticketPact struct {
	connector string
	scope     map[string]string
}

func (p ticketPact) run(own *site, args ...string) string {
	args = append(args, "--yes", "--from", p.connector)
	for key, value := range p.scope {
		args = append(args, "--scope", key+"="+value)
	}
	return own.agent.Entente(args...)
}

func (p ticketPact) invite(own *site, partner string) string {
	return p.run(own, "sync", "invite", partner, "--pact", "ticket", "--existing", "copy")
}

func (p ticketPact) accept(own *site, code string) {
	p.run(own, "sync", "accept", code, "--existing", "copy")
}

// ticketLine returns a line of system.contents.
func ticketLine(title string, comments []string) string {
	markers := marker.FindAllString(strings.Join(comments, " "), -1)
	slices.Sort(markers)
	return fmt.Sprint(title, markers)
}

// simulated is a system on a simulator.
type simulated struct {
	*simkit.Server
	ticketPact
	scene        *scene
	address, url string
	server       *http.Server
	gateway      atomic.Pointer[gateway]
	// certificate is nil for plain HTTP. Otherwise caFile has the first one.
	certificate *tls.Certificate
	caFile      string
}

func simulate(s *scene, name string, certificate *tls.Certificate) *simulated {
	d, _ := simulators.Lookup(name)
	sim := &simulated{
		Server: simkit.New(d, simkit.Config{}), ticketPact: ticketPact{d.Connector, d.Scope},
		scene: s, address: rig.FreeAddress(s), certificate: certificate,
	}
	if sim.url = "http://" + sim.address; certificate != nil {
		sim.url, sim.caFile = "https://"+sim.address, filepath.Join(s.TempDir(), "ca.pem")
		var text bytes.Buffer
		must(s, pem.Encode(&text, &pem.Block{Type: "CERTIFICATE", Bytes: certificate.Certificate[0]}))
		rig.WriteFile(s, sim.caFile, text.String())
	}
	sim.Use(func(t simkit.Tracker) {
		if g, ok := t.(*githubsim.GitHub); ok {
			g.WebURL = sim.url
		}
	})
	sim.listen()
	s.Cleanup(func() {
		_ = sim.server.Close() // it may be closed already
		sim.Close()
	})
	return sim
}

// newCertificate returns a self-signed certificate.
func newCertificate(s *scene) *tls.Certificate {
	public, private, err := ed25519.GenerateKey(nil)
	must(s, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{{127, 0, 0, 1}}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	must(s, err)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}
}

func (sim *simulated) listen() {
	listener, err := net.Listen("tcp", sim.address)
	must(sim.scene, err)
	if sim.certificate != nil {
		listener = tls.NewListener(listener, &tls.Config{Certificates: []tls.Certificate{*sim.certificate}, MinVersion: tls.VersionTLS13})
	}
	server := &http.Server{ReadHeaderTimeout: time.Minute, ErrorLog: log.New(io.Discard, "", 0), Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if g := sim.gateway.Load(); g == nil || !(*g)(w, r) {
			sim.ServeHTTP(w, r)
		}
	})}
	sim.server = server
	go func() { _ = server.Serve(listener) }() // returns when the server is closed
}

func (sim *simulated) restart(certificate *tls.Certificate) {
	must(sim.scene, sim.server.Close())
	sim.certificate = certificate
	sim.listen()
}

func (sim *simulated) connection() (connector, secret string, flags []string) {
	auth := sim.Definition.SyncAuth
	flags = []string{"--url", sim.url, "--auth", string(auth.Method)}
	if auth.Username != "" {
		flags = append(flags, "--username", auth.Username)
	}
	for key, value := range sim.Definition.Options {
		flags = append(flags, "--option", key+"="+value)
	}
	return sim.connector, auth.Secret.Reveal(), flags
}

func (sim *simulated) do(f func(simkit.Tracker) error) {
	var err error
	sim.Use(func(t simkit.Tracker) { err = f(t) })
	must(sim.scene, err)
}

func (sim *simulated) create(title string) string {
	var key connectors.Key
	sim.do(func(t simkit.Tracker) (err error) {
		key, err = t.Create(map[string]string{"title": title})
		return err
	})
	return string(key)
}

func (sim *simulated) edit(key, field, value string) {
	sim.do(func(t simkit.Tracker) error { return t.Edit(connectors.Key(key), map[string]string{field: value}) })
}

func (sim *simulated) retitle(key, title string) { sim.edit(key, "title", title) }

func (sim *simulated) comment(key, text string) {
	sim.do(func(t simkit.Tracker) error { return t.Comment(connectors.Key(key), text) })
}

func (sim *simulated) contents() (lines []string) {
	sim.Use(func(t simkit.Tracker) {
		for _, ticket := range t.Tickets() {
			var comments []string
			for _, c := range ticket.Comments {
				if !c.Internal && !rig.IsLinkNote(c.Text) || rig.HasByline(c.Text) { // copies are internal in a help desk, like the agent's notes
					comments = append(comments, c.Text)
				}
			}
			lines = append(lines, ticketLine(ticket.Fields["title"], comments))
		}
	})
	return lines
}
