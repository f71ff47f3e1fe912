package service

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/service/handover"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file reads the entries of imported pairs, from which package handover tells when the other tool has stopped.

// agentMillis converts a time on a system's clock to the agent's clock. The zero time stays 0.
func agentMillis(system *System, at time.Time) int64 {
	if at.IsZero() {
		return 0
	}
	return model.Millis(at.Add(-systemio.ClockOffset(system.Source)))
}

// updatedMillis returns when a record of the pair was last changed. That is nowMillis if it is unknown.
func (r *pairingRow) updatedMillis(nowMillis int64) int64 {
	return max(cmp.Or(r.local.updatedMillis, nowMillis), cmp.Or(r.other.updatedMillis, nowMillis))
}

// findStops sets the time from which the entries of each new pair sync, unless the user has given it. It reads the pairs that have
// changed last, and ends at the first pair that has not changed since the other tool was still working.
func (p *planner) findStops(ctx context.Context) error {
	rows := lists.Filter(p.rows, func(r *pairingRow) bool {
		// The copies that an agent has made are recognized without a time.
		return r.Code == "" && !r.AlreadyDone && r.command.SinceMillis == 0 && !r.command.ByAgent && r.command.Follow == ""
	})
	if len(p.system.Binding.Collections()) == 0 {
		return nil
	}
	tool := handover.Tool{NowMillis: p.env.Now().UnixMilli()}
	for _, r := range rows {
		tool.NoteCopy(max(r.local.createdMillis, r.other.createdMillis))
	}
	slices.SortFunc(rows, func(a, b *pairingRow) int {
		return cmp.Compare(b.updatedMillis(tool.NowMillis), a.updatedMillis(tool.NowMillis))
	})
	for batch := range slices.Chunk(rows, readBatch) {
		batch = lists.Filter(batch, func(r *pairingRow) bool { return r.updatedMillis(tool.NowMillis) >= tool.FinishedMillis() })
		entries, err := p.readEntries(ctx, batch)
		if err != nil {
			return err
		}
		for _, r := range batch {
			r.command.SinceMillis = tool.Compare(entries[r.local], entries[r.other])
		}
	}
	for _, r := range rows {
		r.command.SinceMillis = max(r.command.SinceMillis, tool.FinishedMillis())
	}
	return nil
}

// readEntries returns the entries of both records of each row.
func (p *planner) readEntries(ctx context.Context, rows []*pairingRow) (map[*pairable][]handover.Entry, error) {
	all, unread := map[*pairable][]handover.Entry{}, map[string]map[connectors.Key]*pairable{}
	for _, row := range rows {
		for _, r := range []*pairable{row.local, row.other} {
			if r.key == "" {
				var err error
				if all[r], err = Read(p.env, func(tx store.Tx) ([]handover.Entry, error) { return p.sharedEntries(tx, r.id) }); err != nil {
					return nil, err
				}
				continue
			}
			if unread[r.system] == nil {
				unread[r.system] = map[connectors.Key]*pairable{}
			}
			unread[r.system][r.key] = r
		}
	}
	for name, records := range unread {
		system := p.env.System(name)
		if system == nil {
			continue // the command is refused
		}
		err := readRecordsOf(ctx, system, lists.SortedKeys(records), system.Binding.Selection(), func(rec *connectors.Record) error {
			all[records[rec.Key]] = localEntries(system, rec)
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

func localEntries(system *System, rec *connectors.Record) (all []handover.Entry) {
	for _, rule := range system.adaptedBinding().Collections() {
		for _, e := range rec.Children[rule.Collection()] {
			entry := handover.Entry{AtMillis: agentMillis(system, e.At), ID: e.Key, Comment: e.Comment, File: e.Name, Bytes: e.Bytes, Seconds: e.Seconds}
			if e.Body != "" {
				entry.Text = rule.Text(e.Body, e.Format)
			}
			all = append(all, entry)
		}
	}
	return all
}

// sharedEntries returns the entries that another site has shared for a record.
func (p *planner) sharedEntries(tx store.Tx, id crdt.RecordID) (all []handover.Entry, _ error) {
	terms, t := p.system.Pact, p.env.view(tx)
	children, err := localfeed.Children(tx, terms.Name, id)
	if err != nil {
		return nil, err
	}
	for _, child := range children {
		for _, rule := range p.system.Binding.Collections() {
			r, err := t.DesiredRegister(crdt.Key{Pact: terms.Name, Type: terms.EntriesType(rule.Field()), Record: child, Field: pact.FieldEntry})
			if err != nil {
				return nil, err
			}
			if content, unreadable := t.Open(&r.Op); !r.IsZero() && unreadable == nil {
				all = append(all, describeSharedEntry(child, content))
			}
		}
	}
	return all, nil
}

func describeSharedEntry(id crdt.RecordID, content value.Value) handover.Entry {
	part := func(name string) value.Value {
		v, _ := content.Get(name) // null if the kind of entry has no such part
		return v
	}
	return handover.Entry{
		AtMillis: model.Millis(part("at").AsTime()), ID: string(id[:]), Comment: string(part("comment").AsBytes()),
		Text: part("body").AsText(), File: part("name").AsText(), Bytes: part("bytes").AsInt(), Seconds: part("seconds").AsInt(),
	}
}
