package core

import (
	"slices"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

const tableClaim = 'C' // system, record, field -> claim

const claimVersion = 1

// claim is the newest edit that a system's people made of a field whose conflicts
// the pact does not leave to time, or what was said for it since. A policy speaks
// for it and for nothing else: what a system no longer stands for stays lost.
type claim struct {
	Op crdt.OpID
	// Merges were made for it in a row.
	Merges uint64
	// Restates names the version that Op says again; zero for one that says something
	// of its own. Whoever had seen that version loses nothing with Op.
	Restates crdt.Base
	// Seen are the texts that Op rests on, each on the one before; only of fields
	// whose texts are merged.
	Seen []seenText
}

// seenText is a version that Op rests on. Birth is known only of one that was seen
// to stand in the feed.
type seenText struct {
	ID    crdt.OpID
	Birth crdt.Position
	Text  string
}

// Bounds of what a claim remembers.
const (
	seenMax      = 8
	seenBytesMax = 192 << 10
)

func claimKey(system string, record crdt.RecordID, f crdt.Field) []byte {
	return pack.Key(tableClaim, system, string(record[:]), string(f))
}

func encodeClaim(c *claim) []byte {
	w := pack.NewWriter(claimVersion)
	w.OpID(c.Op)
	w.Uint(c.Merges)
	w.Base(c.Restates)
	w.Uint(uint64(len(c.Seen)))
	for _, seen := range c.Seen {
		w.OpID(seen.ID)
		w.Position(seen.Birth)
		w.String(seen.Text)
	}
	return w.Bytes()
}

func decodeClaim(b []byte) (*claim, error) {
	r := pack.NewReader(b, claimVersion)
	c := &claim{Op: r.OpID(), Merges: r.Uint(), Restates: r.Base()}
	for range r.Count() {
		c.Seen = append(c.Seen, seenText{ID: r.OpID(), Birth: r.Position(), Text: r.String()})
	}
	return c, r.Close("claim")
}

// claim returns what a system's people claim of a field; zero if nothing.
func (s *step) claim(system string, record crdt.RecordID, f crdt.Field) (*claim, error) {
	b, ok, err := s.tx.Get(claimKey(system, record, f))
	if err != nil || !ok {
		return &claim{}, err
	}
	return decodeClaim(b)
}

func (s *step) putClaim(system string, record crdt.RecordID, f crdt.Field, c *claim) error {
	return s.tx.Set(claimKey(system, record, f), encodeClaim(c))
}

func (s *step) dropClaim(system string, record crdt.RecordID, f crdt.Field) error {
	return s.tx.Delete(claimKey(system, record, f))
}

// claimed notes an edit that was just said, made on a version.
func (s *step) claimed(v *recordCtx, field *pact.Field, op crdt.OpID, on shadow.Version) error {
	if field.Conflict == "" || field.Conflict == pact.PolicyNewest {
		return nil
	}
	next := &claim{Op: op}
	if merges(field) && !on.ID.IsZero() {
		old, err := s.claim(v.system, v.shadow.ID, field.Name)
		if err != nil {
			return err
		}
		if old.Op == on.ID {
			next.Seen = old.Seen
		}
		seen, err := s.seenText(v, field.Name, on.ID)
		if err != nil {
			return err
		}
		next.sees(seen)
	}
	return s.putClaim(v.system, v.shadow.ID, field.Name, next)
}

// merges reports whether conflicts of a field are merged.
func merges(f *pact.Field) bool {
	return f.Conflict == pact.PolicyMerge && (f.Type == pact.TypeText || f.Type == pact.TypeRichText)
}

// sees adds what the claim rests on now. The oldest version stays as long as any: it
// is the one that somebody who was away for long has seen, too.
func (c *claim) sees(seen seenText) {
	c.Seen = append(c.Seen, seen)
	size := func() (n int) {
		for i := range c.Seen {
			n += len(c.Seen[i].Text)
		}
		return n
	}
	for len(c.Seen) > seenMax || len(c.Seen) > 1 && size() > seenBytesMax {
		at := min(1, len(c.Seen)-2)
		c.Seen = slices.Delete(c.Seen, at, at+1)
	}
}

// seenText is the text of a version that a system shows, before an edit made on it
// becomes its image.
func (s *step) seenText(v *recordCtx, f crdt.Field, id crdt.OpID) (seenText, error) {
	out := seenText{ID: id}
	r, err := inbox.Register(s.tx, v.key(f))
	if err != nil {
		return out, err
	}
	if r.Op.ID() == id {
		if val, ok := readable(v.pact, &r); ok {
			out.Birth, out.Text = r.Origin, val.AsText()
			return out, nil
		}
	}
	if shown := v.shadow.Fields[f].Observed; shown != nil {
		if val, problem := v.sys.Binding.Get(f, shown); problem == nil {
			out.Text = val.AsText()
		}
	}
	return out, nil
}

// common returns the newest text that both a claim and the version r rest on; ok is
// false if none is known for sure. A version rests on the one that it names. On an
// older one it rests only if none was beaten unseen in between: the text of the one
// that was beaten is not in what came after.
func (s *step) common(c *claim, r *crdt.Register) (text string, ok bool, err error) {
	feed, err := inbox.GetFeed(s.tx, r.Op.Key.Pact)
	if err != nil {
		return "", false, err
	}
	for _, seen := range slices.Backward(c.Seen) {
		if seen.ID == r.Op.Base.Pred {
			return seen.Text, true, nil
		}
		if !feed.Lineage.Covers(r.Op.Base.Origin, seen.Birth) {
			continue
		}
		beaten, err := s.beatenSince(&seen, r)
		return seen.Text, !beaten, err
	}
	return "", false, nil
}

// beatenSince reports whether a version of r's register may have been beaten unseen
// between seen and r.
func (s *step) beatenSince(seen *seenText, r *crdt.Register) (bool, error) {
	all, err := ConflictsOf(s.tx, r.Op.Key)
	for i := range all {
		c := &all[i]
		if c.Winner.ID == r.Op.ID() || c.Winner.ID == seen.ID {
			continue
		}
		record, err := inbox.Register(s.tx, r.Op.Key.Sibling(crdt.ConflictField(r.Op.Key.Field, c.Loser.Digest())))
		if err != nil || record.Origin.Epoch != seen.Birth.Epoch || record.Origin.Offset > seen.Birth.Offset {
			return true, err
		}
	}
	return false, err
}

// renameClaim follows an op that was said again under another name.
func (s *step) renameClaim(system string, key crdt.Key, from, to crdt.OpID) error {
	c, err := s.claim(system, key.Record, key.Field)
	if err != nil || from.IsZero() {
		return err
	}
	changed := c.Op == from
	if changed {
		c.Op = to
	}
	for i := range c.Seen {
		if c.Seen[i].ID == from {
			c.Seen[i].ID, changed = to, true
		}
	}
	if !changed {
		return nil
	}
	return s.putClaim(system, key.Record, key.Field, c)
}
