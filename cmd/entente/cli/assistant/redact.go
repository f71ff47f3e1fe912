package assistant

import (
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/entente-sync/entente/cmd/entente/cli/doctor"
	"github.com/entente-sync/entente/connectors"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const withheld = "[withheld]"

// allowedText is the text that an assistant gets in addition to that of a support bundle: record IDs, schemas and rules.
// It has no keys and numbers of records, which can be e-mail addresses, and no YAML, which can have tables of people.
var allowedText = fieldSet{
	"PactStatus":     {"refused"},
	"SystemStatus":   {"missing_fields"},
	"AmbiguousWrite": {"record", "collection"},

	"Hold":                  {"site", "system", "pact", "record", "field", "code", "item"},
	"Conflict":              {"site", "pact", "record", "field", "deciding_site", "overwritten", "item"},
	"UnappliedChange":       {"partner", "pact", "record", "system", "field"},
	"InboxRecord":           {"id", "record"},
	"CheckRecordResponse":   {"linked_to", "unlinked_from"},
	"SyncRecordResponse":    {"pact", "match"},
	"LocalRecord":           {"system"},
	"RecordCopy":            {"site", "system"},
	"SystemCopy":            {"site", "system"},
	"SharedRecord":          {"pact", "record", "merged_into"},
	"ExplainRecordResponse": {"site"},
	"ExplainFieldResponse":  {"site", "pact", "record", "field"},
	"FieldInSystem":         {"system"},
	"FieldVersion":          {"op", "site", "agent"},
	"TraceRecordResponse":   {"site", "pact", "record"},
	"TraceEvent":            {"kind", "system", "field", "evidence", "base", "binding", "code"},
	"PastField":             {"field"},

	"EditDraftResponse": {"switches", "collections", "route_keys"},
	"Mapping":           {"system", "connection", "connector", "pact", "record_type", "read_only", "template"},
	"Trigger":           {"expression"},
	"TriggerCondition":  {"field", "value"},
	"LocalField":        {"name", "label", "kind", "extra"},
	"ValueChoice":       {"value", "label", "category"},
	"ValueRow":          {"to"},
	"FieldRule":         {"field", "type", "pact_values", "directions", "local_fields", "keys", "other_keys", "offered_keys", "suggestion"},
	"DraftConstant":     {"when", "local_field"},
	"DraftNote":         {"field"},
	"Proposal":          {"pact", "revision", "waiting_for", "unselected", "possible_renames"},
	"Text":              {"name"},
	"Preparation":       {"connection"},
}

// failureText is the text of which an assistant gets a summary.
var failureText = fieldSet{"Problem": {"message"}, "CallFailure": {"message"}, "UplinkStatus": {"error"}, "EditDraftResponse": {"schema_error"}}

// rulePath matches the part of a path in a binding that names a rule. The keys below it may be values.
var rulePath = regexp.MustCompile(`^(/[^/]*){0,2}`)

// withholdValues removes field values, and all text that may quote one, from a response.
func withholdValues(resp proto.Message) {
	if draft, ok := resp.(*adminv1.EditDraftResponse); ok {
		withholdNames(draft)
	}
	doctor.Redact(resp.ProtoReflect(), func(m protoreflect.Message, f protoreflect.FieldDescriptor) {
		switch {
		case allowedText.has(f):
		case f.Kind() != protoreflect.StringKind || f.IsList():
			m.Clear(f)
		case failureText.has(f):
			m.Set(f, protoreflect.ValueOfString(summarize(m.Get(f).String())))
		case f.FullName() == "entente.admin.v1.Problem.path":
			m.Set(f, protoreflect.ValueOfString(rulePath.FindString(m.Get(f).String())))
		default:
			m.Set(f, protoreflect.ValueOfString(withheld))
		}
	})
}

// withholdNames keeps only the options of the lists that describe a workflow. Others may name customers, groups or people.
func withholdNames(draft *adminv1.EditDraftResponse) {
	isFixed := map[string]bool{}
	for _, f := range draft.LocalFields {
		isOfWorkflow := slices.ContainsFunc(draft.Rules, func(r *adminv1.FieldRule) bool {
			return slices.Contains([]string{"status", "resolution", "priority", "type"}, r.Field) && slices.Contains(r.LocalFields, f.Name)
		})
		isFixed[f.Name] = !f.Named && (f.Kind == string(connectors.FieldEnum) && isOfWorkflow || f.Kind == string(connectors.FieldBool))
		if !isFixed[f.Name] {
			f.Options = nil
		}
	}
	for _, rule := range draft.Rules {
		if slices.ContainsFunc(rule.LocalFields, func(name string) bool { return !isFixed[name] }) {
			rule.Send, rule.Receive = nil, nil
		}
	}
}

// summarize reduces the text of a failure to the well-known phrases in it, such as "no such host".
func summarize(text string) string {
	if found := doctor.Mentions(text); len(found) > 0 {
		return withheld + " (mentions " + strings.Join(found, ", ") + ")"
	}
	return withheld
}

// relayPath matches the secret part of a URL of the hub's webhook relay.
var relayPath = regexp.MustCompile(`/relay/\w+`)

// maskSecrets removes the only secret that the offered methods return. Credentials are write-only in the admin API,
// and connectors remove them from the answers of their systems.
func maskSecrets(text string) string { return relayPath.ReplaceAllString(text, "/relay/***") }
