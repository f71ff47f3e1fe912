package servicenowsim

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

const (
	defaultLimit  = 10000
	tokenLifetime = 30 * time.Minute
	queryPattern  = "GET /api/now/table/{table}"
)

// call is a request of an authenticated user.
type call struct {
	*simkit.Call
	user string
}

// handler returns what a simkit.Endpoint does.
type handler func(*call) (any, error)

func (in *Instance) route() {
	handle := func(pattern string, kind simkit.Kind, h handler) {
		in.server.Route(pattern, kind, func(r *simkit.Call) (any, error) {
			user, err := in.authenticate(r)
			if err != nil {
				return nil, err
			}
			if err := in.limitRate(r, user); err != nil {
				return nil, err
			}
			return h(&call{r, user})
		})
	}
	simkit.Routes[handler]{
		simkit.KindRead: {
			queryPattern:                        in.serveQuery,
			"GET /api/now/table/{table}/{id}":   in.serveRecord,
			"POST /api/now/v1/batch":            in.serveBatch,
			"GET /api/now/attachment/{id}/file": in.serveDownload,
		},
		simkit.KindWrite: {
			"POST /api/now/table/{table}":        in.serveInsert,
			"PATCH /api/now/table/{table}/{id}":  in.serveUpdate,
			"DELETE /api/now/table/{table}/{id}": in.serveDelete,
			"POST /api/now/attachment/file":      in.serveUpload,
			"DELETE /api/now/attachment/{id}":    in.serveDetach,
		},
	}.Register(handle)
	in.server.Route("POST /oauth_token.do", simkit.KindRead, in.serveToken)
}

func result(v any) any { return map[string]any{"result": v} }

func (in *Instance) authenticate(r *simkit.Call) (string, error) {
	user, password, _ := r.BasicAuth()
	token := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
	switch {
	case user == SyncUser && password == syncPassword:
		return user, nil
	case (user == in.person || user == in.server.Definition.UserAuth.Username) && password == userPassword:
		return in.person, nil
	case r.Header.Get("x-sn-apikey") == APIKey, in.tokens[token].After(in.server.Now()):
		return SyncUser, nil
	}
	return "", failure(http.StatusUnauthorized, "User is not authenticated", "Required to provide Auth information")
}

func (in *Instance) serveToken(r *simkit.Call) (any, error) {
	id, secret := simkit.ClientCredentials(r)
	if id != ClientID || secret != ClientSecret || r.PostFormValue("grant_type") != "client_credentials" {
		return simkit.Status(http.StatusUnauthorized, row{"error": "server_error", "error_description": "access_denied"}), nil
	}
	token := in.newID()
	in.tokens[token] = in.server.Now().Add(tokenLifetime)
	return map[string]any{"access_token": token, "token_type": "Bearer", "expires_in": tokenLifetime.Seconds() - 1}, nil
}

// limitRate applies a rate limit rule. An instance has none by default.
func (in *Instance) limitRate(c *simkit.Call, user string) error {
	limit, now := in.server.Quota, in.server.Now()
	if limit <= 0 {
		return nil
	}
	reset := now.Truncate(time.Hour).Add(time.Hour)
	key := fmt.Sprint(user, reset.Unix())
	in.calls[key]++
	c.SetHeader("X-RateLimit-Limit", limit)
	c.SetHeader("X-RateLimit-Remaining", max(0, limit-in.calls[key]))
	c.SetHeader("X-RateLimit-Reset", reset.Unix())
	if in.calls[key] <= limit {
		return nil
	}
	c.SetHeader("Retry-After", reset.Unix()-now.Unix())
	return failure(http.StatusTooManyRequests, "Rate limit exceeded", fmt.Sprintf("Rate limit of %d requests per hour for Table API exceeded", limit))
}

func (in *Instance) tableOf(c *call) (*table, error) {
	t := in.tables[c.PathValue("table")]
	switch {
	case t == nil:
		return nil, failure(http.StatusBadRequest, "Invalid table "+c.PathValue("table"), "")
	case (t.system || t.admin && !in.server.Admin) && c.Method != http.MethodGet:
		return nil, failure(http.StatusForbidden, "User Not Authorized", "Failed API level ACL Validation")
	}
	return t, nil
}

// recordOf returns the record that the path names.
func (in *Instance) recordOf(c *call) (*table, row, error) {
	t, err := in.tableOf(c)
	if err != nil {
		return nil, nil, err
	}
	record := in.lookup(t, c.PathValue("id"))
	if record == nil || in.hidden(c.user, t.name, record, "") {
		return nil, nil, noRecord()
	}
	return t, record, nil
}

// renderer returns a function that renders the requested fields of a row. Unknown and
// hidden fields are left out.
func (in *Instance) renderer(t *table, c *call) func(row) map[string]any {
	names := slices.Collect(maps.Keys(t.columns))
	if list := c.Param("sysparm_fields"); list != "" {
		names = strings.Split(list, ",")
	}
	links := c.Param("sysparm_exclude_reference_link") != "true"
	return func(record row) map[string]any {
		out := make(map[string]any, len(names))
		for _, name := range names {
			column, get := in.resolve(t, name)
			switch {
			case get == nil, in.hidden(c.user, t.name, record, name):
			case in.walksHidden(t, c.user, record, name):
				out[name] = ""
			case links && column.kind == "reference" && get(record) != "":
				out[name] = row{"link": c.Base + "/api/now/table/" + column.reference + "/" + get(record), "value": get(record)}
			default:
				out[name] = get(record)
			}
		}
		return out
	}
}

// walksHidden reports whether a path with dots leads through a record that the user may not read.
func (in *Instance) walksHidden(t *table, user string, r row, path string) bool {
	name, rest, dotted := strings.Cut(path, ".")
	if !dotted {
		return false
	}
	target := in.tables[t.columns[name].reference]
	r = in.lookup(target, r[name])
	return r != nil && (in.hidden(user, target.name, r, "") || in.walksHidden(target, user, r, rest))
}

func (in *Instance) serveQuery(c *call) (any, error) {
	t, err := in.tableOf(c)
	if err != nil {
		return nil, err
	}
	if text := c.Param("sysparm_query"); !t.system && !t.admin && t.root() != "cmdb" && !strings.Contains(text, "sys_idIN") && !strings.Contains(text, "correlation_id=") {
		in.server.CountAs(simkit.KindList)
	}
	rows, err := in.search(t, c.user, c.Param("sysparm_query"))
	if err != nil {
		return nil, err
	}
	c.SetHeader("X-Total-Count", len(rows))
	render, page := in.renderer(t, c), []any{}
	for _, record := range simkit.Window(rows, c.Number("sysparm_offset", 0), cmp.Or(c.Number("sysparm_limit", 0), defaultLimit)) {
		if !in.hidden(c.user, t.name, record, "") {
			page = append(page, render(record))
		}
	}
	return result(page), nil
}

func (in *Instance) serveRecord(c *call) (any, error) {
	t, record, err := in.recordOf(c)
	if err != nil {
		return nil, err
	}
	return result(in.renderer(t, c)(record)), nil
}

func readInput(c *call) (row, error) {
	var members map[string]any
	if c.Decode(&members) != nil {
		return nil, failure(http.StatusBadRequest, "Exception while reading request", "The payload is not valid JSON.")
	}
	input := row{}
	for name, v := range members {
		if v != nil {
			input[name] = fmt.Sprint(v)
		}
	}
	return input, nil
}

func (in *Instance) serveInsert(c *call) (any, error) {
	t, err := in.tableOf(c)
	if err != nil {
		return nil, err
	}
	input, err := readInput(c)
	if err != nil {
		return nil, err
	}
	record, err := in.insert(t, c.user, input)
	if err != nil {
		return nil, err
	}
	return simkit.Created(result(in.renderer(t, c)(record))), nil
}

func (in *Instance) serveUpdate(c *call) (any, error) {
	t, record, err := in.recordOf(c)
	if err != nil {
		return nil, err
	}
	input, err := readInput(c)
	if err != nil {
		return nil, err
	}
	if err := in.update(t, c.user, record, input); err != nil {
		return nil, err
	}
	return result(in.renderer(t, c)(record)), nil
}

func (in *Instance) serveDelete(c *call) (any, error) {
	t, record, err := in.recordOf(c)
	if err != nil {
		return nil, err
	}
	if c.user == SyncUser && !in.server.Admin { // the default ACLs of tasks require admin or itil_admin
		return nil, refuse("ACL Exception Delete Failed due to security constraints")
	}
	in.delete(t, c.user, record)
	return nil, nil
}

// serveBatch implements the Batch API for table queries.
func (in *Instance) serveBatch(c *call) (any, error) {
	var batch struct {
		ID       string                             `json:"batch_request_id"`
		Requests []struct{ ID, Method, URL string } `json:"rest_requests"`
	}
	if c.Decode(&batch) != nil || len(batch.Requests) == 0 {
		return nil, failure(http.StatusBadRequest, "Exception while reading request", "The payload is not a valid batch.")
	}
	mux := http.NewServeMux()
	mux.Handle(queryPattern, simkit.Endpoint(func(r *simkit.Call) (any, error) {
		return in.serveQuery(&call{r, c.user})
	}))
	serviced, unserviced := []any{}, []string{}
	for i, item := range batch.Requests {
		request, err := http.NewRequestWithContext(c.Context(), item.Method, c.Base+item.URL, nil)
		if err != nil || in.BatchLimit > 0 && i >= in.BatchLimit {
			unserviced = append(unserviced, item.ID)
			continue
		}
		response := httptest.NewRecorder()
		mux.ServeHTTP(response, request)
		var headers []row
		for name := range response.Header() {
			headers = append(headers, row{"name": name, "value": response.Header().Get(name)})
		}
		serviced = append(serviced, map[string]any{
			"id": item.ID, "status_code": response.Code, "status_text": http.StatusText(response.Code), "headers": headers, "body": response.Body.Bytes(),
		})
	}
	return map[string]any{"batch_request_id": batch.ID, "serviced_requests": serviced, "unserviced_requests": unserviced}, nil
}

// serveUpload attaches a file. As in ServiceNow, that does not update the record.
func (in *Instance) serveUpload(c *call) (any, error) {
	t, name := in.tables[c.Param("table_name")], c.Param("file_name")
	if t == nil || name == "" || in.lookup(t, c.Param("table_sys_id")) == nil {
		return nil, failure(http.StatusBadRequest, "Failed to create the attachment", "Check table_name, table_sys_id and file_name")
	}
	a := in.store("sys_attachment", c.user, row{
		"table_name": t.name, "table_sys_id": c.Param("table_sys_id"), "file_name": in.evaluate(c.user, name), "state": "available",
		"content_type": c.Header.Get("Content-Type"), "encryption_context": c.Param("encryption_context"),
	})
	in.setContent(a, c.Content())
	return simkit.Created(result(a)), nil
}

func (in *Instance) attachmentOf(c *call) row {
	a := in.lookup(in.tables["sys_attachment"], c.PathValue("id"))
	if a == nil || in.hidden(c.user, "sys_attachment", a, "") {
		return nil
	}
	return a
}

func (in *Instance) serveDownload(c *call) (any, error) {
	a := in.attachmentOf(c)
	if a == nil {
		return nil, noRecord()
	}
	c.SetHeader("Content-Type", a["content_type"])
	return in.files[a["sys_id"]], nil
}

func (in *Instance) serveDetach(c *call) (any, error) {
	a := in.attachmentOf(c)
	if a == nil {
		return nil, noRecord()
	}
	in.drop("sys_attachment", a["sys_id"])
	delete(in.files, a["sys_id"])
	return nil, nil
}
