package setup

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/auth"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// pendingSetup has the bindings of one pact that wait for StartSetup.
type pendingSetup struct {
	terms   *pact.Pact
	headers []*binding.Header
}

// revision covers everything that decides what a preview shows: the pact, the bindings as they were
// read, and their connections. A replaced secret or login counts, because it may select another account.
func (p *pendingSetup) revision(files *config.AgentFiles) string {
	all := p.terms.Encode()
	for _, h := range p.headers {
		_, text := h.Source()
		connection, _ := files.Document.Get(yamlfile.Join("/connections", h.Connection()))
		login := auth.LoginID(connectors.Env{State: stateOf(files, h.Connection())})
		all = appendNode(fmt.Appendf(all, "%q%q", text, login), connection)
	}
	return revisionOf(all)
}

// appendNode appends the paths and values of all scalars in n.
func appendNode(out []byte, n yamlfile.Node) []byte {
	switch n.Shape() {
	case yamlfile.Scalar:
		return fmt.Appendf(out, "%q%q", n.Path, textOf(n))
	case yamlfile.List:
		for _, item := range n.Items() {
			out = appendNode(out, item)
		}
	default:
		for _, entry := range n.Entries() {
			out = appendNode(out, entry.Value)
		}
	}
	return out
}

// waitingBindings returns the bindings of a pact that wait for StartSetup. It fails if there are none.
func waitingBindings(files *config.AgentFiles, name string) ([]*binding.Header, error) {
	headers := slices.DeleteFunc(slices.Clone(files.Bindings), func(h *binding.Header) bool { return string(h.Pact()) != name || !files.AwaitStart[h.System()] })
	if len(headers) == 0 {
		return nil, adminrpc.Errorf(adminrpc.NotFound, adminrpc.CodeNotFound, "no system of %q waits to be started", name).
			WithHint("its setup may be finished already")
	}
	return headers, nil
}

func (s *Service) findSetup(files *config.AgentFiles, name string) (_ *pendingSetup, err error) {
	p := &pendingSetup{}
	if p.headers, err = waitingBindings(files, name); err != nil {
		return nil, err
	}
	p.terms, err = s.terms(crdt.Pact(name))
	return p, err
}

// ListSetups implements SetupService.
func (s *Service) ListSetups(context.Context, *adminv1.ListSetupsRequest) (*adminv1.ListSetupsResponse, error) {
	files, err := s.read()
	if err != nil {
		return nil, err
	}
	resp, byFile := &adminv1.ListSetupsResponse{}, map[string]*adminv1.PendingSetup{}
	for _, h := range files.Bindings {
		if !files.AwaitStart[h.System()] {
			continue
		}
		if byFile[h.File()] == nil {
			byFile[h.File()] = &adminv1.PendingSetup{Connection: h.Connection(), Pact: string(h.Pact())}
			resp.Setups = append(resp.Setups, byFile[h.File()])
		}
		byFile[h.File()].Systems = append(byFile[h.File()].Systems, h.System())
	}
	return resp, nil
}

// compiled is a binding, or else nil and its errors.
type compiled struct {
	binding  *binding.Binding
	findings []yamlfile.Finding
}

// compile returns the result for each binding of a pact. Their references must lead to one another.
func compile(files *config.AgentFiles, p *pact.Pact) map[*binding.Header]compiled {
	results := map[*binding.Header]compiled{}
	var all []*binding.Binding
	for _, h := range files.Bindings {
		if h.Pact() != p.Name {
			continue
		}
		file, text := h.Source()
		b, findings := binding.LoadFrom(file, text, binding.Sources{Pacts: []*pact.Pact{p}, Read: func(path string) ([]byte, error) {
			return os.ReadFile(filepath.Join(filepath.Dir(file), path))
		}})
		if results[h] = (compiled{b, yamlfile.Errors(findings)}); b != nil {
			all = append(all, b)
		}
	}
	for h, c := range results {
		if c.binding == nil {
			continue
		}
		_, findings := c.binding.Targets(all)
		if findings = yamlfile.Errors(append(findings, c.binding.Checks().CheckReaders(files.Site)...)); len(findings) > 0 {
			results[h] = compiled{findings: findings}
		}
	}
	return results
}

func (s *Service) isActive(ctx context.Context, name string) bool {
	resp, err := s.config.Pacts.GetPact(ctx, &adminv1.GetPactRequest{Pact: name})
	return err == nil && resp.Pact.State == adminv1.PactState_PACT_STATE_ACTIVE
}

// StartSetup implements SetupService.
func (s *Service) StartSetup(ctx context.Context, req *adminv1.StartSetupRequest) (*adminv1.StartSetupResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	files, err := s.readForSetup()
	if err != nil {
		return nil, err
	}
	pending, err := s.findSetup(files, req.Pact)
	if err != nil {
		return nil, err
	}
	p := pending.terms
	if req.Revision != pending.revision(files) {
		return nil, adminrpc.Errorf(adminrpc.Refused, adminrpc.CodeStale, "the connection, the pact or the mapping has changed since the preview, so nothing was started").
			WithHint("go back to the preview, and check it again")
	}
	recent := s.recentPreview(ctx, req.Revision)
	isTimed := recent != nil && !slices.ContainsFunc(recent.Previews, (*adminv1.SetupPreview).GetUntimed)
	var changes []keyChange
	results, open := compile(files, p), openSystems{}
	defer open.close()
	for _, h := range pending.headers {
		b, findings := results[h].binding, results[h].findings
		if b == nil {
			return nil, adminrpc.Errorf(adminrpc.Refused, codeInvalid, "the mapping of %s has an error: %s", h.System(), describeFinding(findings[0])).
				WithHint("correct it, and start again")
		}
		if !req.Existing && !isTimed {
			if err := s.checkTimed(ctx, open, files, b, p); err != nil {
				return nil, err
			}
		}
		var before string
		if !req.Existing {
			before = s.config.Now().UTC().Format(time.RFC3339)
		} else if _, inherited := lookup(files.Document, h.Connection(), "backfill_before"); inherited {
			before = time.Unix(0, 0).UTC().Format(time.RFC3339)
		}
		changes = append(changes, keyChange{path: []string{"systems", h.System()}})
		if before != "" {
			changes = append(changes, keyChange{path: []string{"systems", h.System(), "backfill_before"}, value: before})
		}
	}
	if req.Distinct {
		if err := pending.copyExisting(); err != nil {
			return nil, err
		}
	}
	if _, err := s.edit(ctx, files.Source, changes...); err != nil {
		return nil, err
	}
	systems := systemsOf(pending.headers)
	s.config.Audit.RecordCaller(ctx, "setup started", "", "system", strings.Join(systems, ", "), "pact", req.Pact, "existing records", req.Existing)
	return &adminv1.StartSetupResponse{Systems: systems, Running: s.isActive(ctx, req.Pact)}, nil
}

// copyExisting answers in advance the question of a hold about the records that both sides have. Records with a key
// are linked by it, and need no answer.
func (p *pendingSetup) copyExisting() error {
	if !slices.ContainsFunc(p.terms.Views(), func(view *pact.Pact) bool { return len(view.Key) == 0 }) {
		return nil
	}
	for _, file := range filesOf(p.headers) {
		text, err := os.ReadFile(file)
		if err != nil {
			return invalidFiles(err)
		}
		if bytes.Contains(text, []byte("\non_existing:")) {
			continue
		}
		if err := atomicfile.Rewrite(file, WithKey(text, "on_existing", "copy")); err != nil {
			return writeError(err)
		}
	}
	return nil
}

// checkTimed fails unless a sample shows that a system can leave out its existing records.
func (s *Service) checkTimed(ctx context.Context, open openSystems, files *config.AgentFiles, b *binding.Binding, p *pact.Pact) error {
	preview := &adminv1.SetupPreview{}
	describeDirections(preview, b, p.ViewFor(b.Record()), files.Site)
	if err := s.sample(ctx, open, &adminv1.PreviewSetupResponse{}, preview, b); err != nil {
		return adminrpc.Errorf(adminrpc.Unavailable, codeSystem, "nothing was started, because %s", describeFailure(s.config.Runtime.Specs[b.Connector()], err)).
			WithHint("%s", detailOf(err))
	}
	if preview.Untimed {
		return adminrpc.Errorf(adminrpc.Refused, codeUntimed, "%s does not report when a record was changed, so its existing records cannot be left out; nothing was started", b.System()).
			WithHint("share the existing records too, or add a condition to the mapping")
	}
	return nil
}

// DiscardSetup implements SetupService.
func (s *Service) DiscardSetup(ctx context.Context, req *adminv1.DiscardSetupRequest) (*adminv1.DiscardSetupResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	files, err := s.readForChange()
	if err != nil {
		return nil, err
	}
	headers, err := waitingBindings(files, req.Pact)
	if err != nil {
		return nil, err
	}
	if err := checkRemovable(files, headers); err != nil {
		return nil, err
	}
	return &adminv1.DiscardSetupResponse{}, s.removeBindings(ctx, files, headers)
}
