//go:build servers && long

package data_test

import (
	"testing"
)

func TestMySQLDates(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			a, b := newSite(t, "acme", mysql), newSite(t, "globex", kind)
			a.flags = append(a.flags, "--set", "options.zero_dates=as_null")
			a.administer(`SET sql_mode = ''; CREATE TABLE t (id int PRIMARY KEY, v text, born date NOT NULL,
				changed timestamp(3) NOT NULL DEFAULT CURRENT_TIMESTAMP(3) ON UPDATE CURRENT_TIMESTAMP(3), edited datetime ON UPDATE CURRENT_TIMESTAMP);
				INSERT INTO t (id, born, changed) VALUES (1, '0000-00-00', '2020-01-01')`)
			a.install(b)
			_, output := createSync(a, b, a.name, b.name)
			b.awaitRow("t WHERE born IS NULL AND edited IS NULL")
			b.exec("UPDATE t SET v = 'new'; INSERT INTO t (id) VALUES (2)")
			a.awaitRow("t WHERE id = 2 AND year(born) = 0")
			if kind == mysql {
				a.awaitRow("t WHERE v = 'new' AND year(changed) > 2020 AND edited IS NOT NULL")
			} else {
				wantText(t, output, "t.changed, t.edited: ", "ON UPDATE CURRENT_TIMESTAMP")
			}
			a.agent.CheckInSync()
		})
	}
}
