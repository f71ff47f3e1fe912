package shadow

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Followed names what a follower receives: the status of a shared record, and those of its comments that were
// written in one system.
type Followed struct {
	Record crdt.RecordID
	System string // a result of SystemName
}

// SystemName returns the name of a system within a pact.
func SystemName(site crdt.Site, system string) string { return string(site) + "/" + system }

// IsFollower reports whether r is a follower. r may be nil.
func (r *Record) IsFollower() bool { return r != nil && !r.Follows.Record.IsZero() }

// Shared returns the ID of the record that has r's fields and entries.
func (r *Record) Shared() crdt.RecordID {
	if r.IsFollower() {
		return r.Follows.Record
	}
	return r.ID
}

func followerRow(system string, r *Record) table.Row[*agentv1.Marker] {
	return table.Followers.At(system, table.ID(r.Follows.Record), table.ID(r.ID))
}

// IndexFollower adds a follower to the result of Followers, until it is unlinked.
func IndexFollower(tx store.Tx, system string, r *Record) error {
	return followerRow(system, r).Put(tx, nil)
}

// MayHaveFollowers reports false if it is known that no record has followers.
func MayHaveFollowers(tx store.Tx) bool { return !table.Followers.IsKnownEmpty(tx) }

// Followers returns the IDs of a record's followers in a system.
func Followers(tx store.Tx, system string, id crdt.RecordID) ([]crdt.RecordID, error) {
	if !MayHaveFollowers(tx) {
		return nil, nil
	}
	return table.Followers.Range(system, table.ID(id)).IDs(tx)
}
