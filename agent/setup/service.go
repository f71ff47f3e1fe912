package setup

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
	"github.com/entente-sync/entente/proto/problem"
)

// systemTimeout limits a call to a system, or the few that belong together.
const systemTimeout = 30 * time.Second

// Codes of the service's errors.
const (
	codeFileOnly = "config.file_only"
	codeInUse    = "setup.in_use"
	codeInvalid  = "config.invalid"
	codeLogin    = "setup.login"
	codeReadOnly = "config.read_only"
	codeSystem   = "connection.failed"
	codeUntimed  = "setup.untimed"
)

// Pacts is implemented by pacts.Service.
type Pacts interface {
	Terms(crdt.Pact) (*pact.Pact, []*adminv1.PactAgent)
	SetDrafts([]*pact.Pact)
	IsOver(crdt.Pact) bool
	adminv1.PactServiceHandler
}

// Config configures a [Service]. All fields are required unless noted.
type Config struct {
	// File is the absolute path of the agent's file.
	File    string
	Runtime config.Runtime
	Pacts   Pacts
	// Agent calls whichever agent is running, for its drafts and scans.
	Agent *admin.API
	// Commit is agent.Supervisor.Commit.
	Commit func(ctx context.Context, c *bindingfile.Change, sign func() error) error
	// FormerPairs is agent.Supervisor.FormerPairs.
	FormerPairs func(ctx context.Context, system string, keys []connectors.Key) (map[crdt.RecordID]bool, map[connectors.Key]shadow.Former, error)
	// FindLinked is agent.Supervisor.FindLinked.
	FindLinked func(ctx context.Context, systems []string, keys []connectors.Key) (map[connectors.Key]bool, error)
	// CountReceived is agent.Supervisor.CountReceived.
	CountReceived func(ctx context.Context, name crdt.Pact) (int, error)
	// WasUsed is agent.Supervisor.WasUsed.
	WasUsed func(ctx context.Context, system string) (bool, error)
	// Hub is nil unless the agent's first hub runs in the same process.
	Hub   OwnHub
	Audit *audit.Log
	Now   func() time.Time
}

// Service implements adminv1.SetupServiceHandler. It is safe for concurrent use.
type Service struct {
	config Config

	mu     sync.Mutex              // held during a change
	logins map[string]pendingLogin // by OAuth state

	recentReads cache.Map[string, any] // see recall
	progress    atomic.Pointer[adminv1.GetSetupProgressResponse]
}

// New returns a service. It does no I/O.
func New(c Config) *Service {
	s := &Service{config: c, logins: map[string]pendingLogin{}}
	cache.SetTTL(previewLifetime, func() time.Time { return s.config.Now() }, &s.recentReads)
	return s
}

// Handle adds the service to the handlers of an admin socket.
func (s *Service) Handle(mux *http.ServeMux) {
	mux.Handle(adminrpc.NoTimeout(s.withProgress(adminv1.NewSetupServiceHandler(s, adminrpc.HandlerOptions()))))
}

// runtime keeps the service's calls out of the metrics and the log of the running connections.
func (s *Service) runtime() config.Runtime {
	rt, _ := s.config.Runtime.Current() // the agent's status reports an invalid profile
	rt.Metrics, rt.Log = prometheus.NewRegistry(), slog.New(slog.DiscardHandler)
	return rt
}

// path resolves a path relative to the agent's file.
func (s *Service) path(name string) string { return filepath.Join(filepath.Dir(s.config.File), name) }

// relative reverses path for a file in the directory of the agent's file.
func (s *Service) relative(path string) string {
	return strings.TrimPrefix(path, s.path("")+string(filepath.Separator))
}

func (s *Service) read() (*config.AgentFiles, error) {
	files, err := config.ReadAgentFiles(s.config.File)
	if err != nil {
		return nil, invalidFiles(err)
	}
	return files, nil
}

// readForChange is like read, and fails unless the agent's file is writable and has the revision.
func (s *Service) readForChange(revision string) (*config.AgentFiles, error) {
	if err := s.checkWritable(); err != nil {
		return nil, err
	}
	files, err := s.read()
	if err == nil && revision != revisionOf(files.Source) {
		return nil, bindingfile.ErrStale()
	}
	return files, err
}

func (s *Service) checkWritable() error {
	if s.isWritable() {
		return nil
	}
	return adminrpc.Refusedf(codeReadOnly, "Entente cannot write its configuration, so nothing was changed").
		WithHint("ask the person who runs Entente to make this change in the file")
}

func (s *Service) isWritable() bool { return bindingfile.CheckWritable(s.config.File) == nil }

func revisionOf(text []byte) string { return fmt.Sprintf("%.8x", sha256.Sum256(text)) }

func invalidFiles(cause any) error {
	return adminrpc.Refusedf(codeInvalid, "nothing was changed, because Entente's files have an error: %v", cause).
		WithHint("ask the person who runs Entente to correct the file")
}

// unavailable returns the error for a failed call to a system.
func unavailable(spec connectors.Spec, err error) error {
	return adminrpc.Unavailablef(codeSystem, "%s", describeFailure(spec, err)).WithHint("%s", detailOf(err))
}

func notFoundf(format string, args ...any) *adminrpc.Error {
	return adminrpc.NotFoundf(adminrpc.CodeNotFound, format, args...)
}

// withKeys returns the text of the agent's file with changes. It fails if that is invalid.
func (s *Service) withKeys(old []byte, changes ...keyChange) ([]byte, error) {
	next, err := setKeys(old, changes...)
	if err != nil {
		return nil, invalidFiles(err)
	}
	if _, err := config.CheckAgent(s.config.File, next, s.runtime()); err != nil {
		return nil, invalidFiles(err)
	}
	return next, nil
}

// replace commits one file, whose text must be old. path is as in bindingfile.Replacement.
func (s *Service) replace(ctx context.Context, path string, old, next []byte) error {
	return s.commit(ctx, &bindingfile.Change{Files: []bindingfile.Replacement{{Path: path, Old: old, New: next}}}, nil)
}

// commit is the only function that writes the agent's file and its bindings. It finishes even if the caller has left.
func (s *Service) commit(ctx context.Context, c *bindingfile.Change, sign func() error) error {
	reportStep(ctx, "loading the new setup")
	c.By = service.Operator(ctx)
	err := s.config.Commit(context.WithoutCancel(ctx), c, sign)
	if err != nil && adminrpc.CodeOf(err) == "" {
		return rejectionError{invalidFiles(err), err}
	}
	return err
}

// rejectionError is an error for the client that keeps its cause for the service's own callers.
type rejectionError struct {
	error
	cause error
}

func (r rejectionError) Unwrap() []error { return []error{r.error, r.cause} }

func writeError(err error) error {
	code := codeReadOnly
	if !errors.Is(err, fs.ErrPermission) {
		code = codeInvalid
	}
	return adminrpc.Refusedf(code, "Entente cannot write its files: %v", err).
		WithHint("ask the person who runs Entente to check the disk and the permissions")
}

// problems collects the reasons why a request is not applied.
type problems []*adminv1.Problem

func (p *problems) add(key, format string, args ...any) {
	*p = append(*p, &adminv1.Problem{Severity: problem.Critical, Path: key, Message: fmt.Sprintf(format, args...)})
}

// describeFinding returns a finding without its position.
func describeFinding(f yamlfile.Finding) string {
	if f.Suggestion == "" {
		return f.Message
	}
	return f.Message + "; " + f.Suggestion
}
