//go:build deploy

package guest

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/deploy/deploytest"
)

// client is psql or sqlite3 in the guest.
type client struct {
	in  io.WriteCloser
	out *bufio.Scanner
}

// run returns the rows of a statement. If the error is nil, the database has committed it.
func (c client) run(statement string) (rows []string, err error) {
	if _, err := fmt.Fprintf(c.in, "%s;\nSELECT 'committed';\n", statement); err != nil {
		return nil, err
	}
	for c.out.Scan() {
		if c.out.Text() == "committed" {
			return rows, nil
		}
		rows = append(rows, c.out.Text())
	}
	return nil, fmt.Errorf("the client ended during %q: %s", statement, rows)
}

const selectNotes = "SELECT title, question, answer FROM notes ORDER BY title"

// note is a row. It is inserted and gets its question in one database, and is answered or deleted in the other. No
// column is edited twice, so a later edit cannot hide a lost one.
type note struct {
	title            string
	origin           int
	finished, delete bool
}

func (n *note) row(answer string) string { return n.title + "|asked " + n.title + "|" + answer }

type edit struct {
	database  int
	statement string // idempotent
}

// users edit the table notes in two synced databases. They run on the host, so they remember what was committed before a
// power cut, and never repeat it. They do repeat the one edit that the cut interrupted.
type users struct {
	t        *testing.T
	guest    *deploytest.Guest
	name     string
	commands [2]string // start a client that ends at its first error
	// sharedIDs is set if the sync keeps primary keys. Only such a sync shares deletes by default.
	sharedIDs bool

	clients   [2]client
	notes     []*note
	pending   []edit
	committed atomic.Int64
	finished  atomic.Int64 // notes

	stopping atomic.Bool
	running  sync.WaitGroup
	failure  atomic.Pointer[error]
}

func (u *users) connect() {
	for i, command := range u.commands {
		in, out := u.guest.Start(command + " 2>&1")
		u.clients[i] = client{in, bufio.NewScanner(out)}
	}
}

// start edits until stop is called or a client fails.
func (u *users) start() {
	u.stopping.Store(false)
	u.failure.Store(nil)
	u.running.Go(func() {
		for !u.stopping.Load() {
			began := time.Now()
			u.addNote()
			if err := u.work(); err != nil {
				u.failure.Store(&err)
				return
			}
			// At a fixed rate, the edits can take all of an emulated processor, and the administrator's commands time out.
			time.Sleep(300*time.Millisecond + min(4*time.Since(began), 10*time.Second))
		}
	})
}

// stop returns the error of a client that has failed.
func (u *users) stop() error {
	u.stopping.Store(true)
	u.running.Wait()
	if err := u.failure.Load(); err != nil {
		return *err
	}
	return nil
}

func (u *users) addNote() {
	i := len(u.notes)
	n := &note{title: fmt.Sprintf("note%05d", i), origin: i % 2, delete: u.sharedIDs && i%7 == 6}
	id := "nextval('notes_id_seq')"
	if u.sharedIDs {
		id = strconv.Itoa(i + 1)
	}
	u.notes = append(u.notes, n)
	u.pending = append(u.pending,
		edit{n.origin, fmt.Sprintf("INSERT INTO notes (id, title) SELECT %s, '%s' WHERE NOT EXISTS (SELECT 1 FROM notes WHERE title = '%[2]s')", id, n.title)},
		edit{n.origin, fmt.Sprintf("UPDATE notes SET question = 'asked %s' WHERE title = '%[1]s'", n.title)})
}

// work finishes the notes whose question has arrived, and commits all pending edits.
func (u *users) work() error {
	for database, c := range u.clients {
		rows, err := c.run(selectNotes)
		if err != nil {
			return err
		}
		for _, n := range u.notes {
			if n.finished || n.origin == database || !slices.Contains(rows, n.row("")) {
				continue
			}
			change := "UPDATE notes SET answer = 'answered'"
			if n.delete {
				change = "DELETE FROM notes"
			}
			u.pending, n.finished = append(u.pending, edit{database, change + " WHERE title = '" + n.title + "'"}), true
			u.finished.Add(1)
		}
	}
	for ; len(u.pending) > 0; u.pending = u.pending[1:] {
		if _, err := u.clients[u.pending[0].database].run(u.pending[0].statement); err != nil {
			return err
		}
		u.committed.Add(1)
	}
	return nil
}

// awaitProgress waits until more notes have reached the other database.
func (u *users) awaitProgress() {
	u.t.Helper()
	want := u.finished.Load() + 10
	u.guest.Eventually(u.name+" to sync", func() error {
		if err := u.failure.Load(); err != nil {
			u.t.Fatal(*err)
		}
		if missing := want - u.finished.Load(); missing > 0 {
			return fmt.Errorf("%d more notes must arrive", missing)
		}
		return nil
	})
}

// awaitAllEdits waits until both databases have exactly the rows that the edits must lead to. The users must have stopped.
func (u *users) awaitAllEdits() {
	u.t.Helper()
	u.guest.Eventually("all edits in "+u.name, func() error {
		time.Sleep(time.Second)
		must(u.t, u.work())
		return u.compare()
	})
}

func (u *users) compare() error {
	var problems []string
	for database, c := range u.clients {
		rows, err := c.run(selectNotes)
		must(u.t, err)
		for _, n := range u.notes {
			switch i := slices.Index(rows, n.row("answered")); {
			case n.delete && n.finished:
			case i < 0:
				problems = append(problems, fmt.Sprintf("database %d lacks %s", database, n.row("answered")))
			default:
				rows = slices.Delete(rows, i, i+1)
			}
		}
		for _, row := range rows {
			problems = append(problems, fmt.Sprintf("database %d has the incomplete, duplicated or deleted row %s", database, row))
		}
	}
	if len(problems) > 0 {
		return fmt.Errorf("%d rows are wrong:\n%s", len(problems), strings.Join(problems[:min(len(problems), 30)], "\n"))
	}
	return nil
}
