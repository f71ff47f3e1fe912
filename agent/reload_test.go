package agent

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/health/metrics"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/run"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
	"github.com/entente-sync/entente/proto/problem"
)

// site is a supervised agent whose systems sync with each other through a fake hub. It is the
// supervisor's Loader and PactSource.
type site struct {
	*runningAgent
	supervisor *Supervisor
	hub        *hub
	config     Config
	systems    map[string]*memory.System
	changed    chan struct{}
	over       atomic.Bool
	last       atomic.Pointer[run.Agent] // the agent that was built last

	mu            sync.Mutex
	files         map[string]string            // the bindings, by system
	deferred      map[string]connectors.Object // take the place of the systems' own objects
	awaiting      string                       // the system with AwaitStart
	edits, loaded int                          // count the changes of files
	pacts         []*pact.Pact
	keys          *keyring.Keyring
}

const otherField = "  description: {type: text, max: 255}\n"

// bindingOf returns a binding that maps the title and the given further fields.
func bindingOf(system string, fields ...string) string {
	text := strings.ReplaceAll(bindingText, "desk", system)
	for _, f := range fields {
		text += fmt.Sprintf("  %s: %s\n", f, f)
	}
	return text
}

// startSite starts a site without pacts and bindings. The systems desk, crm and wiki may be bound.
func startSite(t *testing.T, change func(*Config)) *site {
	s := &site{hub: &hub{}, systems: map[string]*memory.System{}, files: map[string]string{}, changed: make(chan struct{}, 1)}
	for _, name := range []string{"desk", "crm", "wiki"} {
		s.systems[name] = memory.New(memory.Config{Name: name, Now: time.Now})
	}
	s.config = newConfig(t, s.hub, s.systems["desk"])
	s.config.Pacts, s.config.Systems = nil, nil
	if change != nil {
		change(&s.config)
	}
	s.supervisor = run.NewSupervisor(SupervisorConfig{Setup: Setup{Config: s.config}, Loader: s, Pacts: s, WatchInterval: 5 * time.Millisecond}, s.recording(builderAfter(nil)))
	s.runningAgent = supervise(t, s.supervisor, s.config.AdminSocket)
	return s
}

// recording returns a builder that stores its agents, and all later ones, in s.last.
func (s *site) recording(build run.Builder) run.Builder {
	return func(c Config, db *store.Badger) (*run.Agent, error) {
		a, err := build(c, db)
		if err == nil {
			a.Next = s.recording(a.Next)
			s.last.Store(a)
		}
		return a, err
	}
}

func (s *site) Load() (Setup, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.config
	s.loaded = s.edits
	for _, name := range slices.Sorted(maps.Keys(s.files)) {
		h, findings := binding.LoadHeader(name+".yaml", []byte(s.files[name]), binding.Sources{})
		if h == nil {
			return Setup{}, fmt.Errorf("invalid configuration: %w", yamlfile.Err(findings))
		}
		var object connectors.Object = slowWrites{s.systems[name].Connector()}
		if deferred := s.deferred[name]; deferred != nil {
			object = deferred
		}
		c.Systems = append(c.Systems, System{Name: name, Object: object, Header: h, Poll: 5 * time.Millisecond, IdlePoll: 5 * time.Millisecond, AwaitStart: name == s.awaiting})
	}
	return Setup{Config: c}, nil
}

func (s *site) Changes() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.edits == s.loaded {
		return nil
	}
	return map[string]string{"bindings": fmt.Sprint(s.edits)}
}

func (s *site) Active() ([]*pact.Pact, *keyring.Keyring) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.pacts, s.keys
}

func (s *site) Changed() <-chan struct{}      { return s.changed }
func (s *site) Synced(string) <-chan struct{} { return closedChannel() }

func (*site) Terms(crdt.Pact) (*pact.Pact, []*adminv1.PactAgent) { return nil, nil }

func (s *site) Ended() map[crdt.Pact][32]byte { return nil }
func (s *site) IsOver(crdt.Pact) bool         { return s.over.Load() }
func (s *site) Count() metrics.PactCounts     { return metrics.PactCounts{} }
func (s *site) Problems() []*adminv1.Problem  { return nil }

// slowWrites makes it likely that a reload finds a write in progress. A canceled one is ambiguous.
type slowWrites struct{ *memory.Connector }

func (c slowWrites) Write(ctx context.Context, writes []connectors.Write) []connectors.WriteResult {
	results := c.Connector.Write(ctx, writes)
	time.Sleep(5 * time.Millisecond)
	if ctx.Err() != nil {
		return slices.Repeat([]connectors.WriteResult{{Err: &connectors.Error{Class: connectors.ClassAmbiguous}}}, len(writes))
	}
	return results
}

// save changes a binding file. An empty text removes it.
func (s *site) save(system, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.edits++
	if s.files[system] = text; text == "" {
		delete(s.files, system)
	}
}

// reload saves a file and returns the result of loading it.
func (s *site) reload(system, text string) *adminv1.ReloadConfigResponse {
	s.t.Helper()
	s.save(system, text)
	resp, err := s.ReloadConfig(s.t.Context(), &adminv1.ReloadConfigRequest{})
	if err != nil {
		s.t.Fatal(err)
	}
	return resp
}

// activate makes a version of the pact active. Version 0 ends the pact.
func (s *site) activate(version uint32, moreFields string) {
	s.t.Helper()
	var pacts []*pact.Pact
	if version > 0 {
		p, findings := pactfile.Load("pact.yaml", []byte(strings.Replace(pactText, "version: 1", fmt.Sprint("version: ", version), 1)+moreFields))
		if p == nil {
			s.t.Fatal(findings)
		}
		pacts = append(pacts, p)
		s.hub.mu.Lock()
		s.hub.document = p.Encode()
		s.hub.mu.Unlock()
	}
	s.mu.Lock()
	s.pacts = pacts
	s.mu.Unlock()
	s.changed <- struct{}{}
	s.waitFor("the pact's version", func(status *adminv1.AgentStatus) bool {
		return len(status.Pacts) == len(pacts) && (version == 0 || status.Pacts[0].Version == version)
	})
}

// values returns the values of a field in all records of a system, sorted.
func (s *site) values(system, field string) (values []string) {
	for _, key := range s.systems[system].Keys() {
		r, _ := s.systems[system].Get(key)
		values = append(values, r.Fields[field].AsText())
	}
	slices.Sort(values)
	return values
}

func (s *site) waitForValues(system, field string, want ...string) {
	s.t.Helper()
	slices.Sort(want)
	defer func() {
		if s.t.Failed() {
			status, _ := s.Status(s.t.Context())
			s.t.Logf("%s has %q; status: %v", system, s.values(system, field), status)
		}
	}()
	eventually(s.t, fmt.Sprintf("%s of %s to be %q", field, system, want), func() bool { return slices.Equal(s.values(system, field), want) })
}

func (s *site) waitForLine(text string) *adminv1.AgentStatus {
	s.t.Helper()
	return s.waitFor(text, func(status *adminv1.AgentStatus) bool {
		return slices.ContainsFunc(status.Problems, func(p *adminv1.Problem) bool { return strings.Contains(problem.Text(p), text) })
	})
}

func (s *site) metrics() string {
	w := httptest.NewRecorder()
	s.supervisor.ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
	return w.Body.String()
}

// startPair returns a site whose systems desk and crm share one record.
func startPair(t *testing.T, moreFields string, deskFields ...string) (*site, connectors.Key) {
	s := startSite(t, nil)
	s.activate(1, moreFields)
	s.save("desk", bindingOf("desk", deskFields...))
	s.save("crm", bindingOf("crm"))
	key := s.systems["desk"].Create("ana", map[string]value.Value{"title": value.Text("printer"), "description": value.Text("jams")}, time.Time{})
	s.waitForValues("crm", "title", "printer")
	return s, key
}

func TestReloadsLoseAndDuplicateNothingWhileEditsFlow(t *testing.T) {
	s, _ := startPair(t, "")
	incarnation := s.waitUntilIdle(1).Incarnation
	want := []string{"printer"}
	var stop atomic.Bool
	var users sync.WaitGroup
	users.Go(func() { // status requests never fail
		for !stop.Load() {
			if _, err := s.Status(t.Context()); err != nil {
				t.Error(err)
			}
			time.Sleep(time.Millisecond)
		}
	})
	for i, change := range [][2]string{
		{"desk", bindingOf("desk") + "# changed\n"},
		{"wiki", bindingOf("wiki")},
		{"crm", ""},
		{"desk", bindingOf("desk", "unknown")},
		{"desk", bindingOf("desk")},
		{"crm", bindingOf("crm")},
	} {
		var keys []connectors.Key
		for j := range 6 {
			keys = append(keys, s.systems["desk"].Create("ana", titled(fmt.Sprint("new ", i, j)), time.Time{}))
		}
		head := s.hub.head.Load()
		eventually(t, "the sync to begin", func() bool { return s.hub.head.Load() > head })
		if resp := s.reload(change[0], change[1]); len(resp.Findings) > 0 != strings.Contains(change[1], "unknown") {
			t.Errorf("change %d: %v", i, resp)
		}
		for j, key := range keys {
			want = append(want, fmt.Sprint("edited ", i, j))
			if err := s.systems["desk"].Edit("ana", key, titled(want[len(want)-1]), time.Time{}); err != nil {
				t.Error(err)
			}
		}
	}
	stop.Store(true)
	users.Wait()
	for name := range s.systems {
		s.waitForValues(name, "title", want...)
	}
	if status := s.waitUntilIdle(uint32(len(want))); status.Holds != 0 || status.Pacts[0].Conflicts != 0 || status.Incarnation != incarnation {
		t.Errorf("status = %v", status)
	}
	eventually(t, "the hourly counts to match the counters of all agents", func() bool {
		status, _ := s.Status(t.Context())
		resp, _ := s.GetActivity(t.Context(), &adminv1.GetActivityRequest{})
		var sent uint64
		for _, system := range resp.GetSystems() {
			for _, hour := range system.Hours {
				if system.System == "desk" {
					sent += hour.Sent
				}
			}
		}
		return sent >= uint64(len(want)) && slices.ContainsFunc(status.GetSystems(), func(system *adminv1.SystemStatus) bool {
			return system.System == "desk" && system.Sent == sent && system.SentFields > 0 && system.ReceivedFields > 0
		})
	})
	metrics := s.metrics()
	if line := fmt.Sprintf(`entente_agent_events_total{kind="shared",pact="tickets",system="desk"} %d`, len(want)); !strings.Contains(metrics, line) {
		t.Errorf("the metrics lack %s:\n%s", line, metrics)
	}
	if strings.Contains(metrics, `kind="`+string(effect.NoticeInDoubt)) {
		t.Errorf("a write became ambiguous:\n%s", metrics)
	}
}

func TestInvalidBindingChangesNothing(t *testing.T) {
	s, key := startPair(t, "")
	for text, want := range map[string]string{
		bindingOf("desk", "titel"):                                      `desk.yaml:8:3: binding.pact: /fields/titel: sync tickets has no field "titel"`,
		bindingOf("desk") + "colour: red\n":                             "desk.yaml:8:1: yaml.unknown_key",
		strings.Replace(bindingOf("desk"), "tickets@1", "tikets", 1):    "desk.yaml:4:7: binding.pact",
		strings.Replace(bindingOf("desk"), "tickets@1", "tickets@x", 1): `"x" is not a version number`,
	} {
		s.save("desk", text)
		s.waitForLine(want)
		if err := s.systems["desk"].Edit("ana", key, titled(want), time.Time{}); err != nil {
			t.Fatal(err)
		}
		s.waitForValues("crm", "title", want)
	}
	if metrics := s.metrics(); !strings.Contains(metrics, `entente_problem{code="config.rejected",role="agent",severity="warning"`) {
		t.Errorf("metrics:\n%s", metrics)
	}
	s.save("desk", bindingOf("desk"))
	s.waitFor("the notice to go", func(status *adminv1.AgentStatus) bool {
		return status.Ready && !problem.Has(status.Problems, admin.CodeConfigRejected)
	})
}

func TestPactVersionThatAddsAField(t *testing.T) {
	s, _ := startPair(t, "")
	s.waitUntilIdle(1)
	s.activate(2, otherField)
	s.waitUntilIdle(1)
	if jobs, err := s.Jobs(t.Context()); err != nil || len(jobs) > 0 {
		t.Errorf("the new version started jobs: %v, %v", jobs, err)
	}
	s.reload("desk", bindingOf("desk", "description"))
	s.waitForJob(adminv1.Scan_KIND_REBIND)
	s.reload("crm", bindingOf("crm", "description"))
	s.waitForValues("crm", "description", "jams")
	s.waitForValues("desk", "description", "jams")
}

func TestBindingForTheNextVersionAppliesWithIt(t *testing.T) {
	s, _ := startPair(t, "")
	s.save("crm", bindingOf("crm", "description"))
	s.save("desk", bindingOf("desk", "description"))
	s.waitForLine("config.rejected")
	s.activate(2, otherField)
	s.waitForValues("crm", "description", "jams")
}

func TestBindingThatNoLongerFitsStopsOnlyItsSystem(t *testing.T) {
	s, _ := startPair(t, otherField, "description")
	s.activate(2, "")
	status := s.waitForLine("system desk is stopped: its rules do not fit version 2 of sync tickets: line 8: ")
	if len(status.Systems) != 1 || status.Systems[0].System != "crm" || status.Ready {
		t.Errorf("status = %v", status)
	}
	s.systems["crm"].Create("kim", titled("lamp"), time.Time{})
	s.waitFor("crm to sync", func(status *adminv1.AgentStatus) bool {
		return status.Systems[0].Linked == 2 && status.Pacts[0].Outbox == 0
	})
	s.save("desk", bindingOf("desk"))
	s.waitForValues("desk", "title", "lamp", "printer")
}

func TestBindingWaitsForItsPact(t *testing.T) {
	s := startSite(t, func(c *Config) { c.PausedBy = "ana" })
	if status := s.waitForLine("Set up a sync"); !status.Ready {
		t.Errorf("an agent without pacts is not ready: %v", status)
	}
	if resp := s.reload("desk", bindingOf("desk")); len(resp.Findings) > 0 || len(resp.Stopped) != 1 || resp.Stopped[0].Instance != "binding.waiting" {
		t.Errorf("reload: %v", resp)
	}
	s.systems["desk"].Create("ana", titled("printer"), time.Time{})
	s.activate(1, "")
	s.waitFor("the first start to be paused", func(status *adminv1.AgentStatus) bool { return status.Systems[0].Pause.GetBy() == "ana" })
	if _, err := s.ResumeSystems(t.Context(), &adminv1.ResumeSystemsRequest{}); err != nil {
		t.Fatal(err)
	}
	s.reload("desk", bindingOf("desk"))
	s.waitUntilIdle(1)

	wantCode(t, "ledger.not_ended")(nil, s.supervisor.ErasePact(t.Context(), "tickets"))
	s.activate(0, "")
	s.waitForLine("sync tickets is not active")
	s.over.Store(true)
	for _, p := range s.waitForLine("sync tickets has ended, and can be removed").Problems {
		if p.Subject == "desk" && (p.Blocking || p.Severity > problem.Info) {
			t.Errorf("an ended sync is reported as a fault: %v", p)
		}
	}
	s.over.Store(false)
	s.activate(1, "")
	if status, err := s.Status(t.Context()); err != nil || status.Systems[0].Linked != 1 {
		t.Errorf("the data of an ended pact was not kept: %v, %v", status, err)
	}
	s.activate(0, "")
	if len(filesWith(t, s.config.Dir, "printer")) == 0 {
		t.Error("the search does not find the title before the erasure")
	}
	if err := s.supervisor.ErasePact(t.Context(), "tickets"); err != nil {
		t.Fatal(err)
	}
	if found := filesWith(t, s.config.Dir, "printer"); len(found) > 0 {
		t.Errorf("the title of an erased ticket is in %v", found)
	}
	s.mu.Lock()
	s.config.Dial = dialNothing
	s.mu.Unlock()
	s.reload("desk", bindingOf("desk"))
	s.activate(1, "")
	if status, err := s.Status(t.Context()); err != nil || status.Systems[0].Linked != 0 {
		t.Errorf("the data of an erased pact was kept: %v, %v", status, err)
	}
}

func TestWebhookPortInUseRejectsTheReload(t *testing.T) {
	s := startSite(t, nil)
	busy := httptest.NewServer(http.NotFoundHandler())
	defer busy.Close()
	s.mu.Lock()
	s.config.Webhooks.Listen = busy.Listener.Addr().String()
	s.mu.Unlock()
	if resp := s.reload("desk", ""); len(resp.Findings) != 1 || !strings.Contains(resp.Findings[0].Message, "webhooks.listen") {
		t.Errorf("reload: %v", resp)
	}
}

// filesWith returns the files under dir that contain text, as it is, in hex or in base64.
func filesWith(t *testing.T, dir, text string) (found []string) {
	t.Helper()
	forms := []string{text, hex.EncodeToString([]byte(text))}
	for skip := range 3 { // one of these is aligned with the encoder's groups
		part := text[skip:]
		forms = append(forms, base64.RawStdEncoding.EncodeToString([]byte(part[:len(part)/3*3])))
	}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		content, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) { // the store has removed it
			return nil
		}
		if slices.ContainsFunc(forms, func(form string) bool { return bytes.Contains(content, []byte(form)) }) {
			found = append(found, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestOnePactEndsAndIsErasedWhileTheOtherSyncs(t *testing.T) {
	t.Parallel()
	s := startSite(t, nil)
	tickets := ticketsPact(t)
	notes, _ := pactfile.Load("notes.yaml", []byte(strings.Replace(pactText, "tickets", "notes", 1)))
	s.hub.setOtherPact(notes)
	s.setPacts(nil, notes, tickets)
	s.save("wiki", strings.Replace(bindingOf("wiki"), "tickets@1", "notes@1", 1))
	s.save("desk", bindingOf("desk"))
	s.save("crm", bindingOf("crm"))
	const secret = "a confidential note"
	s.systems["wiki"].Create("ana", titled(secret), time.Time{})
	s.systems["desk"].Create("ana", titled("printer"), time.Time{})
	s.waitForValues("crm", "title", "printer")
	s.waitFor("the note", func(status *adminv1.AgentStatus) bool {
		return len(status.Systems) == 3 && status.Systems[2].Linked == 1
	})

	s.setPacts(nil, tickets)
	s.waitForLine("sync notes is not active")
	s.systems["desk"].Create("ana", titled("lamp"), time.Time{})
	s.waitForValues("crm", "title", "printer", "lamp")
	if err := s.supervisor.ErasePact(t.Context(), "notes"); err != nil {
		t.Fatal(err)
	}
	if found := filesWith(t, s.config.Dir, secret); len(found) > 0 {
		t.Errorf("the erased note is in %v", found)
	}
	s.systems["crm"].Create("kim", titled("chair"), time.Time{})
	s.waitForValues("desk", "title", "printer", "lamp", "chair")
}

// setPacts changes the result of Active, and tells the supervisor.
func (s *site) setPacts(keys *keyring.Keyring, pacts ...*pact.Pact) {
	s.mu.Lock()
	s.pacts, s.keys = pacts, keys
	s.mu.Unlock()
	s.changed <- struct{}{}
}
