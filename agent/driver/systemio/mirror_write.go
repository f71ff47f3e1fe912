package systemio

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"sync"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/recording"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Write implements connectors.Sink. If the sink declares batches, the writes run concurrently, so that it
// can combine them.
func (o *Mirror) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	write := func(ctx context.Context, w connectors.Write) connectors.WriteResult {
		w.IfRevision = "" // a revision of the copy means nothing to the system
		if w.Kind == connectors.WriteCreate || w.Kind == connectors.WriteUpdate {
			return o.writeFields(ctx, w)
		}
		return o.send(ctx, w, nil)
	}
	if o.caps.WriteBatch <= 1 {
		return batch.WriteEach(ctx, ws, write)
	}
	results := make([]connectors.WriteResult, len(ws))
	var all sync.WaitGroup
	for i, w := range ws {
		all.Go(func() { results[i] = write(ctx, w) })
	}
	all.Wait()
	return results
}

// pendingWrites keeps only the correlation key and the fields of a write.
var pendingWrites = table.Convert(table.MirrorWrites,
	func(w connectors.Write) *agentv1.MirrorWrite {
		return &agentv1.MirrorWrite{Correlation: w.Correlation, Fields: table.EncodeValues(w.Fields)}
	},
	func(d *table.Decoder, m *agentv1.MirrorWrite) connectors.Write {
		return connectors.Write{Correlation: m.Correlation, Fields: d.Values(m.Fields)}
	})

// writeFields performs a create or an update. The core plans each retry anew, so a
// retry may have newer values than the attempt that it follows, and a system that
// deduplicates it would drop them. The earlier attempt is therefore repeated unchanged,
// and the difference follows as an update.
func (o *Mirror) writeFields(ctx context.Context, w connectors.Write) connectors.WriteResult {
	row := new(pendingWrites.At(o.system, cmp.Or(string(w.Key), w.Correlation)))
	earlier, err := store.Read(o.store, row.Load)
	if err != nil {
		return connectors.WriteResult{Err: o.fail(connectors.ClassUnavailable, err)}
	}
	if earlier.Correlation == "" { // storeAndSend stores none without one
		return o.storeAndSend(ctx, w, row)
	}
	before, err := o.read(w.Key)
	if err != nil {
		return connectors.WriteResult{Err: err}
	}
	repeated := w
	repeated.Correlation, repeated.Fields = earlier.Correlation, earlier.Fields
	result := o.send(ctx, repeated, row)
	if isRejection(result.Err) && !maps.EqualFunc(earlier.Fields, w.Fields, value.Value.Equal) {
		return o.storeAndSend(ctx, w, row)
	}
	if result.Err != nil {
		return result
	}
	rest := map[string]value.Value{}
	for name := range earlier.Fields {
		rest[name] = before.Fields[name] // restores the old value: if w lacks the field, its edit was reverted
	}
	maps.Copy(rest, w.Fields)
	maps.DeleteFunc(rest, func(name string, v value.Value) bool { return v.Equal(result.Record.Fields[name]) })
	if len(rest) == 0 {
		return result
	}
	update := connectors.Write{Kind: connectors.WriteUpdate, Key: result.Key, Fields: rest, Quiet: w.Quiet}
	next := o.storeAndSend(ctx, update, new(pendingWrites.At(o.system, string(result.Key))))
	if next.Err != nil { // part of w took effect; the core finds the rest missing in the copy
		next.Err = o.fail(connectors.ClassAmbiguous, next.Err)
	}
	return next
}

// storeAndSend stores w in row and sends it.
func (o *Mirror) storeAndSend(ctx context.Context, w connectors.Write, row *table.Row[connectors.Write]) connectors.WriteResult {
	if w.Correlation == "" {
		w.Correlation = digest(rand.Text())
	}
	if err := o.store.Update(func(tx store.Tx) error { return row.Put(tx, w) }); err != nil {
		return connectors.WriteResult{Err: o.fail(connectors.ClassUnavailable, err)}
	}
	return o.send(ctx, w, row)
}

// send passes w to the system and updates the copy. Once the outcome is final, it
// deletes row, which may be nil.
func (o *Mirror) send(ctx context.Context, w connectors.Write, row *table.Row[connectors.Write]) connectors.WriteResult {
	rec, err := o.read(w.Key)
	if err != nil {
		return connectors.WriteResult{Err: err}
	}
	w.Previous = rec.Fields
	if w.Correlation == "" {
		w.Correlation = digest(fmt.Sprintf("%q %s %d %q %q", w.Key, rec.Revision, w.Kind, w.Entry.Key, w.Entry.Body))
	}
	result := connectors.WriteOne(ctx, recording.Sink(o.sink), w)
	if result.Err != nil && !isRejection(result.Err) {
		return result
	}
	err = o.store.Update(func(tx store.Tx) error {
		if row != nil {
			if err := row.Delete(tx); err != nil {
				return err
			}
		}
		if result.Err != nil {
			return nil
		}
		return o.apply(tx, &w, &result)
	})
	if err != nil {
		return connectors.WriteResult{Err: o.fail(connectors.ClassAmbiguous, err)}
	}
	return result
}

// isRejection reports whether repeating the write would not help.
func isRejection(err error) bool {
	return connectors.ClassOf(err) == connectors.ClassInvalid || isAbsence(err)
}

// digest derives a correlation key from text.
func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:16])
}
