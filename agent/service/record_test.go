package service_test

import (
	"cmp"
	"fmt"
	"testing"

	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
)

func TestFindRecordAcceptsEveryName(t *testing.T) {
	tickets, bugs := &pact.Pact{Name: "tickets", Record: "ticket", Fields: []pact.Field{{Name: "comments", Type: pact.TypeComments}}}, &pact.Pact{Name: "bugs", Record: "bug"}
	env := &service.Env{
		Store: store.NewMemory(), Pacts: []*pact.Pact{tickets, bugs},
		Systems: []*service.System{{Name: "jira", Pact: tickets}, {Name: "snow", Pact: tickets}, {Name: "github", Pact: bugs}, {Name: "redmine", Pact: bugs}},
	}
	const sysID = "9d385017c611228701d22104cc95c371" // a local key in the form of a record ID
	for i, r := range [][3]string{
		{"jira", "10001", "PROJ-12"},
		{"snow", "46d44a23", "INC0010001"},
		{"github", "I_kwDO", "#12"},
		{"github", "I_kwDP", "#7"},
		{"redmine", "7", ""},
		{"snow", sysID, "INC0010002"},
	} {
		err := env.Store.Update(func(tx store.Tx) error {
			return localfeed.PutShadow(tx, r[0], &shadow.Record{ID: crdt.RecordID{byte(i + 1)}, Key: connectors.Key(r[1]), Number: r[2]})
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	err := env.Store.Update(func(tx store.Tx) error {
		comment := crdt.Register{Op: crdttest.Op(crdt.StampOf(1000, 0), "globex", 1, "hello")}
		comment.Op.Key = crdt.Key{Pact: "tickets", Type: tickets.EntriesType("comments"), Record: crdt.RecordID{20}, Field: pact.FieldEntry}
		if _, err := localfeed.Put(tx, &comment); err != nil {
			return err
		}
		return journal.Add(tx, "bugs", crdt.RecordID{21}, 1, []journal.Line{{Kind: journal.Edited}})
	})
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		sysID: "tickets 6", crdt.RecordID{20}.String(): "tickets 20", crdt.RecordID{21}.String(): "bugs 21", crdt.RecordID{22}.String(): service.CodeUnknownRecord,
		"10001": "tickets 1", "PROJ-12": "tickets 1", "proj-12": "tickets 1", "jira:PROJ-12": "tickets 1", "INC0010001": "tickets 2",
		"#12": "bugs 3", "12": "bugs 3", crdt.RecordID{3}.String(): "bugs 3",
		"7": "bugs 5", "#7": "record.ambiguous", "github:#7": "bugs 4", "redmine:#7": "bugs 5",
		"snow:PROJ-12": service.CodeUnknownRecord, "#": service.CodeUnknownRecord, "": service.CodeUnknownRecord,
	} {
		key, err := env.FindRecord(name, "")
		if got := cmp.Or(adminrpc.CodeOf(err), fmt.Sprint(key.Pact, " ", key.Record[0])); got != want {
			t.Errorf("FindRecord(%q) = %s, %v; want %s", name, got, err, want)
		}
	}
}
