package intents

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/storetest"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/formattest"
	"github.com/entente-sync/entente/crdt/value"
)

func TestRowsRoundTrip(t *testing.T) {
	op := crdt.OpID{Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 3}, Seq: 9}
	in := &plan.Intent{
		ID: 4, Kind: connectors.WriteAddEntry, State: plan.IntentInDoubt, Record: crdt.RecordID{1}, Child: crdt.RecordID{2},
		Key: "12", Revision: "r1", Mark: "7", CalledMillis: 10, SinceMillis: 20, Attempts: 1, MayExist: true, Correlation: "c",
		Receipt:    connectors.Receipt{Key: "13", Revision: "r2", Entry: "8", Files: []string{"10"}},
		Collection: connectors.Worklogs, ContentDigest: "\xff", EntryVersion: op,
		Files: []plan.AddedFile{{Child: crdt.RecordID{3}, Name: "shot.png", Bytes: 5, Internal: true, ContentDigest: "\xfe"}}, FilesMark: "6",
		Entry: connectors.EntryInput{Key: "9", At: time.UnixMilli(99).UTC(), Body: "body", Internal: true, Seconds: 60, Name: "plan.txt", Bytes: 7},
	}
	in.Fields.Set("status", plan.FieldWrite{})
	in.Fields.Set("title", plan.FieldWrite{
		Before:  model.Tuple{{Name: "prefix", Value: value.Null()}, {Name: "subject", Value: value.Text("a")}},
		Writes:  model.Tuple{{Name: "subject", Value: value.Text("b")}},
		Version: shadow.Version{ID: op, Stamp: 5, Origin: crdt.Position{Epoch: 1, Offset: 2}},
	})
	storetest.CheckRows(t, openIntents, in)
	storetest.CheckRows(t, duplicates, &plan.Duplicate{Create: in, CreatedMillis: 2, Deleted: true})
	update := &plan.Intent{Kind: connectors.WriteUpdate, State: plan.IntentDone, Reply: plan.ReplyFailed, Record: in.Record, EntryVersion: op, Fields: in.Fields}
	group := []EarlyWrite{{"shop", in}, {"crm", update}}
	storetest.CheckRows(t, EarlyWrites, group)

	lines := formattest.Encodings(&group, func(group *[]EarlyWrite) []byte {
		stored, err := EarlyWrites.Encode(*group)
		if err != nil {
			t.Fatal(err)
		}
		return stored
	})
	lines = append(lines, formattest.Encodings(&plan.Duplicate{Create: update, CreatedMillis: 2}, func(d *plan.Duplicate) []byte {
		var w table.Writer
		writeDuplicate(&w, d)
		return w
	})...)
	formattest.Pin(t, "intents", store.Format, lines...)
}
