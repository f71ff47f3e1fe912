//go:build servers

package promises

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/jackc/pgx/v5/stdlib"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/caldav/caldavtest"
	"github.com/entente-sync/entente/connectors/external/externaltest"
	"github.com/entente-sync/entente/connectors/mysql/mysqltest"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
	"github.com/entente-sync/entente/connectors/sim/mailchimpsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// records is a person at a system that is no ticket system, and shows each record as a ticket with a title.
type records struct {
	list func() []day.Ticket
	// put creates a record if key is "". A missing field keeps its value.
	put     func(key connectors.Key, fields map[string]string) connectors.Key
	comment func(key connectors.Key, text string)
}

func (r records) Tickets(context.Context) ([]day.Ticket, error) { return r.list(), nil }

func (r records) Create(_ context.Context, fields map[string]string) (connectors.Key, error) {
	return r.put("", fields), nil
}

func (r records) Edit(_ context.Context, key connectors.Key, fields map[string]string) error {
	r.put(key, fields)
	return nil
}

func (r records) Comment(_ context.Context, key connectors.Key, text string, _ bool) error {
	r.comment(key, text)
	return nil
}

func (records) Attach(context.Context, connectors.Key, simkit.File) error {
	return errors.ErrUnsupported
}

func titled(key any, title string) day.Ticket {
	id := fmt.Sprint(key)
	return day.Ticket{Ticket: simkit.Ticket{Key: connectors.Key(id), Number: id, Fields: map[string]string{"title": title}}}
}

const mailchimpAudience = mailchimpsim.DefaultAudience

// contactsOf returns how to start a simulator whose contacts have the title as their last name. object and scope select
// the contacts in its API.
func contactsOf(name, object string, scope map[string]string) func(*site) *system {
	return func(s *site) *system {
		sys, sim := startSimulator(s, name, nil)
		sys.signIn(s.t, sim.Definition.UserAuth, sim.Definition.Options, object, scope)
		if name == "salesforce" { // its ready binding has a scope for each record type
			sys.scope = nil
		}
		sys.person = records{
			list: func() (all []day.Ticket) {
				sim.Edit(func(e simkit.Editor) {
					for _, row := range e.Rows("contact", "contact") {
						all = append(all, titled(row.Key, row.Fields["first_name"].AsText()+" "+row.Fields["last_name"].AsText()))
					}
				})
				return all
			},
			put: func(key connectors.Key, fields map[string]string) connectors.Key {
				values := map[string]value.Value{"first_name": value.Text("Ana"), "last_name": value.Text(fields["title"])}
				var err error
				sim.Edit(func(e simkit.Editor) {
					if key != "" {
						err = e.EditRow("contact", "contact", key, values)
						return
					}
					values["email"] = value.Text(fields["title"] + "@acme.test")
					key, err = e.CreateRow("contact", "contact", values)
				})
				must(s.t, err)
				return key
			},
		}
		return sys
	}
}

var summaryLine = regexp.MustCompile(`(?m)^SUMMARY:.*`)

func calendar(s *site) *system {
	c := caldavtest.Radicale(s.t).NewCalendar("team")
	return &system{
		connector: "caldav", secret: c.Password, settings: map[string]string{"url": c.URL, "auth.username": c.Username, "auth.method": "basic"},
		scope: map[string]string{"calendar": c.Path},
		state: func() string { return fmt.Sprint(c.Entries()) },
		remove: func(key connectors.Key) error {
			c.Delete(string(key))
			return nil
		},
		person: records{
			list: func() (all []day.Ticket) {
				for name, text := range c.Entries() {
					all = append(all, titled(name, summaryLine.FindString(text)))
				}
				return all
			},
			put: func(key connectors.Key, fields map[string]string) connectors.Key {
				if title := fields["title"]; key == "" {
					key = connectors.Key(title + ".ics")
					c.Put(string(key), caldavtest.Event(title, "SUMMARY:"+title))
				} else {
					c.Put(string(key), summaryLine.ReplaceAllString(c.Get(string(key)), "SUMMARY:"+title))
				}
				return key
			},
		},
	}
}

// query returns the rows of a statement's result.
func query(s *site, db *sql.DB, statement string) (all [][]string) {
	result, err := db.QueryContext(s.t.Context(), statement)
	must(s.t, err)
	defer result.Close()
	columns, err := result.Columns()
	must(s.t, err)
	for result.Next() {
		cells, targets, row := make([]sql.NullString, len(columns)), []any{}, []string{}
		for i := range cells {
			targets = append(targets, &cells[i])
		}
		must(s.t, result.Scan(targets...))
		for _, c := range cells {
			row = append(row, c.String)
		}
		all = append(all, row)
	}
	must(s.t, result.Err())
	return all
}

// table returns a system with the table items. newID is the SQL for the id of a new row, and counter is a query
// for the state of the table's sequence.
func table(s *site, db *sql.DB, newID, counter string) *system {
	exec := func(format string, args ...any) error {
		_, err := db.ExecContext(s.t.Context(), fmt.Sprintf(format, args...))
		return err
	}
	return &system{
		exec: exec,
		state: func() string {
			return fmt.Sprint(query(s, db, "SELECT * FROM items ORDER BY id"), query(s, db, counter))
		},
		remove: func(key connectors.Key) error { return exec("DELETE FROM items WHERE id = %s", key) },
		person: records{
			list: func() (all []day.Ticket) {
				for _, row := range query(s, db, "SELECT id, title FROM items") {
					all = append(all, titled(row[0], row[1]))
				}
				return all
			},
			put: func(key connectors.Key, fields map[string]string) connectors.Key {
				if key != "" {
					must(s.t, exec("UPDATE items SET title = '%s' WHERE id = %s", fields["title"], key))
					return key
				}
				must(s.t, exec("INSERT INTO items (id, title) VALUES (%s, '%s')", newID, fields["title"]))
				return connectors.Key(query(s, db, "SELECT id FROM items WHERE title = '"+fields["title"]+"'")[0][0])
			},
		},
	}
}

// firstID begins a range of ids that no other system of the case uses, for a system that has no sequence to move.
func firstID(s *site) int { return 1000*(1+len(s.systems)) + 10000*s.index }

func mustStart(s *site, err error) {
	if (errors.Is(err, pgtest.ErrNotInstalled) || errors.Is(err, mysqltest.ErrNotInstalled)) && os.Getenv("CI") != "true" {
		s.t.Skip(err)
	}
	must(s.t, err)
}

// The agents get accounts that may do anything, so that only the template protects a source.

func postgreSQL(s *site) *system {
	server, err := pgtest.Start(15)
	mustStart(s, err)
	s.t.Cleanup(server.Close)
	db, err := server.NewDatabase(s.t.Context(), "CREATE TABLE items (id serial PRIMARY KEY, title text)", "items")
	must(s.t, err)
	s.t.Cleanup(db.Close)
	must(s.t, server.Exec(s.t.Context(), "ALTER ROLE "+db.Name+" SUPERUSER"))
	sys := table(s, stdlib.OpenDBFromPool(db.Admin), "DEFAULT", "SELECT * FROM items_id_seq, pg_sequences WHERE sequencename = 'items_id_seq'")
	sys.connector, sys.secret, sys.settings = "postgres", pgtest.Password, map[string]string{"url": db.URL(server.Addr), "auth.username": db.Name}
	return sys
}

func mySQL(s *site) *system {
	server, err := mysqltest.Start(mysqltest.MySQL)
	mustStart(s, err)
	s.t.Cleanup(server.Close)
	db, err := server.NewDatabase(s.t.Context(), "CREATE TABLE items (id int AUTO_INCREMENT PRIMARY KEY, title text)", "items")
	must(s.t, err)
	s.t.Cleanup(db.Close)
	must(s.t, server.Exec(s.t.Context(), "GRANT ALL ON *.* TO "+db.Name))
	sys := table(s, db.Admin, "DEFAULT", "SHOW CREATE TABLE items")
	sys.connector, sys.secret, sys.settings = "mysql", mysqltest.Password, map[string]string{"url": db.URL(server.Addr), "auth.username": db.Name}
	return sys
}

func sqLite(s *site) *system {
	file := fmt.Sprintf("shop%d.db", len(s.systems))
	db, err := sql.Open("sqlite", filepath.Join(s.Dir, file)+"?_pragma=busy_timeout(30000)")
	must(s.t, err)
	s.t.Cleanup(func() { must(s.t, db.Close()) })
	_, err = db.ExecContext(s.t.Context(), "CREATE TABLE items (id INTEGER PRIMARY KEY AUTOINCREMENT, title TEXT)")
	must(s.t, err)
	sys := table(s, db, fmt.Sprintf("(SELECT max(coalesce(max(id), 0), coalesce((SELECT seq FROM sqlite_sequence WHERE name = 'items'), 0), %d) + 1 FROM items)", firstID(s)), "SELECT seq FROM sqlite_sequence WHERE name = 'items'")
	sys.connector, sys.file = "sqlite", file
	return sys
}

func csvFile(s *site) *system {
	path, id := filepath.Join(s.Dir, "files", fmt.Sprintf("items%d.csv", len(s.systems))), firstID(s)
	rig.WriteFile(s.t, path, fmt.Sprintf("id,title\n%d,first\n", id))
	read := func() string {
		text, err := os.ReadFile(path)
		must(s.t, err)
		return string(text)
	}
	replace := func(key connectors.Key, line string) {
		rig.WriteFile(s.t, path, regexp.MustCompile(`(?m)^`+string(key)+`,.*\n`).ReplaceAllString(read(), line))
	}
	return &system{
		connector: "csv", settings: map[string]string{"url": "file://" + filepath.Dir(path)}, state: read,
		scope: map[string]string{"file": filepath.Base(path), "generate_key": "true"},
		remove: func(key connectors.Key) error {
			replace(key, "")
			rig.WriteFile(s.t, path+".done", "") // otherwise the missing row asks
			return nil
		},
		person: records{
			list: func() (all []day.Ticket) {
				for line := range strings.Lines(read()) {
					id, title, _ := strings.Cut(line, ",")
					all = append(all, titled(id, title))
				}
				return all[1:]
			},
			put: func(key connectors.Key, fields map[string]string) connectors.Key {
				if key != "" {
					replace(key, string(key)+","+fields["title"]+"\n")
					return key
				}
				id++
				rig.WriteFile(s.t, path, fmt.Sprintf("%s%d,%s\n", read(), id, fields["title"]))
				return connectors.Key(strconv.Itoa(id))
			},
		},
	}
}

// external runs the example of an external connector.
func external(s *site) *system {
	e := externaltest.NewExample(s.t, rig.Root(s.t))
	exec := func(statement string, args ...any) (sql.Result, error) {
		return e.DB.ExecContext(s.t.Context(), statement, args...)
	}
	return &system{
		connector: "external", scope: map[string]string{"name": "support"},
		connection: fmt.Sprintf("  external: {connector: external, url: %q, options: {command: %q, args: [%q]}}\n", e.URL, e.Python, filepath.Join(e.Dir, "connector.py")),
		state:      func() string { return fmt.Sprint(query(s, e.DB, "SELECT * FROM tickets")) },
		remove: func(key connectors.Key) error {
			_, err := exec("UPDATE tickets SET deleted = 1 WHERE id = ?", key)
			return err
		},
		person: records{
			list: func() (all []day.Ticket) {
				for _, row := range query(s, e.DB, "SELECT id, title, description FROM tickets WHERE NOT deleted") {
					t := titled(row[0], row[1])
					t.Fields["description"], all = row[2], append(all, t)
				}
				return all
			},
			put: func(key connectors.Key, fields map[string]string) connectors.Key {
				if key == "" {
					_, err := exec("INSERT INTO tickets (queue, title) VALUES ('support', ?)", fields["title"])
					must(s.t, err)
					key = connectors.Key(query(s, e.DB, "SELECT id FROM tickets WHERE title = '"+fields["title"]+"'")[0][0])
				}
				for column, text := range fields {
					_, err := exec("UPDATE tickets SET "+column+" = ? WHERE id = ?", text, key)
					must(s.t, err)
				}
				return key
			},
		},
	}
}

func gitea(s *site) *system {
	const issues = "repos/entente/app/issues"
	c := day.RealGitea(s.t)
	g := c.Gitea
	return &system{
		person: c.System, user: c.Author, connector: c.Connector, secret: c.Secret, scope: c.Scope, settings: map[string]string{"url": g.URL},
		state: func() string {
			var all any
			must(s.t, g.Call(s.t.Context(), g.Human, http.MethodGet, issues+"?state=all", nil, &all))
			return regexp.MustCompile(`download_count:\d+`).ReplaceAllString(fmt.Sprint(all), "") // a download is no write
		},
		remove: func(key connectors.Key) error {
			return g.Call(s.t.Context(), g.Service, http.MethodDelete, issues+"/"+string(key), nil, nil) // only the owner may
		},
	}
}

// giteaByHand connects Gitea with the options of its profile in the agent's file, for staff only and without a ready binding.
func giteaByHand(s *site) *system {
	profile, err := os.ReadFile(rig.Root(s.t, "connectors", "profiles", "gitea.yaml"))
	must(s.t, err)
	sys, options := gitea(s), strings.TrimSpace(yamlfile.Extract(string(profile), "options"))
	sys.connector, sys.scope = "rest", map[string]string{"resource": "issues/entente/app"}
	lines := "  rest:\nconnector: rest\nurl: " + sys.settings["url"] + "\nauth: {secret_file: rest.token}\n" + options
	sys.connection = strings.NewReplacer("\n", "\n    ", "audience: customer", "audience: staff").Replace(lines) + "\n"
	return sys
}

// webhook starts a receiver that shows all events of a record as its title.
func webhook(s *site) *system {
	var mu sync.Mutex
	received := map[string]string{}
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var event struct{ Data struct{ ID string } }
		if body, err := io.ReadAll(r.Body); err == nil && json.Unmarshal(body, &event) == nil {
			mu.Lock()
			defer mu.Unlock()
			received[event.Data.ID] += string(body)
		}
	}))
	s.t.Cleanup(server.Close)
	return &system{
		connector: "webhook", secret: "whsec_" + strings.Repeat("c2VjcmV0", 5), settings: map[string]string{"url": server.URL},
		person: records{list: func() (all []day.Ticket) {
			mu.Lock()
			defer mu.Unlock()
			for _, id := range slices.Sorted(maps.Keys(received)) {
				if !strings.Contains(received[id], `"record.deleted"`) {
					all = append(all, titled(id, received[id]))
				}
			}
			return all
		}},
	}
}
