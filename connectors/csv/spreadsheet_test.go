package csv_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv"
	"github.com/entente-sync/entente/crdt/value"
)

func testFile(t *testing.T, name string) string {
	content, err := os.ReadFile("testdata/" + name)
	check(t, err)
	return string(content)
}

var shopTypes = map[string]string{"price": "decimal 0.00", "stock": "integer", "born": "date", "seen": "datetime YYYY-MM-DD HH:mm:ss", "active": "bool"}

// saves returns testdata/original.csv as programs save it. LibreOffice Calc 7.4 wrote the first two. The others
// are written by hand.
func saves(t *testing.T) map[string]string {
	const german = "id;zip;phone;ean;code;city;price;stock;born;seen;active;;\r\n" +
		"9;10115;4,93012E+12;4,00638E+12;1,20E+04;??;0,1;0;02.01.2026;02.01.2026 00:00;WAHR;;\r\n" +
		"8;4109;-1215;1,23457E+18;02. Sep;K\xf6ln;12,5;3;25.12.1948;30.11.2026 09:05;FALSCH;;\r\n" +
		"7;1067;49301234;4,00638E+12;01. Feb;L\xf3dz;1.234,50;1.200;03.07.2026;03.07.2026 14:00;WAHR;;\r\n" +
		";;;;;;;;;;;;\r\n"
	const american = "id,zip,phone,ean,code,city,price,stock,born,seen,active\r\n" +
		"7,1067,49301234,4.00638E+12,2-Jan,?ód?,\"1,234.50\",\"1,200\",7/3/2026,7/3/2026 14:00,TRUE\r\n" +
		"8,4109,-1215,1.23457E+18,2-Sep,Köln,12.5,3,12/25/48,11/30/2026 9:05 AM,FALSE\r\n" +
		"9,10115,4.93012E+12,4.00638E+12,1.20E+04,??,0.1,0,1/2/2026,1/2/2026 0:00,TRUE\r\n"
	const french = "sep=;\nid;zip;phone;ean;code;city;price;stock;born;seen;active\n" +
		"7;1067;49301234;4006381333931;01-févr;Łódź;1\u202f234,50 €;1 200;03/07/2026;03/07/2026 14:00;VRAI\n" +
		"8;4109;+49-30-1234;1234567890123450000;02-sept;Köln;12,5;3;25/12/1948;30/11/2026 09:05;FAUX\n" +
		"9;10115;4930123456789;4006381333948;12000;螺栓;0,1;0;02/01/2026;02/01/2026 00:00;VRAI"
	original := testFile(t, "original.csv")
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(original, ",", "\t"))
	check(t, err)
	mac, err := charmap.Macintosh.NewEncoder().String(strings.ReplaceAll(american, "\r\n", "\r"))
	check(t, err)
	return map[string]string{
		"LibreOffice": testFile(t, "libreoffice.csv"), "LibreOffice, Windows-1252": testFile(t, "libreoffice-1252.csv"),
		"German": german, "American": "\ufeff" + american, "French": french, "UTF-16": wide, "Macintosh": mac,
		"misread UTF-8": strings.Replace(original, "Köln", "KÃ¶ln", 1),
	}
}

func (f *fixture) readAll(keys ...connectors.Key) (all []connectors.Record) {
	f.t.Helper()
	for _, key := range keys {
		rec, err := f.read(key)
		check(f.t, err)
		all = append(all, rec)
	}
	return all
}

// Each cell that a spreadsheet has saved keeps its value, is doubtful, or holds its row.
func TestReformattingIsNeverAnEdit(t *testing.T) {
	keys := []connectors.Key{"007", "008", "009"}
	for name, saved := range saves(t) {
		if name == "French" { // a currency symbol changes a text, and does not fit a number
			saved = strings.Replace(saved, " €", "", 1)
		}
		for typing, types := range map[string]map[string]string{"typed": shopTypes, "text": nil} {
			t.Run(name+"/"+typing, func(t *testing.T) {
				f := newFixture(t, csv.Scope{Types: types}, testFile(t, "original.csv"))
				f.wantChanges("007 008 009")
				want := f.readAll(keys...)
				f.put("data.csv", saved)
				for range 2 {
					if got, err := f.changes(); err != nil || strings.ContainsAny(got, "-?") {
						t.Fatalf("changes = %q, %v", got, err)
					}
					for i, rec := range f.readAll(keys...) {
						for column, v := range want[i].Fields {
							if rec.Fields[column].Equal(v) == slices.Contains(rec.Doubtful, column) {
								t.Errorf("%s of %s was %s, and is %s; the doubtful columns are %q", column, rec.Key, v, rec.Fields[column], rec.Doubtful)
							}
						}
					}
					f.restart()
				}
				// An operator rejects the changes.
				for _, rec := range want {
					check(t, f.write(connectors.Write{Kind: connectors.WriteUpdate, Key: rec.Key, Fields: rec.Fields}))
				}
				for i, rec := range f.readAll(keys...) {
					if !maps.EqualFunc(rec.Fields, want[i].Fields, value.Value.Equal) || len(rec.Doubtful) > 0 {
						t.Errorf("the row has %v with doubts about %q, want %v", rec.Fields, rec.Doubtful, want[i].Fields)
					}
				}
			})
		}
	}
}

func TestColumnThatIsSavedInAnotherLocale(t *testing.T) {
	const header = "id,price,born\n"
	types := map[string]string{"price": "decimal 0.00", "born": "date"}
	const original = header + "7,1234.50,2026-07-03\n8,12.50,2026-01-02\n9,1.50,2026-03-04\n"
	for name, c := range map[string]struct{ saved, old, written string }{
		"German":   {"id;price;born\r\n7;1.234,50;03.07.2026\r\n8;1,234;05.08.2026\r\n9;1,5;04.03.2026\r\n10;2.000,5;\r\n", "1,5;04.03.2026", "9,90;01.02.2027"},
		"American": {header + "7,1234.5,7/3/2026\n8,1.234,8/5/2026\n9,1.5,3/4/2026\n10,\"2,000.5\",\n", "1.5,3/4/2026", "9.90,02/01/2027"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, csv.Scope{Types: types}, original)
			f.wantChanges("7 8 9")
			f.put("data.csv", c.saved)
			f.wantChanges("10 8")
			wantRows := func() {
				t.Helper()
				f.wantRow("7", "born=2026-07-03 id=7 price=1234.5")
				f.wantRow("8", "born=2026-08-05 id=8 price=1.234")
				f.wantRow("10", "born= id=10 price=2000.5")
			}
			wantRows()
			// A write has the notation of the file.
			w := update("9", "born", value.Date(time.Date(2027, 2, 1, 0, 0, 0, 0, time.UTC)))
			w.Fields["price"], _ = value.ParseDecimal("9.9")
			check(t, f.write(w))
			f.wantContent(strings.Replace(c.saved, c.old, c.written, 1))
			f.restart()
			wantRows()
			f.wantRow("9", "born=2027-02-01 id=9 price=9.9")
		})
	}
}

func TestWriteLeavesReformattedTexts(t *testing.T) {
	f := newFixture(t, csv.Scope{}, "id,code,n\n1,1.10,a\n2,007,a\n3,008,a\n4,Łódź,a\n")
	f.wantChanges("1 2 3 4")
	const saved = "id,code,n\n1,1.1,a\n2,7,a\n3,008,a\n4,?ód? Süd,"
	f.put("data.csv", saved+"a\n")
	f.wantChanges("1 2 4")
	check(t, f.write(update("4", "n", value.Text("b"))))
	f.wantContent(saved + "b\n")
	f.restart()
	f.wantRow("1", "code=1.1 id=1 n=a doubtful:code")
	f.wantRow("2", "code=7 id=2 n=a doubtful:code")
	f.wantRow("4", "code=?ód? Süd id=4 n=b doubtful:code")
	f.put("data.csv", strings.Replace(saved, "1.1", "1.2", 1)+"b\n")
	f.wantRow("1", "code=1.2 id=1 n=a")
}

func TestCellsThatDoNotFitWait(t *testing.T) {
	for name, c := range map[string]struct {
		kind, known string
		// added has the cells of new rows, each with its value or, after "!", the cause of its hold.
		added [][2]string
	}{
		"leading zeros":     {"integer", "4711", [][2]string{{"00815", "!leading zero"}, {"+4930", "!plus sign"}, {"12E3", "!type"}, {"815", "815"}}},
		"thousands":         {"integer", "4711", [][2]string{{"1.200", "!two ways"}, {"4.00638E+12", "!shortened"}}},
		"known thousands":   {"integer", `"4,711"`, [][2]string{{`"1,200"`, "1200"}, {"1.200", "!type"}}},
		"units":             {"decimal 0.00 €", "12.50 €", [][2]string{{"$3.00", "!another unit"}, {"3.00", "3"}, {"€4", "4"}, {"5%", "!type"}}},
		"a decimal comma":   {"decimal 0.00", "12.50", [][2]string{{`"3,5"`, "!type"}, {"1.234", "!two ways"}, {"1.25", "1.25"}}},
		"an ambiguous mark": {"decimal 0.00", "12.50", [][2]string{{`"1,234"`, "!two ways"}}},
		"two orders": {"date DD/MM/YYYY", "25/11/2026", [][2]string{
			{"3/14/2026", "!type"}, {"3/4/2026", "!two ways"}, {"03/04/2026", "!two ways"}, {"14/03/2026", "2026-03-14"},
		}},
		"one order": {"date DD/MM/YYYY", "25/11/2026", [][2]string{
			{"03/04/2026", "2026-04-03"}, {"3/4/2026", "!two ways"}, {"25/12/48", "!type"}, {"25.12.2026", "!type"}, {"2026-12-25", "2026-12-25"},
		}},
		"no order": {"date", "2026-11-25", [][2]string{{"3/14/2026", "!type"}, {"14/3/2026", "!type"}, {"3/4/2026", "!two ways"}}},
	} {
		t.Run(name, func(t *testing.T) {
			content := "id,x,n\n0," + c.known + ",a\n"
			f := newFixture(t, csv.Scope{Types: map[string]string{"x": c.kind}}, content)
			f.wantChanges("0")
			for i, cell := range c.added {
				content += fmt.Sprintf("%d,%s,a\n", i+1, cell[0])
			}
			f.put("data.csv", content)
			for _, n := range []string{"b", "c"} { // neither a write, a restart nor time ends a hold
				for i, cell := range c.added {
					key := connectors.Key(fmt.Sprint(i + 1))
					if cause, held := strings.CutPrefix(cell[1], "!"); held {
						f.wantHeld(key, fmt.Sprintf(`data.csv, line %d: column "x"`, i+3))
						f.wantHeld(key, cause)
					} else {
						f.wantRow(key, fmt.Sprintf("id=%s n=a x=%s", key, cell[1]))
					}
				}
				check(t, f.write(update("0", "n", value.Text(n))))
				f.ahead += 30 * 24 * time.Hour
				f.restart()
			}
		})
	}
}

func TestCellThatIsNotSyncedHoldsNothing(t *testing.T) {
	f := newFixture(t, csv.Scope{Types: map[string]string{"x": "integer"}}, "id,x,n\n1,007,a\n")
	_, err := connectors.ReadOne(t.Context(), f.object.(connectors.Source), "1", connectors.Selection{Fields: []string{"n"}})
	check(t, err)
}

func TestCorrectedCellIsListed(t *testing.T) {
	f := newFixture(t, csv.Scope{Types: map[string]string{"x": "integer"}}, "id,x\n1,7\n")
	f.wantChanges("1")
	for _, cell := range []string{"seven", "7"} {
		f.put("data.csv", "id,x\n1,"+cell+"\n")
		f.wantChanges("1")
	}
	f.wantRow("1", "id=1 x=7")
}

func TestFileFromAnotherLocaleWithoutEvidence(t *testing.T) {
	f := newFixture(t, csv.Scope{Types: map[string]string{"day": "date", "n": "decimal"}}, "id,ean,day,n\n2,,,\n3,,,\n4,,,\n5,,,\n")
	f.wantChanges("2 3 4 5")
	f.put("data.csv", "id;ean;day;n\n2;4,00638E+12;;\n3;;3/4/2026;\n4;;;1,234\n5;;;1.234\n")
	f.wantHeld("2", "shortened")
	for _, key := range []connectors.Key{"3", "4", "5"} {
		f.wantHeld(key, "two ways")
	}
}

func TestLineOfTotalsWaits(t *testing.T) {
	const rows = "id,name,n\nA,a,1.50\nB,b,2\nC,c,3\n"
	for line, key := range map[string]connectors.Key{"Total,,6.50\n": "Total", "Grand total:,3,7\n": "Grand total:", "Yhteensä,,6.5\n": "Yhteensä", ",Sum,6.5\n": `"line 5"`} {
		t.Run(line, func(t *testing.T) {
			f := newFixture(t, csv.Scope{}, rows+line)
			f.wantHeld(key, "line 5: the row looks like a line of totals")
			check(t, f.write(update("A", "n", value.Text("9"))))
			check(t, f.write(create(fields{"id": value.Text("D"), "name": value.Text("d"), "n": value.Text("4")})))
			f.wantContent(strings.Replace(rows, "1.50", "9", 1) + "D,d,4\n" + line)
			f.put("data.csv.done", "")
			f.restart()
			f.wantHeld(connectors.Key(strings.Replace(string(key), "5", "6", 1)), "line of totals")
		})
	}
	f := newFixture(t, csv.Scope{}, rows+"Total,oil,7\nE,,8\n")
	f.readAll("Total", "E")
	newFixture(t, csv.Scope{}, rows+"Total,3,6.5\nE,e,8\n").wantHeld("Total", "line of totals")
}

func TestTitleAboveTheHeader(t *testing.T) {
	for _, title := range []string{"Price list\n\n", "Price list;;\n;;\n", "Exported;2026-01-01\nby Ann\n"} {
		for _, end := range []string{"", "\n"} {
			_, err := newFixture(t, csv.Scope{}, title+"id;name;n\n1;a;2,5"+end).changes()
			wantError(t, err, connectors.ClassUnavailable, "its header on line 3")
		}
	}
}

func TestThousandsSeparators(t *testing.T) {
	f := newFixture(t, csv.Scope{Delimiter: ";", Types: map[string]string{"n": "decimal 0,00"}}, "id;n\n1;1.234,50\n2;1.234\n3;-1 234,5\n4;1'234,5")
	for i, want := range []string{"1234.5", "1234", "-1234.5", "1234.5"} {
		f.wantRow(connectors.Key(fmt.Sprint(i+1)), fmt.Sprintf("id=%d n=%s", i+1, want))
	}
}

func TestOtherCodePageIsRecognized(t *testing.T) {
	f := newFixture(t, csv.Scope{}, "id,Straße\n1,Łódź\n2,a\n")
	f.wantChanges("1 2")
	saved, err := charmap.Windows1250.NewEncoder().String("id,Straße\n1,Łódź\n2,Gdańsk\n")
	check(t, err)
	f.put("data.csv", saved)
	f.wantChanges("2")
	f.put("data.csv", "id,Stra?e\n1,??d?\n2,Gda?sk\n")
	f.wantChanges("1 2")
	f.wantRow("2", "Straße=Gda?sk id=2 doubtful:Straße")
}

func TestKeysThatBecomeOneText(t *testing.T) {
	const original = "ean,name,n\n4006381333931,a,1\n4006381333948,b,1\n4006381333955,c,1\n007,d,1\n7,e,1\n1-2,f,1\nend,g,1\n"
	const short = "4.00638E+12"
	for name, c := range map[string]struct{ saved, missing string }{
		"in order":         {"X,a,1\nX,b,1\nX,c,1\n7,d,1\n7,e,1\n2-Jan,f,1\n", ""},
		"sorted":           {"2-Jan,f,1\n7,e,1\n7,d,1\nX,c,1\nX,b,1\nX,a,1\n", ""},
		"edited":           {"X,a,1\nX,b,2\nX,c,1\n7,d,1\n7,e,1\n2-Jan,f,2\n", ""},
		"sorted and edits": {"X,c,2\nX,b,2\nX,a,2\n7,e,1\n7,d,1\n2-Jan,f,1\n", ""},
		"deleted":          {"X,a,1\nX,c,1\n7,d,1\n2-Jan,f,1\n", "?4006381333948 ?7"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, csv.Scope{Key: []string{"ean"}}, original)
			_, err := f.changes()
			check(t, err)
			f.put("data.csv", "ean,name,n\n"+strings.ReplaceAll(c.saved, "X", short)+"end,g,1\n")
			listed, err := f.changes()
			check(t, err)
			known := strings.Fields("4006381333931 4006381333948 4006381333955 007 1-2")
			if got := strings.Join(slices.DeleteFunc(strings.Fields(listed), func(key string) bool { return slices.Contains(known, key) }), " "); got != c.missing {
				t.Fatalf("the new and missing rows are %q, want %q", got, c.missing)
			}
			f.restart()
			f.wantRow("007", "ean=7 n=1 name=d doubtful:ean")
			f.wantField("4006381333931", "name", value.Text("a"))
			f.wantField("007", "name", value.Text("d"))
		})
	}

	f := newFixture(t, csv.Scope{Key: []string{"ean"}}, original)
	_, err := f.changes()
	check(t, err)
	f.put("data.csv", "ean,name,n\n"+short+",x,1\n"+short+",y,1\n007,d,1\n7,e,1\n1-2,f,1\nend,g,1\n")
	if got, err := f.changes(); err != nil || slices.ContainsFunc(strings.Fields(got), func(key string) bool { return key[0] == '-' || key[0] == '?' }) {
		t.Fatalf("changes = %q, %v", got, err)
	}
	f.wantHeld(`"line 2"`, "that of several rows")
	f.wantHeld("4006381333931", "line 2")
}

func TestUnevenRowsOfExcel(t *testing.T) {
	f := newFixture(t, csv.Scope{}, "id,a,b\n1,x,\n2,x,\n3,x,y\n")
	f.wantChanges("1 2 3")
	f.put("data.csv", "id,a,b\n1,x\n2,z\n3,x,y,,\n")
	f.wantChanges("2")
	check(t, f.write(update("1", "b", value.Text("w"))))
	f.wantContent("id,a,b\n1,x,w\n2,z\n3,x,y,,\n")
	f.put("data.csv", "id,a,b\n1,x,w\n2,z,\n3,x, unquoted,\n")
	f.wantHeld("3", "4 fields instead of 3")
}

func TestWriteOfWhatACellShows(t *testing.T) {
	f := newFixture(t, csv.Scope{}, "id,zip\n1,01067\n")
	f.wantChanges("1")
	f.put("data.csv", "id,zip\n1,1067\n")
	check(t, f.write(update("1", "zip", value.Text("1067"))))
	f.restart()
	f.wantRow("1", "id=1 zip=1067")
}

func TestSaveOfAnOutdatedCopy(t *testing.T) {
	const opened = "id,price,name\n1,10.50,a\n2,20,b\n3,30,c\n4,40,d\n"
	f := newFixture(t, csv.Scope{}, opened)
	f.wantChanges("1 2 3 4")
	check(t, f.write(update("1", "price", value.Text("98"))))
	check(t, f.write(update("1", "price", value.Text("99"))))
	check(t, f.write(update("2", "price", value.Text("21"))))
	check(t, f.write(create(fields{"id": value.Text("5"), "price": value.Text("50")})))
	check(t, f.write(connectors.Write{Kind: connectors.WriteDelete, Key: "3"}))
	f.wantChanges("-3 1 2 5")
	f.restart()
	for _, name := range []string{"x", "y"} { // the program stays open
		saved := "id,price,name\n1,10.5," + name + "\n2,22,b\n3,30,c\n4,40,d\n"
		f.put("data.csv", saved)
		if got, err := f.changes(); err != nil || strings.ContainsAny(got, "-?") {
			t.Fatalf("changes = %q, %v", got, err)
		}
		f.wantRow("1", "id=1 name="+name+" price=10.5 stale:price")
		f.wantRow("2", "id=2 name=b price=22 stale:price")
		f.wantRow("5", "id=5 name= price=50")
		f.wantHeld("3", "has this deleted row again")
		f.wantContent(saved + "5,50,\n")
		check(t, f.write(update("1", "price", value.Text("99"))))
		check(t, f.write(update("2", "price", value.Text("21"))))
		f.wantRow("1", "id=1 name="+name+" price=99")
	}
}

func TestDeliberateReturnToAnEarlierValue(t *testing.T) {
	start := func() *fixture {
		f := newFixture(t, csv.Scope{}, "id,n\n1,a\n2,a\n")
		f.wantChanges("1 2")
		check(t, f.write(update("1", "n", value.Text("b"))))
		return f
	}
	f := start() // the save has a later write
	check(t, f.write(update("2", "n", value.Text("b"))))
	f.put("data.csv", "id,n\n1,a\n2,b\n")
	f.wantRow("1", "id=1 n=a")

	f = start() // an earlier save had the write
	f.put("data.csv", "id,n\n1,b\n2,c\n")
	f.wantRow("2", "id=2 n=c")
	f.put("data.csv", "id,n\n1,a\n2,c\n")
	f.wantRow("1", "id=1 n=a")

	f = start() // the write is old
	f.ahead = 5 * 24 * time.Hour
	f.put("data.csv", "id,n\n1,a\n2,a\n")
	f.wantRow("1", "id=1 n=a")
}

func TestSaveWithoutTheNewestRow(t *testing.T) {
	for _, complete := range []string{csv.CompleteAuto, csv.CompleteAtomic} {
		f := newFixture(t, csv.Scope{Complete: complete}, "id,n\n1,a\n")
		check(t, f.write(create(fields{"id": value.Text("2"), "n": value.Text("b")})))
		f.wantChanges("1 2")
		f.put("data.csv", "id,n\n1,x\n")
		f.wantChanges("1 ?2")
		f.ahead = time.Hour
		f.wantChanges("")
		f.wantContent("id,n\n1,x\n")
		f.put("data.csv.done", "")
		f.wantChanges("-2")
	}
}

func TestLastLineWithoutLineEnding(t *testing.T) {
	f := newFixture(t, csv.Scope{}, "id,n\r\n1,a\r\n2,bolt")
	f.wantChanges("1 2")
	f.put("data.csv", "id,n\r\n1,a\r\n2,nut\r\n3,129.50")
	f.wantChanges("2 3")
	f.put("data.csv", "id,n\r\n1,b\r\n2,nut\r\n3,12")
	f.wantRow("1", "id=1 n=b")
	check(t, f.write(create(fields{"id": value.Text("4")})))
	f.wantContent("id,n\r\n1,b\r\n2,nut\r\n4,\r\n3,12")
	f.ahead = 30 * 24 * time.Hour
	f.restart()
	f.wantHeld("3", "line 5: the file ends within this row's last cell")
	f.put("data.csv", "id,n\r\n1,b\r\n2,nut\r\n4,\r\n3,12\r\n")
	f.wantRow("3", "id=3 n=12")
}

func TestNewRowThatMayBeCutOff(t *testing.T) {
	const rows = "id,price\n1,2.00\n"
	f := newFixture(t, csv.Scope{Types: map[string]string{"price": "decimal 0.00"}}, rows)
	f.wantChanges("1")
	for _, cell := range []string{"12", "129.5"} {
		f.put("data.csv", rows+"2,"+cell)
		f.wantHeld("2", "may be cut off")
	}
	f.put("data.csv", rows+"2,129.50")
	f.wantRow("2", "id=2 price=129.5")
	f.put("data.csv", rows+"2,12")
	f.wantHeld("2", "may be cut off")
	f.put("data.csv.done", "")
	f.wantRow("2", "id=2 price=12")
}
