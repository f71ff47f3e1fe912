// Package caldavtest starts real Radicale and Xandikos servers on loopback for tests, and uses them
// as a calendar program would. ".ci/setup-servers caldav" installs them.
//
// Within connectors, it may import connectors and kit/sqltest.
package caldavtest

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqltest"
)

const (
	// requestTimeout allows for a machine that is busy with other tests.
	requestTimeout = 2 * time.Minute
	// startAttempts allows for another process that takes the port first.
	startAttempts = 3
)

// Server is a running server with one account. Its methods fail the test on any error.
type Server struct {
	// Name is "radicale" or "xandikos".
	Name string
	// URL has no final slash.
	URL string
	// Username and Password are not checked by Xandikos, which has no authentication.
	Username, Password string

	tb   testing.TB
	home string // path of the collection that has the calendars
	data string // directory that stores the path "/"
}

// Require skips the test if a program is not installed, or fails it if CI=true.
func Require(tb testing.TB, program string) {
	tb.Helper()
	if _, err := exec.LookPath(program); err != nil && os.Getenv("CI") == "true" {
		tb.Fatal(err)
	} else if err != nil {
		tb.Skipf("SKIPPED, NOTHING WAS TESTED: %v; run .ci/setup-servers caldav", err)
	}
}

// newServer picks a random account, which tells this server from another test's on the same port.
func newServer(tb testing.TB, name string) *Server {
	tb.Helper()
	Require(tb, name)
	return &Server{Name: name, Username: strings.ToLower(rand.Text()[:8]), Password: rand.Text(), tb: tb}
}

// Radicale starts a Radicale for the duration of the test.
func Radicale(tb testing.TB) *Server {
	tb.Helper()
	s, dir := newServer(tb, "radicale"), tb.TempDir()
	s.home, s.data = "/"+s.Username+"/", filepath.Join(dir, "collection-root")
	users := filepath.Join(dir, "users")
	s.must(os.WriteFile(users, []byte(s.Username+":"+s.Password+"\n"), 0o600))
	s.start(func(port string) []string {
		return []string{
			"--config", "", "--server-hosts", "127.0.0.1:" + port, "--storage-filesystem-folder", dir, "--auth-type", "htpasswd",
			"--auth-htpasswd-filename", users, "--auth-htpasswd-encryption", "plain", "--auth-delay", "0",
		}
	})
	return s
}

// Xandikos starts a Xandikos for the duration of the test.
func Xandikos(tb testing.TB) *Server {
	tb.Helper()
	s := newServer(tb, "xandikos")
	s.home, s.data = "/"+s.Username+"/calendars/", tb.TempDir()
	s.start(func(port string) []string {
		return []string{"--directory", s.data, "--autocreate", "--current-user-principal", "/" + s.Username + "/", "-l", "127.0.0.1", "-p", port}
	})
	return s
}

// Each runs test once for each server, as parallel subtests.
func Each(t *testing.T, test func(*testing.T, *Server)) {
	for name, start := range map[string]func(testing.TB) *Server{"radicale": Radicale, "xandikos": Xandikos} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, start(t))
		})
	}
}

func (s *Server) start(args func(port string) []string) {
	s.tb.Helper()
	var err error
	for range startAttempts {
		process := &sqltest.Server{Dir: s.tb.TempDir(), Kill: os.Kill, Ping: s.ping}
		port, portErr := process.PickPort()
		s.must(portErr)
		s.URL = "http://" + process.Addr
		process.Command = func() *exec.Cmd {
			cmd := exec.Command(s.Name, args(port)...)
			cmd.SysProcAttr = sqltest.StopWithParent(syscall.SIGKILL)
			return cmd
		}
		s.tb.Cleanup(func() {
			output, _ := os.ReadFile(filepath.Join(process.Dir, "log"))
			if last := bytes.LastIndex(output, []byte("Traceback")); s.tb.Failed() && last >= 0 {
				s.tb.Logf("the last error of %s:\n%.3000s", s.Name, output[last:])
			}
			process.Close()
		})
		if err = process.Start(); err == nil {
			return
		}
	}
	s.tb.Fatalf("%s: %v", s.Name, err)
}

// ping fails until the server has the account's collection.
func (s *Server) ping(context.Context) error {
	if status, body, _ := s.try("PROPFIND", s.home, ""); status != http.StatusMultiStatus || !strings.Contains(body, "200 OK") {
		return errors.New("the account's collection is not available")
	}
	return nil
}

// Auth returns the account's credentials.
func (s *Server) Auth() connectors.Auth {
	return connectors.Auth{Method: connectors.AuthBasic, Username: s.Username, Secret: connectors.NewSecret(s.Password)}
}

func (s *Server) must(err error) {
	s.tb.Helper()
	if err != nil {
		s.tb.Fatal(err)
	}
}
