package core

import (
	"crypto/sha256"
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
)

// checkpoint is a digest of a record's shadow. It is kept at the hub, sealed, in the record's
// link register. The hub has only the newest version of each field, so without a checkpoint
// a rebuilt store could not tell an outdated local value from an edit that was never published.
//
// A checkpoint follows the ops that it describes in the outbox. It can therefore lag behind
// them, which costs a conflict record, but it never claims an edit that the hub lacks.
type checkpoint struct {
	mark   string                     // newest history entry that was captured
	fields map[string]checkpointField // by shortHash of the field's name
	// copies lists the comments that the agent wrote and that carry no correlation key: see
	// copyHash. Their text no longer identifies them once the original is edited.
	copies []string
	// respelled lists the set elements that the system spells differently from the pact.
	respelled []respelling
}

// respelling pairs a local set element with the pact's element that it represents.
type respelling struct {
	local string // shortHash of the local text
	text  string
}

// checkpointField is a digest of one shadow.Field.
type checkpointField struct {
	shown   string // shortHash of the local values
	version string // shortHash of the op that they represent
	stamp   crdt.Stamp
}

const checkpointVersion = 1

// These limits keep a checkpoint below crdt.ValueBytesMax. Further set elements and older
// comments are recovered without it.
const (
	maxCheckpointFields = 1200
	maxCheckpointCopies = 200
	maxRespelledBytes   = 8 << 10
)

func shortHash(s string) string {
	sum := sha256.Sum256([]byte(s))
	return string(sum[:8])
}

// copyHash identifies the pair of a local comment and the child record that it is a copy of.
func copyHash(key string, child crdt.RecordID) string { return shortHash(string(child[:]) + key) }

func newCheckpointField(observed tuple, id crdt.OpID, stamp crdt.Stamp) checkpointField {
	return checkpointField{shown: shortHash(digest(observed)), version: shortHash(id.String()), stamp: stamp}
}

func (c *checkpoint) field(f crdt.Field) (checkpointField, bool) {
	old, ok := c.fields[shortHash(string(f))]
	return old, ok
}

// isReadBackOf reports whether the field's local values represented op.
func (f checkpointField) isReadBackOf(op *crdt.Op) bool {
	return f.version == shortHash(op.ID().String())
}

// linkValue returns the value of a link register that names key and holds c.
func (c *checkpoint) linkValue(key connectors.Key) value.Value {
	w := pack.NewWriter(checkpointVersion)
	w.String(c.mark)
	w.Uint(uint64(len(c.fields)))
	for _, name := range slices.Sorted(maps.Keys(c.fields)) {
		f := c.fields[name]
		w.String(name)
		w.String(f.shown)
		w.String(f.version)
		w.Uint(uint64(f.stamp))
	}
	w.Uint(uint64(len(c.copies)))
	for _, hash := range c.copies {
		w.String(hash)
	}
	w.Uint(uint64(len(c.respelled)))
	for _, r := range c.respelled {
		w.String(r.local)
		w.String(r.text)
	}
	return value.Map(tuple{"key": value.Text(string(key)), "checkpoint": value.Bytes(w.Bytes())})
}

// decodeCheckpoint returns the checkpoint in the value of a link register. It is empty if
// there is none that this program can read.
func decodeCheckpoint(link value.Value) *checkpoint {
	b, ok := link.Get("checkpoint")
	if !ok {
		return &checkpoint{}
	}
	r := pack.NewReader(b.AsBytes(), checkpointVersion)
	c := &checkpoint{mark: r.String(), fields: map[string]checkpointField{}}
	for range r.Count() {
		name := r.String()
		c.fields[name] = checkpointField{shown: r.String(), version: r.String(), stamp: crdt.Stamp(r.Uint())}
	}
	for range r.Count() {
		c.copies = append(c.copies, r.String())
	}
	for range r.Count() {
		c.respelled = append(c.respelled, respelling{local: r.String(), text: r.String()})
	}
	if r.Close("checkpoint") != nil {
		return &checkpoint{}
	}
	return c
}

// withoutCheckpoint returns the value of a link register without its checkpoint.
func withoutCheckpoint(link value.Value) value.Value {
	if key, ok := link.Get("key"); ok {
		return key
	}
	return link
}

// loadCheckpoint returns the record's link register and its checkpoint. The checkpoint is nil
// if the register does not name this local record.
func (t *step) loadCheckpoint(rc *recordCtx) (crdt.Register, *checkpoint, error) {
	r, err := t.desiredRegister(rc.key(crdt.LinkField(t.cfg.Site, rc.system)))
	if err != nil {
		return r, nil, err
	}
	link, unreadable := seal.Open(t.linkKey(), &r.Op)
	if key, unlinked := parseLinkValue(link); unreadable == nil && !unlinked && key == rc.shadow.Key {
		return r, decodeCheckpoint(link), nil
	}
	return r, nil, nil
}

// currentCheckpoint returns the checkpoint of the shadow as it is now. It leaves out fields
// whose local edit is held unpublished, so that a rebuilt store captures that edit again.
func (t *step) currentCheckpoint(rc *recordCtx) (*checkpoint, error) {
	c := &checkpoint{mark: lastMark(rc.rec.History), fields: map[string]checkpointField{}}
	for _, f := range rc.sys.Binding.Fields() {
		sh := rc.shadow.Fields[f]
		if _, element := f.ElementOf(); sh.Observed == nil || element && len(c.fields) >= maxCheckpointFields {
			continue
		}
		h, held, err := t.loadHold(rc.system, rc.shadow.ID, f)
		if err != nil {
			return nil, err
		}
		if !held || !h.Outgoing || isConflictHold(&h) {
			c.fields[shortHash(string(f))] = newCheckpointField(sh.Observed, sh.Version.ID, sh.Version.Stamp)
		}
	}
	return c, nil
}

// saveCheckpoint publishes a new checkpoint if a rebuilt store would need it, or if force is
// set. before holds the shadow's fields as they were before this read.
func (t *step) saveCheckpoint(rc *recordCtx, before map[crdt.Field]shadow.Field, force bool) error {
	link, saved, err := t.loadCheckpoint(rc)
	if err != nil || saved == nil {
		return err
	}
	current, err := t.currentCheckpoint(rc)
	if err != nil {
		return err
	}
	needed := force
	for _, f := range rc.sys.Binding.Fields() {
		old, _ := saved.field(f)
		fresh, ok := current.field(f)
		sh := rc.shadow.Fields[f]
		changed := sh.Version.ID != before[f].Version.ID || !equalTuple(sh.Observed, before[f].Observed)
		if before[f].Observed == nil && fresh.shown == old.shown {
			changed = false // the shadow was only rebuilt
		}
		if needed || !ok || fresh == old || !changed && saved.fields != nil {
			continue
		}
		explained, err := t.historyExplains(rc, f, changed)
		if err != nil {
			return err
		}
		needed = !explained
	}
	if !needed {
		return nil
	}
	current.respelled = listRespellings(rc)
	if current.copies, err = t.keylessCopies(rc); err != nil {
		return err
	}
	base, err := t.shadowVersionOf(&link)
	if err != nil {
		return err
	}
	// The stamp stays in the same millisecond, because it records when the record was linked.
	_, _, err = t.emitOp(opSpec{
		key: link.Op.Key, value: current.linkValue(rc.shadow.Key), sealed: true, system: rc.system, base: base.Base(), above: link.Op.Stamp,
		when: editTime{at: time.UnixMilli(link.Op.Stamp.Millis()), class: crdt.EvidenceCommit},
	})
	return err
}

// listRespellings returns the value of checkpoint.respelled.
func listRespellings(rc *recordCtx) []respelling {
	var all []respelling
	size := 0
	for _, f := range rc.sys.Binding.Fields() {
		set, element := f.ElementOf()
		text, spellings := decodeElementValue(rc.shadow.Fields[f].Observed[string(f)])
		for _, local := range spellings {
			if r := (respelling{local: shortHash(string(set) + "/" + local), text: text}); element && local != text {
				if size += len(r.local) + len(r.text); size > maxRespelledBytes {
					return all
				}
				all = append(all, r)
			}
		}
	}
	return all
}

// keylessCopies returns the value of checkpoint.copies.
func (t *step) keylessCopies(rc *recordCtx) ([]string, error) {
	links, err := shadow.EntryLinks(t.tx, rc.system, rc.shadow.ID, connectors.Comments)
	if err != nil {
		return nil, err
	}
	var copies []string
	for _, c := range rc.rec.Comments() {
		if link, linked := links[c.Key]; linked && isKeylessOwnComment(connectors.Comments, &c) {
			copies = append(copies, copyHash(c.Key, link.Child))
		}
	}
	return copies[max(0, len(copies)-maxCheckpointCopies):], nil
}

// needsCheckpoint reports whether a rebuilt store could not recognize the result of a write to a
// child collection: an update, a deletion, or a new comment without a correlation key.
func needsCheckpoint(rc *recordCtx, in *intent) bool {
	if in == nil {
		return false
	}
	if in.Kind == connectors.WriteUpdateEntry || in.Kind == connectors.WriteDeleteEntry {
		return true
	}
	return in.Kind == connectors.WriteAddEntry && in.Collection == connectors.Comments &&
		slices.ContainsFunc(rc.rec.Comments(), func(c connectors.Entry) bool { return isKeylessOwnComment(in.Collection, &c) })
}

// historyExplains reports whether a rebuilt store can recover the shadow of f from the
// system's history alone: the value is the agent's own write, and reads back as it was written.
func (t *step) historyExplains(rc *recordCtx, f crdt.Field, changed bool) (bool, error) {
	locals, sh := rc.sys.Binding.Locals(f), rc.shadow.Fields[f]
	if !historyCovers(&rc.sys.Capabilities, locals) {
		return false, nil
	}
	if isCounter(rc.pact, f) {
		return true, nil // counters are recovered from their sum
	}
	if h := t.historySince(rc, locals, ""); !h.wrote || h.edited {
		return false, nil
	}
	if !changed {
		return true, nil // it was checked when it changed
	}
	want, err := t.desiredRegister(rc.key(f))
	if err != nil {
		return false, err
	}
	return want.Op.ID() != sh.Version.ID || rc.mapsTo(f, sh.Observed, &want), nil
}

// isCheckpoint reports whether an op only replaces the checkpoint of a link. Other sites cannot
// open its value, so it is marked by its evidence class; every other link op has EvidencePoll.
// Checkpoints stay out of the journal and of plans.
func isCheckpoint(op *crdt.Op) bool {
	_, _, link := op.Key.Field.LinkOf()
	return link && op.Evidence.Class == crdt.EvidenceCommit
}
