package agent

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/undone"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/adminhttp"
	"github.com/entente-sync/entente/proto/pact"
	"github.com/entente-sync/entente/proto/wire"
)

// undoCallsMax bounds the questions to the hub that one undo has under way.
const undoCallsMax = 8

// selection is which versions are to be taken back.
type selection struct {
	asked    *admin.UndoAsked
	from, to int64 // stamps, Unix milliseconds; to is exclusive
	binding  uint64
	ops      map[crdt.OpID]bool     // of an undo; nil selects by the rest
	records  map[crdt.RecordID]bool // nil is every one
	pact     *pact.Pact
}

// takes reports whether a version is selected; by says who made which, as far as
// that is asked for.
func (s *selection) takes(op *crdt.Op, by map[crdt.OpID]string) bool {
	if s.ops != nil {
		return s.ops[op.ID()]
	}
	at := op.Stamp.Millis()
	return at >= s.from && at < s.to &&
		(s.asked.Site == "" || s.asked.Site == string(op.Author.Site)) &&
		(s.binding == 0 || s.binding == uint64(op.Binding)) &&
		(s.asked.Person == "" || strings.EqualFold(by[op.ID()], s.asked.Person))
}

// back is one field that would be put back.
type back struct {
	key    crdt.Key
	stands crdt.Op              // the version that is taken back
	by     map[crdt.OpID]string // who made which version, if that is asked for
	value  []byte               // envelope of what was before
	moved  int64                // instead, of a share of a counter: by how much stands moved it
	code   string               // why it cannot be put back, "" if it can
}

// Undo implements admin.Agent.
func (a *Agent) Undo(asked admin.UndoAsked) (admin.Undo, error) {
	a.undoing.Lock()
	defer a.undoing.Unlock()
	sel, err := a.selection(&asked)
	if err != nil {
		return admin.Undo{}, err
	}
	all, err := a.backs(sel)
	if err != nil {
		return admin.Undo{}, err
	}
	out := a.undoPlan(sel, all)
	if asked.Apply == "" {
		return out, nil
	}
	if asked.Apply != out.Hash {
		out.State = "stale"
		return out, nil
	}
	return out, a.putBack(sel, all, &out)
}

// selection reads what is asked.
func (a *Agent) selection(asked *admin.UndoAsked) (*selection, error) {
	sel := &selection{asked: asked, to: a.config.Now().UnixMilli() + 1}
	if asked.Until != nil {
		sel.to = asked.Until.UnixMilli()
	}
	if asked.Binding != "" {
		if _, err := fmt.Sscanf(asked.Binding, "%08x", &sel.binding); err != nil {
			return nil, fmt.Errorf("%w: binding %q is no revision such as 0a1b2c3d", admin.ErrInvalid, asked.Binding)
		}
	}
	name := asked.Pact
	if asked.Undo != 0 {
		u, err := a.undone(asked.Undo)
		if err != nil {
			return nil, err
		}
		sel.ops, name = map[crdt.OpID]bool{}, string(u.Pact)
		sel.records = map[crdt.RecordID]bool{}
		for _, item := range u.Items {
			sel.ops[item.Op], sel.records[item.Record] = true, true
		}
	} else if asked.Since == nil {
		return nil, undoRefusal("undo.missing_since", http.StatusBadRequest, "an undo needs a time to begin at", "add --since")
	} else {
		sel.from = asked.Since.UnixMilli()
	}
	if asked.Site == "" && asked.Person == "" && asked.Binding == "" && asked.Undo == 0 {
		return nil, undoRefusal("undo.missing_filter", http.StatusBadRequest, "an undo needs to know whose edits", "add --site, --person, --binding, or --number")
	}
	for _, p := range a.config.Pacts {
		if name == string(p.Name) || name == "" && len(a.config.Pacts) == 1 {
			sel.pact = p
		}
	}
	if sel.pact == nil {
		return nil, undoRefusal("undo.pact", http.StatusNotFound, fmt.Sprintf("this agent has no pact %q", name), "add --pact; entente status names them")
	}
	if asked.Record != "" {
		at, err := a.one(asked.Record, string(sel.pact.Name))
		if err != nil {
			return nil, err
		}
		sel.records = map[crdt.RecordID]bool{at.record: true}
	}
	return sel, nil
}

func (a *Agent) undone(number uint64) (u undone.Undo, err error) {
	err = a.store.View(func(tx store.Tx) error {
		u, err = undone.Get(tx, number)
		return err
	})
	if errors.Is(err, undone.ErrUnknown) {
		err = undoRefusal("undo.unknown", http.StatusNotFound, err.Error(), "entente record undo ls")
	}
	return u, err
}

// backs finds what is selected and stands, and what was before it.
func (a *Agent) backs(sel *selection) ([]back, error) {
	all, err := a.standing(sel)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), askMax)
	defer cancel()
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(undoCallsMax)
	each := make([][]back, len(all))
	for i := range all {
		g.Go(func() (err error) {
			if _, _, share := all[i].key.Field.ShareOf(); share {
				each[i], err = a.movements(ctx, sel, all[i])
				return err
			}
			each[i] = all[i : i+1]
			return a.lookBack(ctx, sel, &all[i])
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	all = slices.Concat(each...)
	if len(all) > undone.ItemsMax {
		return nil, tooWide()
	}
	slices.SortStableFunc(all, func(x, y back) int {
		return cmp.Or(slices.Compare(x.key.Record[:], y.key.Record[:]), cmp.Compare(x.key.Field, y.key.Field))
	})
	return all, nil
}

// standing returns the selected versions that stand.
func (a *Agent) standing(sel *selection) (all []back, err error) {
	err = a.store.View(func(tx store.Tx) error {
		return inbox.Scan(tx, sel.pact.Name, nil, func(_ []byte, r crdt.Register) error {
			key := r.Op.Key
			if key.Field.Reserved() || key.Field.IsConflict() || sel.records != nil && !sel.records[parentOf(sel.pact, &r.Op)] ||
				sel.asked.Field != "" && sel.asked.Field != string(key.Field) && sel.asked.Field != string(sel.pact.FieldOf(key)) {
				return nil
			}
			var by map[crdt.OpID]string
			if sel.asked.Person != "" {
				if by, err = a.persons(tx, key); err != nil {
					return err
				}
				by[r.Op.ID()] = cmp.Or(by[r.Op.ID()], authorOf(sel.pact, &r.Op))
			}
			if !sel.takes(&r.Op, by) && !sel.mayHaveMoved(&r.Op) {
				return nil
			}
			if all = append(all, back{key: key, stands: r.Op, by: by}); len(all) > undone.ItemsMax {
				return tooWide()
			}
			return nil
		})
	})
	return all, err
}

func tooWide() error {
	return undoRefusal("undo.too_many", http.StatusConflict, fmt.Sprintf("more than %d fields are selected", undone.ItemsMax), "select less: a shorter time, one record, one field")
}

// parentOf returns the record that a version is of, or whose log it is in.
func parentOf(p *pact.Pact, op *crdt.Op) crdt.RecordID {
	id := op.Key.Record
	if op.Key.Type != p.Record {
		v, _ := crdt.OpenPlain(op.Value) // one that cannot be read has no parent
		parent, _ := v.Get("parent")
		copy(id[:], parent.AsBytes())
	}
	return id
}

// persons returns who made the versions of a field, as far as the journal tells.
func (a *Agent) persons(tx store.Tx, key crdt.Key) (map[crdt.OpID]string, error) {
	out := map[crdt.OpID]string{}
	return out, journal.Scan(tx, key.Pact, key.Record, 0, func(l journal.Line) error {
		if l.Field == key.Field && l.By != "" {
			out[l.Op] = l.By
		}
		return nil
	})
}

// lookBack asks the hub what stood in a field before the selected versions.
func (a *Agent) lookBack(ctx context.Context, sel *selection, b *back) error {
	if b.key.Type != sel.pact.Record {
		b.code = "undo.entry"
		return nil
	}
	if _, start := b.key.Field.BaselineOf(); start {
		b.code = "undo.counter_baseline"
		return nil
	}
	versions, err := a.versionsOf(ctx, wire.HistoryQuery{Key: b.key})
	if err != nil {
		return err
	}
	i := len(versions) - 1
	if i < 0 || versions[i].Register.Op.ID() != b.stands.ID() {
		b.code = "undo.changed"
		return nil
	}
	for i >= 0 && sel.takes(&versions[i].Register.Op, b.by) {
		i--
	}
	switch first := &versions[0]; {
	case i >= 0:
		b.value = versions[i].Register.Op.Value
	case first.Replaced == 0 && first.Millis > 0:
		b.value = seal.Plain(value.Null()) // there was nothing before
	default:
		b.code = "undo.history_expired"
		return nil
	}
	b.code = a.mayPut(sel.pact, b)
	return nil
}

func (a *Agent) versionsOf(ctx context.Context, span wire.HistoryQuery) (all []wire.Version, err error) {
	for {
		page, err := a.uplink.History(ctx, span)
		if err != nil {
			return nil, a.historyError(err, span.Key)
		}
		all = append(all, page.Versions...)
		if span.After = page.Next; span.After == 0 {
			return all, nil
		}
	}
}

// mayPut says why this site could not put a value back, "" if it could.
func (a *Agent) mayPut(p *pact.Pact, b *back) string {
	field, ok := p.FieldForRegister(b.key.Field)
	if !ok || !field.MayWrite(a.config.Site) {
		return pact.ReasonWriter
	}
	v, err := crdt.OpenPlain(b.value)
	if err != nil || pact.CheckRegister(field, b.key, v) != nil {
		return pact.ReasonValue
	}
	return ""
}

func (a *Agent) undoPlan(sel *selection, all []back) admin.Undo {
	out := admin.Undo{Here: string(a.config.Site), Pact: string(sel.pact.Name), State: "planned", Fields: []admin.UndoField{}}
	sum := sha256.New()
	for i := range all {
		b := &all[i]
		fmt.Fprintf(sum, "%x|%s|%s|%s|%x|", b.key.Record, b.key.Field, b.stands.ID(), b.code, b.value)
		one := admin.UndoField{
			Record: parentOf(sel.pact, &b.stands).String(), Field: string(sel.pact.FieldOf(b.key)), Code: b.code, Stands: shownVersion(sel.pact, &b.stands),
		}
		one.Back = shownVersion(sel.pact, &crdt.Op{Key: b.key, Value: b.value}).Value
		if b.moved != 0 {
			one.Stands.Value, one.Back = new(fmt.Sprintf("%+d", b.moved)), new(fmt.Sprintf("%+d", -b.moved))
		}
		if b.code != "" {
			one.Back = nil
		}
		out.Fields = append(out.Fields, one)
	}
	out.Hash = hex.EncodeToString(sum.Sum(nil)[:8])
	_ = a.store.View(func(tx store.Tx) error {
		for i := range out.Fields {
			f := &out.Fields[i]
			f.Keys, _ = a.keys(tx, crdt.Key{Pact: sel.pact.Name, Record: parentOf(sel.pact, &all[i].stands)})
			_ = errors.Join(a.nameLink(tx, sel.pact.Name, all[i].key.Field, f.Stands.Value), a.nameLink(tx, sel.pact.Name, all[i].key.Field, f.Back))
		}
		return nil
	})
	return out
}

// putBack does what was planned, and remembers it.
func (a *Agent) putBack(sel *selection, all []back, out *admin.Undo) error {
	u := undone.Undo{
		AtMillis: a.config.Now().UnixMilli(), By: sel.asked.By, Reason: sel.asked.Reason, Selection: sel.asked.String(), Pact: sel.pact.Name,
	}
	out.State = "done"
	for i := range all {
		b := &all[i]
		if b.code != "" {
			continue
		}
		answer, err := a.ask(func(now int64) event.Event {
			return event.UndoCommand{
				NowMillis: now, Pact: sel.pact.Name, Record: b.key.Record, Field: b.key.Field, Op: b.stands.ID(), Value: b.value, Delta: b.moved,
				Note: strings.TrimSpace(sel.asked.By + " " + sel.asked.Reason),
			}
		})
		if err != nil {
			return err
		}
		if out.Fields[i].Code = answer.Refusal.Code; answer.Refusal.Code != "" {
			continue
		}
		out.Fields[i].Op = answer.Op.String()
		u.Items = append(u.Items, undone.Item{Record: b.key.Record, Field: b.key.Field, Reverted: b.stands.ID(), Op: answer.Op})
	}
	if len(u.Items) == 0 {
		return nil
	}
	err := a.store.Update(func(tx store.Tx) (err error) {
		out.Number, err = undone.Put(tx, u)
		return err
	})
	a.config.Log.Info("audit: edits are taken back", "undo", out.Number, "pact", string(sel.pact.Name), "fields", len(u.Items),
		"what", u.Selection, "by", u.By, "reason", u.Reason)
	return err
}

// Undos implements admin.Agent.
func (a *Agent) Undos() ([]admin.UndoDone, error) {
	out := []admin.UndoDone{}
	err := a.store.View(func(tx store.Tx) error {
		all, err := undone.List(tx)
		for _, u := range all {
			out = append(out, admin.UndoDone{
				Here: string(a.config.Site), Number: u.Number, At: time.UnixMilli(u.AtMillis).UTC(), By: u.By, Reason: u.Reason,
				What: u.Selection, Pact: string(u.Pact), Fields: len(u.Items),
			})
		}
		return err
	})
	return out, err
}

func undoRefusal(code string, status int, message, next string) *adminhttp.Error {
	return &adminhttp.Error{
		Status: status, Code: code, Message: message, Next: next,
		Impact: adminhttp.Impact{Scope: "pact", Who: "you", Retried: "no", Lost: "no"},
	}
}
