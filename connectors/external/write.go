package external

import (
	"context"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/connectors"
	connectorv1 "github.com/entente-sync/entente/proto/entente/connector/v1"
)

// sink is an object that is not read-only.
type sink struct{ *object }

// Write implements connectors.Sink. It sends batches, and each new attachment by itself.
func (s sink) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	results := make([]connectors.WriteResult, len(ws))
	var batched []int
	for i := range ws {
		if w := &ws[i]; w.Kind == connectors.WriteAddEntry && w.Collection == connectors.Attachments {
			results[i] = s.upload(ctx, w)
		} else {
			batched = append(batched, i)
		}
	}
	for chunk := range slices.Chunk(batched, max(s.caps.WriteBatch, 1)) {
		request := &connectorv1.WriteRequest{Scope: s.scope}
		for _, i := range chunk {
			request.Writes = append(request.Writes, s.encodeWrite(&ws[i]))
		}
		some, err := s.send(ctx, request)
		if err != nil {
			some = slices.Repeat([]connectors.WriteResult{{Err: err}}, len(chunk))
		}
		for j, i := range chunk {
			results[i] = some[j]
		}
	}
	return results
}

// beginWrite prepares a call that writes. Its own errors mean that nothing was sent.
func (s sink) beginWrite(ctx context.Context, op string) (*call, error) {
	k, err := s.begin(ctx, op)
	if err != nil {
		return nil, err
	}
	precondition := connectors.PreconditionOf(ctx)
	if err := precondition.Check(ctx); err != nil {
		k.end()
		return nil, err
	}
	precondition.MarkWritten()
	k.writes = true
	return k, nil
}

func (s sink) send(ctx context.Context, request *connectorv1.WriteRequest) ([]connectors.WriteResult, error) {
	k, err := s.beginWrite(ctx, "write")
	if err != nil {
		return nil, err
	}
	defer k.end()
	response, err := unary(k, k.program.client.Write, request)
	if err != nil {
		return nil, err
	}
	if got, want := len(response.GetResults()), len(request.GetWrites()); got != want {
		return nil, k.malformed(fmt.Errorf("%d results for %d writes", got, want))
	}
	var results []connectors.WriteResult
	for i, in := range response.GetResults() {
		results = append(results, s.result(k, request.GetWrites()[i].GetKey(), in))
	}
	return results, nil
}

// result converts the result of a write to the record key, or of a create if that is "". An empty
// result is not a success.
func (s sink) result(k *call, key string, in *connectorv1.WriteResult) connectors.WriteResult {
	if err := k.reported(in.GetError()); err != nil {
		return connectors.WriteResult{Err: err}
	}
	if !isKey(in.GetKey()) || key != "" && key != in.GetKey() || len(in.GetEntry()) > maxKeyBytes {
		return connectors.WriteResult{Err: k.malformed(errKey)}
	}
	receipt := connectors.Receipt{Key: connectors.Key(in.GetKey()), Revision: in.GetRevision(), Entry: in.GetEntry()}
	return connectors.WriteResult{Receipt: receipt, Record: s.optionalRecord(in.GetRecord(), receipt.Key)}
}

var writeKinds = map[connectors.WriteKind]connectorv1.WriteKind{
	connectors.WriteCreate:      connectorv1.WriteKind_WRITE_KIND_CREATE,
	connectors.WriteUpdate:      connectorv1.WriteKind_WRITE_KIND_UPDATE,
	connectors.WriteDelete:      connectorv1.WriteKind_WRITE_KIND_DELETE,
	connectors.WriteAddEntry:    connectorv1.WriteKind_WRITE_KIND_ADD_ENTRY,
	connectors.WriteUpdateEntry: connectorv1.WriteKind_WRITE_KIND_UPDATE_ENTRY,
	connectors.WriteDeleteEntry: connectorv1.WriteKind_WRITE_KIND_DELETE_ENTRY,
}

func (s sink) encodeWrite(w *connectors.Write) *connectorv1.Write {
	out := &connectorv1.Write{
		Kind: writeKinds[w.Kind], Key: validText(string(w.Key)), Fields: encodeValues(w.Fields), Correlation: w.Correlation,
		Deltas: map[string]*connectorv1.Delta{}, Collection: string(w.Collection), Quiet: w.Quiet, Selection: encodeSelection(w.Select),
	}
	if s.caps.Conditional {
		out.IfRevision = w.IfRevision
	}
	for name, d := range w.Deltas {
		out.Deltas[name] = &connectorv1.Delta{Add: d.Add, Remove: d.Remove, By: d.By}
	}
	if e := &w.Entry; w.Collection != "" {
		out.Entry = &connectorv1.Entry{
			Key: e.Key, Body: validText(e.Body), Internal: e.Internal, Seconds: e.Seconds,
			Name: validText(e.Name), Media: validText(e.Media), Size: e.Bytes, Fields: encodeValues(e.Fields),
		}
		if !e.At.IsZero() {
			out.Entry.AtMillis = e.At.UnixMilli()
		}
	}
	return out
}
