//go:build servers

package data_test

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// insertRows inserts n rows into a table. values is SQL in which %[1]d stands for the row's number, which counts from 1.
func (s *site) insertRows(table string, n int, values string) {
	s.t.Helper()
	var rows []string
	for i := range n {
		rows = append(rows, "("+fmt.Sprintf(values, i+1)+")")
	}
	for chunk := range slices.Chunk(rows, 1000) {
		s.exec("INSERT INTO " + table + " VALUES " + strings.Join(chunk, ", "))
	}
}

func (s *site) status() *adminv1.AgentStatus {
	s.t.Helper()
	status, err := s.agent.API().Status(s.t.Context())
	must(s.t, err)
	return status
}

// warnings returns the codes of the problems that need action.
func (s *site) warnings() string {
	var codes []string
	for _, p := range s.status().Problems {
		if p.Severity >= problem.Warning {
			codes = append(codes, p.Code)
		}
	}
	return strings.Join(codes, " ")
}

// setQuota does what the console's page of the storage limit does.
func (s *site) setQuota(bytes string) {
	s.t.Helper()
	resp, err := s.agent.API().UpdateSettings(s.t.Context(), &adminv1.UpdateSettingsRequest{
		Section: admin.SectionStorage, Values: map[string]string{"limits/site_stored_bytes": bytes},
	})
	must(s.t, err)
	if len(resp.Problems) > 0 {
		s.t.Fatal(resp.Problems)
	}
}

func TestTablesThatExceedTheQuota(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{postgres, postgres}, {mysql, mysql}, {sqlite, sqlite}}, func(t *testing.T, a, b *site) {
		const rows = 1500
		a.administer("CREATE TABLE t (id integer PRIMARY KEY, name varchar(40), note text)")
		a.insertRows("t", rows, "%[1]d, 'name %[1]d', 'a note of some length'")
		a.setQuota("1048576")
		createSync(a, b, a.name, b.name, "--no-start")
		wantText(t, a.report("sync", "create", a.name, b.name, "--no-start"), strings.Split(admin.DescribeEstimate(&adminv1.LoadEstimate{Rows: rows}), ", ")[0])

		const limit = "the hub's limits.site_stored_bytes of 1048576 (1.0 MB)"
		a.await("the limit", "true", func() string { // the hub tells the limit with the feed
			return fmt.Sprint(a.status().Pacts[0].SiteLimitBytes > 0)
		})
		output, err := a.agent.Try("sync", "create", a.name, b.name)
		if t.Log(output); err == nil || b.count("t") > 0 {
			t.Fatal("the setup has started although the tables do not fit")
		}
		wantText(t, output, limit, "--ignore-size")

		a.entente("sync", "create", a.name, b.name, "--ignore-size")
		a.await("one warning", "quota.site_storage", a.warnings)
		output = a.report("status", "--details")
		t.Log(output)
		wantText(t, output, limit)
		if status := a.status(); status.Holds > 0 || slices.ContainsFunc(status.Systems, func(s *adminv1.SystemStatus) bool { return s.Job != nil }) {
			t.Errorf("a hold or a backfill: %v", status)
		}

		a.setQuota("") // by default, the hub's own site has no limit
		a.await("the rest of the rows", strconv.Itoa(rows), func() string { return strconv.Itoa(b.count("t")) })
		a.await("the end of the load", "<nil> 0 ", func() string {
			p := a.status().Pacts[0]
			return fmt.Sprint(p.FirstLoad, " ", p.SiteLimitBytes, " ", a.warnings())
		})
		a.agent.CheckInSync()
	})
}

var (
	estimatedRows = regexp.MustCompile(`about ([\d,]+) rows takes`)
	loadProgress  = regexp.MustCompile(`[\d,]+ of about \d{3},\d{3} rows \(\d+%\), .* left.*` + admin.CodeFirstLoad)
)

// A table that was just filled has no statistics, and is too large to be counted.
func TestEstimateAndProgressOfALargeTable(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{postgres, postgres}, {mysql, mysql}}, func(t *testing.T, a, b *site) {
		const rows = 160_000
		a.administer("CREATE TABLE t (id integer PRIMARY KEY, note varchar(60))")
		a.exec("CREATE TABLE n (i integer)")
		a.insertRows("n", 400, "%d")
		a.exec("INSERT INTO t SELECT x.i * 400 + y.i, 'a note that takes some room in its page' FROM n x, n y; DROP TABLE n")
		createSync(a, b, a.name, b.name, "--no-start")
		output := a.report("sync", "create", a.name, b.name, "--no-start")
		t.Log(output)
		m := estimatedRows.FindStringSubmatch(output)
		if m == nil {
			t.Fatalf("no estimate in:\n%s", output)
		}
		if n, _ := strconv.Atoi(strings.ReplaceAll(m[1], ",", "")); n < rows*3/4 || n > rows*5/4 {
			t.Errorf("the estimate is %d rows, want about %d", n, rows)
		}
		a.entente("sync", "create", a.name, b.name, "--ignore-size")
		a.await("the progress", "true", func() string { return fmt.Sprint(loadProgress.MatchString(a.report("status", "--details"))) })
	})
}

func TestFirstLoadOfTablesThatDiffer(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{postgres, postgres}, {mysql, sqlite}}, func(t *testing.T, a, b *site) {
		for _, s := range []*site{a, b} {
			s.administer("CREATE TABLE t (id integer PRIMARY KEY, name varchar(40))")
			s.insertRows("t", 600, "%[1]d, 'name %[1]d'")
		}
		a.exec("DELETE FROM t WHERE id BETWEEN 1 AND 20; UPDATE t SET name = 'at acme' WHERE id IN (100, 590)")
		b.exec("DELETE FROM t WHERE id BETWEEN 551 AND 580; UPDATE t SET name = 'at globex' WHERE id IN (100, 200)")
		createSync(a, b, a.name, b.name)
		a.await("the rows of both sides", "600 600", func() string { return fmt.Sprint(a.count("t"), b.count("t")) })
		a.await("a hold for each differing row", "<nil> 3", func() string {
			status := a.status()
			return fmt.Sprint(status.Pacts[0].FirstLoad, " ", status.Holds)
		})
		if got := fmt.Sprint(a.count("t WHERE name = 'at acme'"), a.count("t WHERE name = 'at globex'"), b.count("t WHERE name = 'at acme'"), b.count("t WHERE name = 'at globex'")); got != "2 0 0 2" {
			t.Errorf("a differing row was overwritten: %s", got)
		}
	})
}

const (
	accounts       = 100
	openingBalance = 1000
)

// balanceType is the type of the column accounts.balance, with its decimal places.
type balanceType struct {
	sql    string
	places int
}

var (
	wholeBalance   = balanceType{"bigint", 0}
	decimalBalance = balanceType{"numeric(12, 2)", 2}
)

// format returns an amount, which counts units of the last place, as the database prints it.
func (b balanceType) format(units int) string {
	return strconv.FormatFloat(float64(units)/math.Pow10(b.places), 'f', b.places, 64)
}

func createAccounts(s *site, balance balanceType) {
	s.administer("CREATE TABLE accounts (id integer PRIMARY KEY, owner varchar(40), balance " + balance.sql + " NOT NULL, rate double precision, fee numeric(5, 2))")
	s.insertRows("accounts", accounts, "%[1]d, 'owner %[1]d', "+balance.format(openingBalance)+", 1.5, 0.25")
}

// transferOnBothSides moves money between the same accounts on both sides at once. It returns each account's change, in units.
func transferOnBothSides(a, b *site, balance balanceType, transfers int) map[int]int {
	var applications sync.WaitGroup
	var mu sync.Mutex
	changes := map[int]int{}
	for side, s := range []*site{a, b} {
		applications.Go(func() {
			for i := range transfers {
				from, to, amount := 1+i%accounts, 1+(7*i+side+1)%accounts, 1+side+i%9
				if from == to {
					continue
				}
				_, err := s.db.ExecContext(s.t.Context(), fmt.Sprintf(
					"UPDATE accounts SET balance = balance + CASE id WHEN %d THEN -%s ELSE %[2]s END WHERE id IN (%[1]d, %[3]d)", from, balance.format(amount), to))
				if err != nil { // a deadlock, which has changed nothing
					s.t.Log(err)
					continue
				}
				mu.Lock()
				changes[from], changes[to] = changes[from]-amount, changes[to]+amount
				mu.Unlock()
			}
		})
	}
	applications.Wait()
	return changes
}

func TestMarkedBalancesAddUp(t *testing.T) {
	t.Parallel()
	for _, restored := range []bool{false, true} {
		t.Run(fmt.Sprint("copied before: ", restored), func(t *testing.T) {
			t.Parallel()
			forEachPair(t, [][2]string{{postgres, postgres}, {mysql, sqlite}}, func(t *testing.T, a, b *site) {
				testBalancesAddUp(t, a, b, wholeBalance, restored)
			})
		})
		t.Run(fmt.Sprint("with cents, copied before: ", restored), func(t *testing.T) {
			t.Parallel()
			forEachPair(t, [][2]string{{postgres, postgres}, {mysql, postgres}, {postgres, mysql}}, func(t *testing.T, a, b *site) {
				testBalancesAddUp(t, a, b, decimalBalance, restored)
			})
		})
	}
}

func testBalancesAddUp(t *testing.T, a, b *site, balance balanceType, restored bool) {
	if createAccounts(a, balance); restored {
		createAccounts(b, balance)
	}
	output, _ := a.agent.Try("sync", "create", a.name, b.name, "--counter", "accounts.rate")
	wantText(t, output, "--counter: accounts.rate cannot add up, because its type double", "numeric(12,2)")
	if b.kind == sqlite {
		output, _ = a.agent.Try("sync", "create", a.name, b.name, "--counter", "accounts.fee")
		wantText(t, output, "--counter: accounts.fee cannot add up", "SQLite", "floats")
	}
	createSync(a, b, a.name, b.name, "--counter", "accounts.balance")
	a.awaitLinked(2 * accounts)
	changes := transferOnBothSides(a, b, balance, 300)
	var want []string
	for id := 1; id <= accounts; id++ {
		want = append(want, balance.format(openingBalance+changes[id]))
	}
	for _, s := range []*site{a, b} {
		s.await("the balances", strings.Join(want, " "), func() string { // their places also show the type of a created column
			var got []string
			for _, row := range s.query("SELECT balance FROM accounts ORDER BY id") {
				got = append(got, *row[0])
			}
			return strings.Join(got, " ")
		})
	}
	wantText(t, a.report("record", "why", "2", "balance"), "is "+want[1])
	b.exec("INSERT INTO accounts VALUES (500, 'new', " + balance.format(7) + ", NULL, NULL); DELETE FROM accounts WHERE id = 1")
	a.awaitRow("accounts WHERE id = 500 AND balance = " + balance.format(7) + " AND NOT EXISTS (SELECT 1 FROM accounts WHERE id = 1)")
	a.await("verify and status", "0 ", func() string { return fmt.Sprint(a.agent.Verify().ExitCode, " ", a.warnings()) })
}

func TestConflictsBetweenDatabasesAreAWarning(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{postgres, postgres}}, func(t *testing.T, a, b *site) {
		createAccounts(a, wholeBalance)
		_, output := createSync(a, b, a.name, b.name)
		wantText(t, output, "--counter TABLE.COLUMN. Not marked: accounts.balance, accounts.fee\n")
		a.awaitLinked(2 * accounts)
		a.entente("sync", "pause", "shop") // so that the transfers are concurrent on any machine
		transferOnBothSides(a, b, wholeBalance, 50)
		a.entente("sync", "resume", "shop")
		a.await("the warning", admin.CodeConflictsOpen, a.warnings)
		output, err := a.agent.Try("status", "--exit-code")
		if t.Log(output); err == nil {
			t.Error("the status is green although writes were replaced")
		}
		a.await("verify", "4 true", func() string {
			v := a.agent.Verify()
			return fmt.Sprint(v.ExitCode, " ", v.OpenConflicts > 0 && strings.HasPrefix(v.Summary, "100 rows in sync. "+display.Caveats{TableConflicts: uint32(v.OpenConflicts)}.String()))
		})
	})
}
