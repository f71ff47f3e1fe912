package localfeed

import (
	"fmt"
	"testing"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/formattest"
	"github.com/entente-sync/entente/crdt/value"
)

func TestPackedRowsArePinned(t *testing.T) {
	author := crdt.Author{Site: "acme", Agent: "main", Incarnation: 2}
	from := &source{
		author: author, stamp: 3, pactVersion: 4, binding: 5, batch: 6, header: []byte("header"),
		evidence: crdt.Evidence{Class: crdt.EvidencePoll, UncertaintyMillis: 7},
	}
	title := version{source: from, field: "title", seq: 8, origin: crdt.Position{Epoch: 9, Offset: 10}, value: []byte("value"), envelopeBytes: 11, digest: crdt.Digest{12}}
	status := version{source: from, field: "status", seq: 13, position: 14, base: &crdt.Base{Pred: crdt.OpID{Author: author, Seq: 15}}}

	copied := &shadow.Record{
		ID: crdt.RecordID{16}, Key: "key", Number: "number", Revision: "revision", HistoryID: "history", Rules: "rules", KeySpace: "space",
		Updated: 17, Created: 18, Generation: 19, Binding: 20, FieldSerial: 21, Exempt: true,
		Existence: shadow.PastOf([]shadow.PastValue{{Value: "past", Mark: 22, AtMillis: 23, CommittedMillis: 24}}),
	}
	copied.Accounts.Set("account", 25)
	copied.Fields.Set("title", shadow.Field{
		Observed: shadow.ValuesOf(shadow.Tuple{{Name: "summary", Value: value.Text("text")}}), WroteMillis: 26,
		Version: shadow.Version{ID: title.id(), Stamp: from.stamp, Origin: title.origin},
	})
	copied.Fields.Set("due", shadow.Field{
		Version:     shadow.Version{ID: crdt.OpID{Author: author, Seq: 27}, Stamp: 28},
		EchoWritten: "written", EchoObserved: "observed", Reverting: "reverting", Derived: "derived", Past: "past", Restored: "restored",
	})

	row := &recordRow{
		registers: []version{title}, expected: []version{status}, pending: []uint64{14, 29}, erased: true,
		copies: []localCopy{{system: "jira", shadow: copied}, {system: "desk", spilled: true}},
	}
	lines := formattest.Encodings(row, func(r *recordRow) []byte {
		var w table.Writer
		writeRow(&w, r)
		return w
	})
	var w table.Writer
	shadow.Write(&w, copied, nil) // the second encoding of the row has only spilled shadows
	formattest.Pin(t, "records", store.Format, append(lines, fmt.Sprintf("%x", []byte(w)))...)
}
