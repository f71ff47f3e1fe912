package csv_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv"
)

type proposer interface {
	ProposeScope(ctx context.Context, types map[string]string, key []string, flag string) (map[string]string, connectors.Schema, []string, error)
}

func TestProposeScope(t *testing.T) {
	for name, c := range map[string]struct {
		content     string
		types       map[string]string
		scope, note string
	}{
		"Excel, United States": {
			content: "\ufeffSKU,Zip,Price,Qty,Added,Active\r\n007,10001,\"1,234.50\",3,7/3/2026,TRUE\r\n008,10002,12.5,\"1,200\",12/25/2026,FALSE\r\n",
			scope:   "delimiter:, encoding:utf-8-bom key:SKU types/Active:bool TRUE/FALSE types/Added:date M/D/YYYY types/Price:decimal 0.0 types/Qty:integer",
		},
		"Excel, Germany": {
			content: "Name;Artikelnummer;Gr\xf6\xdfe;Preis;Stand\r\nS\xe4ge, rot;1;01;1.234,50;03.07.2026 14:00\r\nBolzen;2;02;12,50;04.07.2026 09:05\r\n",
			scope:   "delimiter:; encoding:windows-1252 key:Artikelnummer types/Preis:decimal 0,00 types/Stand:datetime DD.MM.YYYY HH:mm:ss",
			note:    "--set csv.scope.encoding=windows-1250.*--set csv.scope.time_zone=",
		},
		"Excel, France": {
			content: "sep=;\r\nRéférence;Prix;Date;Actif\r\nA;1\u00a0234,5;03/07/2026;VRAI\r\nB;2;04/07/2026;FAUX\r\n",
			scope:   "delimiter:; encoding:utf-8 key:Référence types/Actif:bool VRAI/FAUX types/Date:date DD/MM/YYYY types/Prix:decimal 0,",
		},
		"Unicode text": {content: "\xff\xfei\x00d\x00\t\x00n\x00\n\x001\x00\t\x002\x00\n\x00", scope: "delimiter:tab encoding:utf-16 key:id types/n:integer"},
		"Google Sheets": {
			content: "Email,Seen,Version\r\na@example.org,2026-07-03,1.2.3\r\nb@example.org,,1.2.10",
			scope:   "delimiter:, encoding:utf-8 key:Email types/Seen:date YYYY-MM-DD",
		},
		"ambiguous": {
			content: "name,day,n\na,03/07/2026,1.234\nb,04/07/2026,2.500\n", scope: "delimiter:, encoding:utf-8 key:name",
			note: "only because its values are unique.*the day or the month may come first.*decimal point or a decimal comma",
		},
		"lists of digits": {
			content: "id,units,n,day\n1,2,1.234,03/07/2026\n2,\"2,4\",,\n3,0,,\n4,\"2,2\",,\n5,2,,\n", scope: "delimiter:, encoding:utf-8 key:id",
			note: "values of a list.*decimal point or a decimal comma.*the day or the month may come first",
		},
		"quoted prices": {
			content: "id,price,n\n1,\"12,50\",1\n2,\"3,00\",\"2,5\"\n3,4,1\n",
			scope:   "delimiter:, encoding:utf-8 key:id types/n:decimal 0, types/price:decimal 0,",
		},
		"quoted fractions in several columns": {
			content: "id,a,b\n1,\"1,5\",\"0,25\"\n2,\"2,75\",\"2,5\"\n",
			scope:   "delimiter:, encoding:utf-8 key:id types/a:decimal 0,0 types/b:decimal 0,0",
		},
		"units": {
			content: "id,a,b,c\n1,12.50 €,$3,12.50 €\n2,$3.00,$4,3.00 €\n3,£7.25,5,-1.00 €\n",
			scope:   "delimiter:, encoding:utf-8 key:id types/b:decimal $0. types/c:decimal 0.00 €", note: "different units",
		},
		"versions": {
			content: "id,version,firmware,x\n1,1.1,1.1,1.0\n2,1.2,1.10,2.25\n3,2.0,2.0,3\n",
			scope:   "delimiter:, encoding:utf-8 key:id types/x:decimal 0.", note: "--set 'csv.scope.types/firmware=decimal 0.0'",
		},
		"unclear dates": {
			content: "id,born,day\n1,12/25/48,25/11/2026\n2,1/2/99,26.11.2026\n",
			scope:   "delimiter:, encoding:utf-8 key:id", note: "two digits.*different ways",
		},
		"other spellings": {
			content: "id, a, b, c\n1, 1.5E+03, \u22127, 1\n2, 9.9E-01, 3, n/a\n3, 2.0, 4, 2\n",
			scope:   "delimiter:, encoding:utf-8 key:id types/a:decimal 0.0 types/b:integer", note: "a space follows the delimiter.*line 3 has no number",
		},
		"types of a pact": {
			content: "id;n;price;day\n1;2;3;\n", types: map[string]string{"n": "text", "price": "decimal", "day": "date"},
			scope: "delimiter:; encoding:utf-8 key:id types/day:date types/price:decimal 0,",
		},
	} {
		t.Run(name, func(t *testing.T) {
			scope, _, notes, err := newFixture(t, csv.Scope{}, c.content).object.(proposer).ProposeScope(t.Context(), c.types, nil, "--set csv.scope.")
			check(t, err)
			_, _, inForm, err := newFixture(t, csv.Scope{}, c.content).object.(proposer).ProposeScope(t.Context(), c.types, nil, "")
			if check(t, err); len(inForm) != len(notes) || strings.Contains(fmt.Sprint(inForm), "=") {
				t.Errorf("the notes for a form are %q", inForm)
			}
			notes = notes[1:] // the first has all columns
			if got := fmt.Sprint(scope); got != "map["+c.scope+"]" {
				t.Errorf("proposed %s, want %s", got, c.scope)
			}
			want := strings.FieldsFunc(strings.ReplaceAll(c.note, ".*", "\n"), func(r rune) bool { return r == '\n' })
			if len(notes) != len(want) {
				t.Fatalf("the notes are %q, want %q", notes, want)
			}
			for i, note := range notes {
				if !strings.Contains(note, want[i]) {
					t.Errorf("the note %q lacks %q", note, want[i])
				}
			}
			// Every row can be read with the proposed scope.
			proposed := csv.Scope{Delimiter: scope["delimiter"], Encoding: scope["encoding"], Key: []string{scope["key"]}, Types: map[string]string{}}
			for key, spec := range scope {
				if column, ok := strings.CutPrefix(key, "types/"); ok {
					proposed.Types[column] = spec
				}
			}
			f := newFixture(t, proposed, c.content)
			keys, err := f.changes()
			check(t, err)
			for key := range strings.FieldsSeq(keys) {
				f.readAll(connectors.Key(key))
			}
		})
	}
	for content, want := range map[string]string{
		"a,b\n1,1\n1,1\n":                  "--scope key=",
		"Prices\nsku;price\nA;1,5\nB;2\n":  `its header on line 2 (remove the lines above the header); its first line gives the columns ["Prices"]`,
		"Prices,\n\nsku,price\nA,1\nB,2\n": "its header on line 3",
	} {
		_, _, _, err := newFixture(t, csv.Scope{}, content).object.(proposer).ProposeScope(t.Context(), nil, nil, "--scope ")
		wantError(t, err, connectors.ClassInvalid, want)
	}
}

func TestProposalShowsEachColumn(t *testing.T) {
	f := newFixture(t, csv.Scope{}, "sku,name,price\nA,a,1.50\nB,b,2.00\nTotal,,3.50\n")
	scope, _, notes, err := f.object.(proposer).ProposeScope(t.Context(), nil, nil, "--scope ")
	check(t, err)
	const columns = `"sku": text (key); "name": text; "price": decimal 0.00.`
	if scope["key"] != "sku" || len(notes) != 2 || !strings.Contains(notes[0], columns) || !strings.Contains(notes[1], "line 4 looks like a line of totals") {
		t.Errorf("proposed %v with the notes %q", scope, notes)
	}
}
