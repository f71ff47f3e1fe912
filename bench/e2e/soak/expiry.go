package soak

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/run/datadir"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/wire"
)

// tally counts how often each kind of thing has expired at each process. It is safe for concurrent use.
type tally struct {
	mu     sync.Mutex
	counts map[string]map[string]int // by kind and process
	seen   map[[2]string][]string    // by kind and process
}

func newTally() *tally {
	return &tally{counts: map[string]map[string]int{}, seen: map[[2]string][]string{}}
}

// add counts n expiries. With n = 0, it states that the process must have some.
func (t *tally) add(kind, process string, n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.counts[kind] == nil {
		t.counts[kind] = map[string]int{}
	}
	t.counts[kind][process] += n
}

// observe takes the things of a kind that exist now, and counts one expiry if any of the previous ones is gone.
func (t *tally) observe(kind, process string, now ...string) {
	t.add(kind, process, count(t.replaceSeen(kind, process, now)))
}

// replaceSeen stores the things that exist now, and reports whether any of the previous ones is gone.
func (t *tally) replaceSeen(kind, process string, now []string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	before := t.seen[[2]string{kind, process}]
	t.seen[[2]string{kind, process}] = now
	return slices.ContainsFunc(before, func(thing string) bool { return !slices.Contains(now, thing) })
}

func count(happened bool) int {
	if happened {
		return 1
	}
	return 0
}

// observeMetrics looks for the renewals that a process's metrics show.
func (r *run) observeMetrics(m *member, metrics map[string]float64) {
	for kind, name := range map[string]string{
		"agent certificate": `entente_agent_certificate_expiry_timestamp_seconds{certificate="agent"}`,
		"node certificate":  `entente_hub_certificate_expiry_timestamp_seconds{certificate="node"}`,
		"intermediate CA":   `entente_hub_certificate_expiry_timestamp_seconds{certificate="issuer"}`,
	} {
		if expiry, ok := metrics[name]; ok {
			r.expiries.observe(kind, m.name, strconv.Itoa(int(expiry)))
		}
	}
}

// observeFiles looks for deleted files.
func (r *run) observeFiles(kind, process string, pattern ...string) {
	files, _ := filepath.Glob(filepath.Join(pattern...)) // the patterns are valid
	r.expiries.observe(kind, process, files...)
}

// observeExpiries looks for everything that expires and has no metric. It runs between rounds.
func (r *run) observeExpiries() {
	r.observeFiles("backup", "hub", r.hub.dir, "backups", "*.backup")
	for _, n := range r.hub.nodes {
		r.observeFiles("Raft log file", n.name, n.dataDir(), "data", "log", "*.wal")
		r.observeFiles("table of the hub's store", n.name, n.dataDir(), "data", "state", "*", "*.sst")
	}
	for _, s := range r.sites {
		r.observeFiles("file of the agent's store", s.name, datadir.Store(s.dataDir()), "db", "*.sst")
		r.observeRows(s)
		r.observeKeys(s)
		r.observeHistory(s)
		if !s.killed { // a restart ends a session too
			r.observeSession(s)
		}
	}
}

// The prefixes of tables in the agent's store, which are part of its format.
const journalPages, tombstones, unconfirmedIntents = 'J', 't', '~'

// observeRows looks for deleted rows in a copy of an agent's store, which is taken while the agent is suspended.
func (r *run) observeRows(s *site) {
	dir, err := os.MkdirTemp("", "store")
	must(r.T, err)
	defer os.RemoveAll(dir)
	must(r.T, s.Pause())
	rig.Run(r, dir, "cp", "-r", datadir.Store(s.dataDir()), "copy")
	must(r.T, s.Resume())
	db, err := store.Open(filepath.Join(dir, "copy"))
	must(r.T, err)
	defer func() { must(r.T, db.Close()) }()
	keys := func(table byte) (all []string) {
		must(r.T, db.View(func(tx store.Tx) error {
			return tx.Scan([]byte{table}, nil, func(key, _ []byte) error {
				all = append(all, string(key))
				return nil
			})
		}))
		return all
	}
	r.expiries.observe("journal", s.name, keys(journalPages)...)
	if s.webhooks {
		r.expiries.observe("tombstone", s.name, keys(tombstones)...)
	}
	const unconfirmed = "unconfirmed write" // too rare to expect at each agent
	r.expiries.add(unconfirmed, "all agents", count(r.expiries.replaceSeen(unconfirmed, s.name, keys(unconfirmedIntents))))
}

func (r *run) observeKeys(s *site) {
	pacts, err := s.company.API.Pacts(r.Context())
	must(r.T, err)
	var ids []string
	if key := pacts[0].GetKey(); key != nil {
		ids = append(ids, key.GetId())
	}
	r.expiries.observe("pact key", s.name, ids...)
}

// observeHistory asks the hub for the past of a record, and counts an expiry when it no longer answers for a
// time for which it did.
func (r *run) observeHistory(s *site) {
	ask := func(at time.Time) error {
		_, err := s.company.API.TraceRecord(r.Context(), &adminv1.TraceRecordRequest{Pact: s.historyOf.GetPact(), Record: s.historyOf.GetRecord(), AsOf: timestamppb.New(at)})
		return err
	}
	if s.historyOf == nil {
		recent, err := s.company.API.ListRecords(r.Context(), &adminv1.ListRecordsRequest{PageSize: 1})
		must(r.T, err)
		if len(recent.GetRecords()) > 0 {
			s.historyOf = recent.GetRecords()[0]
		}
	}
	expired := s.historyAt != nil && adminrpc.CodeOf(ask(*s.historyAt)) == string(wire.ReasonHistoryOutOfRange)
	r.expiries.add("hub's history", s.name, count(expired))
	if now := time.Now(); (s.historyAt == nil || expired) && ask(now) == nil {
		s.historyAt = &now
	} else if expired {
		s.historyAt = nil
	}
}

// observeSession opens the console, and signs in again if the session has ended.
func (r *run) observeSession(s *site) {
	if s.console != nil && r.opensConsole(s) {
		return
	}
	r.expiries.add("console session", s.name, count(s.console != nil))
	link, err := s.company.API.CreateLoginLink(r.Context(), &adminv1.CreateLoginLinkRequest{Role: adminv1.ConsoleRole_CONSOLE_ROLE_ADMIN})
	must(r.T, err)
	s.console, err = rig.SignIn(&http.Transport{DisableKeepAlives: true}, link.GetUrl())
	must(r.T, err)
	if !r.opensConsole(s) {
		r.Errorf("%s: a new console session does not work", s.name)
	}
}

// opensConsole loads the console's main pages, and reports whether the session is valid.
func (r *run) opensConsole(s *site) bool {
	for _, path := range []string{"/", "/inbox", "/records"} {
		response, err := s.console.Get(s.console.URL + path)
		must(r.T, err)
		_, err = io.Copy(io.Discard, response.Body)
		must(r.T, err)
		must(r.T, response.Body.Close())
		if response.StatusCode == http.StatusUnauthorized || response.Request.URL.Path == "/login" {
			return false
		}
		if response.StatusCode != http.StatusOK {
			r.Errorf("%s: the console's page %s responds with %s", s.name, path, response.Status)
		}
	}
	return true
}

// countAtEnd adds the expiries that the gateways and the logs have counted.
func (r *run) countAtEnd() {
	for _, s := range r.sites {
		if s.gateway != nil {
			expired, rotated := s.gateway.counts()
			r.expiries.add("OAuth access token", s.name, expired)
			if s.refresh {
				r.expiries.add("OAuth refresh token", s.name, rotated)
			}
		}
		if s.webhooks {
			log := s.Log()
			starts := 1 + strings.Count(log, "configuration reloaded") // each may register the webhook too
			r.expiries.add("webhook registration", s.name, strings.Count(log, "webhook registered")-starts)
		}
	}
}

// fewest returns the lowest count of a kind, and the process that has it.
func (t *tally) fewest(kind string) (n int, process string) {
	counts := t.counts[kind]
	process = slices.MinFunc(lists.SortedKeys(counts), func(a, b string) int { return counts[a] - counts[b] })
	return counts[process], process
}
