package intents

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table/tabletest"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

func TestRowsRoundTrip(t *testing.T) {
	op := crdt.OpID{Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 3}, Seq: 9}
	tabletest.Check(t, openIntents, &Intent{
		ID: 4, Kind: connectors.WriteUpdate, State: StateInDoubt, Record: crdt.RecordID{1}, Child: crdt.RecordID{2},
		Key: "12", Revision: "r1", Mark: "7", CalledMillis: 10, SinceMillis: 20, Attempts: 1, MayExist: true,
		Receipt:    connectors.Receipt{Key: "13", Revision: "r2", Entry: "8"},
		Collection: connectors.Worklogs, ContentDigest: "\xff", EntryVersion: op,
		Entry: connectors.EntryInput{Key: "9", At: time.UnixMilli(99).UTC(), Body: "body", Internal: true, Seconds: 60, Name: "plan.txt", Bytes: 7},
		Fields: map[crdt.Field]Field{
			"status": {},
			"title": {
				Before:  model.Tuple{"subject": value.Text("a"), "prefix": value.Null()},
				Writes:  model.Tuple{"subject": value.Text("b")},
				Version: shadow.Version{ID: op, Stamp: 5, Origin: crdt.Position{Epoch: 1, Offset: 2}},
			},
		},
	})
}
