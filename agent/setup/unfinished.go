package setup

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/phrase"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file stores a setup from its preview until its start. The setup's file is written in one change with its bindings.

const (
	// unfinishedDir is the part of the data directory that has a file for each setup, named like its sync.
	unfinishedDir    = "setups"
	unfinishedFormat = 1
)

// unfinished is a setup that has not been started.
type unfinished struct {
	Format int `json:"format"`
	// Choices is the encoded adminv1.SyncChange that has added the systems.
	Choices []byte `json:"choices"`
	// Notes are those of that change.
	Notes []string `json:"notes,omitempty"`
	// Phrases has the encoded adminv1.Phrase of each note that names a system or a sync.
	Phrases [][]byte `json:"phrases,omitempty"`
	// Draft is the encoded terms while no hub knows them; see SyncChange.draft.
	Draft []byte `json:"draft,omitempty"`
	// GeneratedTerms and GeneratedRules are what the choices have made, before any edit. The rules are by system.
	GeneratedTerms []byte            `json:"generated_terms,omitempty"`
	GeneratedRules map[string]string `json:"generated_rules,omitempty"`
}

func unfinishedPath(dir string, name crdt.Pact) string {
	return filepath.Join(dir, unfinishedDir, string(name)+".json")
}

// parseUnfinished returns nil if content is empty.
func parseUnfinished(path string, content []byte) (*unfinished, error) {
	if len(content) == 0 {
		return nil, nil
	}
	u := &unfinished{}
	if err := json.Unmarshal(content, u); err != nil {
		return nil, fmt.Errorf("%s is damaged; remove that sync, and set it up again: %w", path, err)
	}
	if u.Format > unfinishedFormat {
		return nil, fmt.Errorf("%s: %w", path, crdt.ErrNewer)
	}
	return u, nil
}

// choices returns a new copy of the user's choices.
func (u *unfinished) choices() *adminv1.SyncChange {
	choices := &adminv1.SyncChange{}
	_ = proto.Unmarshal(u.Choices, choices) // the setup goes on without them, like one that an earlier version has begun
	return choices
}

func (u *unfinished) setChoices(choices *adminv1.SyncChange) {
	u.Choices, _ = proto.MarshalOptions{Deterministic: true}.Marshal(choices) // it has arrived in this encoding
}

func (u *unfinished) setNotes(resp *adminv1.Proposal) {
	u.Notes, u.Phrases = resp.Notes, nil
	for _, note := range resp.Notes {
		if p := resp.Phrases[note]; p != nil {
			encoded, _ := proto.Marshal(p) // its texts are valid UTF-8
			u.Phrases = append(u.Phrases, encoded)
		}
	}
}

// LoadDrafts tells the pact service about the drafts in a data directory. Call it at the start.
func (s *Service) LoadDrafts(dir string) {
	entries, _ := os.ReadDir(filepath.Join(dir, unfinishedDir)) // it is missing until the first setup
	var drafts []*pact.Pact
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) != ".json" {
			continue
		}
		terms, err := readDraft(filepath.Join(dir, unfinishedDir, entry.Name()))
		if err != nil {
			s.config.Runtime.Log.Warn("cannot continue an unfinished setup", "error", err)
		} else if terms != nil {
			drafts = append(drafts, terms)
		}
	}
	s.config.Pacts.SetDrafts(drafts)
}

// readDraft returns nil if the setup in a file is no draft.
func readDraft(path string) (*pact.Pact, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	u, err := parseUnfinished(path, content)
	if u == nil || u.Draft == nil {
		return nil, err
	}
	return pact.Decode(u.Draft)
}

// setupStore has the steps of a proposal that read and write the file of its setup.
type setupStore struct{ *proposal }

// readUnfinished returns the setup of a pact, or nil.
func (c setupStore) readUnfinished(name crdt.Pact) (*unfinished, error) {
	path := unfinishedPath(c.files.Dir, name)
	content, err := c.storedText(path)
	if err != nil {
		return nil, invalidFiles(err)
	}
	u, err := parseUnfinished(path, content)
	if err != nil {
		return nil, invalidFiles(err)
	}
	return u, nil
}

// openUnfinished sets c.setup and the stored choices in the response, if systems of the pact wait for their start.
func (c setupStore) openUnfinished() (err error) {
	if _, err := waitingBindings(c.files, c.req.Pact); err != nil {
		return nil //nolint:nilerr // the sync runs, or has no systems yet
	}
	if c.setup, err = c.readUnfinished(c.terms.Name); c.setup != nil {
		c.resp.Choices, c.resp.SetupNotes = c.setup.choices(), c.setup.Notes
		for _, encoded := range c.setup.Phrases {
			if p := (&adminv1.Phrase{}); proto.Unmarshal(encoded, p) == nil { // otherwise the note is shown as it is
				addPhrase(c.resp, p)
			}
		}
	}
	return err
}

// beginSetup sets c.setup for the new sides. It must run before the edits of a replaced setup are made again.
func (c setupStore) beginSetup(context.Context) error {
	c.setup = &unfinished{Format: unfinishedFormat}
	if c.replaced != nil && c.choices.ExistingAnswer == "" {
		c.choices.ExistingAnswer = c.replaced.choices().ExistingAnswer
	}
	c.choices.Replaces, c.choices.Prepare = "", adminv1.SyncChange_PREPARE_UNSPECIFIED
	if c.setup.setChoices(c.choices); !c.isDraft {
		return nil
	}
	c.setup.GeneratedTerms, c.setup.GeneratedRules = c.terms.Encode(), map[string]string{}
	for _, one := range c.sides {
		for i, h := range one.file.headers {
			c.setup.GeneratedRules[h.System()] = string(one.file.rules[i].Bytes())
		}
	}
	return nil
}

// storeAnswer stores SyncChange.existing_answer. It needs no commit, because the agent runs as before.
func (c setupStore) storeAnswer(context.Context) error {
	if c.setup == nil || !c.applying {
		return nil
	}
	choices := c.setup.choices()
	choices.ExistingAnswer = c.req.ExistingAnswer
	c.setup.setChoices(choices)
	path := unfinishedPath(c.files.Dir, c.terms.Name)
	c.stored[path], _ = json.Marshal(c.setup) // it has only texts and bytes
	if err := atomicfile.WriteFile(path, c.stored[path]); err != nil {
		return writeError(err)
	}
	return nil
}

// staysDraft reports whether the change leaves the sync as a draft.
func (c setupStore) staysDraft() bool { return c.isDraft && c.req.Start == nil && !c.req.Register }

// addSetupFiles adds the files of the setup, and of the one that it replaces, to c.change.
func (c setupStore) addSetupFiles() error {
	contents := map[crdt.Pact][]byte{} // nil removes a file
	if c.replaced != nil {
		contents[crdt.Pact(c.req.Replaces)] = nil
	}
	switch {
	case c.req.Start != nil, isRemoval(c.req):
		contents[c.terms.Name] = nil
	case len(c.sides) > 0 && c.setup != nil, c.isDraft:
		if c.setup.Draft = nil; c.staysDraft() {
			c.setup.Draft = c.terms.Encode()
		}
		if len(c.sides) > 0 {
			c.setup.setNotes(c.resp)
		}
		contents[c.terms.Name], _ = json.Marshal(c.setup) // it has only texts and bytes
	}
	for _, name := range lists.SortedKeys(contents) {
		path := unfinishedPath(c.files.Dir, name)
		old, err := c.storedText(path)
		if err != nil {
			return invalidFiles(err)
		}
		if string(old) != string(contents[name]) {
			c.change.Files = append(c.change.Files, bindingfile.Replacement{Path: c.relative(path), Old: old, New: contents[name]})
		}
	}
	return nil
}

// openReplaced takes the draft that SyncChange.replaces names out of the files, so that the new sides can have its names.
func (c setupStore) openReplaced(ctx context.Context) (err error) {
	name := crdt.Pact(c.req.Replaces)
	if name == "" {
		return nil
	}
	resp, _ := c.config.Pacts.GetPact(ctx, &adminv1.GetPactRequest{Pact: c.req.Replaces})
	if resp.GetPact().GetState() != adminv1.PactState_PACT_STATE_DRAFT || !c.req.Draft {
		return adminrpc.Refusedf(adminrpc.CodeStale, "the setup of %s was started or discarded meanwhile, so nothing was changed", phrase.Sync(name)).
			WithHint("begin a new setup")
	}
	if c.replaced, err = c.readUnfinished(name); err != nil {
		return err
	}
	c.removed = lists.FilterBy(c.files.Bindings, (*binding.Header).Pact, name)
	if err := c.removeFiles(); err != nil {
		return err
	}
	c.files.Bindings = lists.Without(c.files.Bindings, func(h *binding.Header) bool { return h.Pact() == name })
	return nil
}
