// Package stripesim simulates a Stripe account: customers, products, prices, PaymentIntents,
// refunds, events, idempotency keys and webhook endpoints. It is not Stripe. It follows the API
// reference and error messages from public bug reports.
//
// The API keys are "sk_test_sync" and "sk_test_alice". Its simkit.Editor is an [Account].
//
// It does not simulate API versions, restricted keys, the delay of events, or the creation of
// payments and refunds through the API. It knows only the parameters that the connector and its
// tests use.
//
// Within connectors, it may import connectors, kit/... and simkit.
package stripesim

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/kit/signature"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

const (
	apiVersion     = "2026-08-26.dahlia"
	eventRetention = 30 * 24 * time.Hour
)

// Collections of the API.
const (
	customers = "customers"
	products  = "products"
	prices    = "prices"
	payments  = "payment_intents"
	refunds   = "refunds"
	events    = "events"
	endpoints = "webhook_endpoints"
)

// Definition returns the simulator. It has no tickets.
func Definition() simkit.Definition {
	return simkit.Definition{
		Name: "stripe", Connector: "stripe", SyncAuth: simkit.TokenAuth("sk_test_sync"), UserAuth: simkit.TokenAuth("sk_test_alice"),
		New: func(server *simkit.Server) simkit.Tracker {
			a := &Account{server: server, lists: map[string][]Object{}, byID: map[string]Object{}, deleted: map[string]bool{}, replies: map[string]reply{}}
			a.registerRoutes()
			a.Records = simkit.Records{Schema: recordTypes(), List: a.listRows, Save: a.saveRow}
			server.SetEditor(a)
			return nil
		},
	}
}

// Object is an object of the API, as JSON.
type Object = map[string]any

// Account is the state of one simulator. Access it only within Server.Edit.
type Account struct {
	simkit.Records

	server *simkit.Server
	// lists has the objects of each collection, oldest first, and byID has them by "COLLECTION/ID".
	// Both include those whose ids are in deleted.
	lists   map[string][]Object
	byID    map[string]Object
	deleted map[string]bool
	serial  int

	replies map[string]reply // by idempotency key
	// idempotencyKey is that of the request in progress, or nil.
	idempotencyKey any
	// calls counts the requests within the second window.
	calls  int
	window int64
}

func (a *Account) now() int64 { return a.server.Now().Unix() }

func (a *Account) newID(prefix string) string {
	a.serial++
	return fmt.Sprintf("%s_Sim%08d", prefix, a.serial)
}

func (a *Account) newObject(prefix, kind string, members Object) Object {
	o := Object{"id": a.newID(prefix), "object": kind, "created": a.now(), "livemode": false, "metadata": Object{}}
	maps.Copy(o, members)
	return o
}

func text(o Object, name string) string {
	s, _ := o[name].(string)
	return s
}

func child(o Object, name string) Object {
	c, _ := o[name].(Object)
	return c
}

func clone(o Object) Object {
	c := maps.Clone(o)
	for name, v := range o {
		if nested, ok := v.(Object); ok {
			c[name] = clone(nested)
		}
	}
	return c
}

// All returns copies of the existing objects of a collection, such as "prices", oldest first.
func (a *Account) All(collection string) []Object {
	var all []Object
	for _, o := range a.lists[collection] {
		if !a.deleted[text(o, "id")] {
			all = append(all, clone(o))
		}
	}
	return all
}

// find returns an existing object. param names the parameter with the id, or is "id" for the path.
func (a *Account) find(collection, id, param string) (Object, error) {
	if o := a.byID[collection+"/"+id]; o != nil && !a.deleted[id] {
		return o, nil
	}
	p := problem(http.StatusBadRequest, "invalid_request_error", param, fmt.Sprintf("No such %s: '%s'", strings.TrimSuffix(collection, "s"), id))
	if param == "id" {
		p.Status = http.StatusNotFound
	}
	return nil, p
}

func (a *Account) insert(collection string, o Object) Object {
	a.lists[collection] = append(a.lists[collection], o)
	a.byID[collection+"/"+text(o, "id")] = o
	if collection != events && collection != endpoints {
		a.emit("created", o, nil)
	}
	return o
}

// commit replaces the members of o with those of changed, and emits an event if any differ.
func (a *Account) commit(o, changed Object, action string) Object {
	if len(difference(o, changed)) == 0 {
		return o
	}
	if _, ok := o["updated"]; ok {
		changed["updated"] = a.now()
	}
	previous := difference(o, changed)
	maps.Copy(o, changed)
	a.emit(action, o, previous)
	return o
}

// difference returns the previous_attributes of a change.
func difference(before, after Object) Object {
	previous := Object{}
	for _, name := range slices.Concat(slices.Collect(maps.Keys(before)), slices.Collect(maps.Keys(after))) {
		switch {
		case reflect.DeepEqual(before[name], after[name]):
		case child(before, name) != nil && child(after, name) != nil:
			previous[name] = difference(child(before, name), child(after, name))
		default:
			previous[name] = before[name]
		}
	}
	return previous
}

// emit adds an event and delivers it to the endpoints that want it.
func (a *Account) emit(action string, o, previous Object) {
	kind, data := text(o, "object")+"."+action, Object{"object": a.render(o, nil)}
	if action == "updated" {
		data["previous_attributes"] = previous
	}
	e := a.newObject("evt", "event", Object{
		"type": kind, "data": data, "api_version": apiVersion, "pending_webhooks": 0,
		"request": Object{"id": a.newID("req"), "idempotency_key": a.idempotencyKey},
	})
	delete(e, "metadata")
	a.insert(events, e)
	for _, endpoint := range a.All(endpoints) {
		if wanted, _ := endpoint["enabled_events"].([]string); slices.Contains(wanted, kind) || slices.Contains(wanted, "*") {
			body, _ := json.Marshal(e) // it has only JSON types
			mac := signature.SHA256(text(endpoint, "secret"), fmt.Appendf(nil, "%d.%s", a.now(), body))
			a.server.Deliver(text(endpoint, "url"), http.Header{"Stripe-Signature": {fmt.Sprintf("t=%d,v1=%s", a.now(), strings.TrimPrefix(mac, "sha256="))}}, body)
		}
	}
}

// render returns a copy of o as the API shows it. expand lists paths such as "default_price".
func (a *Account) render(o Object, expand []string) Object {
	out := clone(o)
	delete(out, "secret")
	if !slices.Contains(expand, "currency_options") {
		delete(out, "currency_options")
	}
	for _, path := range expand {
		member, rest, _ := strings.Cut(path, ".")
		collection := map[string]string{"default_price": prices, "product": products}[member]
		if target := a.byID[collection+"/"+text(o, member)]; target != nil {
			out[member] = a.render(target, []string{rest})
		}
	}
	return out
}

// problem returns an error of the API.
func problem(status int, kind, param, message string) *simkit.Rejection {
	details := Object{"type": kind, "message": message}
	if param != "" {
		details["param"] = param
	}
	return simkit.Reject(status, message, Object{"error": details})
}

func invalid(param, format string, args ...any) error {
	return problem(http.StatusBadRequest, "invalid_request_error", param, fmt.Sprintf(format, args...))
}
