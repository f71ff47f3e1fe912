// Package sftptest runs the real OpenSSH server on loopback for tests. The script .ci/setup-servers
// installs it, under the name sftp.
//
// Each connection gets its own sshd in inetd mode, which ends with the connection. No server therefore
// outlives the test, and the machine's accounts and configuration are not changed.
//
// Within connectors, it may import connectors and csv.
package sftptest

import (
	"crypto/ed25519"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"sync"
	"testing"

	"golang.org/x/crypto/ssh"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv"
)

const program = "/usr/sbin/sshd"

const config = `HostKey "%[1]s/host_key"
AuthorizedKeysFile "%[1]s/authorized_keys"
AuthenticationMethods publickey
StrictModes no
UsePAM yes
LogLevel ERROR
Subsystem sftp internal-sftp
ForceCommand internal-sftp
`

// Server serves a directory to the user who runs the test.
type Server struct {
	// Dir is the directory that Env leads to.
	Dir string
	// Env opens a connection of the csv connector, with a private key.
	Env connectors.Env

	mu    sync.Mutex
	conns []*net.TCPConn
}

// NewKey returns a new private key in OpenSSH's format, and its public key.
func NewKey(t testing.TB) (private, public string) {
	t.Helper()
	_, key, err := ed25519.GenerateKey(nil)
	check(t, err)
	block, err := ssh.MarshalPrivateKey(key, "")
	check(t, err)
	signer, err := ssh.NewSignerFromKey(key)
	check(t, err)
	return string(pem.EncodeToMemory(block)), string(ssh.MarshalAuthorizedKey(signer.PublicKey()))
}

// Start runs a server until the test ends. It skips if OpenSSH is not installed, or fails if CI=true.
func Start(t testing.TB) *Server {
	t.Helper()
	if _, err := os.Stat(program); err != nil && os.Getenv("CI") != "true" {
		t.Skipf("SKIPPED, NOTHING WAS TESTED: %v; run .ci/setup-servers sftp as root on Debian", err)
	}
	if os.Getuid() == 0 {
		check(t, os.MkdirAll("/run/sshd", 0o755)) // for privilege separation; normally the service creates it
	}
	account, err := user.Current()
	check(t, err)
	dir := t.TempDir()
	hostKey, hostPublic := NewKey(t)
	userKey, userPublic := NewKey(t)
	for name, content := range map[string]string{"host_key": hostKey, "authorized_keys": userPublic, "config": fmt.Sprintf(config, dir)} {
		check(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	if out, err := exec.Command(program, "-t", "-f", filepath.Join(dir, "config")).CombinedOutput(); err != nil {
		t.Fatalf("sshd: %v: %s", err, out)
	}
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	check(t, err)
	s := &Server{Dir: t.TempDir()}
	s.Env = connectors.Env{
		Name: "files", URL: "sftp://" + l.Addr().String() + s.Dir, Options: csv.Options{HostKeys: []string{hostPublic}},
		Auth: connectors.Auth{Method: connectors.AuthBasic, Username: account.Username, Secret: connectors.NewSecret(userKey)},
	}
	var accepting, sessions sync.WaitGroup
	accepting.Go(func() {
		for {
			conn, err := l.AcceptTCP()
			if err != nil {
				return
			}
			s.mu.Lock()
			s.conns = append(s.conns, conn)
			s.mu.Unlock()
			sessions.Go(func() { serve(t, conn, dir) })
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		accepting.Wait()
		s.Disconnect()
		sessions.Wait()
	})
	return s
}

func serve(t testing.TB, conn *net.TCPConn, dir string) {
	defer conn.Close()
	socket, err := conn.File()
	if err != nil {
		t.Log(err)
		return
	}
	defer socket.Close()
	cmd := exec.Command(program, "-i", "-f", filepath.Join(dir, "config"), "-E", filepath.Join(dir, "log"))
	cmd.Stdin, cmd.Stdout = socket, socket
	_ = cmd.Run() // sshd also fails when a client just disconnects
}

// Disconnect breaks all open connections.
func (s *Server) Disconnect() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, conn := range s.conns {
		_, _ = conn.CloseRead(), conn.CloseWrite() // unlike Close, these affect sshd's copy of the socket
	}
	s.conns = nil
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
