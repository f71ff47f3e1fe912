package pactfile_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

var update = flag.Bool("update", false, "rewrite the golden files")

func TestLoad(t *testing.T) {
	src, err := os.ReadFile("testdata/ops-incidents.yaml")
	if err != nil {
		t.Fatal(err)
	}
	p, findings := pactfile.Load("ops-incidents.yaml", src)
	if len(findings) > 0 {
		t.Fatal(findings)
	}
	if p.Name != "ops-incidents" || p.Version != 3 || p.Limits.OpsPerSecond != 500 || len(p.Fields) != 9 {
		t.Errorf("%+v", p)
	}
	if f, ok := p.Field("impact_note"); !ok || !reflect.DeepEqual(f.Writers, []crdt.Site{"globex"}) {
		t.Errorf("%+v", f)
	}
	if q, err := pact.Decode(p.Encode()); err != nil || q.Version != 3 {
		t.Errorf("%v", err)
	}
}

// "history_days: 0" differs from a missing key.
func TestHistoryDays(t *testing.T) {
	src, err := os.ReadFile("testdata/ops-incidents.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]int{"": 0, ", history_days: 0": pact.HistoryNone, ", history_days: 30": 30} {
		changed := strings.Replace(string(src), "records: 100000", "records: 100000"+text, 1)
		p, findings := pactfile.Load("ops.yaml", []byte(changed))
		if len(findings) > 0 || p.Limits.HistoryDays != want {
			t.Errorf("%q: %v, %v", text, findings, p)
		}
	}
}

// TestInvalidFiles compares the findings of each file in testdata/broken with a golden file.
func TestInvalidFiles(t *testing.T) {
	files, err := filepath.Glob("testdata/broken/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("%v, %d files", err, len(files))
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			src, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			p, findings := pactfile.Load(filepath.Base(file), src)
			if p != nil || len(findings) == 0 {
				t.Fatalf("a broken pact was loaded: %+v", p)
			}
			var got strings.Builder
			for _, f := range findings {
				got.WriteString(f.Error() + "\n")
			}
			golden := strings.TrimSuffix(file, ".yaml") + ".golden"
			if *update {
				if err := os.WriteFile(golden, []byte(got.String()), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			want, err := os.ReadFile(golden)
			if err != nil || got.String() != string(want) {
				t.Errorf("%v\ngot  %swant %s", err, got.String(), want)
			}
		})
	}
}

func FuzzLoad(f *testing.F) {
	src, err := os.ReadFile("testdata/ops-incidents.yaml")
	if err != nil {
		f.Fatal(err)
	}
	f.Add(src)
	f.Fuzz(func(t *testing.T, src []byte) {
		p, findings := pactfile.Load("fuzz.yaml", src)
		if (p == nil) == (len(findings) == 0) {
			t.Fatalf("pact %v with %d findings", p, len(findings))
		}
		if p != nil && p.Validate() != nil {
			t.Fatal("loaded a pact that is not valid")
		}
	})
}

func TestEncryptionAndFormerMembers(t *testing.T) {
	load := func(top string) (*pact.Pact, string) {
		p, findings := pactfile.Load("pact.yaml", []byte("apiVersion: entente/v1\nkind: Pact\nmetadata: {name: ops, version: 2}\n"+
			"members: [acme, globex]\nrecord: ticket\n"+top+"\nfields:\n  price: {type: text}\n"))
		return p, fmt.Sprint(findings)
	}
	if p, findings := load("former_members: [initech]\nencryption: on"); p == nil || p.Unencrypted || !p.WasMember("initech") {
		t.Errorf("got %+v, %s", p, findings)
	}
	if p, findings := load("encryption: off"); p == nil || !p.Unencrypted {
		t.Errorf("got %+v, %s", p, findings)
	}
	if p, findings := load("encryption: of"); p != nil || !strings.Contains(findings, "invalid value") {
		t.Errorf("got %+v, %s", p, findings)
	}
}

func TestPrimaryKeysAndForeignKeysSurviveEncodingAndFormatting(t *testing.T) {
	const src = `apiVersion: entente/v1
kind: Pact
metadata: {name: shop, version: 1}
members: [a, b]
record: order
primary_key: [id]
fields:
  id: {type: number, required: true}
related:
  line:
    primary_key: [order_id, day]
    fields:
      order_id: {type: number, to: order, required: true}
      day: {type: date, required: true}
`
	p, findings := pactfile.Load("shop.yaml", []byte(src))
	if len(findings) > 0 {
		t.Fatal(findings)
	}
	decoded, err := pact.Decode(p.Encode())
	if err != nil {
		t.Fatal(err)
	}
	again, findings := pactfile.Load("shop.yaml", pactfile.Format(decoded))
	if len(findings) > 0 {
		t.Fatal(findings)
	}
	line := again.ViewFor("line")
	if !again.PrimaryKey || !line.PrimaryKey || len(line.Key) != 2 || !line.Precedes("order") || again.Precedes("line") {
		t.Errorf("got %+v", again)
	}
	for _, change := range [][2]string{
		{"order_id: {type: number", "order_id: {type: text"},
		{"order_id: {type: number", "order_id: {type: ref"},
		{"primary_key: [id]", "key: [id]"},
		{"primary_key: [id]", "primary_key: [id]\nkey: [id]"},
	} {
		if _, findings := pactfile.Load("shop.yaml", []byte(strings.Replace(src, change[0], change[1], 1))); len(findings) != 1 {
			t.Errorf("with %q: findings %v, want one", change[1], findings)
		}
	}
}
