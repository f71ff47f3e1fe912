package intents

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/storetest"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

func TestRowsRoundTrip(t *testing.T) {
	op := crdt.OpID{Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 3}, Seq: 9}
	in := &plan.Intent{
		ID: 4, Kind: connectors.WriteAddEntry, State: plan.IntentInDoubt, Record: crdt.RecordID{1}, Child: crdt.RecordID{2},
		Key: "12", Revision: "r1", Mark: "7", CalledMillis: 10, SinceMillis: 20, Attempts: 1, MayExist: true, Correlation: "c",
		Receipt:    connectors.Receipt{Key: "13", Revision: "r2", Entry: "8"},
		Collection: connectors.Worklogs, ContentDigest: "\xff", EntryVersion: op,
		Entry: connectors.EntryInput{Key: "9", At: time.UnixMilli(99).UTC(), Body: "body", Internal: true, Seconds: 60, Name: "plan.txt", Bytes: 7},
		Fields: shadow.SortedMapOf(map[crdt.Field]plan.FieldWrite{
			"status": {},
			"title": {
				Before:  model.Tuple{{Name: "prefix", Value: value.Null()}, {Name: "subject", Value: value.Text("a")}},
				Writes:  model.Tuple{{Name: "subject", Value: value.Text("b")}},
				Version: shadow.Version{ID: op, Stamp: 5, Origin: crdt.Position{Epoch: 1, Offset: 2}},
			},
		}),
	}
	storetest.CheckRows(t, openIntents, in)
	storetest.CheckRows(t, duplicates, &plan.Duplicate{Create: in, CreatedMillis: 2, Deleted: true})
	storetest.CheckSchema(t, openIntents, in, table.Intents, &agentv1.Intent{
		Id: 4, Kind: uint32(in.Kind), State: uint32(plan.IntentInDoubt), Record: in.Record[:], Child: in.Child[:],
		Key: "12", Revision: "r1", Mark: "7", CalledMillis: 10, SinceMillis: 20, Attempts: 1, MayExist: true, Correlation: "c",
		ReceiptKey: "13", ReceiptRevision: "r2", ReceiptEntry: "8", Collection: string(in.Collection), ContentDigest: "\xff", EntryVersion: table.EncodeOpID(op),
		Entry: &agentv1.EntryInput{Key: "9", AtMillis: 99, Body: "body", Internal: true, Seconds: 60, Name: "plan.txt", Bytes: 7},
		Fields: []*agentv1.IntentField{{Name: "status"}, {
			Name: "title", Before: "\x01\x06prefix\x01\x00\x07subject\x03\x04\x01a", Writes: "\x01\x07subject\x03\x04\x01b",
			Author: &agentv1.OpID{Site: "acme", Agent: "main", Incarnation: 3}, Seq: 9, Stamp: 5, OriginEpoch: 1, OriginOffset: 2,
		}},
	})
}
