package model

import (
	"fmt"

	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file names the items of a system's work queue, which package waits stores. The queue has two lanes, each ordered by due
// time. The backlog is for bulk loads of new records. The live lane has all other work, and goes first.

// Item identifies a queued task: a local record to read, a shared record without a local key,
// or an attachment to transfer.
type Item struct {
	Kind byte
	// Name is the local key, the bytes of the record ID, or the encoded identity of an attachment, depending on Kind.
	Name string
}

// Values of Item.Kind.
const (
	ItemKey       = 'K'
	ItemRecord    = 'R'
	ItemReadFile  = 'T'
	itemFetchFile = 'C'
)

// KeyItem returns the item that reads and syncs a local record.
func KeyItem(key connectors.Key) Item { return Item{Kind: ItemKey, Name: string(key)} }

// RecordItem returns the item that links or creates a shared record.
func RecordItem(id crdt.RecordID) Item { return Item{Kind: ItemRecord, Name: string(id[:])} }

// ReadFileItem returns the transfer that reads and hashes a local attachment.
func ReadFileItem(key connectors.Key, attachment string) Item {
	return Item{Kind: ItemReadFile, Name: string(table.Join(0, string(key), attachment))}
}

// FetchFileItem returns the transfer that fetches the content of a remote attachment.
func FetchFileItem(parent, child crdt.RecordID) Item {
	return Item{Kind: itemFetchFile, Name: string(parent[:]) + string(child[:])}
}

// ID returns the record of an item of kind ItemRecord.
func (i Item) ID() crdt.RecordID { return crdt.RecordID([]byte(i.Name)) }

// Key returns the local key of an item of kind ItemKey.
func (i Item) Key() connectors.Key { return connectors.Key(i.Name) }

func (i Item) String() string { return string(i.Kind) + i.Name }

// ParseItem is the inverse of Item.String. Its error wraps table.ErrCorrupt.
func ParseItem(s string) (Item, error) {
	const idBytes = len(crdt.RecordID{})
	if s != "" {
		switch it := (Item{Kind: s[0], Name: s[1:]}); {
		case it.Kind == ItemKey, it.Kind == ItemReadFile,
			it.Kind == ItemRecord && len(it.Name) == idBytes,
			it.Kind == itemFetchFile && len(it.Name) == 2*idBytes:
			return it, nil
		}
	}
	return Item{}, fmt.Errorf("%w: invalid work item", table.ErrCorrupt)
}

// WorkCause is the reason why an item is queued. An item that is queued for several reasons has CauseOther.
type WorkCause uint64

// Values of WorkCause. CauseParked is for a new or recently changed record that belongs at the front of the backlog, but is not
// due yet. In the backlog, its due time would put it behind a whole bulk load; see waits.Unpark.
const (
	CauseOther   WorkCause = iota // any other reason, or several
	CauseListing                  // a poll has listed the record with all its fields
	CauseSweep                    // a sweep checks the record
	CauseHint                     // a webhook named the key, which may be outside the system's scope
	CauseParked                   // the item waits in the live lane, and moves to the backlog when it is due
	CauseFeed                     // the feed has new values of a linked record's scalar fields
	CauseJob                      // a job (a backfill, a resync or a rebind) reads the record
)

// Next returns the cause for repeating a read that had the cause c. CauseHint and CauseJob are kept, because they limit what the
// read may do. With CauseHint, an unlinked key that is not found is dropped instead of retried. With CauseJob, an unlinked record
// is not shared once the job has ended. Any other cause becomes CauseOther, which is an ordinary read.
func (c WorkCause) Next() WorkCause {
	if c == CauseHint || c == CauseJob {
		return c
	}
	return CauseOther
}
