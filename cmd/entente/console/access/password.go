package access

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/crypto/bcrypt"
	"golang.org/x/time/rate"

	"github.com/entente-sync/entente/cmd/entente/console/web"
)

const (
	minPasswordRunes = 12
	maxPasswordBytes = 72 // the limit of bcrypt

	// A name may fail failureBurst times, and then once in each failureInterval.
	failureInterval = time.Minute
	failureBurst    = 5
	// Hashing must leave the processor to syncing.
	attemptInterval = time.Second
	attemptBurst    = 20
)

func (a *account) setPassword(password string) error {
	if utf8.RuneCountInString(password) < minPasswordRunes || len(password) > maxPasswordBytes {
		return fmt.Errorf("use %d to %d characters", minPasswordRunes, maxPasswordBytes)
	}
	hash, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.DefaultCost)
	a.Password, a.Initial = string(hash), false
	return err
}

// hasPassword takes equally long for an account without a password, and for the zero account.
func (a account) hasPassword(password string) bool {
	if a.Password == "" {
		_, _ = bcrypt.GenerateFromPassword(nil, bcrypt.DefaultCost) // only its duration matters
		return false
	}
	return bcrypt.CompareHashAndPassword([]byte(a.Password), []byte(password)) == nil
}

// reserveFailure counts an attempt for a key as a failure, until the caller cancels the result. It returns nil if there
// have been too many. Keys share a fixed number of limiters, so invented names use no memory.
func (s *Server) reserveFailure(key string, now time.Time) *rate.Reservation {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := crc32.ChecksumIEEE([]byte(key)) % uint32(len(s.failures))
	if s.failures[i] == nil {
		s.failures[i] = rate.NewLimiter(rate.Every(failureInterval), failureBurst)
	}
	if s.failures[i].TokensAt(now) < 1 || !s.attempts.AllowN(now, 1) {
		return nil
	}
	return s.failures[i].ReserveN(now, 1)
}

func (p pages) checkPassword(r *web.Request) (web.Response, error) {
	now := p.now()
	// The audit log gets no unknown name, which may be a password in the wrong field.
	a, _ := p.accounts.find(named(r.Get("name")))
	// All spellings of an account's name share its limit, and a reset lifts it.
	failure := p.reserveFailure(cmp.Or(a.Stamp, strings.ToLower(r.Get("name"))), now)
	reason := "the name or the password is wrong"
	switch {
	case failure == nil:
		reason = "there were too many attempts. Wait a minute, and try again"
	case a.hasPassword(r.Values.Get("password")):
		failure.CancelAt(now)
		return p.startSession(r, a.grant(viaPassword), p.next(r)), nil
	}
	p.auditRefusal(r, a.grant(viaPassword).caller(), reason)
	r.Reject(reason)
	return p.loginPage(r, r.Form), nil
}
