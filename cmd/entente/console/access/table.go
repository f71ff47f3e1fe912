package access

import (
	"crypto/rand"
	"crypto/sha256"
	"sync"
	"time"

	"github.com/go-webauthn/webauthn/webauthn"

	"github.com/entente-sync/entente/proto/adminrpc"
)

const (
	// A table that reaches one of these limits drops the entry that was used least recently. The
	// limit for each user keeps one user from ending the sessions of the others.
	maxEntries        = 1000
	maxEntriesPerUser = 20
)

// grant is what a login link or a session entitles its bearer to.
type grant struct {
	user  string
	via   string
	admin bool
	path  string // the first page, or ""; only links have one
	// replaces is the token of the session that ends when the link is used, or "".
	replaces string
	// isOperator means that the link was made for the person at the shell, and not for somebody else.
	isOperator bool
	// account is the ID of the user's account, or "". stamp is that of the account or of the single sign-on.
	account, stamp string
	signedIn       time.Time
	// ceremony is set instead of the above while a passkey is asked for.
	ceremony *webauthn.SessionData
}

// hasAccountPage reports whether the user has an account or may create one. A viewer's link must stay temporary.
func (g grant) hasAccountPage() bool { return g.account != "" || g.via == viaLink && g.admin }

func (g grant) caller() adminrpc.Caller {
	return adminrpc.Caller{Name: g.user, Via: g.via, ReadOnly: !g.admin}
}

func (g grant) role() string {
	if g.admin {
		return "admin"
	}
	return "viewer"
}

// table maps random tokens to grants. It stores hashes, so neither its memory nor the duration of a
// lookup reveals a token. It is safe for concurrent use.
type table struct {
	idle, lifetime time.Duration

	mu      sync.Mutex
	entries map[[sha256.Size]byte]*entry
}

type entry struct {
	grant
	created, used time.Time
}

func newTable(idle, lifetime time.Duration) *table {
	return &table{idle: idle, lifetime: lifetime, entries: map[[sha256.Size]byte]*entry{}}
}

// add stores g and returns its token, which has 128 random bits.
func (t *table) add(g grant, now time.Time) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	for key, e := range t.entries {
		if t.isExpired(e, now) {
			delete(t.entries, key)
		}
	}
	t.evict(maxEntriesPerUser, func(e *entry) bool { return e.user == g.user && e.via == g.via })
	t.evict(maxEntries, func(*entry) bool { return true })
	token := rand.Text()
	t.entries[sha256.Sum256([]byte(token))] = &entry{g, now, now}
	return token
}

// evict deletes the least recently used of the matching entries if there are limit of them.
func (t *table) evict(limit int, matches func(*entry) bool) {
	var oldest [sha256.Size]byte
	count := 0
	for key, e := range t.entries {
		if !matches(e) {
			continue
		}
		if count++; count == 1 || e.used.Before(t.entries[oldest].used) {
			oldest = key
		}
	}
	if count >= limit {
		delete(t.entries, oldest)
	}
}

// get returns the grant of a token. If active is set, it restarts the idle period.
func (t *table) get(token string, now time.Time, active bool) (grant, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	e := t.entries[sha256.Sum256([]byte(token))]
	if e == nil || t.isExpired(e, now) {
		return grant{}, false
	}
	if active {
		e.used = now
	}
	return e.grant, true
}

// take is like get, but deletes the entry.
func (t *table) take(token string, now time.Time) (grant, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	key := sha256.Sum256([]byte(token))
	e := t.entries[key]
	delete(t.entries, key)
	if e == nil || t.isExpired(e, now) {
		return grant{}, false
	}
	return e.grant, true
}

func (t *table) isExpired(e *entry, now time.Time) bool {
	return now.Sub(e.used) >= t.idle || now.Sub(e.created) >= t.lifetime
}
