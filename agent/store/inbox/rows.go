package inbox

import (
	"reflect"

	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

var feeds = table.Convert(table.Feeds, encodeFeed, decodeFeed).Buffered()

// keyParts returns the key parts of a register. The first three identify its record.
func keyParts(key crdt.Key) []string {
	return []string{string(key.Pact), string(key.Type), table.ID(key.Record), string(key.Field)}
}

func encodeFeed(f Feed) *agentv1.Feed {
	m := &agentv1.Feed{
		Epoch: uint64(f.Epoch), Offset: uint64(f.Offset), Head: uint64(f.Head), Lineage: table.Map(f.Lineage, encodeFork),
		CaughtUp: f.CaughtUp, HandledIncarnation: f.HandledIncarnation, RestoreHead: uint64(f.RestoreHead),
		CompleteThrough: uint64(f.CompleteThrough), PastEpochs: table.Map(f.PastEpochs, table.EncodePosition),
		CaughtUpVersion: f.Keys.CaughtUpVersion, CaughtUpMillis: f.Keys.CaughtUpMillis, ClosedVersion: f.Keys.ClosedVersion,
		RestartMillis: f.RestartMillis, FirstHead: uint64(f.FirstHead), MaxHead: uint64(f.MaxHead),
	}
	if r := f.Reseed; !reflect.ValueOf(r).IsZero() { // saves an allocation in each of the many reads
		m.Reseed = &agentv1.Reseed{
			Active: r.Active, Next: r.Next, Head: uint64(r.Head),
			PrevLineage: table.Map(r.PrevLineage, encodeFork), Accepted: r.Accepted, Refused: r.Refused,
		}
	}
	return m
}

func decodeFeed(d *table.Decoder, m *agentv1.Feed) Feed {
	return Feed{
		Epoch: crdt.Epoch(m.Epoch), Offset: crdt.Offset(m.Offset), Head: crdt.Offset(m.Head), Lineage: table.Map(m.Lineage, decodeFork),
		CaughtUp: m.CaughtUp, HandledIncarnation: m.HandledIncarnation, RestoreHead: crdt.Offset(m.RestoreHead),
		CompleteThrough: crdt.Offset(m.CompleteThrough), PastEpochs: table.Map(m.PastEpochs, d.Position),
		Keys:          KeyCutoff{CaughtUpVersion: m.CaughtUpVersion, CaughtUpMillis: m.CaughtUpMillis, ClosedVersion: m.ClosedVersion},
		RestartMillis: m.RestartMillis, FirstHead: crdt.Offset(m.FirstHead), MaxHead: crdt.Offset(m.MaxHead),
		Reseed: Reseed{
			Active: m.Reseed.GetActive(), Next: m.Reseed.GetNext(), Head: crdt.Offset(m.Reseed.GetHead()),
			PrevLineage: table.Map(m.Reseed.GetPrevLineage(), decodeFork), Accepted: m.Reseed.GetAccepted(), Refused: m.Reseed.GetRefused(),
		},
	}
}

func encodeFork(f crdt.Fork) *agentv1.Fork {
	return &agentv1.Fork{Child: uint64(f.Child), Parent: uint64(f.Parent), At: uint64(f.At), From: uint64(f.From)}
}

func decodeFork(m *agentv1.Fork) crdt.Fork {
	return crdt.Fork{Child: crdt.Epoch(m.Child), Parent: crdt.Epoch(m.Parent), At: crdt.Offset(m.At), From: crdt.Offset(m.From)}
}
