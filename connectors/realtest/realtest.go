// Package realtest starts real Redmine and Request Tracker 5 servers on loopback,
// for tests and demos. It uses the Debian packages that .ci/setup-real installs.
//
// Each instance has its own copy of the packaged SQLite database, and its own
// configuration, directories and port. Instances can therefore run in parallel, and
// none changes the machine's installation. Starting one requires root, to read the
// packaged database and to run the server as www-data.
//
// A server never outlives the process that started it. A watchdog process holds the
// other end of a pipe. When the pipe closes, through Close or because that process
// died, the watchdog kills the server's process group and removes its directory.
//
// It imports nothing else of connectors.
package realtest

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"os"
	"testing"
	"time"
)

// ErrUnavailable means that a system is not installed, or that this process lacks the
// privileges to start it.
var ErrUnavailable = errors.New("real system not available")

// Account is a user of a system.
type Account struct {
	Login    string
	Name     string // display name
	Email    string
	Token    string // API key (Redmine) or auth token (RT)
	Password string
}

// startTimeout allows for a machine that is busy with other tests.
const startTimeout = 5 * time.Minute

// Redmine starts a Redmine for the duration of the test. It skips if Redmine
// is not available, or fails if CI=true.
func Redmine(t testing.TB) *RedmineServer {
	t.Helper()
	return startForTest(t, StartRedmine)
}

// RT starts a Request Tracker for the duration of the test. It skips if RT is
// not available, or fails if CI=true.
func RT(t testing.TB) *RTServer {
	t.Helper()
	return startForTest(t, StartRT)
}

func startForTest[S interface{ Close() error }](t testing.TB, start func(context.Context) (S, error)) S {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	s, err := start(ctx)
	switch {
	case errors.Is(err, ErrUnavailable) && os.Getenv("CI") != "true":
		t.Skipf("SKIPPED, NOTHING WAS TESTED: %v; run .ci/setup-real as root on Debian 12", err)
	case err != nil:
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// randomHex returns n random bytes in hex.
func randomHex(n int) string {
	b := make([]byte, n)
	_, _ = rand.Read(b) // never fails
	return hex.EncodeToString(b)
}

// globexAccount returns an account with a random password and no token.
func globexAccount(login, name string) Account {
	return Account{Login: login, Name: name, Email: login + "@globex.example", Password: randomHex(16)}
}
