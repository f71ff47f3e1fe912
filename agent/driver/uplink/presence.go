package uplink

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

const (
	// interval is the time between two reports.
	interval = 10 * time.Second
	// missedReports is the number of intervals after which a silent partner counts as down.
	missedReports = 3
	// keptIntervals is the number of intervals for which the hub's last answer stays valid. It
	// bridges an election.
	keptIntervals = 6
	callTimeout   = 10 * time.Second
)

// PresenceConfig configures a Loop. All fields but CertificateExpiry are required.
type PresenceConfig struct {
	Addresses []string // of the hub's nodes
	Dial      Dialer
	// CertificateExpiry is like that of spec.Hub, for the certificate that Dial presents.
	CertificateExpiry func() (agent, root time.Time, lifetime time.Duration)
	// Partners lists the other members of each pact. Whatever else the hub names is ignored.
	Partners map[crdt.Pact][]crdt.Site
	// Syncing returns the pacts for which the agent has a session with the hub, each with whether it
	// can sync. Nothing is reported while there are none.
	Syncing func() map[crdt.Pact]bool
	Now     func() time.Time
	Log     *slog.Logger
}

// Partner is the state of another site in one pact.
type Partner struct {
	Site crdt.Site
	// Connected and Syncing are false once the site has not reported, or has not been able to sync,
	// for 30 seconds.
	Connected, Syncing bool
	// LastSeen and LastSyncing are zero if no such report is known.
	LastSeen, LastSyncing time.Time
	// Needs is 0 unless the site's version of Entente is too old for the pact.
	Needs ledger.Level
}

// Presence reports for one agent. Its methods are safe for concurrent use.
type Presence struct {
	config PresenceConfig

	// Only Run uses these.
	conn    *grpc.ClientConn // nil if there is none
	next    int              // index of the address to dial next
	leader  string           // if set, dialed next instead
	address string           // of conn
	expiry  time.Time        // of the certificate with which conn was made

	mu       sync.Mutex
	activity map[member]activity
}

type member struct {
	pact crdt.Pact
	site crdt.Site
}

// activity combines the answers about a partner, so that a new leader does not reset them.
type activity struct {
	answered      time.Time
	observed      time.Time // since when no report of the partner can have been missed
	seen, syncing time.Time
	needs         ledger.Level
}

// NewPresence returns a loop that is not running yet.
func NewPresence(c PresenceConfig) *Presence {
	return &Presence{config: c, activity: map[member]activity{}}
}

// Inherit takes over the knowledge of a loop that has stopped. It must be called before l is used.
func (l *Presence) Inherit(previous *Presence) {
	previous.mu.Lock()
	defer previous.mu.Unlock()
	for pact, sites := range l.config.Partners {
		for _, site := range sites {
			l.activity[member{pact, site}] = previous.activity[member{pact, site}]
		}
	}
}

// Run reports until ctx ends.
func (l *Presence) Run(ctx context.Context) {
	defer l.disconnect()
	backoff := retry.Backoff{Min: interval / 20, Max: interval}
	for wait := time.Duration(0); retry.Sleep(ctx, wait); {
		wait = backoff.Min
		syncing := l.config.Syncing()
		if len(syncing) == 0 {
			continue
		}
		if err := l.report(ctx, syncing); err != nil {
			l.config.Log.Debug("cannot ask the hub about the partners; retrying", "error", err)
			wait = backoff.Next()
			continue
		}
		backoff.Reset()
		wait = interval
	}
}

func (l *Presence) report(ctx context.Context, syncing map[crdt.Pact]bool) error {
	l.redialAfterRenewal()
	if l.conn == nil {
		address := cmp.Or(l.leader, l.config.Addresses[l.next%len(l.config.Addresses)])
		l.leader, l.next = "", l.next+1
		conn, err := l.config.Dial(address)
		if err != nil {
			return err
		}
		l.conn, l.address = conn, address
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	answer, err := wire.ReportPresence(ctx, l.conn, syncing)
	if err != nil {
		if e, ok := errors.AsType[*wire.Error](err); ok {
			l.leader = e.Leader
		}
		l.disconnect()
		return err
	}
	l.record(answer)
	return nil
}

// redialAfterRenewal closes a connection whose certificate has been replaced. The hub reports the expiry of that
// connection's certificate as the agent's.
func (l *Presence) redialAfterRenewal() {
	if l.config.CertificateExpiry == nil {
		return
	}
	expiry, _, _ := l.config.CertificateExpiry()
	if l.conn != nil && !expiry.Equal(l.expiry) {
		l.leader = l.address
		l.disconnect()
	}
	l.expiry = expiry
}

func (l *Presence) disconnect() {
	if l.conn != nil {
		_ = l.conn.Close() // fails only if it is closed already
		l.conn = nil
	}
}

func (l *Presence) record(answer []*wire.Presence) {
	byMember := make(map[member]*wire.Presence, len(answer))
	for _, p := range answer {
		byMember[member{crdt.Pact(p.Pact), crdt.Site(p.Site)}] = p
	}
	now := l.config.Now()
	ago := func(millis int64) time.Time { return now.Add(-time.Duration(millis) * time.Millisecond) }
	advance := func(t *time.Time, age int64) {
		if at := ago(age); age != wire.Never && at.After(*t) {
			*t = at
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for pact, sites := range l.config.Partners {
		for _, site := range sites {
			p, ok := byMember[member{pact, site}]
			if !ok {
				continue
			}
			a := l.activity[member{pact, site}]
			if !a.isCurrent(now) {
				a.observed = ago(p.ObservedMs)
			}
			a.answered, a.needs = now, ledger.Level(p.NeededLevel)
			advance(&a.seen, p.SeenMs)
			advance(&a.syncing, p.SyncingMs)
			l.activity[member{pact, site}] = a
		}
	}
}

func (a activity) isCurrent(now time.Time) bool {
	return now.Sub(a.answered) <= keptIntervals*interval
}

// Partners returns the other members of a pact about which the hub has answered in the last minute.
func (l *Presence) Partners(pact crdt.Pact) (partners []Partner) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.config.Now()
	for _, site := range l.config.Partners[pact] {
		a := l.activity[member{pact, site}]
		if !a.isCurrent(now) {
			continue
		}
		limit := a.answered.Add(-missedReports * interval)
		tooEarly := a.observed.After(limit) // the partner may not have had its turn yet
		partners = append(partners, Partner{
			Site: site, Connected: tooEarly || a.seen.After(limit), Syncing: tooEarly || a.syncing.After(limit), LastSeen: a.seen, LastSyncing: a.syncing,
			Needs: a.needs,
		})
	}
	return partners
}
