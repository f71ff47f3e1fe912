package service

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/connectors"
)

// maxScanned bounds the records that are read to find a number without a Resolver.
const maxScanned = 1000

// Errors of Record.
var (
	ErrNoMatch        = errors.New("no record of the sync has this number or key")
	ErrTooManyMatches = fmt.Errorf("no record has this key, and none of the first %d has this number", maxScanned)
)

// LookUpRecord reads the record whose number or key is name. It ignores the case of a number
// and a leading "#". It tries the keys in known, the source's Resolver and name as a key.
// Without a Resolver it then searches the first 1000 records. Deleted records are not
// found. Errors other than [ErrNoMatch] and [ErrTooManyMatches] are the connector's.
func LookUpRecord(ctx context.Context, source connectors.Source, name string, known []connectors.Key, sel connectors.Selection) (*connectors.Record, error) {
	name = strings.TrimSpace(name)
	bare := strings.TrimPrefix(name, "#")
	if bare == "" {
		return nil, ErrNoMatch
	}
	keys := slices.Clone(known)
	resolver, resolves := source.(connectors.Resolver)
	if resolves {
		key, err := resolver.Resolve(ctx, name)
		if err == nil {
			keys = []connectors.Key{key}
		} else if !isAbsent(err) {
			return nil, err
		}
	}
	for _, key := range append(keys, connectors.Key(bare)) {
		rec, err := connectors.ReadOne(ctx, source, key, sel)
		if err == nil && !rec.Deleted {
			return &rec, nil
		}
		if err != nil && !isAbsent(err) {
			return nil, err
		}
	}
	if resolves {
		return nil, ErrNoMatch
	}
	return search(ctx, source, bare, sel)
}

// HasWords reports whether query has words, and title contains all of them, in any case and order.
func HasWords(title, query string) bool {
	title, words := strings.ToLower(title), strings.Fields(strings.ToLower(query))
	return len(words) > 0 && !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(title, word) })
}

func isAbsent(err error) bool {
	class := connectors.ClassOf(err)
	return class == connectors.ClassNotFound || class == connectors.ClassInvalid
}

func search(ctx context.Context, source connectors.Source, number string, sel connectors.Selection) (*connectors.Record, error) {
	noFields := connectors.Selection{Fields: []string{}, Collections: []connectors.Collection{}}
	query := connectors.Query{Limit: 100, KeysOnly: true}
	for scanned := 0; scanned < maxScanned; {
		page, err := source.Scan(ctx, query)
		if err != nil {
			return nil, err
		}
		keys := make([]connectors.Key, len(page.Items))
		for i, item := range page.Items {
			keys[i] = item.Key
		}
		for _, read := range systemio.ReadAll(ctx, source, keys, noFields) {
			if read.Err != nil && !isAbsent(read.Err) {
				return nil, read.Err
			}
			rec := &read.Record
			if read.Err != nil || rec.Deleted {
				continue
			}
			if rec.Number == "" || strings.TrimPrefix(rec.Number, "#") == string(rec.Key) {
				return nil, ErrNoMatch // this system's numbers are its keys
			}
			if strings.EqualFold(strings.TrimPrefix(rec.Number, "#"), number) {
				full, err := connectors.ReadOne(ctx, source, rec.Key, sel)
				return &full, err
			}
		}
		if !page.More {
			return nil, ErrNoMatch
		}
		scanned, query.Cursor = scanned+max(len(keys), 1), page.Next
	}
	return nil, ErrTooManyMatches
}
