package setup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/agent/setup/fieldtable"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/phrase"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// proposal is the state of one Propose or Apply. Both run the same steps, which change only this state. The exception is
// that Apply runs database statements. A step that finds a problem adds it to resp, and no later step runs.
type proposal struct {
	*Service
	// req is the request, which the steps complete. choices is the request as it has arrived.
	req, choices      *adminv1.SyncChange
	resp              *adminv1.Proposal
	applying, isSaved bool
	hasMemo           bool // the steps have a sqlkit.WithMemo, and no statement has run since
	awaitsCounters    bool // the user has yet to choose from resp.PossibleCounters
	// isPreview means that the drafts have the last known fields of their systems, and that one edit is only checked.
	isPreview bool
	// files has the present bindings, and after the step loadFiles the new ones.
	files *config.AgentFiles

	agreement *fieldtable.Agreement // nil for a new pact, an invitation and a removal
	terms     *pact.Pact            // after the change
	// version is terms as a proposal, or nil if the pact is new or stays as it is. It replaces extended, if that is set.
	version, extended *adminv1.PactVersion

	// setup is nil unless systems of the pact wait for their start. replaced is that of SyncChange.replaces, or nil.
	setup, replaced *unfinished
	isDraft         bool // no hub knows the terms; see SyncChange.draft

	sides    []*side
	removed  []*binding.Header
	imported [][]*binding.Header // the exported bindings for each side, if any
	drafts   map[string]*draft   // by system
	keys     []keyChange         // of the agent's file
	// texts has the new content of the other files by their full paths, and nil for those to delete. stored has the
	// content that they had when they were first read.
	texts, stored map[string][]byte
	change        bindingfile.Change
}

type step func(context.Context) error

// Propose implements SetupService.
func (s *Service) Propose(ctx context.Context, req *adminv1.ProposeRequest) (*adminv1.ProposeResponse, error) {
	change := cmp.Or(req.Change, &adminv1.SyncChange{})
	if adminrpc.CallerFrom(ctx).ReadOnly && !proto.Equal(change, &adminv1.SyncChange{Pact: change.Pact, Sample: change.Sample}) {
		return nil, adminrpc.ReadOnlyError()
	}
	files, err := s.read()
	if err != nil {
		return nil, err
	}
	c := s.newProposal(files, change)
	steps := c.steps()
	if change.Plan {
		steps = append(steps, c.addPlans)
	}
	if change.Sample && change.Start == nil {
		steps = append(steps, c.addSamples)
	}
	if err := c.run(ctx, steps); err != nil {
		return nil, err
	}
	if err := s.estimateLoad(ctx, c); err != nil {
		return nil, err
	}
	return &adminv1.ProposeResponse{Proposal: c.resp}, nil
}

// Apply implements SetupService.
func (s *Service) Apply(ctx context.Context, req *adminv1.ApplyRequest) (*adminv1.ApplyResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	files, err := s.read()
	if err != nil {
		return nil, err
	}
	c := s.newProposal(files, cmp.Or(req.Change, &adminv1.SyncChange{}))
	c.applying = true
	if len(c.req.Sides) > 0 && c.req.Invitation == nil || c.req.Start != nil || c.req.Follow != nil || isRemoval(c.req) { // before any statement runs
		if err := s.checkWritable(); err != nil {
			return nil, err
		}
	}
	save := c.save
	if c.req.Remove == adminv1.SyncChange_REMOVE_SYNC {
		save = c.end
	} else if isAnswer(c.req) {
		save = setupStore{c}.storeAnswer
	}
	err = c.run(ctx, append(c.steps(), save))
	if c.isSaved {
		c.audit(ctx)
	}
	if err != nil {
		return nil, err
	}
	return &adminv1.ApplyResponse{Proposal: c.resp}, nil
}

func (s *Service) newProposal(files *config.AgentFiles, req *adminv1.SyncChange) *proposal {
	c := &proposal{
		Service: s, req: proto.CloneOf(req), choices: proto.CloneOf(req), resp: &adminv1.Proposal{}, files: files,
		drafts: map[string]*draft{}, texts: map[string][]byte{}, stored: map[string][]byte{},
	}
	for _, h := range files.Bindings {
		if req.Pact == "" && len(req.Bindings) > 0 && req.Bindings[0].System == h.System() {
			c.req.Pact = string(h.Pact())
		}
	}
	return c
}

func isRemoval(req *adminv1.SyncChange) bool {
	return req.Remove != adminv1.SyncChange_REMOVE_UNSPECIFIED
}

// isAnswer reports whether a request only stores SyncChange.existing_answer.
func isAnswer(req *adminv1.SyncChange) bool {
	return req.ExistingAnswer != "" && proto.Equal(req, &adminv1.SyncChange{Pact: req.Pact, ExistingAnswer: req.ExistingAnswer})
}

func (c *proposal) steps() []step {
	switch {
	case isRemoval(c.req):
		return []step{c.remove, c.loadFiles}
	case c.req.Invitation != nil:
		return []step{c.open, importer{c}.readExport, c.readSides, c.bindInvitation, c.loadFiles}
	case len(c.req.Sides) > 0:
		return []step{
			c.open, setupStore{c}.openReplaced, importer{c}.readExport, c.readSides, c.chooseTerms, c.prepareDatabases,
			c.generateFiles, c.pairEqualNames, importer{c}.importRules, setupStore{c}.beginSetup, editKeeper{c}.keepEdits, c.installFiles, c.loadFiles,
		}
	case c.req.Register && c.req.ExistingAnswer != "":
		return []step{c.open, setupStore{c}.storeAnswer}
	case c.req.Register, isAnswer(c.req):
		return []step{c.open}
	case c.req.Start != nil:
		return []step{c.open, c.start, c.loadFiles}
	}
	setDeletes := func(ctx context.Context) error { return editDeletes(ctx, c) }
	correct := func(ctx context.Context) error { return correctRules(ctx, c) }
	return []step{c.open, c.accept, c.follow, correct, c.editBindings, c.editFields, setDeletes, c.checkDrafts, c.loadFiles}
}

func (c *proposal) run(ctx context.Context, steps []step) error {
	if err := service.CheckLimits(c.req); err != nil {
		return err
	}
	for _, step := range steps {
		if len(c.req.Sides) > 0 && !c.hasMemo {
			ctx, c.hasMemo = sqlkit.WithMemo(ctx), true
		}
		if err := step(ctx); err != nil {
			return err
		}
		if len(c.resp.Problems)+len(c.resp.Preparations) > 0 || c.awaitsCounters {
			return nil
		}
	}
	c.resp.Pact = string(c.terms.Name)
	return nil
}

// open validates the request, and reads the pact unless that is new.
func (c *proposal) open(ctx context.Context) (err error) {
	req := c.req
	adds, edits := len(req.Sides) > 0, len(req.Bindings)+len(req.Fields) > 0 || req.Accept != "" || req.Follow != nil || req.Correct
	switch {
	case adds && edits, req.Start != nil && (adds || edits):
		return adminrpc.Invalidf("add the systems, edit them and start them in separate changes")
	case req.Invitation != nil:
		if c.terms, err = pact.Decode(req.Invitation.Document); err != nil || len(req.Sides) != 1 {
			return adminrpc.Invalidf("an invitation needs a valid document and one system")
		}
		return nil
	case req.Pact == "" && adds:
		c.isDraft = req.Draft
		return nil
	case req.Pact == "":
		return notFoundf("the change names neither a sync nor one of its systems")
	}
	resp, err := c.config.Pacts.GetPact(ctx, &adminv1.GetPactRequest{Pact: req.Pact})
	if err != nil {
		return err
	}
	if c.terms, _ = c.config.Pacts.Terms(crdt.Pact(req.Pact)); c.terms == nil || string(c.terms.Name) != req.Pact {
		return notFoundf("sync %q has ended, or its invitation has expired", phrase.Sync(req.Pact)).WithHint("invite the partner again, or discard this setup")
	}
	if c.agreement, err = fieldtable.NewAgreement(resp); err != nil {
		return err
	}
	c.resp.Revision, c.resp.PactActive = c.revision(), resp.Pact.State == adminv1.PactState_PACT_STATE_ACTIVE
	if req.Revision != "" && req.Revision != c.resp.Revision {
		return bindingfile.ErrStale()
	}
	if err := (setupStore{c}).openUnfinished(); err != nil {
		return err
	}
	if c.isDraft = resp.Pact.State == adminv1.PactState_PACT_STATE_DRAFT; c.isDraft && c.setup == nil {
		c.setup, err = setupStore{c}.readUnfinished(c.terms.Name) // the user has removed await_start, or the bindings
	}
	return err
}

// text returns the content of a file with the changes so far.
func (c *proposal) text(path string) ([]byte, error) {
	if text, changed := c.texts[path]; changed {
		return text, nil
	}
	text, err := c.storedText(path)
	return yamlfile.UTF8(text), err
}

// storedText returns nil if there is no such file.
func (c *proposal) storedText(path string) ([]byte, error) {
	if text, read := c.stored[path]; read {
		return text, nil
	}
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	c.stored[path] = text
	return text, nil
}

// setKey changes a key of the agent's file. A nil value removes it.
func (c *proposal) setKey(value any, path ...string) {
	c.keys = append(c.keys, keyChange{path, value})
}

// useVersion makes the change take effect together with a proposal.
func (c *proposal) useVersion(v *adminv1.PactVersion) (err error) {
	c.version = v
	c.resp.WaitingFor = lists.Without(v.Members, func(site string) bool {
		return site == string(c.files.Site) || slices.ContainsFunc(v.Signatures, func(s *adminv1.PactSignature) bool { return s.Signer.GetSite() == site })
	})
	c.terms, err = pact.Decode(v.Document)
	return err
}

// extendProposal continues from the site's open proposal and the files that wait for it, if there is one. A step must
// call it before it derives new terms from c.terms.
func (c *proposal) extendProposal() (err error) {
	own := c.agreement.OwnProposal()
	if own == nil || c.version != nil {
		return nil
	}
	if len(c.texts) > 0 || slices.ContainsFunc(slices.Collect(maps.Values(c.drafts)), (*draft).isEdited) {
		return adminrpc.Invalidf("an earlier change of this sync is waiting for an answer; make the edits that need none separately")
	}
	clear(c.drafts)
	if c.texts, err = (bindingfile.Log{AgentFile: c.config.File, Dir: c.files.Dir}).Waiting(own.Document); err != nil {
		return invalidFiles(err)
	}
	c.extended = own
	return c.useVersion(own)
}

// setTerms makes the change propose the next version of the pact. changes describe it to the user and the partners.
func (c *proposal) setTerms(ctx context.Context, next *pact.Pact, changes ...string) error {
	if c.req.Accept != "" {
		return adminrpc.Invalidf("accept the partner's change first, and then make this one")
	}
	if err := c.agreement.CheckChangeable(); err != nil {
		return err
	}
	if c.isDraft {
		first := *next
		first.Version, c.resp.Changes = 1, append(c.resp.Changes, changes...)
		if err := first.Validate(); err != nil {
			return adminrpc.Invalidf("%v", err)
		}
		return c.useVersion(&adminv1.PactVersion{Number: 1, Document: first.Encode()})
	}
	resp, err := c.config.Pacts.ProposePact(ctx, &adminv1.ProposePactRequest{Document: next.Encode(), DryRun: true}) // it completes the document
	if err != nil {
		return err
	}
	c.resp.Changes = append(c.resp.Changes, changes...)
	return c.useVersion(resp.Proposal)
}

// loadFiles completes c.change, and replaces the bindings in c.files with those of the new texts.
func (c *proposal) loadFiles(context.Context) error {
	if len(c.keys) > 0 || c.version != nil && len(c.texts) > 0 { // a signature cannot be taken back if the agent rejects its files
		edit := c.withKeys
		if isRemoval(c.req) { // the files that go may be invalid
			edit = setKeys
		}
		next, err := edit(c.files.Source, c.keys...)
		if err != nil {
			return err
		}
		if len(c.keys) > 0 {
			c.change.Files = []bindingfile.Replacement{{Path: filepath.Base(c.config.File), Old: c.files.Source, New: next}}
		}
	}
	for _, path := range lists.SortedKeys(c.texts) {
		old, err := c.storedText(path)
		if err != nil {
			return invalidFiles(err)
		}
		if name := c.relative(path); !bytes.Equal(old, c.texts[path]) {
			c.change.Files = append(c.change.Files, bindingfile.Replacement{Path: name, Old: old, New: c.texts[path]})
			c.resp.Files = append(c.resp.Files, &adminv1.Proposal_Text{Name: name, Before: string(yamlfile.UTF8(old)), After: string(c.texts[path])})
		}
		c.files.Bindings = slices.DeleteFunc(c.files.Bindings, func(h *binding.Header) bool { return h.File() == path })
		read := func(name string) ([]byte, error) { return c.text(filepath.Join(filepath.Dir(path), name)) }
		for _, source := range binding.Split(c.texts[path]) {
			if h, _ := binding.LoadHeader(path, source, binding.Sources{Read: read}); h != nil { // or else it is a people file
				c.files.Bindings = append(c.files.Bindings, h)
			}
		}
	}
	return nil
}

// save commits the change, and signs its version of the pact.
func (c *proposal) save(ctx context.Context) error {
	c.change.Terms, c.change.Reason, c.change.Plan = c.version.GetDocument(), c.reason(), c.req.Confirmed
	switch {
	case setupStore{c}.staysDraft():
		c.change.Terms = nil
	case c.isNew():
		c.change.Terms = c.terms.Encode()
	}
	if err := (setupStore{c}).addSetupFiles(); err != nil {
		return err
	}
	if c.change.Terms == nil && len(c.change.Files)+len(c.resp.Bindings) == 0 {
		return nil
	}
	err := c.commit(ctx, &c.change, func() error { return c.sign(context.WithoutCancel(ctx)) })
	if c.isDraft {
		c.LoadDrafts(c.files.Dir)
		c.resp.PactActive = !setupStore{c}.staysDraft()
	}
	if adminrpc.CodeOf(err) == "pact.name_taken" {
		c.rejectf(0, "name", "the hub already has a sync named %s; choose another name", c.terms.Name)
		return nil
	}
	c.isSaved = err == nil || adminrpc.CodeOf(err) == admin.CodeConfigRejected
	return err
}

// isNew reports whether the change has terms that no hub knows yet.
func (c *proposal) isNew() bool {
	return c.isDraft || c.agreement == nil && !isRemoval(c.req) && c.req.Invitation == nil
}

func (c *proposal) reason() string {
	if c.extended != nil || len(c.resp.Changes) > 1 {
		return cmp.Or(c.req.Reason, "Several changes")
	}
	return cmp.Or(c.req.Reason, strings.Join(c.resp.Changes, ""))
}

func (c *proposal) sign(ctx context.Context) error {
	pacts := c.config.Pacts
	switch {
	case c.isNew():
		_, err := pacts.CreatePact(ctx, &adminv1.CreatePactRequest{Document: c.change.Terms})
		return err
	case c.req.Accept != "":
		_, err := pacts.AcceptProposal(ctx, &adminv1.AcceptProposalRequest{Pact: c.req.Pact, Hash: c.version.Hash, Reason: c.req.Reason})
		return err
	case c.version == c.extended:
		return nil
	}
	resp, err := pacts.ProposePact(ctx, &adminv1.ProposePactRequest{Document: c.change.Terms, BaseVersion: c.agreement.Terms.Version, Reason: c.reason()})
	if err != nil {
		return err
	}
	if slices.ContainsFunc(resp.Pact.GetProposals(), func(v *adminv1.PactVersion) bool { return v.Hash == c.extended.GetHash() && v.Rejection == nil }) {
		_, err = pacts.RejectProposal(ctx, &adminv1.RejectProposalRequest{Pact: c.req.Pact, Hash: c.extended.Hash, Reason: "Replaced by a proposal with more changes"})
	}
	return err
}

func (c *proposal) audit(ctx context.Context) {
	action, details := "sync changed", []any{"pact", c.terms.Name}
	concerned := slices.DeleteFunc(c.bindingsOfPact(), func(h *binding.Header) bool { return len(c.resp.Bindings) > 0 && !c.drafts[h.System()].isEdited() })
	switch {
	case isRemoval(c.req):
		action, concerned = "rules removed", c.removed
	case len(c.sides) > 0:
		action = "setup created"
	case c.req.Start != nil:
		action, details = "setup started", append(details, "existing records", c.req.Start.Existing)
	case c.req.Register:
		action = "setup registered"
	case len(c.resp.WaitingFor) > 0:
		action = "sync change proposed"
	case c.req.Confirmed != "":
		details = append(details, "plan", c.req.Confirmed)
	}
	c.config.Audit.RecordCaller(ctx, action, c.reason(), append([]any{"system", strings.Join(systemsOf(concerned), ", ")}, details...)...)
}
