package systemio

import (
	"testing"

	"github.com/entente-sync/entente/agent/store/storetest"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

func TestRowsRoundTrip(t *testing.T) {
	fields := map[string]value.Value{"subject": value.Text("a"), "size": value.Int(1)}
	rec := connectors.Record{Revision: "2", Correlation: "c1", Deleted: true, Fields: fields}
	rec.SetEntries(connectors.Comments, []connectors.Entry{
		{Key: "1", Correlation: "c2", Body: "body", Internal: true, Seconds: 60, Name: "plan.txt", Bytes: 7, Author: self},
	})
	storetest.CheckRows(t, records, rec)
	storetest.CheckRows(t, pendingWrites, connectors.Write{Correlation: "c1", Fields: fields})
}
