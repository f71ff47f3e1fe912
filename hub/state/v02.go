package state

import (
	"bytes"
	"context"
	"encoding/binary"
	"math"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state/command"
	storagev1 "github.com/entente-sync/entente/proto/entente/storage/v1"
	"github.com/entente-sync/entente/proto/platform/migrate"
)

// Version 0.2 removed a replaced version from its row at once, so its rows lack what burying needs: a feed map has no slack, and a
// link to a replaced version has no size. The conversion gives them the values that mean "rewrite the row at once": no slack, and
// the greatest size. That first rewrite sets the row's true slack. Each row is thus converted by itself, and equally on every node.

// ConvertV02 converts the rows of version 0.2 in place. It keeps the sum of each pact's rows true, so Verify still finds a row
// that was lost before.
func ConvertV02(ctx context.Context, store Store, progress migrate.Progress) error {
	added := map[crdt.Pact]rowSum{}
	for _, kind := range []struct {
		prefix  byte
		convert func(name crdt.Pact, content []byte) ([]byte, error)
	}{
		{kindChange, func(_ crdt.Pact, content []byte) ([]byte, error) { return convertChangeV02(content) }},
		{kindFeedMap, func(_ crdt.Pact, content []byte) ([]byte, error) { return append(content, 0), nil }},
		{kindPact, func(name crdt.Pact, content []byte) ([]byte, error) { return addToRowSum(content, added[name]) }},
	} {
		err := rewriteRows(ctx, store, kind.prefix, func(key, content []byte, sum rowSum) ([]byte, error) {
			progress(1)
			name, _ := splitKey(key)
			converted, err := kind.convert(name, bytes.Clone(content))
			value, newSum := sealRow(key, converted, 0)
			added[name] += newSum - sum
			return value, err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func convertChangeV02(content []byte) (converted []byte, err error) {
	in, copied := command.NewReader(content), 0
	in.Uvarint(math.MaxInt64) // the time
	for range in.Uvarint(maxChangeVersions) {
		_, linked, _, _ := in.Byte(), in.Bool(), readPosition(in), readVersionRef(in)
		if end := len(content) - in.Len(); linked && in.Ok() {
			converted, copied = binary.AppendUvarint(append(converted, content[copied:end]...), math.MaxInt32), end
		}
	}
	if !in.Ok() {
		return nil, malformedRow("change")
	}
	return append(converted, content[copied:]...), nil
}

// addToRowSum changes the content of a pact's row.
func addToRowSum(content []byte, sum rowSum) ([]byte, error) {
	var m storagev1.StoredPact
	if err := unmarshalRow(content, &m); err != nil {
		return nil, err
	}
	m.RowSum += uint64(sum)
	value := messageRow(nil, &m).Value
	return value[:len(value)-checksumBytes], nil
}

// rewriteRows replaces the value of each row of a kind, in batches.
func rewriteRows(ctx context.Context, store Store, kind byte, convert func(key, content []byte, sum rowSum) ([]byte, error)) error {
	for from := []byte{kind}; ctx.Err() == nil; {
		var rows []Row
		size, view := 0, store.View()
		err := scanRows(view, []byte{kind}, from, func(key, content []byte, sum rowSum) error {
			value, err := convert(key, content, sum)
			rows, size = append(rows, Row{bytes.Clone(key), value}), size+len(value)
			if err == nil && size >= maxBatchBytes {
				return errStop
			}
			return err
		})
		view.Close()
		if err != nil || len(rows) == 0 {
			return err
		}
		if err := store.Write(rows); err != nil {
			return err
		}
		from = append(rows[len(rows)-1].Key, 0)
	}
	return ctx.Err()
}
