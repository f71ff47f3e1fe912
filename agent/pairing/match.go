package pairing

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/driver/retry"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

var (
	// ErrNoNumbers means that no partner has published the number of a record.
	ErrNoNumbers = errors.New("no partner has shared the numbers of its records")
	// ErrNoField means that no local record has a value in Request.Field.
	ErrNoField = errors.New("no local record has a value in this field")
)

// readBatch is the number of records in memory at once.
const readBatch = 50

// matchField makes a row for every record whose field holds a partner's number.
func (p *planner) matchField(ctx context.Context, keys []connectors.Key) error {
	err := p.read(ctx, keys, func(rec *connectors.Record) (bool, error) {
		partner := textOf(rec.Fields[p.Field])
		if Normalize(partner) == "" {
			return false, nil
		}
		row, err := p.resolve(admin.Pair{Local: numberOf(rec), Partner: partner}, rec)
		p.rows = append(p.rows, row)
		return false, err
	})
	if err == nil && len(p.rows) == 0 {
		return ErrNoField
	}
	return err
}

func textOf(v value.Value) string {
	if v.Kind() == value.KindInt {
		return strconv.FormatInt(v.AsInt(), 10)
	}
	return v.AsText()
}

// matchPairs makes a row for every requested pair. The local name is a record's number
// or URL, or else its key. Reading stops once every number has been found.
func (p *planner) matchPairs(ctx context.Context, keys []connectors.Key) error {
	open := map[string][]int{} // indexes of rows, by local name
	p.rows = make([]Row, len(p.Pairs))
	for i, pair := range p.Pairs {
		p.rows[i].Pair = pair
		p.rows[i].fail(codeLocal, "system %s has no record with this number in the binding's scope", p.System)
		open[Normalize(pair.Local)] = append(open[Normalize(pair.Local)], i)
	}
	// In many systems the key is the number.
	var named, others []connectors.Key
	for _, key := range keys {
		if open[Normalize(string(key))] != nil {
			named = append(named, key)
		} else {
			others = append(others, key)
		}
	}
	return p.read(ctx, append(named, others...), func(rec *connectors.Record) (done bool, err error) {
		number, url := Normalize(numberOf(rec)), Normalize(rec.URL)
		for _, i := range slices.Concat(open[number], open[url], open[Normalize(string(rec.Key))]) {
			if p.rows[i], err = p.resolve(p.Pairs[i], rec); err != nil {
				return false, err
			}
		}
		delete(open, number)
		delete(open, url)
		return len(open) == 0, nil
	})
}

// listKeys returns the sorted keys of all records in scope.
func listKeys(ctx context.Context, source connectors.Source) ([]connectors.Key, error) {
	var keys []connectors.Key
	var cursor connectors.Cursor
	for more := true; more; {
		var page connectors.Page
		err := retry.Call(ctx, func() (err error) {
			page, err = source.Scan(ctx, connectors.Query{Cursor: cursor, KeysOnly: true})
			return err
		})
		if err != nil {
			return nil, err
		}
		for _, item := range page.Items {
			if item.Deleted == nil {
				keys = append(keys, item.Key)
			}
		}
		more, cursor = page.More && !bytes.Equal(page.Next, cursor), page.Next
	}
	slices.Sort(keys)
	return slices.Compact(keys), nil
}

// read calls visit for each record that still exists, until visit reports that it is done.
func (p *planner) read(ctx context.Context, keys []connectors.Key, visit func(*connectors.Record) (done bool, err error)) error {
	for batch := range slices.Chunk(keys, readBatch) {
		var results []connectors.ReadResult
		err := retry.Call(ctx, func() error {
			results = p.Source.Read(ctx, batch, connectors.Selection{})
			for i := range results {
				if err := results[i].Err; err != nil && connectors.ClassOf(err) != connectors.ClassNotFound {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
		for i := range results {
			if results[i].Err != nil || results[i].Record.Deleted {
				continue
			}
			if done, err := visit(&results[i].Record); done || err != nil {
				return err
			}
		}
	}
	return nil
}
