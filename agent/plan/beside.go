package plan

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/dryrun"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// tableBeside is listed in agent/DESIGN.md.
const tableBeside = '=' // system, part -> the draft, or what was found

// Parts of what is kept of a draft.
const (
	partDraft = "draft"
	partFound = "found"
)

const besideVersion = 1

// exampleBytesMax bounds a value that is kept as an example.
const exampleBytesMax = 256

// Beside is a draft that runs read-only beside the binding in force.
type Beside struct {
	SinceMillis int64
	By, File    string
	Source      []byte
}

// Begin keeps a draft in the place of the one that a system had, with nothing found.
func Begin(tx store.Tx, system string, b *Beside) error {
	w := pack.NewWriter(besideVersion)
	w.Int(b.SinceMillis)
	w.String(b.By)
	w.String(b.File)
	w.String(string(b.Source))
	return errors.Join(End(tx, system), tx.Set(pack.Key(tableBeside, system, partDraft), w.Bytes()))
}

// End forgets the draft of a system, and what was found.
func End(tx store.Tx, system string) error {
	return errors.Join(tx.Delete(pack.Key(tableBeside, system, partDraft)), tx.Delete(pack.Key(tableBeside, system, partFound)))
}

// BesideOf returns the draft of a system, nil for none.
func BesideOf(tx store.Tx, system string) (*Beside, error) {
	b, ok, err := tx.Get(pack.Key(tableBeside, system, partDraft))
	if err != nil || !ok {
		return nil, err
	}
	r := pack.NewReader(b, besideVersion)
	out := &Beside{SinceMillis: r.Int(), By: r.String(), File: r.String(), Source: []byte(r.String())}
	return out, r.Close("draft")
}

// Pair lays two previews of one record side by side. What both do pairs up first, then
// what they do to the same field.
func Pair(key connectors.Key, atMillis int64, draft, now *dryrun.Result) (out []Edit) {
	told := func(p *dryrun.Result) []dryrun.PlannedAction {
		return slices.DeleteFunc(slices.Clone(p.Actions), func(d dryrun.PlannedAction) bool { return d.Internal })
	}
	left := told(draft)
	for _, d := range told(now) {
		out = append(out, Edit{Key: key, Field: d.Field, AtMillis: atMillis, Now: verdictOf(&d)})
	}
	for _, exact := range []bool{true, false} {
		for i := range out {
			for k := 0; k < len(left) && out[i].Draft.What == ""; k++ {
				e := out[i]
				if e.Draft = verdictOf(&left[k]); left[k].Field == e.Field && (!exact || !e.differs()) {
					out[i], left = e, slices.Delete(left, k, k+1)
				}
			}
		}
	}
	for _, d := range left {
		out = append(out, Edit{Key: key, Field: d.Field, AtMillis: atMillis, Draft: verdictOf(&d)})
	}
	return out
}

func verdictOf(d *dryrun.PlannedAction) Verdict {
	v := Verdict{What: d.Kind, Code: d.Code}
	if d.Value != nil {
		v.Value = *d.Value
	}
	return v
}

// Note adds edits to what was found of a system's draft. The row does not grow with
// their number.
func Note(tx store.Tx, system string, edits []Edit) error {
	c, err := Found(tx, system)
	if err != nil {
		return err
	}
	for _, e := range edits {
		c.add(e)
	}
	w := pack.NewWriter(besideVersion)
	w.Uint(c.Edits)
	w.Uint(uint64(len(c.Differences)))
	for _, d := range c.Differences {
		w.Uint(d.Count)
		w.Uint(uint64(len(d.Examples)))
		for _, e := range d.Examples {
			w.String(string(e.Key))
			w.String(string(e.Field))
			w.Int(e.AtMillis)
			for _, v := range []Verdict{e.Now, e.Draft} {
				w.String(string(v.What))
				w.String(v.Code)
				w.Values(map[string]value.Value{"value": brief(v.Value)})
			}
		}
	}
	return tx.Set(pack.Key(tableBeside, system, partFound), w.Bytes())
}

// brief is v, or the beginning of a long one as a text.
func brief(v value.Value) value.Value {
	if text := cmp.Or(v.AsText(), v.String()); len(text) > exampleBytesMax {
		return value.Text(strings.ToValidUTF8(text[:exampleBytesMax-3], "") + "...")
	}
	return v
}

// Found returns what was noted since a system's draft began.
func Found(tx store.Tx, system string) (c Comparison, err error) {
	b, ok, err := tx.Get(pack.Key(tableBeside, system, partFound))
	if err != nil || !ok {
		return c, err
	}
	r := pack.NewReader(b, besideVersion)
	next := func() Verdict {
		return Verdict{What: journal.Kind(r.String()), Code: r.String(), Value: r.Values()["value"]}
	}
	c.Edits = r.Uint()
	for range r.Count() {
		d := Difference{Count: r.Uint()}
		for range r.Count() {
			d.Examples = append(d.Examples, Edit{Key: connectors.Key(r.String()), Field: crdt.Field(r.String()), AtMillis: r.Int(), Now: next(), Draft: next()})
		}
		if len(d.Examples) == 0 {
			return c, fmt.Errorf("comparison: %w: no example", pack.ErrCorrupt)
		}
		c.Differences = append(c.Differences, d)
	}
	return c, r.Close("comparison")
}
