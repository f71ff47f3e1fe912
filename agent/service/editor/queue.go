package editor

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// A binding cannot name a field or a value before its pact has it, and a partner may accept a version days later.
// The edits for a proposed version therefore wait in a file for each system. Every new version restarts the agent,
// which then saves them. Losing the file only leaves the new field unmapped.

const (
	queueDir = "queued-edits"
	// queueRetry is the interval between attempts to save edits, as while the system is unreachable.
	queueRetry = 10 * time.Second
	codeEdit   = "binding.edit"
)

// queue has the edits of one system that wait for a version of its pact. It is zero if there are none.
type queue struct {
	Caller adminrpc.Caller `json:"caller"`
	// Encoded is request in the protobuf encoding.
	Encoded []byte `json:"request"`
	request *adminv1.SaveEditsRequest
}

// editsFor returns the edits if they wait for the given terms.
func (q queue) editsFor(terms []byte) []*adminv1.DraftEdit {
	if !bytes.Equal(q.request.GetTerms(), terms) {
		return nil
	}
	return q.request.GetEdits()
}

func (s *Service) queuePath(system string) string {
	return filepath.Join(s.dir, queueDir, system+".json")
}

// readQueue treats a damaged file as empty.
func (s *Service) readQueue(system string) (queue, error) {
	content, err := os.ReadFile(s.queuePath(system))
	if errors.Is(err, fs.ErrNotExist) {
		return queue{}, nil
	}
	if err != nil {
		return queue{}, fmt.Errorf("read the queued edits of %s: %w", system, err)
	}
	q := queue{request: &adminv1.SaveEditsRequest{}}
	if isIntact := json.Unmarshal(content, &q) == nil && proto.Unmarshal(q.Encoded, q.request) == nil; !isIntact {
		return queue{}, nil
	}
	return q, nil
}

func (s *Service) writeQueue(caller adminrpc.Caller, req *adminv1.SaveEditsRequest) error {
	encoded, err := proto.Marshal(req)
	if err != nil {
		return err
	}
	content, err := json.Marshal(queue{Caller: caller, Encoded: encoded})
	if err != nil {
		return err
	}
	if err := atomicfile.MakeDirs(s.dir, queueDir); err != nil {
		return err
	}
	return atomicfile.WriteFile(s.queuePath(req.System), content)
}

func (s *Service) removeQueue(system string) error {
	if err := os.Remove(s.queuePath(system)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// SaveEdits saves edits that need no plan, or queues them until their version of the pact takes effect.
func (s *Service) SaveEdits(ctx context.Context, req *adminv1.SaveEditsRequest) (*adminv1.SaveEditsResponse, error) {
	if err := service.CheckLimits(req); err != nil {
		return nil, err
	}
	s.addMu.Lock()
	defer s.addMu.Unlock()
	d, err := s.openFile(req.System)
	if err != nil {
		return nil, err
	}
	queued, err := s.readQueue(req.System)
	if err != nil {
		return nil, err
	}
	edits, active, isProposed := slices.Concat(queued.editsFor(req.BaseTerms), req.Edits), d.pact, len(req.Terms) > 0
	if err := d.useTerms(req.Terms); err != nil {
		return nil, err
	}
	switch {
	case isProposed && d.pact.Version <= active.Version:
		return nil, adminrpc.Errorf(adminrpc.Refused, adminrpc.CodeStale, "the pact has changed in the meantime, so nothing was saved").WithHint("repeat your change")
	case len(edits) > maxEdits:
		return nil, adminrpc.Invalidf("the request has %d edits, limit %d", len(edits), maxEdits)
	case len(edits) == 0 && isProposed && !req.DryRun:
		return &adminv1.SaveEditsResponse{}, s.removeQueue(req.System)
	case len(edits) == 0:
		return &adminv1.SaveEditsResponse{}, nil
	}
	if reason := s.whyReadOnly(d.system.Header); reason != "" {
		return nil, adminrpc.Errorf(adminrpc.Refused, "config.read_only", "nothing was saved, because %s", reason).WithHint("ask the person who runs the agent")
	}
	for _, e := range req.Edits {
		before, _ := active.Field(crdt.Field(e.Field))
		after, _ := d.pact.Field(crdt.Field(e.Field))
		if pathOf(e) != yamlfile.Join("/fields", e.Field) || after == nil || d.has("fields", e.Field) && reflect.DeepEqual(before, after) {
			return nil, adminrpc.Errorf(adminrpc.Refused, "plan.needed", "system %s syncs this already, so a change needs a plan", req.System).WithHint("review the change first")
		}
	}
	if err := s.applyChecked(ctx, d, edits); err != nil {
		return nil, err
	}
	switch {
	case req.DryRun:
		return &adminv1.SaveEditsResponse{}, nil
	case !isProposed:
		return &adminv1.SaveEditsResponse{}, s.save(ctx, d, req.Reason)
	}
	if err := s.writeQueue(adminrpc.CallerFrom(ctx), &adminv1.SaveEditsRequest{System: req.System, Edits: edits, Terms: req.Terms, Reason: req.Reason}); err != nil {
		return nil, fmt.Errorf("queue the edits of %s: %w", req.System, err)
	}
	s.env.Audit(ctx, "binding edits queued", req.Reason, "system", req.System, "pact version", d.pact.Version)
	return &adminv1.SaveEditsResponse{}, nil
}

// applyChecked makes all edits, and checks the rules that they concern. The error has codeEdit if a retry cannot help.
func (s *Service) applyChecked(ctx context.Context, d *draft, edits []*adminv1.DraftEdit) error {
	system := d.system.Header.System()
	if d.fileDiffers() {
		return errNotLoaded(system)
	}
	if d.useSchema(s.schema(ctx, d.system)); d.schema == nil && d.schemaErr != nil {
		return adminrpc.Errorf(adminrpc.Refused, "connection.failed", "cannot read the fields of %s, so nothing was saved: %v", system, d.schemaErr).
			WithHint("try again when the system is reachable")
	}
	rejected, err := d.applyAll(ctx, edits)
	if err != nil {
		return err
	}
	if len(rejected) > 0 {
		return adminrpc.Errorf(adminrpc.Invalid, codeEdit, "%s: %s", system, rejected[0].Message)
	}
	b, findings := s.check(d)
	for _, f := range yamlfile.Errors(findings) {
		if b == nil || slices.ContainsFunc(edits, func(e *adminv1.DraftEdit) bool { return strings.HasPrefix(f.Path+"/", pathOf(e)+"/") }) {
			return adminrpc.Errorf(adminrpc.Invalid, codeEdit, "%s: %s", system, f.Message).WithHint("%s", f.Suggestion)
		}
	}
	return nil
}

func errNotLoaded(system string) error {
	return adminrpc.Errorf(adminrpc.Refused, adminrpc.CodeStale, "the binding file of %s has changes that the agent has not loaded, so nothing was saved", system).
		WithHint("review them in the mapping editor")
}

// save writes and activates a draft, unless it is unchanged.
func (s *Service) save(ctx context.Context, d *draft, reason string) error {
	if d.source == d.file.Source() {
		return nil
	}
	if err := d.setSource(); err != nil {
		return err
	}
	version, err := s.agent.Save(ctx, d.file, reason, "")
	if err != nil {
		return err
	}
	s.env.Audit(ctx, "binding saved", reason, "system", d.system.Header.System(), "version", version)
	return nil
}

// SaveQueued saves the queued edits whose version of the pact has taken effect, and drops those whose version never
// will. It retries until that is done or ctx ends.
func (s *Service) SaveQueued(ctx context.Context) {
	for {
		done := true
		for _, system := range s.agent.ConfiguredSystems() {
			if err := s.saveQueued(ctx, system); err != nil && ctx.Err() == nil {
				s.env.Log.Warn("cannot save the rules for a new version of the pact; retrying", "system", system.Header.System(), "error", err)
				done = false
			}
		}
		if done || !retry.Sleep(ctx, queueRetry) {
			return
		}
	}
}

func (s *Service) saveQueued(ctx context.Context, system System) error {
	s.addMu.Lock()
	defer s.addMu.Unlock()
	name := system.Header.System()
	q, err := s.readQueue(name)
	if err != nil {
		return err
	}
	if q.request == nil || system.view() == nil {
		return nil
	}
	terms, err := pact.Decode(q.request.Terms)
	if err != nil || terms.Name != system.Pact.Name {
		return s.removeQueue(name)
	}
	if terms.Version > system.Pact.Version {
		return nil
	}
	agreed := system.Pact
	if terms.Version < agreed.Version {
		agreed = agreed.Earlier(terms.Version)
	}
	if agreed == nil || !bytes.Equal(agreed.Encode(), q.request.Terms) {
		return s.removeQueue(name)
	}
	ctx = adminrpc.WithCaller(ctx, q.Caller)
	d, err := s.openFile(name)
	if err != nil {
		return err
	}
	if err = s.applyChecked(ctx, d, q.request.Edits); err == nil {
		err = s.save(ctx, d, q.request.Reason)
	}
	if adminrpc.CodeOf(err) == codeEdit {
		s.env.Audit(ctx, "queued binding edits dropped", err.Error(), "system", name)
	} else if err != nil {
		return err
	}
	return s.removeQueue(name)
}
