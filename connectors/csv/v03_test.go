package csv

import (
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv/volume"
)

// Version 0.3 dropped units, hid a spreadsheet's changes of texts, and let missing last rows wait in the connector.
func TestBaselineOfVersion03(t *testing.T) {
	const content = "id,zip,price\n1,1067,12.50 €\n"
	old := &baseline{
		Sum: checksum([]byte(content)), Columns: []string{"id", "zip", "price"}, Keys: []connectors.Key{"1", "2"},
		Rows: map[connectors.Key]*knownRow{
			"1": {Cells: []string{"1", "01067", "12.50"}, Shown: map[string]string{"zip": "1067", "price": "12.50 €"}},
			"2": {Cells: []string{"2", "", ""}},
		},
		Pending: map[connectors.Key]pending{"2": {Kind: 1}},
	}
	f, err := parseScope("files", Scope{File: "data.csv", Types: map[string]string{"price": "decimal 0.00"}})
	if err != nil {
		t.Fatal(err)
	}
	v, err := f.parseVersion(volume.Info{Name: f.File}, []byte(content), comparison{old: old})
	if err != nil {
		t.Fatal(err)
	}
	if rec, err := v.record("1", connectors.Selection{}); err != nil || len(rec.Doubtful) != 1 || rec.Doubtful[0] != "zip" || !v.doubted["2"] {
		t.Errorf("the row is %+v, %v, and the doubted keys are %v", rec, err, v.doubted)
	}
	if v, err = f.parseVersion(v.info, []byte(content+"3,,4.00 €\n4,,$4.00\n"), comparison{old: v.next}); err != nil {
		t.Fatal(err)
	}
	for key, fits := range map[connectors.Key]bool{"3": true, "4": false} {
		if _, err := v.record(key, connectors.Selection{}); (err == nil) != fits {
			t.Errorf("row %s has the error %v", key, err)
		}
	}
}
