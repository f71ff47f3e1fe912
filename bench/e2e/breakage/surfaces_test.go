//go:build servers && long

package breakage

import (
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"io"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/health/notify"
	"github.com/entente-sync/entente/bench/rig"
	hubadmin "github.com/entente-sync/entente/hub/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// The surfaces. An exit code has no text, and a metric only the problem's code.
const (
	surfaceText         = "text"
	surfaceJSON         = "json"
	surfaceExit         = "exit"
	surfaceNagios       = "nagios"
	surfaceConsole      = "console"
	surfaceMetric       = "metric"
	surfaceNotification = "notification"
)

var surfaceNames = []string{surfaceText, surfaceJSON, surfaceExit, surfaceNagios, surfaceConsole, surfaceMetric, surfaceNotification}

// surface returns the text of each warning and critical problem that it shows.
type surface func() ([]string, error)

// observer looks at the surfaces of an agent or a hub.
type observer struct {
	scene    *scene
	name     string
	server   *rig.Server
	surfaces map[string]surface
	// problems reads the list through the admin API. That is cheap, and tells when to run the commands.
	problems func() ([]*adminv1.Problem, error)

	want symptom
	also []string
	// shown has the time from the breakage until each surface showed it.
	shown  map[string]time.Duration
	logged []string

	console    *http.Client
	consoleURL string
}

// newObserver takes the commands that print the status and a link to the console.
func newObserver(s *scene, name string, server *rig.Server, status, console []string) *observer {
	o := &observer{scene: s, name: name, server: server, shown: map[string]time.Duration{}}
	o.surfaces = map[string]surface{
		surfaceText:    func() ([]string, error) { return o.readText(status) },
		surfaceJSON:    func() ([]string, error) { return o.readJSON(status) },
		surfaceExit:    func() ([]string, error) { return o.readExitCode(status) },
		surfaceNagios:  func() ([]string, error) { return o.readNagios(status) },
		surfaceConsole: func() ([]string, error) { return o.readConsole(console) },
		surfaceMetric:  o.readMetric,
	}
	return o
}

// newAgentObserver must be called before the agent starts, because it sets up its notifications.
func newAgentObserver(s *scene, at *site) *observer {
	o := newObserver(s, at.name, at.agent, []string{"status", "--details"}, []string{"console"})
	api := admin.NewClient(filepath.Join(at.agent.Dir, "data", "admin.sock"))
	o.problems = func() ([]*adminv1.Problem, error) {
		status, err := api.Status(s.Context())
		return status.GetProblems(), err
	}
	box := &mailbox{open: map[notify.Cause]string{}}
	receiver := httptest.NewServer(box)
	s.Cleanup(receiver.Close)
	rig.WriteFile(s, filepath.Join(at.agent.Dir, "alerts.secret"), "whsec_"+strings.Repeat("A", 32))
	at.agent.AppendConfig(fmt.Sprintf("notifications: {webhook: {url: %q, secret_file: alerts.secret}}", receiver.URL))
	o.surfaces[surfaceNotification] = box.read
	return o
}

// newHubObserver returns an observer without notifications, which a hub does not send.
func newHubObserver(s *scene, want symptom) *observer {
	o := newObserver(s, "hub", s.hub, []string{"hub", "status"}, []string{"hub", "console"})
	api := hubadmin.NewClient(filepath.Join(s.hub.Dir, "data", "admin.sock"))
	o.want, o.problems = want, func() ([]*adminv1.Problem, error) {
		status, err := api.GetHubStatus(s.Context(), &adminv1.GetHubStatusRequest{})
		return status.GetProblems(), err
	}
	return o
}

// logProblems logs each code when it first has a severity, and returns the list.
func (o *observer) logProblems() []*adminv1.Problem {
	list, _ := o.problems() // a stopped process has none
	for _, p := range list {
		if key := p.Code + p.Severity.String(); !slices.Contains(o.logged, key) {
			o.logged = append(o.logged, key)
			o.scene.logf("%s: %s", o.name, problem.Line(p))
		}
	}
	return list
}

// checkHealthy returns an error if a surface shows a warning or a critical problem.
func (o *observer) checkHealthy(surface string) error {
	if o.surfaces[surface] == nil {
		return nil
	}
	entries, err := o.surfaces[surface]()
	if err != nil {
		return fmt.Errorf("%s: %s: %w", o.name, surface, err)
	}
	if len(entries) > 0 {
		return fmt.Errorf("%s: %s shows %q", o.name, surface, entries)
	}
	return nil
}

// checkShown notes the surfaces that show the wanted symptom, and returns an error unless all have done so.
func (o *observer) checkShown() error {
	listed := false
	for _, p := range o.logProblems() {
		switch {
		case p.Severity < problem.Warning:
		case p.Code == o.want.code:
			listed = true
		case !slices.Contains(o.also, p.Code):
			o.also = append(o.also, p.Code)
			o.scene.Errorf("%s names another cause: %s", o.name, problem.Line(p))
		}
	}
	if !listed {
		return fmt.Errorf("%s does not warn of %s", o.name, o.want.code)
	}
	var missing []error
	for name, read := range o.surfaces {
		if _, shown := o.shown[name]; shown {
			continue
		}
		entries, err := read()
		if after := time.Since(o.scene.began); after <= limit && slices.ContainsFunc(entries, func(text string) bool { return o.want.isIn(name, text) }) {
			o.shown[name] = after
		} else {
			missing = append(missing, err, fmt.Errorf("%s: %s shows %q, want %+v in time", o.name, name, entries, o.want))
		}
	}
	return errors.Join(missing...)
}

// isIn reports whether an entry of a surface has as much of the symptom as that surface can show.
func (s symptom) isIn(surface, text string) bool {
	parts := []string{s.code, s.cause, s.detail}
	switch surface {
	case surfaceExit:
		parts = nil
	case surfaceMetric:
		parts = parts[:1]
	case surfaceNotification:
		parts = parts[:2]
	}
	return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(strings.ToLower(text), strings.ToLower(part)) })
}

// command runs entente, and returns its standard output and its exit code.
func (o *observer) command(status []string, flags ...string) (string, int) {
	cmd := exec.CommandContext(o.scene.Context(), o.scene.world.binary, slices.Concat(status, flags)...)
	cmd.Dir = o.server.Dir
	out, _ := cmd.Output() // the exit code tells
	return string(out), cmd.ProcessState.ExitCode()
}

var problemLine = regexp.MustCompile(`(?m)^.*\b(?:warning|critical): .*$`)

func (o *observer) readText(status []string) ([]string, error) {
	out, code := o.command(status)
	if code != 0 {
		return nil, fmt.Errorf("exit code %d: %s", code, out)
	}
	return problemLine.FindAllString(out, -1), nil
}

func (o *observer) readJSON(status []string) (entries []string, err error) {
	out, _ := o.command(status, "--json")
	if strings.HasPrefix(out, "{") { // there is one hub, but a list of agents
		out = "[" + out + "]"
	}
	var reports []struct {
		Problems []struct{ Code, Severity, Message, Detail, Since, Remedy string }
	}
	err = json.Unmarshal([]byte(out), &reports)
	for _, r := range reports {
		for _, p := range r.Problems {
			if !strings.Contains(strings.ToLower(p.Severity), "info") && p.Since != "" && p.Remedy != "" {
				entries = append(entries, fmt.Sprint(p))
			}
		}
	}
	return entries, err
}

func (o *observer) readExitCode(status []string) ([]string, error) {
	switch out, code := o.command(status, "--exit-code"); code {
	case 0:
		return nil, nil
	case 4:
		return []string{"exit code 4"}, nil
	default:
		return nil, fmt.Errorf("exit code %d: %s", code, out)
	}
}

func (o *observer) readNagios(status []string) ([]string, error) {
	out, code := o.command(status, "-o", "nagios")
	entries := problemLine.FindAllString(out, -1)
	if code < 0 || code > 2 || !strings.HasPrefix(out, "ENTENTE "+[]string{"OK", "WARNING", "CRITICAL"}[code]) || (code == 0) != (entries == nil) {
		return nil, fmt.Errorf("exit code %d does not fit: %s", code, out)
	}
	return entries, nil
}

var metricLine = regexp.MustCompile(`(?m)^entente_problem\{.*severity="(?:warning|critical)".*$`)

func (o *observer) readMetric() ([]string, error) {
	text, err := rig.Get("http://" + o.server.Metrics + "/metrics")
	return metricLine.FindAllString(text, -1), err
}

var (
	loginLink = regexp.MustCompile(`(http://\S+)/login#\S+`)
	// consoleEntry matches a red or yellow entry of an agent's page or a hub's.
	consoleEntry = regexp.MustCompile(`(?s)<li>\s*<span class="mark (?:bad|warn)">.*?</li>|<div class="notice (?:bad|warn)">.*?</div>`)
	itemLink     = regexp.MustCompile(`/inbox/[0-9a-f]{8}`)
	// tag captures a tooltip, which is where an agent's page has a problem's code.
	tag = regexp.MustCompile(`<[^>]*?(?: title="([^"]*)")?>`)
)

// readConsole signs in at its first call, and keeps that session as a browser does.
func (o *observer) readConsole(command []string) (entries []string, err error) {
	if o.console == nil {
		link := loginLink.FindStringSubmatch(o.server.Entente(command...))
		jar, err := cookiejar.New(nil)
		must(o.scene, err)
		o.console, o.consoleURL = &http.Client{Jar: jar, Timeout: time.Minute}, link[1]
		login, err := o.console.PostForm(o.consoleURL+"/login", url.Values{"link": {link[0]}})
		must(o.scene, err)
		must(o.scene, login.Body.Close())
	}
	resp, err := o.console.Get(o.consoleURL)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	page, err := io.ReadAll(resp.Body)
	if err == nil && (resp.StatusCode != http.StatusOK || !strings.Contains(string(page), `class="verdict`)) {
		err = fmt.Errorf("%s, and not the overview: %s", resp.Status, strings.Join(strings.Fields(tag.ReplaceAllString(string(page), " ")), " "))
	}
	for _, entry := range consoleEntry.FindAllString(string(page), -1) {
		if link := itemLink.FindString(entry); link != "" { // the item has the cause, under Technical details
			item, itemErr := o.readPage(link)
			entry, err = entry+item, errors.Join(err, itemErr)
		}
		entries = append(entries, html.UnescapeString(strings.Join(strings.Fields(tag.ReplaceAllString(entry, " $1 ")), " ")))
	}
	return entries, err
}

func (o *observer) readPage(path string) (string, error) {
	resp, err := o.console.Get(o.consoleURL + path)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	page, err := io.ReadAll(resp.Body)
	return string(page), err
}

// mailbox receives an agent's notifications, and keeps those that no later one has cleared.
type mailbox struct {
	mu   sync.Mutex
	open map[notify.Cause]string
}

func (m *mailbox) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var event struct {
		Type string
		Data notify.Message
	}
	if err := json.NewDecoder(r.Body).Decode(&event); err != nil || event.Data.Problem == nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	p := event.Data.Problem
	switch _, isOpen := m.open[p.Cause]; {
	case event.Type != notify.TypeCleared:
		if p.Severity != "info" {
			m.open[p.Cause] = event.Data.Title + "\n" + event.Data.Text
		}
	case isOpen:
		delete(m.open, p.Cause)
	default: // an outage may have changed its code
		maps.DeleteFunc(m.open, func(c notify.Cause, _ string) bool { return c.Subject == p.Subject && c.Instance == p.Instance })
	}
}

func (m *mailbox) read() (entries []string, _ error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, text := range m.open {
		entries = append(entries, text)
	}
	return entries, nil
}
