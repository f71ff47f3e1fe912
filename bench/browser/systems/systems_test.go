//go:build long

// Package systems_test runs business systems for the browser tests, without any agent or hub. It is a test binary
// because the real servers need a testing.T.
package systems_test

import (
	"database/sql"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/caldav/caldavtest"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

var names = flag.String("systems", "zendesk,jira", "simulators, or gitea, postgres, radicale, redmine and rt for the real ones")

// TestServe prints a line of JSON with the address of its API and each system's account, and runs until its input ends.
//
//	GET  /NAME  returns the tickets, as a user of the system sees them
//	POST /NAME  creates a ticket from a form, or edits the one with its key; the field note adds an internal comment, and comment a public one
//	GET  /NAME/TYPE  returns other records: those of a type such as contact.contact, of a calendar, or of a table
//	POST /NAME/TYPE  creates such a record from a form
func TestServe(t *testing.T) {
	mux, accounts := http.NewServeMux(), map[string]any{}
	for name := range strings.SplitSeq(*names, ",") {
		var c *day.Company
		switch name {
		case "radicale":
			accounts[name] = serveCalendars(t, mux)
			continue
		case "postgres":
			accounts[name] = servePostgres(t, mux)
			continue
		case "gitea":
			c = day.RealGitea(t)
		case "redmine":
			c = day.RealRedmine(t)
		case "rt":
			c = day.RealRT(t)
		default:
			c = day.Simulate(t, name, false)
		}
		account := map[string]any{"secret": c.Secret, "scope": c.Scope}
		for i := 0; i < len(c.Connect); i += 2 {
			account[strings.TrimPrefix(c.Connect[i], "--")] = c.Connect[i+1]
		}
		if c.Sim != nil {
			serveRecords(mux, name, c.Sim)
			user := c.Sim.Definition.UserAuth
			account["user"] = map[string]string{"username": user.Username, "secret": user.Secret.Reveal()}
		}
		if c.Redmine != nil {
			account["user"] = map[string]string{"secret": c.Redmine.Human.Token}
		}
		accounts[name] = account
		mux.Handle("GET /"+name, respond(func(r *http.Request) (any, error) { return c.System.Tickets(r.Context()) }))
		mux.Handle("POST /"+name, respond(func(r *http.Request) (any, error) { return write(r, c.System) }))
	}
	server := httptest.NewServer(mux)
	defer server.Close()
	if err := json.NewEncoder(os.Stdout).Encode(map[string]any{"url": server.URL, "accounts": accounts}); err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(io.Discard, os.Stdin); err != nil {
		t.Fatal(err)
	}
}

func serveRecords(mux *http.ServeMux, name string, sim *simkit.Server) {
	mux.Handle("GET /"+name+"/{type}", respond(func(r *http.Request) (any, error) {
		pact, record, _ := strings.Cut(r.PathValue("type"), ".")
		var texts []string
		sim.Edit(func(e simkit.Editor) {
			for _, row := range e.Rows(pact, record) {
				for field, v := range row.Fields {
					texts = append(texts, simkit.FormatField(field, v))
				}
			}
		})
		return texts, nil
	}))
	mux.Handle("POST /"+name+"/{type}", respond(func(r *http.Request) (key any, err error) {
		pact, record, _ := strings.Cut(r.PathValue("type"), ".")
		fields := simkit.Values{}
		if err := r.ParseForm(); err != nil {
			return nil, err
		}
		for field := range r.PostForm {
			if fields[field], err = simkit.ParseField(field, r.PostForm.Get(field)); err != nil {
				return nil, err
			}
		}
		sim.Edit(func(e simkit.Editor) { key, err = e.CreateRow(pact, record, fields) })
		return key, err
	}))
}

// serveCalendars starts a server with the calendars work and shared. The form of an event has its uid and its lines.
func serveCalendars(t *testing.T, mux *http.ServeMux) (account map[string]any) {
	server := caldavtest.Radicale(t)
	for _, name := range []string{"work", "shared"} {
		calendar := server.NewCalendar(name)
		mux.Handle("GET /radicale/"+name, respond(func(*http.Request) (any, error) { return calendar.Entries(), nil }))
		mux.Handle("POST /radicale/"+name, respond(func(r *http.Request) (any, error) {
			uid := r.PostFormValue("uid")
			calendar.Put(uid+".ics", caldavtest.Event(uid, r.PostFormValue("lines")))
			return uid, nil
		}))
	}
	return map[string]any{"url": server.URL, "username": server.Username, "secret": server.Password}
}

// servePostgres starts a server with a database that Entente's role owns. The form of a POST has statements in "sql".
func servePostgres(t *testing.T, mux *http.ServeMux) (account map[string]any) {
	const password = "choose-one"
	server, err := pgtest.Start(15, "max_slot_wal_keep_size=20GB")
	rig.Must(t, err)
	t.Cleanup(server.Close)
	rig.Must(t, server.Exec(t.Context(), "CREATE ROLE entente LOGIN REPLICATION PASSWORD '"+password+"'", "CREATE DATABASE app OWNER entente",
		"ALTER ROLE entente SET search_path = public"))
	address := server.Addr + "/app?sslmode=disable"
	db, err := sql.Open("pgx", "postgres://entente:"+password+"@"+address+"&default_query_exec_mode=simple_protocol")
	rig.Must(t, err)
	t.Cleanup(func() { db.Close() })
	mux.Handle("GET /postgres/{table}", respond(func(r *http.Request) (any, error) {
		var rows string
		err := db.QueryRowContext(r.Context(), "SELECT coalesce(json_agg(t), '[]') FROM "+r.PathValue("table")+" t").Scan(&rows)
		return rows, err
	}))
	mux.Handle("POST /postgres/{table}", respond(func(r *http.Request) (any, error) {
		_, err := db.ExecContext(r.Context(), r.PostFormValue("sql"))
		return nil, err
	}))
	return map[string]any{"url": "postgres://" + address, "username": "entente", "secret": password}
}

func write(r *http.Request, system day.System) (connectors.Key, error) {
	key, fields := connectors.Key(r.PostFormValue("key")), map[string]string{}
	for name := range r.PostForm {
		if name != "key" {
			fields[name] = r.PostForm.Get(name)
		}
	}
	switch {
	case key == "":
		return system.Create(r.Context(), fields)
	case fields["comment"] != "":
		return key, system.Comment(r.Context(), key, fields["comment"], false)
	case fields["note"] != "":
		return key, system.Comment(r.Context(), key, fields["note"], true)
	}
	return key, system.Edit(r.Context(), key, fields)
}

func respond(handle func(*http.Request) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		result, err := handle(r)
		if err == nil {
			err = json.NewEncoder(w).Encode(result)
		}
		if err != nil {
			http.Error(w, fmt.Sprint(err), http.StatusInternalServerError)
		}
	}
}
