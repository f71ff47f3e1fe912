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

// Number is the number and URL that a shared record has in one system.
type Number struct {
	Record      crdt.RecordID
	Site        crdt.Site
	System      string
	Number, URL string
	Title       string // see model.Number
}

// ErrFeedBehind means that the agent has not yet received everything that the hub has.
var ErrFeedBehind = errors.New("not all records have arrived from the hub yet")

// Numbers returns the numbers that systems have published in a pact. It reads the whole
// local feed, and fails with [ErrFeedBehind] until the feed has been read to its head once, and
// while a number waits for its encryption key.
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
			if keys.IsWithheld(&r.Op) { // the key comes only if the record is still shared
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

// IndexNumber indexes a record by the number in r, if r is the number register of another agent.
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

// ByNumber returns the records of a pact for which another agent has published a number. It compares
// numbers in the form of [shadow.NormalizeNumber].
func ByNumber(tx store.Tx, keys *keyring.Keyring, pactName crdt.Pact, number string) ([]crdt.Key, error) {
	if number = shadow.NormalizeNumber(number); len(number) > shadow.NumberBytesMax {
		return nil, nil
	}
	indexed, err := localfeed.ByNumber(tx, pactName, number)
	if err != nil {
		return nil, err
	}
	return store.Select(indexed, func(key crdt.Key) (bool, error) {
		current, err := NumbersOf(tx, keys, key)
		return slices.ContainsFunc(current, func(n Number) bool { return shadow.NormalizeNumber(n.Number) == number }), err
	})
}

func numberIn(keys *keyring.Keyring, r *crdt.Register) (Number, bool) {
	site, system, ok := r.Op.Key.Field.NumberOf()
	if !ok {
		return Number{}, false
	}
	n, ok := model.ParseNumber(keys.Open(&r.Op))
	return Number{Record: r.Op.Key.Record, Site: site, System: system, Number: n.Number, URL: n.URL, Title: n.Title}, ok
}

// Ticket names the record for the users of the agent's site. It reports false if the number is not safe to show, and leaves out
// such a URL.
func (n Number) Ticket(c *model.Config) (wording.Ticket, bool) {
	t := c.TicketOf(n.Site, n.System, model.Number{Number: n.Number, URL: n.URL, Title: n.Title})
	return t, t.Number != ""
}
