package servicedeskplus

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/kit/contract"
	sim "github.com/entente-sync/entente/connectors/sim/servicedeskplussim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

// TestConformance validates the Cloud traffic against the vendor's description for
// Power Platform, which covers only part of the operations on requests and changes.
func TestConformance(t *testing.T) {
	validate := func(t *testing.T) func(http.Handler) http.Handler {
		return func(h http.Handler) http.Handler {
			return formToJSON(contract.Wrap(t, "servicedeskplus-cloud.swagger2.json", contractOptions(), jsonToForm(h)))
		}
	}
	t.Run("cloud", func(t *testing.T) {
		t.Parallel()
		runConformance(t, sim.Cloud(), requests, validate(t))
	})
	t.Run("onprem", func(t *testing.T) {
		t.Parallel()
		runConformance(t, sim.OnPremises(), requests, nil)
	})
	t.Run("onprem-problem", func(t *testing.T) {
		t.Parallel()
		runConformance(t, sim.OnPremises(), problems, nil)
	})
	t.Run("cloud-change", func(t *testing.T) {
		t.Parallel()
		runConformance(t, sim.Cloud(), changes, validate(t))
	})
}

func runConformance(t *testing.T, def simkit.Definition, m *module, wrap func(http.Handler) http.Handler) {
	def.Options["search_lag"], def.Options["trash_poll"], def.Scope["group"] = "1ms", "1ns", "Network"
	d, server := conformance.Simulated(t, Spec(), def, simkit.Config{Quota: -1}, wrap)
	if m == problems {
		server.Use(func(desk simkit.Tracker) { desk.(*sim.Desk).FlatUDFs = true })
	}
	d.Fields = conformance.Fields{
		Text: m.title, Long: "description", Number: "udf_long1",
		Enum: "priority", EnumValues: [2]string{"Low", "High"}, Person: "technician", PersonRef: "bob@example.com",
	}
	d.Scope.Object.Type = m.name
	d.Scope.Other = &connectors.ObjectConfig{Name: "other", Type: m.name, Scope: Scope{Group: "Hardware"}}
	badAuth := def.SyncAuth
	badAuth.Secret = connectors.NewSecret("wrong-secret")
	d.Scope.BadAuth = &badAuth

	userEnv := d.Scope.Env
	userEnv.Auth, userEnv.State = def.UserAuth, nil
	alice := openObject(t, userEnv, m, Scope{Group: "Network"})
	unscoped := openObject(t, userEnv, m, Scope{})
	moveTo := func(group string) func(context.Context, connectors.Key) error {
		return func(ctx context.Context, key connectors.Key) error {
			return connectors.WriteOne(ctx, unscoped, update(key, values{"group": value.Text(group)})).Err
		}
	}
	users := conformance.UsersOf(alice)
	users.MoveOut, users.MoveBack = moveTo("Hardware"), moveTo("Network")
	users.DeleteEntry = func(ctx context.Context, key connectors.Key, c connectors.Collection, entry string) error {
		w := connectors.Write{Kind: connectors.WriteDeleteEntry, Key: key, Collection: c, Entry: connectors.EntryInput{Key: entry}}
		return connectors.WriteOne(ctx, alice, w).Err
	}
	if alice.cloud {
		users.DeleteEntry = nil // the suite would use it for files too
	}
	d.Scope.Users = users
	if m != requests {
		d.Scope.Links = nil // the Tracker shows only requests
	}
	if m == changes {
		const why = "a change has no update time, so only a webhook or a sweep finds its new notes and files"
		d.Fields.Person, d.ListingDelay = "change_owner", time.Millisecond // the simulator has no lag
		d.Except = map[string]string{"entry-listed": why, "entry-change-listed": why}
	}
	conformance.Run(t, d)
}

func contractOptions() contract.Options {
	const api = " /app/{portal}/api/v3/"
	opts := contract.Options{
		Undescribed: []string{"POST /oauth/v2/token", "GET" + api + "changes", "GET" + api + "changes/{id}", "GET" + api + "requests/_metainfo"},
		Errata: []contract.Erratum{
			{Contains: "Value is not nullable", Evidence: "empty fields are null in every recorded response, and null is how a write clears a field"},
			{Contains: "value must be a string", Pattern: regexp.MustCompile(`/input_data/\w+/udf_fields:`), Evidence: "the vendor's Ansible collection sends an object"},
		},
	}
	for _, name := range []string{"status", "priority", "urgency", "impact", "category", "group", "site", "template", "request_type", "mode"} {
		opts.Undescribed = append(opts.Undescribed, "GET"+api+"requests/"+name)
	}
	for _, operation := range []string{
		"DELETE {id}", "GET udf_fields/{field}", "GET closure_info/{field}", "POST {id}/_uploads", "GET {id}/_uploads/{file}",
		"GET {id}/notes", "POST {id}/notes", "PUT {id}/notes/{note}", "DELETE {id}/notes/{note}",
	} {
		method, path, _ := strings.Cut(operation, " ")
		opts.Undescribed = append(opts.Undescribed, method+api+"{module}/"+path)
	}
	return opts
}

// The description shows input_data as a member of a JSON body, while the API takes it
// as a form field. formToJSON and jsonToForm convert it for the validator and back.
const (
	formType   = "application/x-www-form-urlencoded"
	jsonPrefix = `{"input_data":`
)

func formToJSON(next http.Handler) http.Handler {
	return convertBody(next, formType, "application/json", func(body string) string {
		form, _ := url.ParseQuery(body)
		return jsonPrefix + form.Get("input_data") + "}"
	})
}

func jsonToForm(next http.Handler) http.Handler {
	return convertBody(next, "application/json", formType, func(body string) string {
		return url.Values{"input_data": {body[len(jsonPrefix) : len(body)-1]}}.Encode()
	})
}

func convertBody(next http.Handler, from, to string, convert func(string) string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Content-Type") == from && strings.HasPrefix(r.URL.Path, "/app/") {
			var body bytes.Buffer
			_, _ = body.ReadFrom(r.Body)
			converted := convert(body.String())
			r = r.Clone(r.Context())
			r.Body, r.ContentLength = io.NopCloser(strings.NewReader(converted)), int64(len(converted))
			r.Header.Set("Content-Type", to)
		}
		next.ServeHTTP(w, r)
	})
}
