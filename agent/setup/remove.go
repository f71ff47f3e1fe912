package setup

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// remove deletes the files of the selected systems, and all that the agent's file says about them. Unlike the other
// edits, it also works for a pact that has ended.
func (c *proposal) remove(ctx context.Context) (err error) {
	if !proto.Equal(c.req, &adminv1.SyncChange{Pact: c.req.Pact, Remove: c.req.Remove, Reason: c.req.Reason}) || c.req.Pact == "" {
		return adminrpc.Invalidf("a removal needs the name of the sync, and cannot be combined with other changes")
	}
	c.terms = &pact.Pact{Name: crdt.Pact(c.req.Pact)}
	if c.req.Remove == adminv1.SyncChange_REMOVE_SYNC {
		c.removed = c.bindingsOfPact()
		err = noteReceived(ctx, c)
	} else {
		c.removed, err = waitingBindings(c.files, c.req.Pact)
	}
	if err != nil {
		return err
	}
	resp, _ := c.config.Pacts.GetPact(ctx, &adminv1.GetPactRequest{Pact: c.req.Pact}) // the pact may have ended
	c.isDraft = resp.GetPact().GetState() == adminv1.PactState_PACT_STATE_DRAFT
	return c.removeFiles()
}

// removeFiles removes the files of c.removed, and their systems from the agent's file.
func (c *proposal) removeFiles() error {
	paths := filesOf(c.removed)
	for _, h := range c.files.Bindings {
		if slices.Contains(c.removed, h) {
			c.texts[h.File()] = nil
			c.setKey(nil, "systems", h.System())
		} else if slices.Contains(paths, filepath.Clean(h.File())) {
			return adminrpc.Refusedf(codeInUse, "%s also has the rules of %s, so nothing was removed", h.File(), h.System()).
				WithHint("ask the person who runs Entente to move them to a file of their own")
		}
	}
	var kept []string
	list := c.files.Document.Node("/bindings")
	for _, n := range list.Items() {
		if name := textOf(n); !slices.Contains(paths, c.path(name)) && !slices.Contains(paths, filepath.Clean(name)) {
			kept = append(kept, name)
		}
	}
	if len(kept) < len(list.Items()) {
		c.setKey(kept, "bindings")
	}
	return nil
}

// noteReceived adds a note about the records that came from the partners of the sync. It fails if there is no such sync.
func noteReceived(ctx context.Context, c *proposal) error {
	resp, err := c.config.Pacts.GetPact(ctx, &adminv1.GetPactRequest{Pact: c.req.Pact})
	if err != nil || c.applying {
		return err
	}
	var partners []string
	for _, v := range append([]*adminv1.PactVersion{resp.GetPact().GetActive()}, resp.GetPact().GetHistory()...) {
		partners = append(partners, v.GetMembers()...)
	}
	partners = slices.DeleteFunc(lists.SortedSet(partners), func(site string) bool { return site == string(c.files.Site) })
	if len(partners) == 0 {
		return nil
	}
	n, err := c.config.CountReceived(ctx, c.terms.Name)
	switch from := strings.Join(partners, " and "); {
	case n == 1:
		c.resp.Notes = append(c.resp.Notes, "1 record came from "+from+", and is shared with no other partner unless you share it by name.")
	case n > 1:
		c.resp.Notes = append(c.resp.Notes, fmt.Sprintf("%d records came from %s, and are shared with no other partner unless you share one by name.", n, from))
	}
	return err
}

// removalFile, in the data directory, has the removal that is under way.
const removalFile = "removal.json"

// removal is what the end of a sync needs once its files are gone.
type removal struct {
	Pact, Reason string
	Connections  []string
}

// FinishRemoval completes the removal of a sync that a crash has interrupted, if there is one. dir is the data directory.
func (s *Service) FinishRemoval(ctx context.Context, dir string) {
	r := readRemoval(dir)
	if r.Pact == "" {
		return
	}
	_, err := s.Apply(ctx, &adminv1.ApplyRequest{Change: &adminv1.SyncChange{Pact: r.Pact, Reason: r.Reason, Remove: adminv1.SyncChange_REMOVE_SYNC}})
	if err != nil {
		s.config.Runtime.Log.Warn("cannot finish the removal of a sync; remove it again", "pact", r.Pact, "error", err)
	}
}

func readRemoval(dir string) (r removal) {
	content, _ := os.ReadFile(filepath.Join(dir, removalFile))
	_ = json.Unmarshal(content, &r) // there usually is none
	return r
}

// end is like save for the removal of a whole sync. Writing removalFile commits it, and all later steps can be repeated.
func (c *proposal) end(ctx context.Context) error {
	if c.isDraft {
		return c.save(ctx)
	}
	r, path := removal{c.req.Pact, c.req.Reason, readRemoval(c.files.Dir).Connections}, filepath.Join(c.files.Dir, removalFile)
	for _, h := range c.removed {
		r.Connections = append(r.Connections, h.Connection())
	}
	content, _ := json.Marshal(r) // it has only strings
	if err := atomicfile.WriteFile(path, content); err != nil {
		return writeError(err)
	}
	err := c.leave(context.WithoutCancel(ctx), r.Connections)
	if adminrpc.CodeOf(err) == adminrpc.CodeNotRunning {
		return err
	}
	return cmp.Or(err, os.Remove(path))
}

func (c *proposal) leave(ctx context.Context, connections []string) error {
	if terms, _ := c.config.Pacts.Terms(c.terms.Name); terms != nil {
		if _, err := c.config.Pacts.LeavePact(ctx, &adminv1.LeavePactRequest{Pact: c.req.Pact, Reason: c.req.Reason}); err != nil {
			return err
		}
	}
	if err := c.save(ctx); err != nil {
		return err
	}
	// Otherwise its holds and conflicts would stay in the inbox, where nothing can resolve them.
	if _, err := c.config.Pacts.ErasePact(ctx, &adminv1.ErasePactRequest{Pact: c.req.Pact, Local: true, Reason: c.req.Reason}); adminrpc.CodeOf(err) == adminrpc.CodeNotRunning {
		return err
	} else if err != nil {
		c.config.Runtime.Log.Warn("the sync is removed, but the agent still has its data; run entente pact erase --local", "pact", c.req.Pact, "error", err)
	}
	return c.releaseLogs(ctx, connections, c.files.Bindings)
}

// releaseLogs keeps the databases that only the removed bindings used from retaining their change logs forever.
func (s *Service) releaseLogs(ctx context.Context, connections []string, remaining []*binding.Header) error {
	var failures []string
	for _, name := range lists.SortedSet(connections) {
		if lists.ContainsBy(remaining, (*binding.Header).Connection, name) {
			continue
		}
		if err := s.releaseLog(ctx, name); err != nil {
			failures = append(failures, name+": "+detailOf(err))
		}
	}
	if len(failures) == 0 {
		return nil
	}
	return adminrpc.Unavailablef(codeSystem, "the sync is removed, but a database may keep its change log for it: %s", strings.Join(failures, "; ")).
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
	ctx, cancel := context.WithTimeout(ctx, systemTimeout)
	defer cancel()
	return keeper.ReleaseLog(ctx)
}

// filesOf returns the paths of the files that have headers, sorted.
func filesOf(headers []*binding.Header) (paths []string) {
	for _, h := range headers {
		paths = append(paths, filepath.Clean(h.File()))
	}
	return lists.SortedSet(paths)
}
