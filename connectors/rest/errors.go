package rest

import (
	"cmp"
	"errors"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/rest/jsonpath"
	"github.com/entente-sync/entente/proto/platform/lists"
)

type errorRule struct {
	when, message, field *selector
	class                connectors.Class
}

func (c *compiler) errorRule(setting string, in ErrorRule) errorRule {
	return errorRule{
		when: c.selector(setting+".when", in.When, "status"), message: c.selector(setting+".message", in.Message, "status"),
		field: c.selector(setting+".field", in.Field),
		class: connectors.Class(c.oneOf(setting+".class", in.Class,
			"", "invalid", "not_found", "conflict", "denied", "unauthenticated", "throttled", "unavailable", "ambiguous")),
	}
}

// matchError returns the unredacted error of the first rule that matches a response, or nil. Rules
// see the responses to all requests, so one that does not fit the shape does not match. reason is the message
// for a rule that has none, and may be "".
func (c *connection) matchError(d document, class connectors.Class, reason string) *connectors.Error {
	for _, rule := range c.errorRules {
		p := d.picker()
		if isSet(p.value(rule.when)) {
			message := cmp.Or(messageText(p.value(rule.message)), reason, "the system refused the request, and gave no reason")
			return &connectors.Error{Class: cmp.Or(rule.class, class), Message: message, Field: p.text(rule.field)}
		}
	}
	return nil
}

func messageText(v any) string {
	list, ok := v.([]any)
	if !ok {
		text, _ := jsonpath.Text(v)
		return text
	}
	return strings.Join(lists.Map(list, messageText), "; ")
}

// classify applies the rules to a response with an error status.
func (c *connection) classify(r *httpx.Response, e *connectors.Error) {
	d := document{vars: responseVars(r, nil)}
	_ = r.Decode(&d.json) // a rule may need only the status
	if matched := c.matchError(d, e.Class, e.Message); matched != nil {
		e.Class, e.Message, e.Field = matched.Class, matched.Message, matched.Field
	}
}

// graphQLClasses has the error codes that Apollo, GitHub, Hasura and Shopify use.
var graphQLClasses = map[string]connectors.Class{
	"UNAUTHENTICATED": connectors.ClassUnauthenticated, "INVALID-JWT": connectors.ClassUnauthenticated,
	"FORBIDDEN": connectors.ClassDenied, "ACCESS_DENIED": connectors.ClassDenied, "NOT_FOUND": connectors.ClassNotFound,
	"RATE_LIMITED": connectors.ClassThrottled, "THROTTLED": connectors.ClassThrottled,
	"INTERNAL_SERVER_ERROR": connectors.ClassAmbiguous,
}

// rpcInternalError is the only code of JSON-RPC 2.0, section 5.1, that leaves the outcome open.
const rpcInternalError = "-32603"

// envelopeError returns the unredacted error in a GraphQL or JSON-RPC response, or nil.
func envelopeError(body any, rpc bool) *connectors.Error {
	object, _ := body.(map[string]any)
	_, hasResult := object["result"]
	failures, _ := object["errors"].([]any)
	if rpc && object["error"] != nil {
		failures = []any{object["error"]}
	}
	if len(failures) == 0 {
		if rpc && hasResult || !rpc && object["data"] != nil {
			return nil
		}
		return &connectors.Error{Class: connectors.ClassMalformed, Err: errors.New("the response has neither a result nor an error: " + jsonpath.Shape(body))}
	}
	first, _ := failures[0].(map[string]any)
	extensions, _ := first["extensions"].(map[string]any)
	code := cmp.Or(messageText(extensions["code"]), messageText(first["type"]), messageText(first["code"]))
	class := cmp.Or(graphQLClasses[strings.ToUpper(code)], connectors.ClassInvalid)
	// An error below the top level arose while the result of a mutation was being read.
	if path, _ := first["path"].([]any); len(path) > 1 || code == rpcInternalError {
		class = connectors.ClassAmbiguous
	}
	message := cmp.Or(messageText(first["message"]), messageText(failures[0]))
	return &connectors.Error{Class: class, Message: strings.TrimSpace(code + " " + message + " " + messageText(first["data"]))}
}

// fail returns err as a connector error. One that already is keeps its class.
func (c *connection) fail(op string, class connectors.Class, err error) *connectors.Error {
	if e, ok := errors.AsType[*connectors.Error](err); ok {
		return e
	}
	e := &connectors.Error{Class: class, System: c.env.Name, Op: op, Message: err.Error()}
	if _, ok := errors.AsType[*settingError](err); ok {
		e.Hint = "correct this setting of the connection; see docs/connectors/rest.md"
	}
	return e
}

// reclassify returns a copy of err with another class. Errors may be shared through a cache.
func (c *connection) reclassify(op string, class connectors.Class, err error) *connectors.Error {
	e := *c.fail(op, class, err)
	e.Class = class
	return &e
}

// malformed is fail with the class ClassMalformed.
func (o *object) malformed(op string, err error) *connectors.Error {
	return o.conn.fail(op, connectors.ClassMalformed, err)
}

// notFound is fail with the class ClassNotFound.
func (o *object) notFound(op string, err error) *connectors.Error {
	return o.conn.fail(op, connectors.ClassNotFound, err)
}
