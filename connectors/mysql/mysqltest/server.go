// Package mysqltest runs throwaway MySQL and MariaDB servers on loopback for tests and benchmarks. The
// script .ci/setup-servers installs them.
//
// Within connectors, it may import connectors.
package mysqltest

import (
	"cmp"
	"context"
	"crypto/sha256"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"
)

import driver "github.com/go-sql-driver/mysql"

// Flavor is a kind of server.
type Flavor string

// Flavors.
const (
	MySQL   Flavor = "mysql"
	MariaDB Flavor = "mariadb"
)

// ErrNotInstalled is wrapped by the error of Start if the server is missing.
var ErrNotInstalled = errors.New("not installed; run .ci/setup-servers mysql mariadb")

// Server is one running server.
type Server struct {
	Flavor Flavor
	// Addr is the server's host and port.
	Addr string

	dir, program string
	args         []string
	process      *os.Process
	exited       chan struct{}
	databases    atomic.Int64
}

// Start starts a server with the binary log on. Each setting is a command-line option without the leading
// dashes. The caller calls Close.
func Start(flavor Flavor, settings ...string) (_ *Server, err error) {
	s := &Server{Flavor: flavor, program: filepath.Join(toolsDir(), "mysql", "bin", "mysqld")}
	if flavor == MariaDB {
		s.program = "/usr/sbin/mariadbd"
	}
	if _, err := os.Stat(s.program); err != nil {
		return nil, fmt.Errorf("%s is %w", flavor, ErrNotInstalled)
	}
	template, err := s.template()
	if err != nil {
		return nil, err
	}
	if s.dir, err = os.MkdirTemp("", "mysqltest"); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			s.Close()
		}
	}()
	if err := os.CopyFS(filepath.Join(s.dir, "data"), os.DirFS(template)); err != nil {
		return nil, err
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	s.Addr = l.Addr().String()
	if err := l.Close(); err != nil {
		return nil, err
	}
	_, port, _ := net.SplitHostPort(s.Addr)
	s.args = append(s.options(filepath.Join(s.dir, "data")), "--bind-address=127.0.0.1", "--port="+port, "--socket="+filepath.Join(s.dir, "socket"),
		"--server-id=1", "--log-bin=binlog", "--binlog-format=ROW", "--sync-binlog=0", "--skip-name-resolve", "--character-set-server=utf8mb4")
	if flavor == MySQL {
		s.args = append(s.args, "--mysqlx=OFF", "--performance-schema=OFF")
	}
	for _, setting := range settings {
		s.args = append(s.args, "--"+setting)
	}
	return s, s.start()
}

func toolsDir() string {
	return filepath.Join(cmp.Or(os.Getenv("ENTENTE_TOOLS"), filepath.Join(os.Getenv("HOME"), ".cache", "entente-tools")), "servers")
}

// options returns the options for initializing and for running. They keep the files small and avoid fsync.
func (s *Server) options(data string) []string {
	options := []string{"--no-defaults", "--datadir=" + data, "--innodb-buffer-pool-size=64M", "--innodb-flush-log-at-trx-commit=2", "--innodb-doublewrite=0", "--innodb-use-native-aio=0"}
	if os.Getuid() == 0 {
		options = append(options, "--user=root")
	}
	if s.Flavor == MySQL {
		return append(options, "--innodb-redo-log-capacity=16M", "--innodb-flush-method=nosync")
	}
	return append(options, "--innodb-log-file-size=16M")
}

// template returns an initialized data directory, which it creates once for each installed version.
func (s *Server) template() (string, error) {
	version, err := exec.Command(s.program, "--version").Output()
	if err != nil {
		return "", fmt.Errorf("%s --version: %w", s.program, err)
	}
	dir := filepath.Join(toolsDir(), fmt.Sprintf("%s-data-%.4x", s.Flavor, sha256.Sum256(version)))
	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}
	if err := os.MkdirAll(toolsDir(), 0o750); err != nil {
		return "", err
	}
	work, err := os.MkdirTemp(toolsDir(), "initializing")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(work)
	data := filepath.Join(work, "data")
	cmd := exec.Command("mariadb-install-db", append(s.options(data), "--auth-root-authentication-method=normal", "--skip-test-db")...)
	if s.Flavor == MySQL {
		// Without a name to resolve, the default account root@localhost does not cover 127.0.0.1.
		script := filepath.Join(work, "init.sql")
		if err := os.WriteFile(script, []byte("CREATE USER root@'127.0.0.1';\nGRANT ALL ON *.* TO root@'127.0.0.1' WITH GRANT OPTION;\n"), 0o600); err != nil {
			return "", err
		}
		cmd = exec.Command(s.program, append(s.options(data), "--initialize-insecure", "--init-file="+script)...)
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("initializing %s: %w: %s", s.Flavor, err, out)
	}
	if err := os.Rename(data, dir); err != nil && !errors.Is(err, os.ErrExist) { // another process may have been faster
		return "", err
	}
	return dir, nil
}

func (s *Server) start() error {
	logPath := filepath.Join(s.dir, "log")
	log, err := os.OpenFile(logPath, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.Command(s.program, s.args...)
	cmd.Dir, cmd.Stderr, cmd.SysProcAttr = s.dir, log, stopWithParent()
	if err := cmd.Start(); err != nil {
		return err
	}
	exited := make(chan struct{})
	s.process, s.exited = cmd.Process, exited
	go func() {
		_ = cmd.Wait() // an early exit is reported below, with the log
		close(exited)
	}()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	for {
		err := s.Exec(ctx, "DO 1")
		if err == nil {
			return nil
		}
		select {
		case <-time.After(20 * time.Millisecond):
			continue
		case <-exited:
		case <-ctx.Done():
		}
		text, _ := os.ReadFile(logPath)
		return fmt.Errorf("the server did not start: %w\n%s", err, text)
	}
}

// admin returns a pool for root. A statement may consist of several.
func (s *Server) admin(database string) (*sql.DB, error) {
	config := driver.NewConfig()
	config.User, config.Net, config.Addr, config.DBName = "root", "tcp", s.Addr, database
	config.MultiStatements, config.InterpolateParams, config.Logger = true, true, &driver.NopLogger{}
	connector, err := driver.NewConnector(config)
	if err != nil {
		return nil, err
	}
	return sql.OpenDB(connector), nil
}

// Exec runs statements as root.
func (s *Server) Exec(ctx context.Context, statements string) error {
	db, err := s.admin("")
	if err != nil {
		return err
	}
	defer db.Close()
	_, err = db.ExecContext(ctx, statements)
	return err
}

// PurgeBinlog starts a new binary log and removes all earlier ones. It waits until no replica reads them.
func (s *Server) PurgeBinlog(ctx context.Context) error {
	db, err := s.admin("")
	if err != nil {
		return err
	}
	defer db.Close()
	if _, err := db.ExecContext(ctx, "FLUSH BINARY LOGS"); err != nil {
		return err
	}
	for {
		logs, err := filepath.Glob(filepath.Join(s.dir, "data", "binlog.[0-9]*"))
		if len(logs) <= 1 {
			return err
		}
		// MariaDB keeps a log until InnoDB has flushed its transactions.
		if _, err := db.ExecContext(ctx, "FLUSH ENGINE LOGS; PURGE BINARY LOGS TO '"+filepath.Base(logs[len(logs)-1])+"'"); err != nil {
			return err
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// Restart shuts the server down and starts it again.
func (s *Server) Restart() error { return s.restart(syscall.SIGTERM) }

// Crash kills the server and starts it again.
func (s *Server) Crash() error { return s.restart(syscall.SIGKILL) }

func (s *Server) restart(signal os.Signal) error {
	if err := s.stop(signal); err != nil {
		return err
	}
	return s.start()
}

func (s *Server) stop(signal os.Signal) error {
	if err := s.process.Signal(signal); err != nil {
		return err
	}
	select {
	case <-s.exited:
		return nil
	case <-time.After(time.Minute):
		return errors.New("the server did not shut down within a minute")
	}
}

// Close stops the server and removes its files.
func (s *Server) Close() {
	if s.process != nil {
		_ = s.stop(syscall.SIGKILL) // fails if it has already exited
	}
	_ = os.RemoveAll(s.dir)
}
