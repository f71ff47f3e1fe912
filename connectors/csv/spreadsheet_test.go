package csv_test

import (
	"fmt"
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

func TestReformattingIsNoEdit(t *testing.T) {
	all := saves(t)
	for name, saved := range all {
		for typing, types := range map[string]map[string]string{"typed": shopTypes, "text": nil} {
			if types == nil && name == "French" { // a currency symbol changes a text
				saved = strings.Replace(saved, " €", "", 1)
			}
			t.Run(name+"/"+typing, func(t *testing.T) {
				f := newFixture(t, csv.Scope{Types: types}, testFile(t, "original.csv"))
				f.wantChanges("007 008 009")
				want := fmt.Sprint(f.readAll("007", "008", "009"))
				unchanged := func(listed string) {
					t.Helper()
					f.wantChanges(listed)
					if got := fmt.Sprint(f.readAll("007", "008", "009")); got != want {
						t.Fatalf("the rows are\n%s, want\n%s", got, want)
					}
				}
				f.put("data.csv", saved)
				unchanged("")
				f.restart()
				unchanged("007 008 009")
				f.put("data.csv", all["German"]) // the next person has another locale
				unchanged("")
			})
		}
	}
}

func TestEditsInAReformattedFileSync(t *testing.T) {
	const header = "id,zip,city,price,born\n"
	types := map[string]string{"price": "decimal 0.00", "born": "date"}
	const original = header + "007,01067,Łódź,1234.50,2026-07-03\n008,04109,Köln,12.50,2026-01-02\n009,,,1.50,2026-03-04\n"
	for name, c := range map[string]struct{ saved, written string }{
		"German": {
			"id;zip;city;price;born\r\n7;1067;?\xf3d? S\xfcd;1.234,50;03.07.2026\r\n8;4110;K\xf6ln;1,234;05.08.2026\r\n9;;;1,5;04.03.2026\r\n10;;;2.000,5;\r\n",
			"\ufeffid;zip;city;price;born\r\n007;01067;Łódź Süd;1.234,50;03.07.2026\r\n008;4110;Köln;1,234;05.08.2026\r\n009;;;9,90;01.02.2027\r\n10;;;2.000,5;\r\n",
		},
		"American": {
			header + "7,1067,Łódź S\xfcd,1234.5,7/3/2026\n8,4110,Köln,1.234,8/5/2026\n9,,,1.5,3/4/2026\n10,,,\"2,000.5\",\n",
			header + "007,01067,Łódź S\xfcd,1234.5,7/3/2026\n008,4110,Köln,1.234,8/5/2026\n009,,,9.90,02/01/2027\n10,,,\"2,000.5\",\n",
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, csv.Scope{Types: types}, original)
			f.wantChanges("007 008 009")
			f.put("data.csv", c.saved)
			f.wantChanges("007 008 10")
			wantRows := func() {
				t.Helper()
				f.wantRow("007", "born=2026-07-03 city=Łódź Süd id=007 price=1234.5 zip=01067")
				f.wantRow("008", "born=2026-08-05 city=Köln id=008 price=1.234 zip=4110")
				f.wantRow("10", "born= city= id=10 price=2000.5 zip=")
			}
			wantRows()
			// A write has the notation of the file, and puts back what that has lost.
			w := update("009", "born", value.Date(time.Date(2027, 2, 1, 0, 0, 0, 0, time.UTC)))
			w.Fields["price"], _ = value.ParseDecimal("9.9")
			check(t, f.write(w))
			f.wantContent(c.written)
			f.restart()
			wantRows()
			f.wantRow("009", "born=2027-02-01 city= id=009 price=9.9 zip=")
		})
	}
}

func TestWriteRestoresEveryReformattedText(t *testing.T) {
	const original = "id,codes,n\n1,\"356,064\",a\n2,\"858,927\",a\n3,008,a\n4,1.10,a\n5,true,a\n6,2026-07-03,"
	f := newFixture(t, csv.Scope{}, original+"a\n")
	f.wantChanges("1 2 3 4 5 6")
	f.put("data.csv", "id,codes,n\n1,356064,a\n2,858927,a\n3,8,a\n4,1.1,a\n5,TRUE,a\n6,7/3/26,a\n")
	f.wantChanges("")
	check(t, f.write(update("6", "n", value.Text("b"))))
	f.wantContent(original + "b\n")
	f.wantChanges("6")
}

func TestUnreadableEditsAreHeld(t *testing.T) {
	f := newFixture(t, csv.Scope{Types: map[string]string{"day": "date", "n": "decimal"}}, "id,ean,name,day,n\n1,,螺栓,,\n2,,,,\n3,,,,\n4,,,,\n")
	f.wantChanges("1 2 3 4")
	f.put("data.csv", "id;ean;name;day;n\n1;;??8;;\n2;4,00638E+12;;;\n3;;;3/4/2026;\n4;;;;1,234\n")
	f.wantHeld("1", "question marks")
	f.wantHeld("2", "shortened")
	f.wantHeld("3", "two ways")
	f.wantHeld("4", "two ways")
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
	f.wantChanges("")
	f.wantRow("2", "Straße=Gdańsk id=2")
}

func TestKeysThatBecomeOneText(t *testing.T) {
	const original = "ean,name,n\n4006381333931,a,1\n4006381333948,b,1\n4006381333955,c,1\n007,d,1\n7,e,1\n1-2,f,1\nend,g,1\n"
	const short = "4.00638E+12"
	for name, c := range map[string]struct{ saved, changes string }{
		"in order":         {"X,a,1\nX,b,1\nX,c,1\n7,d,1\n7,e,1\n2-Jan,f,1\n", ""},
		"sorted":           {"2-Jan,f,1\n7,e,1\n7,d,1\nX,c,1\nX,b,1\nX,a,1\n", ""},
		"edited":           {"X,a,1\nX,b,2\nX,c,1\n7,d,1\n7,e,1\n2-Jan,f,2\n", "1-2 4006381333948"},
		"sorted and edits": {"X,c,2\nX,b,2\nX,a,2\n7,e,1\n7,d,1\n2-Jan,f,1\n", "4006381333931 4006381333948 4006381333955"},
		"deleted":          {"X,a,1\nX,c,1\n7,d,1\n2-Jan,f,1\n", "-4006381333948 -7"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, csv.Scope{Key: []string{"ean"}}, original)
			_, err := f.changes()
			check(t, err)
			f.put("data.csv", "ean,name,n\n"+strings.ReplaceAll(c.saved, "X", short)+"end,g,1\n")
			f.wantChanges(c.changes)
			f.restart()
			f.wantField("4006381333931", "name", value.Text("a"))
			f.wantField("007", "name", value.Text("d"))
		})
	}

	f := newFixture(t, csv.Scope{Key: []string{"ean"}}, original)
	_, err := f.changes()
	check(t, err)
	f.put("data.csv", "ean,name,n\n"+short+",x,1\n"+short+",y,1\n007,d,1\n7,e,1\n1-2,f,1\nend,g,1\n")
	if got, err := f.changes(); err != nil || slices.ContainsFunc(strings.Fields(got), func(key string) bool { return key[0] == '-' }) {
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

func TestOneLostZeroIsAConflict(t *testing.T) {
	f := newFixture(t, csv.Scope{}, "id,zip\n1,01067\n2,04109\n")
	f.wantChanges("1 2")
	f.put("data.csv", "id,zip\n1,1067\n2,04109\n")
	f.wantChanges("1")
	f.wantRow("1", "id=1 zip=1067 stale:zip")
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
		if got, err := f.changes(); err != nil || strings.Contains(got, "-") {
			t.Fatalf("changes = %q, %v", got, err)
		}
		f.wantRow("1", "id=1 name="+name+" price=10.50 stale:price")
		f.wantRow("2", "id=2 name=b price=22 stale:price")
		f.wantRow("5", "id=5 name= price=50")
		f.wantHeld("3", "has this deleted row again")
		f.wantContent(strings.Replace(saved, "10.5", "10.50", 1) + "5,50,\n")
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
	for _, confirmed := range []bool{false, true} {
		f := newFixture(t, csv.Scope{}, "id,n\n1,a\n")
		check(t, f.write(create(fields{"id": value.Text("2"), "n": value.Text("b")})))
		f.wantChanges("1 2")
		f.put("data.csv", "id,n\n1,x\n")
		f.wantChanges("1 2")
		f.wantRow("1", "id=1 n=x")
		f.wantHeld("2", "opened before the agent added it")
		if confirmed {
			f.put("data.csv.done", "")
			f.wantChanges("-2")
			continue
		}
		f.ahead = 3 * time.Minute
		f.wantChanges("2")
		f.wantContent("id,n\n1,x\n2,b\n")
	}
}

func TestOnlyTheDeletionOfLastRowsWaits(t *testing.T) {
	f := newFixture(t, csv.Scope{}, "id,n\n1,a\n2,a\n3,a\n4,a\n5,a\n6,a\n")
	f.wantChanges("1 2 3 4 5 6")
	f.put("data.csv", "id,n\n1,x\n3,a\n4,a\n5,a\n")
	f.wantChanges("-2 1 6")
	check(t, f.write(update("3", "n", value.Text("y"))))
	f.restart()
	f.wantHeld("6", "counts as deleted within 2 minutes")
	f.ahead = 3 * time.Minute
	f.wantChanges("-2 -6 1 3 4 5")

	f.put("data.csv", "id,n\n1,x\n3,y\n")
	f.wantChanges("4 5")
	f.ahead = time.Hour
	f.wantChanges("")
	f.put("data.csv.done", "")
	f.wantChanges("-4 -5")
}

func TestFileThatLacksManyLastRowsWaits(t *testing.T) {
	content := "id\n"
	for i := range 102 {
		content += fmt.Sprintln(i)
	}
	f := newFixture(t, csv.Scope{}, content)
	_, err := f.changes()
	check(t, err)
	f.put("data.csv", "id\n0\n")
	_, err = f.changes()
	wantError(t, err, connectors.ClassUnavailable, "lacks 101 rows")
}

func TestLastLineWithoutLineEnding(t *testing.T) {
	f := newFixture(t, csv.Scope{}, "id,n\r\n1,a\r\n2,bolt")
	f.wantChanges("1 2")
	f.put("data.csv", "id,n\r\n1,a\r\n2,nut\r\n3,cap")
	f.wantChanges("2 3")
	f.put("data.csv", "id,n\r\n1,b\r\n2,nut\r\n3,ca")
	f.wantRow("1", "id=1 n=b")
	f.wantHeld("3", "may be cut off")
	f.ahead = 3 * time.Minute
	f.wantRow("3", "id=3 n=ca")
}
