package setup

import (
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
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// pendingSetup has the bindings of one file that wait for StartSetup.
type pendingSetup struct {
	info    *adminv1.PendingSetup
	headers []*binding.Header
}

func (p *pendingSetup) file() string { return p.headers[0].File() }

// revision covers everything that decides what a preview shows: the pact, the bindings as they were
// read, and their connections. A replaced secret or login counts, because it may select another account.
func (p *pendingSetup) revision(files *config.AgentFiles, terms *pact.Pact) string {
	all := terms.Encode()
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

func (s *Service) describeSetup(headers []*binding.Header) *adminv1.PendingSetup {
	first := headers[0]
	info := &adminv1.PendingSetup{Connection: first.Connection(), Pact: string(first.Pact())}
	var scopes []string
	for _, h := range headers {
		info.Systems = append(info.Systems, h.System())
		if settings := describeOptions("", s.config.Runtime.Specs[h.Connector()].Scope); len(settings) > 0 && h.Scope()[settings[0].Key] != "" {
			scopes = append(scopes, h.Scope()[settings[0].Key])
		}
	}
	info.Scope = strings.Join(slices.Compact(scopes), ", ")
	return info
}

func (s *Service) pendingSetups(files *config.AgentFiles) (all []*pendingSetup) {
	for _, h := range files.Bindings {
		if !files.AwaitStart[h.System()] {
			continue
		}
		i := slices.IndexFunc(all, func(p *pendingSetup) bool { return p.file() == h.File() && p.headers[0].Pact() == h.Pact() })
		if i < 0 {
			i, all = len(all), append(all, &pendingSetup{})
		}
		all[i].headers = append(all[i].headers, h)
	}
	for _, p := range all {
		p.info = s.describeSetup(p.headers)
	}
	return all
}

func (s *Service) findSetup(files *config.AgentFiles, system string) (*pendingSetup, error) {
	for _, p := range s.pendingSetups(files) {
		if slices.Contains(p.info.Systems, system) {
			return p, nil
		}
	}
	return nil, adminrpc.Errorf(adminrpc.NotFound, adminrpc.CodeNotFound, "no system named %q waits to be started", system).
		WithHint("its setup may be finished already; see the overview")
}

// ListSetups implements SetupService.
func (s *Service) ListSetups(context.Context, *adminv1.ListSetupsRequest) (*adminv1.ListSetupsResponse, error) {
	files, err := s.read()
	if err != nil {
		return nil, err
	}
	resp := &adminv1.ListSetupsResponse{}
	for _, p := range s.pendingSetups(files) {
		resp.Setups = append(resp.Setups, p.info)
	}
	return resp, nil
}

// compile returns the binding of h, or else its errors. Its references must lead to other bindings of
// the agent.
func compile(files *config.AgentFiles, h *binding.Header, p *pact.Pact) (*binding.Binding, []yamlfile.Finding) {
	load := func(h *binding.Header) (*binding.Binding, []yamlfile.Finding) {
		file, text := h.Source()
		return binding.LoadFrom(file, text, binding.Sources{Pacts: []*pact.Pact{p}, Read: func(path string) ([]byte, error) {
			return os.ReadFile(filepath.Join(filepath.Dir(file), path))
		}})
	}
	b, findings := load(h)
	if b == nil {
		return nil, yamlfile.Errors(findings)
	}
	var all []*binding.Binding
	for _, other := range files.Bindings {
		if other.Pact() != p.Name {
			continue
		}
		if compiled, _ := load(other); compiled != nil {
			all = append(all, compiled)
		}
	}
	_, findings = b.Targets(all)
	if findings = yamlfile.Errors(append(findings, b.Checks().CheckReaders(files.Site)...)); len(findings) > 0 {
		return nil, findings
	}
	return b, nil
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
	pending, err := s.findSetup(files, req.System)
	if err != nil {
		return nil, err
	}
	p, err := s.terms(pending.headers[0].Pact())
	if err != nil {
		return nil, err
	}
	if req.Revision != pending.revision(files, p) {
		return nil, adminrpc.Errorf(adminrpc.Refused, adminrpc.CodeStale, "the connection, the pact or the mapping has changed since the preview, so nothing was started").
			WithHint("go back to the preview, and check it again")
	}
	var changes []keyChange
	for _, h := range pending.headers {
		b, findings := compile(files, h, p)
		if b == nil {
			return nil, adminrpc.Errorf(adminrpc.Refused, codeInvalid, "the mapping of %s has an error: %s", h.System(), describeFinding(findings[0])).
				WithHint("correct it, and start again")
		}
		var before string
		if !req.Existing {
			if err := s.checkTimed(ctx, files, b, p); err != nil {
				return nil, err
			}
			before = s.config.Now().UTC().Format(time.RFC3339)
		} else if _, inherited := lookup(files.Document, h.Connection(), "backfill_before"); inherited {
			before = time.Unix(0, 0).UTC().Format(time.RFC3339)
		}
		changes = append(changes, keyChange{path: []string{"systems", h.System()}})
		if before != "" {
			changes = append(changes, keyChange{path: []string{"systems", h.System(), "backfill_before"}, value: before})
		}
	}
	if _, err := s.edit(ctx, files.Source, changes...); err != nil {
		return nil, err
	}
	info := pending.info
	s.config.Audit.RecordCaller(ctx, "setup started", "", "system", strings.Join(info.Systems, ", "), "pact", info.Pact, "existing records", req.Existing)
	return &adminv1.StartSetupResponse{Setup: info, Running: s.isActive(ctx, info.Pact)}, nil
}

// checkTimed fails unless a sample shows that a system can leave out its existing records.
func (s *Service) checkTimed(ctx context.Context, files *config.AgentFiles, b *binding.Binding, p *pact.Pact) error {
	ctx, cancel := context.WithTimeout(ctx, systemTimeout)
	defer cancel()
	preview := &adminv1.SetupPreview{}
	describeDirections(preview, b, p.ViewFor(b.Record()), files.Site)
	if err := s.sample(ctx, &adminv1.PreviewSetupResponse{}, preview, b); err != nil {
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
	pending, err := s.findSetup(files, req.System)
	if err != nil {
		return nil, err
	}
	list, _ := files.Document.Get("/bindings")
	if slices.ContainsFunc(files.Bindings, func(h *binding.Header) bool {
		return h.File() == pending.file() && !slices.Contains(pending.headers, h)
	}) ||
		slices.ContainsFunc(list.Items(), func(n yamlfile.Node) bool { return filepath.Base(textOf(n)) == filepath.Base(pending.file()) }) {
		return nil, adminrpc.Errorf(adminrpc.Refused, codeInUse, "%s has other systems too, or the agent's file names it, so it was not deleted", pending.file()).
			WithHint("ask the person who runs the agent to remove the binding")
	}
	// The file goes first, because its systems would start without their keys.
	if err := os.Remove(pending.file()); err != nil {
		return nil, writeError(err)
	}
	s.config.Audit.RecordCaller(ctx, "setup discarded", "", "system", strings.Join(pending.info.Systems, ", "), "file", pending.file())
	var changes []keyChange
	for _, system := range pending.info.Systems {
		changes = append(changes, keyChange{path: []string{"systems", system}})
	}
	_, err = s.edit(ctx, files.Source, changes...)
	return &adminv1.DiscardSetupResponse{}, err
}
