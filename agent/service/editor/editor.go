// Package editor implements MappingService, which edits, checks and previews drafts of
// bindings. A draft is the YAML text of one binding. Edits change only the lines that they concern.
//
// Within agent, it may import binding/..., store/... and service.
package editor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
	"github.com/entente-sync/entente/proto/problem"
)

const codeEdit = "binding.edit"

const (
	// cacheTime is how long a system's fields and records are reused, so that typing causes no calls.
	cacheTime = 30 * time.Second
	// firstWait is how long a slow system may delay a request that needs its fields, if none are known. It outlasts a rate limit
	// per ten seconds, which the setup of a sync can just have used up.
	firstWait = 20 * time.Second
	// currentWait is how long it may delay a request that prefers the current fields to the last known ones.
	currentWait = 8 * time.Second
	// briefWait is how long it may delay a request that can use the last known fields, or none.
	briefWait = 2 * time.Second
	// schemaTimeout limits the reading of the fields, which continues after the request.
	schemaTimeout = time.Minute
	// maxEdits limits the edits of one request. Each edit parses the draft again, so maxEditedBytes
	// also limits the sum of the draft's sizes.
	maxEdits       = 500
	maxEditedBytes = 4 << 20
)

// Agent is the part of the agent that the editor needs in addition to service.Env.
type Agent interface {
	// ConfiguredSystems returns the running and the stopped systems.
	ConfiguredSystems() []System
}

// System is a configured system.
type System struct {
	// Header is that of the active binding, or of the loaded file if the system is stopped.
	Header *binding.Header
	Object connectors.Object
	// Capabilities returns those that the core plans with.
	Capabilities func() connectors.Capabilities
	// Pact is the version that the binding is for. It may be only proposed, and is nil if there is none.
	Pact *pact.Pact
	// BackfillBefore is as in model.System.
	BackfillBefore time.Time
	// AwaitStart, Connector and Options are as in spec.System.
	AwaitStart bool
	Connector  connectors.Spec
	Options    any
	// KnownSchema has the fields that this process has last read for syncing, also before a reload. It may be nil.
	KnownSchema *connectors.Schema
}

// Service implements adminv1.MappingServiceHandler.
type Service struct {
	env     *service.Env
	agent   Agent
	changes bindingfile.Log

	mu      sync.Mutex
	schemas map[string]cachedSchema  // by system
	loading map[string]chan struct{} // by system; closed when schemas has the result
	records map[string]cachedRecords // by system
}

type cachedSchema struct {
	schema *connectors.Schema // nil if it was never loaded
	ready  string             // see readyBinding
	err    error
	at     time.Time
}

// New returns the service.
func New(env *service.Env, agent Agent, changes bindingfile.Log) *Service {
	return &Service{
		env: env, agent: agent, changes: changes,
		schemas: map[string]cachedSchema{}, loading: map[string]chan struct{}{}, records: map[string]cachedRecords{},
	}
}

// ListMappings returns a summary of each system's binding.
func (s *Service) ListMappings(context.Context, *adminv1.ListMappingsRequest) (*adminv1.ListMappingsResponse, error) {
	resp := &adminv1.ListMappingsResponse{}
	for _, system := range s.agent.ConfiguredSystems() {
		m, err := s.summarize(system)
		if err != nil {
			return nil, err
		}
		resp.Mappings = append(resp.Mappings, m)
	}
	slices.SortFunc(resp.Mappings, func(a, b *adminv1.Mapping) int { return cmp.Compare(a.System, b.System) })
	return resp, nil
}

func (s *Service) summarize(system System) (*adminv1.Mapping, error) {
	h, running := system.Header, s.env.System(system.Header.System())
	m := &adminv1.Mapping{
		System: h.System(), Connection: h.Connection(), Connector: h.Connector(), Pact: string(h.Pact()),
		Scope: h.Scope(), File: h.File(), Stopped: running == nil, ReadOnly: whyReadOnly(h), Template: h.Template(), AwaitStart: system.AwaitStart,
	}
	if view := system.view(); view != nil {
		object := append([]string{h.Object()}, system.Connector.Objects...)
		m.RecordType, m.Noun = string(view.Record), (&service.System{Pact: view, ObjectType: cmp.Or(object...)}).Noun()
	}
	if running == nil {
		return m, nil
	}
	return m, s.env.Store.View(func(tx store.Tx) error {
		state, err := journal.BindingStateOf(tx, m.System)
		if err != nil {
			return err
		}
		m.Version = uint32(state.Number)
		if m.Paused, err = running.IsPaused(tx); err != nil {
			return err
		}
		m.NeedsPlan, err = running.HasStarted(tx)
		return err
	})
}

// whyReadOnly returns the reason why a binding cannot be saved, or "".
func whyReadOnly(h *binding.Header) string {
	if bindingfile.CheckWritable(h.File()) != nil {
		return "Entente cannot write the file of these rules"
	}
	return ""
}

// view returns the system's record type in its pact, or nil.
func (s System) view() *pact.Pact {
	if s.Pact == nil {
		return nil
	}
	view, _ := s.Pact.View(s.Header.RecordIn(s.Pact))
	return view
}

// openFile returns a draft with the text of a system's file. It does not call the system.
func (s *Service) openFile(name string) (*draft, error) {
	system := lists.Find(s.agent.ConfiguredSystems(), func(s System) bool { return s.Header.System() == name })
	if system.Header == nil {
		return nil, adminrpc.NotFoundf(adminrpc.CodeNotFound, "there is no system %q", name)
	}
	d := &draft{system: system, pact: system.view(), site: s.env.Site}
	if d.pact == nil {
		return nil, adminrpc.Refusedf("binding.waiting", "sync %s is neither active nor proposed with the record type of system %s", d.system.Header.Pact(), name).
			WithHint("invite the partner or accept the invitation first")
	}
	var err error
	if d.file, err = bindingfile.Open(d.system.Header.File(), name); err != nil {
		return nil, err
	}
	d.Text = d.file.Source()
	return d, nil
}

// cachedSchema returns the last known fields of a system, without calling it.
func (s *Service) cachedSchema(system System) cachedSchema {
	s.mu.Lock()
	cached := s.schemas[system.Header.System()]
	s.mu.Unlock()
	if cached.schema == nil && system.KnownSchema != nil {
		cached.schema, cached.ready = system.KnownSchema, readyBinding(system, s.env.Site, *system.KnownSchema)
	}
	return cached
}

// recentSchema returns fields that are at most cacheTime old, or the last known ones if the system is slow or fails.
func (s *Service) recentSchema(ctx context.Context, system System) cachedSchema {
	switch cached := s.cachedSchema(system); {
	case s.env.Now().Sub(cached.at) < cacheTime:
		return cached
	case cached.schema != nil:
		return s.loadSchema(ctx, system, briefWait)
	}
	return s.loadSchema(ctx, system, firstWait)
}

// currentSchema reads the fields again, and returns the last known ones if the system is slow or fails.
func (s *Service) currentSchema(ctx context.Context, system System) cachedSchema {
	if s.cachedSchema(system).schema != nil {
		return s.loadSchema(ctx, system, currentWait)
	}
	return s.loadSchema(ctx, system, firstWait)
}

// lastKnownSchema is like recentSchema for a page that updates itself, and must neither use up the system's quota nor
// hang with it. It waits only if no fields are known.
func (s *Service) lastKnownSchema(ctx context.Context, system System, wait time.Duration) cachedSchema {
	if cached := s.cachedSchema(system); cached.schema != nil || s.env.Now().Sub(cached.at) < cacheTime {
		return cached
	}
	return s.loadSchema(ctx, system, wait)
}

var errSlow = errors.New("the system is slow, and has not sent them yet")

// loadSchema reads the fields of a system. If that fails or takes longer than wait, it returns the last known ones.
func (s *Service) loadSchema(ctx context.Context, system System, wait time.Duration) cachedSchema {
	discoverer, ok := system.Object.(connectors.Discoverer)
	if !ok {
		return cachedSchema{}
	}
	select {
	case <-s.startLoading(ctx, system, discoverer):
	case <-time.After(wait):
	}
	cached := s.cachedSchema(system)
	if cached.schema == nil && cached.err == nil {
		cached.err = errSlow
	}
	return cached
}

// startLoading begins to read the fields of a system, unless that is under way. The channel is closed when the result is cached.
func (s *Service) startLoading(ctx context.Context, system System, discoverer connectors.Discoverer) <-chan struct{} {
	name := system.Header.System()
	s.mu.Lock()
	defer s.mu.Unlock()
	if done := s.loading[name]; done != nil {
		return done
	}
	done, cached := make(chan struct{}), s.schemas[name]
	s.loading[name] = done
	go func() {
		defer close(done)
		// The editor cancels a request at the next keystroke, which is not a failure of the system.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), schemaTimeout)
		defer cancel()
		schema, err := discoverer.Discover(ctx)
		if cached.err, cached.at = err, s.env.Now(); err == nil {
			if system.KnownSchema != nil {
				binding.KeepFormerNames(&schema, *system.KnownSchema)
			}
			cached.schema, cached.ready = &schema, readyBinding(system, s.env.Site, schema)
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.schemas[name] = cached
		delete(s.loading, name)
	}()
	return done
}

// EditDraft applies the edits that it can, and describes the result. It ignores the draft and the
// edits of a read-only caller.
func (s *Service) EditDraft(ctx context.Context, req *adminv1.EditDraftRequest) (*adminv1.EditDraftResponse, error) {
	if adminrpc.CallerFrom(ctx).ReadOnly {
		req = &adminv1.EditDraftRequest{System: req.System, Terms: req.Terms, LastKnownFields: req.LastKnownFields, Preview: req.Preview}
		if req.Preview != nil { // other terms could send more fields
			req.Terms = nil
		}
	}
	if len(req.Edits) > maxEdits {
		return nil, adminrpc.Invalidf("the request has %d edits, limit %d", len(req.Edits), maxEdits)
	}
	d, err := s.openFile(req.System)
	if err != nil {
		return nil, err
	}
	switch {
	case req.LastKnownFields && req.CurrentFields: // a preview, which needs fields of any age
		d.useSchema(s.lastKnownSchema(ctx, d.system, firstWait))
	case req.LastKnownFields:
		d.useSchema(s.lastKnownSchema(ctx, d.system, briefWait))
	case req.CurrentFields:
		d.useSchema(s.currentSchema(ctx, d.system))
	default:
		d.useSchema(s.recentSchema(ctx, d.system))
	}
	resp := &adminv1.EditDraftResponse{FileSource: d.Text, FileHash: d.file.Hash(), FileDiffers: d.fileDiffers(), PeopleFiles: d.file.People}
	if resp.Mapping, err = s.summarize(d.system); err != nil {
		return nil, err
	}
	if err := d.useTerms(req.Terms); err != nil {
		return nil, err
	}
	if req.Source != nil {
		d.Text = strings.ReplaceAll(*req.Source, "\r\n", "\n")
	} else if err := d.useWaiting(s.changes, req.Terms); err != nil {
		return nil, err
	}
	if resp.RejectedEdits, err = d.applyAll(ctx, req.Edits); err != nil {
		return nil, err
	}
	b, findings := s.check(d)
	resp.Compiles = b != nil
	resp.Errors, resp.Warnings = problem.InFiles(yamlfile.Errors(findings)), problem.InFiles(yamlfile.Warnings(findings))
	if resp.Source = d.Text; !req.CheckOnly {
		d.describe(resp)
	}
	if req.Preview != nil {
		if resp.Preview, err = s.preview(ctx, d, b, req.Preview); err != nil {
			resp.PreviewError = strings.ToValidUTF8(err.Error(), "?")
		}
	}
	return resp, nil
}

// check compiles a draft and compares it with the system. The binding is nil if it does not compile
// or belongs to another system.
func (s *Service) check(d *draft) (*binding.Binding, []binding.Finding) {
	h := d.system.Header
	b, findings := binding.LoadFrom(h.File(), binding.SourceFor([]byte(d.Text), h.System()), binding.Sources{Pacts: []*pact.Pact{d.system.Pact}, Read: d.file.Read})
	if b == nil {
		return nil, findings
	}
	if part := b.Differs(h, d.system.Pact); part != "" {
		return nil, []binding.Finding{b.Finding("config.file_only", "/system", "undo that change", fmt.Sprintf("the %s cannot be changed in the editor", part))}
	}
	findings = append(findings, b.CheckRoutes(d.system.Connector)...)
	if _, deferred := d.system.Object.(connectors.Deferred); !deferred {
		findings = append(findings, b.Checks().CheckWrites(d.system.Capabilities())...)
	}
	if d.schema != nil {
		findings = append(findings, b.Checks().CheckSchema(*d.schema)...)
	}
	if s.env.System(h.System()) != nil {
		_, unresolved := b.Targets(s.env.Bindings())
		findings = append(findings, unresolved...)
	}
	return b, yamlfile.Sort(findings)
}
