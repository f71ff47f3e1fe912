package reports

import (
	"errors"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// Each system publishes the number under which its users know a shared record, such as OPS-12, and the record's URL. This file
// reads those numbers from the local feed, and finds records by their number.

// Number is the number and URL that a shared record has in one system.
type Number struct {
	Record      crdt.RecordID
	Site        crdt.Site
	System      string
	Number, URL string
	Title       string // the title of the system, for a ticket; see model.Number
}

// ErrFeedBehind means that the agent has not yet received everything that the hub has.
var ErrFeedBehind = errors.New("not all records have arrived from the hub yet")

// Numbers returns the numbers that systems have published in a pact. It reads the whole local feed. It fails with [ErrFeedBehind]
// until the feed has been read to its head once, and also while a number waits for its encryption key.
func Numbers(tx store.Tx, keys *keyring.Keyring, p *pact.Pact) ([]Number, error) {
	feed, err := localfeed.GetFeed(tx, p.Name)
	if err != nil {
		return nil, err
	}
	if !feed.Ready() {
		return nil, ErrFeedBehind
	}
	var all []Number
	err = localfeed.Scan(tx, p.Name, nil, func(_ []byte, r crdt.Register) error {
		if r.Op.Key.Type != p.Record {
			return nil
		}
		if _, _, ok := r.Op.Key.Field.NumberOf(); ok && keys.LacksKey(&r.Op) {
			// This site joined after the number was sealed. It gets the number's key only if the record is still shared, so any
			// other number is skipped.
			if keys.IsWithheld(&r.Op) {
				if waits, err := localfeed.AwaitsDisclosure(tx, r.Op.Key); err != nil || !waits {
					return err
				}
			}
			return fmt.Errorf("%w: the key of a number from %s is missing", ErrFeedBehind, r.Op.Author.Site)
		}
		if n, ok := numberIn(keys, &r); ok {
			all = append(all, n)
		}
		return nil
	})
	return all, err
}

// NumbersOf returns the numbers that systems have published for the record that key names,
// ordered by site and system.
func NumbersOf(tx store.Tx, keys *keyring.Keyring, key crdt.Key) ([]Number, error) {
	registers, err := localfeed.OfRecord(tx, key)
	if err != nil {
		return nil, err
	}
	var all []Number
	for i := range registers {
		if n, ok := numberIn(keys, &registers[i]); ok {
			all = append(all, n)
		}
	}
	return all, nil
}

// IndexNumber adds a record to the index that ByNumber searches, if r is the number register of another agent.
func IndexNumber(t *txn.Txn, r *crdt.Register) error {
	if t.IsOwnAuthor(r.Op.Author) {
		return nil // the shadow has the number
	}
	n, ok := numberIn(txn.Keys(t), r)
	number := shadow.NormalizeNumber(n.Number)
	if !ok || len(number) > shadow.NumberBytesMax {
		return nil
	}
	return localfeed.IndexNumber(t.Tx, r.Op.Key, number)
}

// ByNumber returns the records of a pact for which another agent has published the given number. It compares numbers in the form
// of [shadow.NormalizeNumber].
func ByNumber(tx store.Tx, keys *keyring.Keyring, pactName crdt.Pact, number string) ([]crdt.Key, error) {
	if number = shadow.NormalizeNumber(number); len(number) > shadow.NumberBytesMax {
		return nil, nil
	}
	indexed, err := localfeed.ByNumber(tx, pactName, number)
	if err != nil {
		return nil, err
	}
	// Entries of the index are never removed, so check that each record still has the number.
	return store.Select(indexed, func(key crdt.Key) (bool, error) {
		current, err := NumbersOf(tx, keys, key)
		return slices.ContainsFunc(current, func(n Number) bool { return shadow.NormalizeNumber(n.Number) == number }), err
	})
}

// numberIn returns the number in r. The boolean is false if r is not a number register, or has no number that can be read.
func numberIn(keys *keyring.Keyring, r *crdt.Register) (Number, bool) {
	site, system, ok := r.Op.Key.Field.NumberOf()
	if !ok {
		return Number{}, false
	}
	n, ok := model.ParseNumber(keys.Open(&r.Op))
	return Number{Record: r.Op.Key.Record, Site: site, System: system, Number: n.Number, URL: n.URL, Title: n.Title}, ok
}

// Ticket returns the record's name and link as they are shown to the users of the agent's site. The boolean is false if the
// number is not safe to show. A URL that is not safe to show is left out.
func (n Number) Ticket(c *model.Config) (wording.Ticket, bool) {
	t := c.TicketOf(n.Site, n.System, model.Number{Number: n.Number, URL: n.URL, Title: n.Title})
	return t, t.Number != ""
}
