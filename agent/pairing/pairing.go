// Package pairing plans the linking of records that another tool has synced. It finds
// the local record and the partner's record for each pair of numbers, and checks that the
// two can be linked. It changes nothing.
package pairing

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// Codes of problems with one pair, in addition to the refusals of core.PairCommand.
const (
	codeLocal     = "link.unknown_local"
	codePartner   = "link.unknown_partner"
	codeAmbiguous = "link.ambiguous"
)

// Request is the input of [New].
type Request struct {
	admin.PairsRequest // with System set
	Config             *model.Config
	Store              store.Store
	Source             connectors.Source
	Now                func() time.Time
}

// Plan lists what to link.
type Plan struct {
	Rows []Row
	// UnpairedLocal and UnpairedPartner are as in admin.PairsResult.
	UnpairedLocal, UnpairedPartner int
}

// Row is one pair.
type Row struct {
	admin.PairResult
	// Event links the pair. Its Key or Record is zero if that side was not found.
	Event event.PairCommand
}

func (r *Row) fail(code, format string, args ...any) {
	r.Code, r.Message, r.Differs, r.Already = code, fmt.Sprintf(format, args...), nil, false
}

// planner holds the state of one call of New.
type planner struct {
	Request
	partners map[string][]crdt.RecordID // by normalized number and URL
	rows     []Row
}

// New reads the system and returns the plan. Errors are the connector's, the store's,
// the context's, core.ErrFeedBehind, [ErrNoNumbers] and [ErrNoField].
func New(ctx context.Context, r Request) (*Plan, error) {
	p := &planner{Request: r}
	if err := p.indexPartners(); err != nil {
		return nil, err
	}
	keys, err := listKeys(ctx, r.Source)
	if err != nil {
		return nil, err
	}
	if r.Field != "" {
		err = p.matchField(ctx, keys)
	} else {
		err = p.matchPairs(ctx, keys)
	}
	if err != nil {
		return nil, err
	}
	rejectDuplicates(p.rows)
	return p.count(keys)
}

// Normalize returns the form in which numbers are compared. It makes "#17" equal to "17", and "ops-12" to "OPS-12".
func Normalize(number string) string {
	return strings.ToLower(strings.TrimPrefix(strings.TrimSpace(number), "#"))
}

func (p *planner) indexPartners() error {
	var numbers []pipeline.Number
	err := p.Store.View(func(tx store.Tx) (err error) {
		numbers, err = pipeline.Numbers(tx, p.Config.Systems[p.System].Binding.Pact())
		return err
	})
	if err != nil {
		return err
	}
	p.partners = map[string][]crdt.RecordID{}
	for _, n := range numbers {
		own := n.Site == p.Config.Site && n.System == p.System
		if own || p.Partner != "" && p.Partner != string(n.Site) && p.Partner != string(n.Site)+"/"+n.System {
			continue
		}
		for _, name := range []string{Normalize(n.Number), Normalize(n.URL)} {
			if name != "" && !slices.Contains(p.partners[name], n.Record) {
				p.partners[name] = append(p.partners[name], n.Record)
			}
		}
	}
	if len(p.partners) == 0 {
		return ErrNoNumbers
	}
	return nil
}

// resolve returns the row of a pair whose local record is rec.
func (p *planner) resolve(pair admin.Pair, rec *connectors.Record) (Row, error) {
	row := Row{PairResult: admin.PairResult{Pair: pair}, Event: p.event(rec)}
	ids := p.partners[Normalize(pair.Partner)]
	if len(ids) == 0 {
		row.fail(codePartner, "the partner has not shared a record with this number")
		return row, nil
	}
	if len(ids) > 1 {
		row.fail(codeAmbiguous, "%d shared records have this number; add --partner, or use the URL", len(ids))
		return row, nil
	}
	row.Event.Record = ids[0]
	var will core.DryRunResult
	err := p.Store.View(func(tx store.Tx) (err error) {
		will, err = core.DryRunCommand(tx, p.Config, row.Event, p.System, rec, row.Event.ClockAhead)
		return err
	})
	if err != nil {
		return row, err
	}
	row.Already, row.Differs = will.Result.AlreadyDone, changedFields(&will)
	if refusal := will.Result.Refusal; refusal.Code != "" {
		row.fail(refusal.Code, "%s", refusal.Message)
	}
	return row, nil
}

// event returns the Paired event of a local record, without the partner's record.
func (p *planner) event(rec *connectors.Record) event.PairCommand {
	e := event.PairCommand{NowMillis: p.Now().UnixMilli(), System: p.System, Key: rec.Key, Entries: map[connectors.Collection][]connectors.Entry{}}
	if !p.Since.IsZero() {
		e.SinceMillis = p.Since.UnixMilli()
	}
	if clocked, ok := p.Source.(connectors.Clocked); ok {
		e.ClockAhead, _ = clocked.ClockOffset()
	}
	for collection, entries := range rec.Children {
		for _, c := range entries { // without their texts, because a plan holds all records
			e.Entries[collection] = append(e.Entries[collection], connectors.Entry{Key: c.Key, At: c.At})
		}
	}
	return e
}

func changedFields(will *core.DryRunResult) []string {
	var names []string
	for i := range will.Ops {
		if f := will.Ops[i].Key.Field; !f.Reserved() && will.Ops[i].Key.Record == will.Ops[0].Key.Record {
			name, _, _ := strings.Cut(string(f), "/")
			names = append(names, name)
		}
	}
	for _, w := range will.Writes {
		names = slices.AppendSeq(names, maps.Keys(w.Fields))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// rejectDuplicates fails the pairs that share a record with a different pair.
func rejectDuplicates(rows []Row) {
	byKey, byRecord := map[connectors.Key]*Row{}, map[crdt.RecordID]*Row{}
	for i := range rows {
		row := &rows[i]
		if row.Event.Key == "" || row.Event.Record.IsZero() {
			continue
		}
		for _, other := range []*Row{byKey[row.Event.Key], byRecord[row.Event.Record]} {
			if other == nil || other.Event.Key == row.Event.Key && other.Event.Record == row.Event.Record {
				continue
			}
			for _, both := range [][2]*Row{{row, other}, {other, row}} {
				if !both[0].Already {
					both[0].fail(codeAmbiguous, "one of the two records is also in the pair %s, %s", both[1].Local, both[1].Partner)
				}
			}
		}
		byKey[row.Event.Key], byRecord[row.Event.Record] = row, row
	}
}

// count completes the plan with the numbers of records that stay unlinked.
func (p *planner) count(keys []connectors.Key) (*Plan, error) {
	local, partner := map[connectors.Key]bool{}, map[crdt.RecordID]bool{}
	for _, key := range keys {
		local[key] = true
	}
	for _, ids := range p.partners {
		for _, id := range ids {
			partner[id] = true
		}
	}
	for i := range p.rows {
		delete(local, p.rows[i].Event.Key)
		delete(partner, p.rows[i].Event.Record)
	}
	err := p.Store.View(func(tx store.Tx) error {
		for _, key := range keys {
			id, linked, err := shadow.ByKey(tx, p.System, key)
			if err != nil {
				return err
			}
			if linked {
				delete(local, key)
				delete(partner, id)
			}
		}
		return nil
	})
	return &Plan{Rows: p.rows, UnpairedLocal: len(local), UnpairedPartner: len(partner)}, err
}

// Hash identifies the pairs and their problems. It leaves out field differences, so
// that a plan stays valid while people edit the records.
func (p *Plan) Hash(since time.Time) string {
	h := sha256.New()
	fmt.Fprintln(h, since.UnixMilli())
	for i := range p.Rows {
		row := &p.Rows[i]
		fmt.Fprintf(h, "%q %q %s %s\n", row.Event.System, row.Event.Key, row.Event.Record, row.Code)
	}
	return hex.EncodeToString(h.Sum(nil)[:8])
}

func numberOf(rec *connectors.Record) string { return cmp.Or(rec.Number, string(rec.Key)) }
