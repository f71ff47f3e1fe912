package setup

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// RemoveSync implements SetupService. If it is interrupted, a second call finishes it.
func (s *Service) RemoveSync(ctx context.Context, req *adminv1.RemoveSyncRequest) (*adminv1.RemoveSyncResponse, error) {
	if err := service.CheckLimits(req); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.checkSetup(); err != nil {
		return nil, err
	}
	files, err := s.read()
	if err != nil {
		return nil, err
	}
	if _, err := s.config.Pacts.GetPact(ctx, &adminv1.GetPactRequest{Pact: req.Pact}); err != nil {
		return nil, err
	}
	headers := slices.DeleteFunc(slices.Clone(files.Bindings), func(h *binding.Header) bool { return string(h.Pact()) != req.Pact })
	if err := checkRemovable(files, headers); err != nil {
		return nil, err
	}
	if terms, _ := s.config.Pacts.Terms(crdt.Pact(req.Pact)); terms != nil {
		if _, err := s.config.Pacts.LeavePact(ctx, &adminv1.LeavePactRequest{Pact: req.Pact, Reason: req.Reason}); err != nil {
			return nil, err
		}
	}
	if err := s.removeBindings(ctx, files, headers); err != nil {
		return nil, err
	}
	// Otherwise its holds and conflicts would stay in the inbox, where nothing can resolve them.
	if _, err := s.config.Pacts.ErasePact(ctx, &adminv1.ErasePactRequest{Pact: req.Pact, Local: true, Reason: req.Reason}); err != nil {
		s.config.Runtime.Log.Warn("the sync is removed, but the agent still has its data; run entente pact erase --local", "pact", req.Pact, "error", err)
	}
	return &adminv1.RemoveSyncResponse{}, s.releaseLogs(ctx, files.Bindings, headers)
}

// releaseLogs keeps the databases that only the removed bindings used from retaining their change logs forever.
func (s *Service) releaseLogs(ctx context.Context, all, removed []*binding.Header) error {
	unused := map[string]bool{}
	for _, h := range removed {
		unused[h.Connection()] = true
	}
	for _, h := range all {
		if !slices.Contains(removed, h) {
			delete(unused, h.Connection())
		}
	}
	var failures []string
	for _, name := range slices.Sorted(maps.Keys(unused)) {
		if err := s.releaseLog(ctx, name); err != nil {
			failures = append(failures, name+": "+detailOf(err))
		}
	}
	if len(failures) == 0 {
		return nil
	}
	return adminrpc.Errorf(adminrpc.Unavailable, codeSystem, "the sync is removed, but a database may keep its change log for it: %s", strings.Join(failures, "; ")).
		WithHint("this is not retried; ask the database's administrator to drop the replication slot")
}

func (s *Service) releaseLog(ctx context.Context, connection string) error {
	c, err := config.OpenConnection(s.config.File, connection, s.runtime())
	if err != nil {
		return nil // a connection that cannot be opened has not been syncing
	}
	defer c.Close()
	keeper, ok := c.Connection.(sqlschema.LogKeeper)
	if !ok {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), systemTimeout)
	defer cancel()
	return keeper.ReleaseLog(ctx)
}

// checkRemovable fails if the file of one of headers has other bindings too.
func checkRemovable(files *config.AgentFiles, headers []*binding.Header) error {
	for _, other := range files.Bindings {
		if !slices.Contains(headers, other) && slices.ContainsFunc(headers, func(h *binding.Header) bool { return h.File() == other.File() }) {
			return adminrpc.Errorf(adminrpc.Refused, codeInUse, "%s also has the rules of %s, so nothing was removed", other.File(), other.System()).
				WithHint("ask the person who runs Entente to move them to a file of their own")
		}
	}
	return nil
}

// removeBindings deletes the files of headers, and all that the agent's file says about them.
func (s *Service) removeBindings(ctx context.Context, files *config.AgentFiles, headers []*binding.Header) error {
	paths := filesOf(headers)
	var listed []string
	var changes []keyChange
	for _, h := range headers {
		changes = append(changes, keyChange{path: []string{"systems", h.System()}})
	}
	list, _ := files.Document.Get("/bindings")
	for _, n := range slices.DeleteFunc(list.Items(), func(n yamlfile.Node) bool {
		return slices.Contains(paths, s.path(textOf(n))) || slices.Contains(paths, filepath.Clean(textOf(n)))
	}) {
		listed = append(listed, textOf(n))
	}
	if len(listed) < len(list.Items()) {
		changes = append(changes, keyChange{path: []string{"bindings"}, value: listed})
	}
	var removed []bindingfile.Replacement
	for _, path := range paths {
		old, err := os.ReadFile(path)
		if err != nil {
			return invalidFiles(err)
		}
		removed = append(removed, bindingfile.Replacement{Path: path, Old: old})
	}
	next, err := setKeys(files.Source, changes...)
	if err != nil {
		return invalidFiles(err)
	}
	if err := s.replace(ctx, files.Source, next, removed...); err != nil {
		return err
	}
	s.config.Audit.RecordCaller(ctx, "rules removed", "", "system", strings.Join(systemsOf(headers), ", "))
	return nil
}

// filesOf returns the paths of the files that have headers, sorted.
func filesOf(headers []*binding.Header) (paths []string) {
	for _, h := range headers {
		paths = append(paths, filepath.Clean(h.File()))
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}
