package salesforcesim

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	defaultDailyLimit = 15_000
	maxURIBytes       = 16_384
	// A composite request has at most 25 subrequests, of which 5 may be queries.
	maxCompositeQueries = 5
	maxCollectionSize   = 200
)

// call is one authenticated request.
type call struct {
	transaction
	*simkit.Call
	base string // "/services/data/v62.0"
	// sobject and record are those that a path below sobjects/{type} names.
	sobject *table
	record  *row
}

// handler returns what a simkit.Endpoint does.
type handler func(*call) (any, *apiError)

var versionSyntax = regexp.MustCompile(`^v\d\d\.0$`)

func (o *Org) registerRoutes() {
	o.server.Route("POST /services/oauth2/token", simkit.KindRead, o.issueToken)
	o.server.Handle("GET /services/oauth2/userinfo", simkit.KindRead, o.userInfo)
	simkit.Routes[handler]{
		simkit.KindList: {
			"GET sobjects/{type}/deleted": (*call).getDeleted,
			"POST composite":              (*call).composite,
			"POST jobs/query":             (*call).createJob,
			"GET jobs/query/{id}":         (*call).jobStatus,
			"GET jobs/query/{id}/results": (*call).jobResults,
		},
		simkit.KindRead: {
			"GET sobjects":                 (*call).describeGlobal,
			"GET sobjects/{type}/describe": (*call).describe,
			"GET query":                    (*call).query,
			"GET queryAll":                 (*call).query,
			"GET query/{locator}":          (*call).queryMore,
			"GET sobjects/ContentVersion/{id}/VersionData": (*call).download,
			"GET sobjects/{type}/{id}":                     (*call).retrieveOne,
		},
		simkit.KindWrite: {
			"POST composite/sobjects":                 (*call).createRecords,
			"PATCH composite/sobjects":                (*call).updateRecords,
			"PATCH composite/sobjects/{type}/{field}": (*call).upsertRecords,
			"DELETE composite/sobjects":               (*call).deleteRecords,
			"POST sobjects/ContentVersion":            (*call).upload,
			"POST sobjects/{type}":                    (*call).createOne,
			"PATCH sobjects/{type}/{id}":              (*call).updateOne,
			"DELETE sobjects/{type}/{id}":             (*call).deleteOne,
		},
	}.Register(o.route)
}

func (o *Org) route(pattern string, kind simkit.Kind, h handler) {
	o.server.Route(strings.Replace(pattern, " ", " /services/data/{version}/", 1), kind, func(r *simkit.Call) (any, error) {
		r.SetHeader("Content-Type", "application/json;charset=UTF-8")
		c := &call{Call: r, base: "/services/data/" + r.PathValue("version"), transaction: transaction{
			Org: o, user: o.session(r.Request), autoAssign: !strings.EqualFold(r.Header.Get("Sforce-Auto-Assign"), "false"),
			client: strings.TrimPrefix(r.Header.Get("Sforce-Call-Options"), "client="),
		}}
		c.stopsAtAlert = !strings.Contains(r.Header.Get("Sforce-Duplicate-Rule-Header"), "allowSave=true")
		var body any
		err := cmp.Or(c.admit(), c.resolvePath())
		if err == nil {
			body, err = h(c)
		}
		if err != nil {
			body = simkit.Status(err.status, err.body())
		}
		return body, nil
	})
}

// resolvePath finds the object and the record of a path below sobjects/{type}.
func (c *call) resolvePath() *apiError {
	if !strings.Contains(c.Pattern, "{version}/sobjects/{type}") {
		return nil
	}
	id := c.PathValue("id")
	c.sobject, c.record = c.table(c.PathValue("type")), c.byID[id]
	if c.sobject == nil || id != "" && (c.record == nil || c.record.deleted() || c.record.table != c.sobject) {
		return notFound()
	}
	return nil
}

func (e *apiError) body() []object {
	body := object{"message": e.message, "errorCode": e.code}
	if e.fields != nil {
		body["fields"] = e.fields
	}
	return []object{body}
}

// admit authenticates a call and counts it against the limit for the last 24 hours.
func (c *call) admit() *apiError {
	switch {
	case len(c.RequestURI) > maxURIBytes:
		return &apiError{status: http.StatusRequestURITooLong, code: "URI_TOO_LONG", message: "URI Too Long"}
	case c.user == nil:
		return &apiError{status: http.StatusUnauthorized, code: "INVALID_SESSION_ID", message: "Session expired or invalid"}
	case !versionSyntax.MatchString(c.PathValue("version")):
		return notFound()
	case c.server.Quota < 0:
		return nil
	}
	for len(c.calls) > 0 && c.now().Sub(c.calls[0]) >= 24*time.Hour {
		c.calls = c.calls[1:]
	}
	limit := cmp.Or(24*c.server.Quota, defaultDailyLimit)
	if len(c.calls) >= limit {
		return &apiError{status: http.StatusForbidden, code: "REQUEST_LIMIT_EXCEEDED", message: "TotalRequests Limit exceeded."}
	}
	c.calls = append(c.calls, c.now())
	c.SetHeader("Sforce-Limit-Info", fmt.Sprintf("api-usage=%d/%d", len(c.calls), limit))
	return nil
}

func (c *call) decode(into any) *apiError {
	if err := c.Decode(into); err != nil {
		return badRequest("JSON_PARSER_ERROR", "%v", err)
	}
	return nil
}

func (c *call) describeGlobal() (any, *apiError) {
	var all []object
	for _, name := range lists.SortedKeys(c.tables) {
		summary := c.tables[name].describe()
		delete(summary, "fields")
		delete(summary, "childRelationships")
		all = append(all, summary)
	}
	return object{"encoding": "UTF-8", "maxBatchSize": maxCollectionSize, "sobjects": all}, nil
}

func (c *call) describe() (any, *apiError) {
	return c.sobject.describe(), nil
}

// getDeleted reads the delete log, which has whole minutes and covers 15 days.
func (c *call) getDeleted() (any, *apiError) {
	start, startErr := time.Parse(time.RFC3339, c.FormValue("start"))
	end, endErr := time.Parse(time.RFC3339, c.FormValue("end"))
	start, end = start.Truncate(time.Minute), end.Truncate(time.Minute)
	earliest := c.now().AddDate(0, 0, -15)
	if startErr != nil || endErr != nil || !start.Before(end) || start.Before(earliest) {
		return nil, badRequest("INVALID_REPLICATION_DATE", "startDate must be before endDate, and not before the earliest date available")
	}
	records := []object{}
	for _, r := range c.sobject.rows {
		if at := r.values["SystemModstamp"].(time.Time); r.deleted() && !at.Before(start) && at.Before(end) {
			records = append(records, object{"id": r.id(), "deletedDate": at.Format(timeLayout)})
		}
	}
	if end.After(c.now()) {
		end = c.now().Truncate(time.Minute)
	}
	return object{"deletedRecords": records, "earliestDateAvailable": earliest.Format(timeLayout), "latestDateCovered": end.Format(timeLayout)}, nil
}

func (c *call) query() (any, *apiError) { return c.runQuery(c.URL) }

func (c *call) runQuery(u *url.URL) (any, *apiError) {
	resource := strings.TrimSuffix(strings.TrimPrefix(u.Path, c.base+"/"), "/")
	if resource != "query" && resource != "queryAll" {
		return nil, notFound()
	}
	p, err := c.prepare(u.Query().Get("q"), resource == "queryAll")
	if err != nil {
		return nil, err
	}
	// A sorted query pages through records; others look up given ones.
	if c.server.CountAs(simkit.KindRead); p.order != nil {
		c.server.CountAs(simkit.KindList)
	}
	rows := p.run()
	return c.renderPage(resultSet{p, rows, len(rows)}, queryPage, c.base), nil
}

func (c *call) queryMore() (any, *apiError) {
	set := c.locators[c.PathValue("locator")]
	if set == nil {
		return nil, badRequest("INVALID_QUERY_LOCATOR", "invalid query locator")
	}
	return c.renderPage(*set, queryPage, c.base), nil
}

// composite answers 200 even if subrequests fail, and counts as one call.
func (c *call) composite() (any, *apiError) {
	var req struct {
		CompositeRequest []struct{ Method, URL, ReferenceID string }
	}
	if err := c.decode(&req); err != nil {
		return nil, err
	}
	if len(req.CompositeRequest) > maxCompositeQueries {
		return nil, badRequest("LIMIT_EXCEEDED", "a composite request can have at most %d queries", maxCompositeQueries)
	}
	responses := []object{}
	for _, sub := range req.CompositeRequest {
		var body any
		status, err := http.StatusOK, notFound()
		if u, parseErr := url.Parse(sub.URL); parseErr == nil && sub.Method == http.MethodGet {
			body, err = c.runQuery(u)
		}
		if err != nil {
			status, body = err.status, err.body()
		}
		responses = append(responses, object{"body": body, "httpHeaders": object{}, "httpStatusCode": status, "referenceId": sub.ReferenceID})
	}
	return object{"compositeResponse": responses}, nil
}

func saveResult(id string, err *apiError) object {
	if err != nil {
		return object{"success": false, "errors": []object{{"statusCode": err.code, "message": err.message, "fields": append([]string{}, err.fields...)}}}
	}
	return object{"id": id, "success": true, "errors": []object{}}
}

func checkCollectionSize(n int) *apiError {
	switch {
	case n == 0:
		return badRequest("REQUIRED_FIELD_MISSING", "At least 1 record is required")
	case n > maxCollectionSize:
		return badRequest("EXCEEDED_ID_LIMIT", "record limit reached. cannot submit more than 200 records into this call")
	}
	return nil
}

// saveEach serves an sObject Collections request, in which each record succeeds or fails by itself.
func (c *call) saveEach(save func(*table, object) object) (any, *apiError) {
	var req struct {
		AllOrNone bool
		Records   []object
	}
	if err := c.decode(&req); err != nil {
		return nil, err
	}
	if err := checkCollectionSize(len(req.Records)); err != nil {
		return nil, err
	}
	if req.AllOrNone {
		return nil, badRequest("FEATURE_NOT_ENABLED", "the simulator does not support allOrNone")
	}
	var results []object
	for _, record := range req.Records {
		attributes, _ := record["attributes"].(object)
		name, _ := attributes["type"].(string)
		delete(record, "attributes")
		if t := c.table(name); t != nil {
			results = append(results, save(t, record))
		} else {
			results = append(results, saveResult("", badRequest("INVALID_TYPE", "sObject type '%s' is not supported.", name)))
		}
	}
	return results, nil
}

func (c *call) createRecord(t *table, record object) object {
	r, err := c.insert(t, record)
	if err != nil {
		return saveResult("", err)
	}
	return saveResult(r.id(), nil)
}

func (c *call) createRecords() (any, *apiError) { return c.saveEach(c.createRecord) }

func (c *call) updateRecords() (any, *apiError) {
	return c.saveEach(func(t *table, record object) object {
		id := takeID(record)
		switch {
		case id == "":
			return saveResult("", badRequest("MISSING_ARGUMENT", "Id not specified in an update call"))
		case !strings.HasPrefix(id, t.prefix):
			return saveResult("", badRequest("MALFORMED_ID", "id value of incorrect type: %s", id).on("Id"))
		}
		return saveResult(id, c.update(id, record))
	})
}

func (c *call) upsertRecords() (any, *apiError) {
	var field *column
	t := c.table(c.PathValue("type"))
	if t != nil {
		field = t.column(c.PathValue("field"))
	}
	if field == nil || !field.externalID {
		err := notFound()
		err.message = "Provided external ID field does not exist or is not accessible: " + c.PathValue("field")
		return nil, err
	}
	return c.saveEach(func(_ *table, record object) (result object) {
		key, _ := record[field.name].(string)
		if key == "" {
			return saveResult("", badRequest("MISSING_ARGUMENT", "%s not specified", field.name))
		}
		existing := t.find(field, key)
		if existing == nil {
			result = c.createRecord(t, record)
		} else {
			result = saveResult(existing.id(), c.update(existing.id(), record))
		}
		result["created"] = existing == nil && result["success"] == true
		return result
	})
}

func (c *call) deleteRecords() (any, *apiError) {
	ids := strings.FieldsFunc(c.FormValue("ids"), func(r rune) bool { return r == ',' })
	if err := checkCollectionSize(len(ids)); err != nil {
		return nil, err
	}
	return simkit.Map(ids, func(id string) object { return saveResult(id, c.remove(id)) }), nil
}
