package stripesim

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// reply is the stored response to a request with an idempotency key.
type reply struct {
	request string
	body    Object
	at      time.Time
}

// handler serves one endpoint. id is that in the path, or "".
type handler func(id string, params url.Values) (Object, error)

func (a *Account) registerRoutes() {
	for _, collection := range []string{customers, products, prices, payments, refunds, events, endpoints} {
		a.handle("GET /v1/"+collection, simkit.KindList, func(_ string, params url.Values) (Object, error) { return a.list(collection, params) })
		a.handle("GET /v1/"+collection+"/{id}", simkit.KindRead, func(id string, params url.Values) (Object, error) {
			if collection == customers && a.deleted[id] && a.byID[customers+"/"+id] != nil {
				return Object{"id": id, "object": "customer", "deleted": true}, nil
			}
			o, err := a.find(collection, id, "id")
			return a.render(o, elements(params, "expand")), err
		})
	}
	for _, collection := range []string{customers, products, prices} {
		save := func(id string, params url.Values) (Object, error) { return a.Post(collection, id, params) }
		a.handle("POST /v1/"+collection, simkit.KindWrite, save)
		a.handle("POST /v1/"+collection+"/{id}", simkit.KindWrite, save)
	}
	for _, collection := range []string{customers, products, endpoints} {
		a.handle("DELETE /v1/"+collection+"/{id}", simkit.KindWrite, func(id string, _ url.Values) (Object, error) { return a.Delete(collection, id) })
	}
	a.handle("POST /v1/"+endpoints, simkit.KindWrite, a.createEndpoint)
	a.handle("GET /v1/account", simkit.KindRead, func(string, url.Values) (Object, error) {
		number, name := a.server.Tenant()
		return Object{"id": fmt.Sprintf("acct_1Sim%012d", number), "object": "account", "business_profile": Object{"name": name}}, nil
	})
}

func (a *Account) handle(pattern string, kind simkit.Kind, h handler) {
	a.server.Route(pattern, kind, func(r *simkit.Call) (any, error) { return a.serve(r, h) })
}

func (a *Account) serve(r *simkit.Call, h handler) (Object, error) {
	if token := r.Header.Get("Authorization"); token != "Bearer sk_test_sync" && token != "Bearer sk_test_alice" {
		return nil, problem(http.StatusUnauthorized, "invalid_request_error", "", "Invalid API Key provided")
	}
	if a.countCall() {
		return nil, problem(http.StatusTooManyRequests, "invalid_request_error", "", "Request rate limit exceeded.")
	}
	if r.Method != http.MethodPost {
		return h(r.PathValue("id"), r.Params)
	}
	params, err := url.ParseQuery(string(r.Content()))
	if err != nil {
		return nil, invalid("", "Invalid request (check your POST parameters)")
	}
	key, request := r.Header.Get("Idempotency-Key"), r.URL.Path+"?"+params.Encode()
	if key == "" {
		return h(r.PathValue("id"), params)
	}
	if stored, ok := a.replies[key]; ok && a.server.Now().Sub(stored.at) < 24*time.Hour {
		if stored.request != request {
			return nil, problem(http.StatusBadRequest, "idempotency_error", "", "This idempotency key was first used with other parameters.")
		}
		r.SetHeader("Idempotent-Replayed", "true")
		return stored.body, nil
	}
	a.idempotencyKey = key
	o, err := h(r.PathValue("id"), params)
	if a.idempotencyKey = nil; err == nil { // a request that fails validation is not stored
		a.replies[key] = reply{request, o, a.server.Now()}
	}
	return o, err
}

// countCall counts a request and reports whether it exceeds the limit per second. The default is
// that of live mode.
func (a *Account) countCall() (exceeded bool) {
	if a.window != a.now() {
		a.window, a.calls = a.now(), 0
	}
	a.calls++
	return a.server.Quota >= 0 && a.calls > max(1, cmp.Or(a.server.Quota, 100*3600)/3600)
}

// elements returns the elements of an array parameter.
func elements(params url.Values, name string) []string {
	list := slices.Clone(params[name+"[]"])
	for i := 0; params.Has(name + "[" + strconv.Itoa(i) + "]"); i++ {
		list = append(list, params.Get(name+"["+strconv.Itoa(i)+"]"))
	}
	return list
}

// checkParams rejects parameters other than expand, the allowed ones and their members.
func checkParams(params url.Values, allowed ...string) error {
	for _, name := range lists.SortedKeys(params) {
		if base, _, _ := strings.Cut(name, "["); base != "expand" && !slices.Contains(allowed, base) {
			return invalid(base, "Received unknown parameter: %s", base)
		}
	}
	return nil
}

func (a *Account) list(collection string, params url.Values) (Object, error) {
	filters := map[string][]string{events: {"types", "created"}, prices: {"product", "active"}}[collection]
	if err := checkParams(params, append(filters, "limit", "starting_after")...); err != nil {
		return nil, err
	}
	limit, err := strconv.Atoi(cmp.Or(params.Get("limit"), "10"))
	if err != nil || limit < 1 || limit > 100 {
		return nil, invalid("limit", "The limit must be between 1 and 100.")
	}
	all := a.lists[collection]
	if after := params.Get("starting_after"); after != "" {
		i := slices.IndexFunc(all, func(o Object) bool { return o["id"] == after })
		if i < 0 || collection == products && a.deleted[after] {
			return nil, invalid("starting_after", "No such object: '%s'", after)
		}
		all = all[:i]
	}
	var expand []string
	for _, path := range elements(params, "expand") {
		if rest, ok := strings.CutPrefix(path, "data."); ok {
			expand = append(expand, rest)
		}
	}
	since, _ := strconv.ParseInt(params.Get("created[gte]"), 10, 64) // 0 if it is absent
	if collection == events {
		since = max(since, a.server.Now().Add(-eventRetention).Unix())
	}
	types, data, more := elements(params, "types"), []Object{}, false
	for _, o := range slices.Backward(all) {
		if created, _ := o["created"].(int64); created < since || more {
			break
		}
		switch {
		case a.deleted[text(o, "id")], len(types) > 0 && !slices.Contains(types, text(o, "type")),
			params.Has("product") && o["product"] != params.Get("product"), params.Has("active") && o["active"] != (params.Get("active") == "true"):
		case len(data) == limit:
			more = true
		default:
			data = append(data, a.render(o, expand))
		}
	}
	return Object{"object": "list", "data": data, "has_more": more, "url": "/v1/" + collection}, nil
}

// Delete deletes a customer, a product or a webhook endpoint as the API does.
func (a *Account) Delete(collection, id string) (Object, error) {
	o, err := a.find(collection, id, "id")
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(a.lists[prices], func(price Object) bool { return price["product"] == id }) {
		return nil, invalid("", "This product cannot be deleted because it has one or more user-created prices.")
	}
	if a.deleted[id] = true; collection != endpoints {
		a.emit("deleted", o, nil)
	}
	return Object{"id": id, "object": o["object"], "deleted": true}, nil
}

func (a *Account) createEndpoint(_ string, params url.Values) (Object, error) {
	if err := checkParams(params, "url", "enabled_events", "api_version", "description"); err != nil {
		return nil, err
	}
	wanted := elements(params, "enabled_events")
	if !strings.HasPrefix(params.Get("url"), "http") || len(wanted) == 0 {
		return nil, invalid("url", "An endpoint needs a URL and events.")
	}
	return clone(a.insert(endpoints, a.newObject("we", "webhook_endpoint", Object{
		"url": params.Get("url"), "enabled_events": wanted, "status": "enabled", "secret": a.newID("whsec"),
	}))), nil
}
