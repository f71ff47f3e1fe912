//go:build long

// Package systems_test runs business systems for the browser tests, without any agent or hub. It is a test binary
// because the real servers need a testing.T.
package systems_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/connectors"
)

var names = flag.String("systems", "zendesk,jira", "simulators, or redmine and rt for the real ones")

// TestServe prints a line of JSON with the address of its API and each system's account, and runs until its input ends.
//
//	GET  /NAME  returns the tickets, as a user of the system sees them
//	POST /NAME  creates a ticket from a form, or edits the one with its key; the field note adds an internal comment, and comment a public one
func TestServe(t *testing.T) {
	mux, accounts := http.NewServeMux(), map[string]any{}
	for name := range strings.SplitSeq(*names, ",") {
		var c *day.Company
		switch name {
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
