//go:build servers

package csvfile_test

import (
	"database/sql"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/inboxtext"
	"github.com/entente-sync/entente/bench/rig"
	_ "github.com/entente-sync/entente/connectors/sqlite" // for its driver
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Codes of the inbox.
const (
	missing     = "brake.delete_out"
	reformatted = "brake.change_out"
	invalid     = "record.invalid"
)

const itemsFile = "files/items.csv"

// site is "entente up" with the defaults, and syncs a file with an SQLite database.
type site struct {
	*rig.Server
	t  *testing.T
	db *sql.DB
}

func up(t *testing.T, content string) *site {
	t.Parallel()
	s := &site{Server: rig.Up(t, rig.Binary(t)), t: t}
	s.Write(itemsFile, content)
	var err error
	s.db, err = sql.Open("sqlite", filepath.Join(s.Dir, "files", "shop.db")+"?_pragma=busy_timeout(10000)")
	check(t, err)
	t.Cleanup(func() { _ = s.db.Close() })
	return s
}

// create sets up the sync, and returns the command's output.
func (s *site) create(args ...string) string {
	out, err := s.Try(append([]string{"sync", "create", "-y", "--url", "csv=file://" + filepath.Join(s.Dir, "files"), "--set", "csv.scope.key=sku"}, args...)...)
	if err != nil {
		s.t.Fatalf("%v\n%s", err, out)
	}
	return out
}

func (s *site) exec(statement string) {
	s.t.Helper()
	_, err := s.db.ExecContext(s.t.Context(), statement)
	check(s.t, err)
}

func (s *site) await(what string, get func() string, want string) {
	s.t.Helper()
	check(s.t, s.API().Poll(s.t.Context()))
	rig.Eventually(s.t, what, func() error {
		if got := get(); got != want {
			return fmt.Errorf("got %q, want %q; the inbox has %s", got, want, s.inbox())
		}
		return nil
	})
}

// awaitTable waits for the values of some columns, which are joined with colons.
func (s *site) awaitTable(columns, want string) {
	s.t.Helper()
	s.await("the table", func() (rows string) {
		query := "SELECT coalesce(group_concat(concat_ws(':', " + columns + "), ' ' ORDER BY sku), '') FROM " + s.table()
		check(s.t, s.db.QueryRowContext(s.t.Context(), query).Scan(&rows))
		return rows
	}, want)
}

func (s *site) table() (name string) {
	check(s.t, s.db.QueryRowContext(s.t.Context(), "SELECT name FROM sqlite_schema WHERE type = 'table' AND name LIKE 'item%'").Scan(&name))
	return name
}

// awaitFile waits for the lines of the file, in any order.
func (s *site) awaitFile(want string) {
	s.t.Helper()
	sorted := func(text string) string { return strings.Join(slices.Sorted(strings.Lines(text)), "") }
	s.await("the file", func() string { return sorted(s.Read(itemsFile)) }, sorted(want))
}

// inbox returns the code of each item, with the number of its records.
func (s *site) inbox() string {
	listed, err := s.API().Inbox(s.t.Context())
	check(s.t, err)
	items := lists.Map(listed, func(item *adminv1.InboxItem) string { return fmt.Sprintf("%s×%d", item.Code, item.Records) })
	return strings.Join(slices.Sorted(slices.Values(items)), " ")
}

func (s *site) awaitInbox(want string) {
	s.t.Helper()
	s.await("the inbox", s.inbox, want)
}

func resolve(t *testing.T, api *admin.API, code string, action adminv1.InboxAction) {
	t.Helper()
	resp, err := api.ListInbox(t.Context(), &adminv1.ListInboxRequest{})
	check(t, err)
	item := lists.FindBy(resp.Items, (*adminv1.InboxItem).GetCode, code)
	_, err = api.ResolveInboxItem(t.Context(), &adminv1.ResolveInboxItemRequest{Id: item.GetId(), Action: action})
	check(t, err)
}

func TestBrokenFileStopsOnlyItsOwnSync(t *testing.T) {
	const rows = "sku,name\nA,a\n"
	s := up(t, rows)
	s.Write("files/bad.csv", rows)
	s.create("csv:items.csv", "files/shop.db")
	s.create("csv:bad.csv", "files/other.db")
	s.awaitTable("sku", "A")

	s.Write("files/bad.csv", "Our prices\n"+rows)
	s.awaitInbox(admin.CodeSystemWarning + "×1")
	items, err := s.API().Inbox(t.Context())
	check(t, err)
	item := items[0]
	if text := inboxtext.Of(item); len(item.Pacts) != 1 || !strings.Contains(item.System.Title, "bad.csv") || item.Cause == "" {
		t.Errorf("%+v\n%v", text, item)
	} else {
		t.Log(text.Headline)
	}
}

func TestDeletesOfANewSync(t *testing.T) {
	const head, a, b, c, d, e = "sku,name\n", "A,a\n", "B,b\n", "C,c\n", "D,d\n", "E,e\n"
	s := up(t, head+a+b+c+d+e)
	s.create("csv:items.csv", "files/shop.db")
	s.awaitTable("sku", "A B C D E")

	s.exec("DELETE FROM " + s.table() + " WHERE sku = 'E'")
	s.awaitFile(head + a + b + c + d)

	s.Write(itemsFile, head+c) // in the middle and at the end
	s.awaitInbox(missing + "×3")
	s.awaitTable("sku", "A B C D")
	s.Entente("inbox", "resolve", missing, "reject")
	s.awaitFile(head + a + b + c + d)
	s.awaitInbox("")

	s.Write(itemsFile, head+a+c+d)
	s.awaitInbox(missing + "×1")
	s.Entente("inbox", "resolve", missing, "approve")
	s.awaitTable("sku", "A C D")

	s.Write(itemsFile, head+c+d)
	s.awaitInbox(missing + "×1")
	s.Entente("inbox", "resolve", missing, "always")
	s.awaitTable("sku", "C D")
	s.Write(itemsFile, head+c)
	s.awaitTable("sku", "C")
	s.awaitInbox("")
	s.CheckInSync()
}

func TestFileThatFollowsATable(t *testing.T) {
	s := up(t, "sku,name\n")
	s.exec("CREATE TABLE items (sku text PRIMARY KEY, name text); INSERT INTO items VALUES ('A', 'a'), ('B', 'b'), ('C', 'c')")
	s.create("files/shop.db:items", "csv:items.csv")
	s.awaitFile("sku,name\nA,a\nB,b\nC,c\n")
	s.exec("DELETE FROM items WHERE sku = 'A'")
	s.awaitFile("sku,name\nB,b\nC,c\n")
	s.Write(itemsFile, "sku,name\nC,c\n")
	s.awaitInbox(missing + "×1")
	s.Write(itemsFile+".done", "")
	s.awaitTable("sku", "C")
	s.awaitInbox("")
}

func TestCellsThatDoNotFit(t *testing.T) {
	const rows = "sku,price,customer,firmware,day,weight\nA,12.50 €,4711,1.1,25/11/2026,1.50\nB,$3.00,80331,1.10,26/11/2026,129.50\n"
	const total, columns = "Total,,,,,131.00\n", "sku, price, customer, firmware, day, weight + 0"
	s := up(t, rows+total)
	out := s.create("csv:items.csv", "files/shop.db")
	for _, shown := range []string{`"price": text`, `"customer": integer`, `"firmware": text`, `"day": date DD/MM/YYYY`, `"weight": decimal 0.00`} {
		if !strings.Contains(out, shown) {
			t.Errorf("the setup does not show %s:\n%s", shown, out)
		}
	}
	const synced = "A:12.50 €:4711:1.1:2026-11-25:1.5 B:$3.00:80331:1.10:2026-11-26:129.5"
	s.awaitTable(columns, synced)
	s.awaitInbox(invalid + "×1")

	s.Write(itemsFile, rows+"C,,00815,,,\nD,,,,3/14/2026,\nE,,,,3/4/2026,\nF,,815,,,\n")
	s.awaitTable(columns, synced+" F:815")
	s.awaitInbox(invalid + "×3")

	s.Write(itemsFile, strings.TrimSuffix(rows, "9.50\n"))
	s.awaitInbox(missing + "×1 " + invalid + "×1")
	s.awaitTable(columns, synced+" F:815")

	s.Write(itemsFile, rows+"F,,815,,,\n")
	s.awaitInbox("")
	s.CheckInSync()
}

func TestReformattedTextsAsk(t *testing.T) {
	const original, saved = "sku,code,name\nA,1.10,a\nB,007,b\n009,x,c\n", "sku,code,name\nA,1.1,a\nB,7,b\n9,x,c\n"
	s := up(t, original)
	s.create("csv:items.csv", "files/shop.db")
	s.awaitTable("sku, code", "009:x A:1.10 B:007")

	s.Write(itemsFile, saved)
	s.awaitInbox(reformatted + "×3")
	s.exec("UPDATE " + s.table() + " SET name = 'new' WHERE sku = 'A'")
	s.awaitFile(strings.Replace(saved, ",a", ",new", 1))
	s.awaitTable("sku, code", "009:x A:1.10 B:007")
	s.Entente("inbox", "resolve", reformatted, "reject")
	s.awaitFile(strings.Replace(original, ",a", ",new", 1))

	s.Write(itemsFile, strings.Replace(saved, ",a", ",new", 1))
	s.await("the question", func() string { return fmt.Sprint(strings.Contains(s.inbox(), reformatted+"×3")) }, "true")
	s.Entente("inbox", "resolve", reformatted, "approve")
	s.awaitTable("sku, code", "9:x A:1.1 B:7")
	s.exec("UPDATE " + s.table() + " SET name = 'nine' WHERE sku = '9'")
	s.awaitFile("sku,code,name\nA,1.1,new\nB,7,b\n9,x,nine\n")
}

func TestRejectedReformattingInACopy(t *testing.T) {
	s := up(t, "sku,code\nA,007\n")
	s.create("csv:items.csv", "files/shop.db", "--template", "copy")
	s.awaitTable("code", "007")
	s.Write(itemsFile, "sku,code\nA,7\n")
	s.awaitInbox(reformatted + "×1")
	s.Entente("inbox", "resolve", reformatted, "reject")
	s.awaitInbox("")
	s.awaitTable("code", "007")
	s.Write(itemsFile, "sku,code\nA,008\n")
	s.awaitTable("code", "008")
}

func TestRowsAppendedToAnOpenFile(t *testing.T) {
	s := up(t, "sku,name\nA,a\n")
	s.create("csv:items.csv", "files/shop.db")
	file, err := os.OpenFile(filepath.Join(s.Dir, itemsFile), os.O_WRONLY|os.O_APPEND, 0)
	check(t, err)
	defer file.Close()
	add := func(rows string) {
		_, err := file.WriteString(rows)
		check(t, err)
	}
	s.awaitTable("sku", "A")
	for _, name := range []string{"x", "y"} {
		s.exec("UPDATE " + s.table() + " SET name = '" + name + "'")
		s.awaitFile("sku,name\nA," + name + "\n")
	}
	add("B,b\nC,c\n")
	s.awaitTable("sku", "A B C")

	check(t, s.Kill())
	add("D,d\n")
	s.Up()
	s.awaitTable("sku, name", "A:y B:b C:c D:d")
	s.awaitFile("sku,name\nA,y\nB,b\nC,c\nD,d\n")
	s.awaitInbox("")
}

func TestConsoleShowsTheDetectedTypes(t *testing.T) {
	s := up(t, "sku;price\nA;1,50\n")
	s.exec("CREATE TABLE other (id integer PRIMARY KEY)")
	s.Entente("sync", "connect", "csv", "--url", "file://"+filepath.Join(s.Dir, "files"))
	s.Entente("sync", "connect", "files/shop.db")
	console, err := rig.SignIn(nil, s.Log())
	check(t, err)
	resp, err := console.PostForm(console.URL+"/setup/connect?job=databases", url.Values{"a": {"use:csv"}, "b": {"use:shop"}, "a.file": {"items.csv"}})
	check(t, err)
	defer resp.Body.Close()
	page, err := io.ReadAll(resp.Body)
	check(t, err)
	if !regexp.MustCompile(`name="a.types/price"[^>]*>\s*<option value=""[^>]*>[^<]*decimal 0,00<`).Match(page) {
		t.Errorf("the form lacks the type of the price:\n%s", page)
	}
}
