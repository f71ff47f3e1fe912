package doctor

import (
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/entente-sync/entente/cmd/entente/codes"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const mask = "***"

// allowedText lists, by message, the fields with text that a bundle may contain.
var allowedText = map[protoreflect.Name][]protoreflect.Name{
	"AgentStatus":         {"site", "agent", "software", "holds_by_code"},
	"PartnerStatus":       {"site"},
	"Problem":             {"code", "subject", "pacts"},
	"UplinkStatus":        {"id", "epoch", "name"},
	"PactStatus":          {"pact", "digest", "hub"},
	"MemberStorage":       {"site"},
	"PartnerAttestation":  {"partner", "digest"},
	"PartnerSummary":      {"site", "partner"},
	"FeedAlarm":           {"code", "partner"},
	"SystemStatus":        {"system", "connection", "pact", "record_type", "active_brakes", "guards"},
	"ConnectionStatus":    {"connection"},
	"CallFailure":         {"code"},
	"WebhookStatus":       {"rejected"},
	"WebhookRegistration": {"system"},
	"Pause":               {"site", "system", "pact"},
	"InboxItem":           {"id", "code", "site", "pacts", "noun", "subject"},
	"InboxSystem":         {"name", "connection"},
	"InboxField":          {"name", "type"},
	"PactInfo":            {"name", "hub"},
	"PactVersion":         {"hash", "members", "proposer", "missing"},
	"PactAgent":           {"site", "agent"},
	"PactInvitation":      {"site"},
	"PactNotice":          {"code"},

	"ListMembersResponse":     {"hub_id", "node", "leader"},
	"Member":                  {"name", "node_address", "agent_address", "software_version"},
	"HubPact":                 {"pact", "members"},
	"ListPactDigestsResponse": {"hub_id", "node", "epoch"},
	"HubPactDigest":           {"pact", "digest"},
}

// redactMessage clears the text in m that is not allowed, and returns m as JSON.
func redactMessage(m proto.Message) ([]byte, error) {
	Redact(m.ProtoReflect(), protoreflect.Message.Clear)
	return protojson.MarshalOptions{UseProtoNames: true}.Marshal(m)
}

// valueFields are the fields besides text that reveal a value of a record.
var valueFields = []protoreflect.FullName{"entente.admin.v1.Conflict.overruled"}

// Redact calls remove for each field in a message of the admin API, at any depth, that a support bundle must not contain.
func Redact(m protoreflect.Message, remove func(protoreflect.Message, protoreflect.FieldDescriptor)) {
	m.Range(func(field protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch kind := field.Kind(); {
		case slices.Contains(valueFields, field.FullName()):
			remove(m, field)
		case field.IsMap() || kind == protoreflect.StringKind || kind == protoreflect.BytesKind:
			if !slices.Contains(allowedText[m.Descriptor().Name()], field.Name()) {
				remove(m, field)
			}
		case kind == protoreflect.MessageKind && field.IsList():
			for i := range v.List().Len() {
				Redact(v.List().Get(i).Message(), remove)
			}
		case kind == protoreflect.MessageKind:
			Redact(v.Message(), remove)
		}
		return true
	})
}

var (
	// nameKeys matches the settings whose text is kept, and addressKeys those whose host and port are.
	nameKeys    = regexp.MustCompile(`^(metadata\.(site|name)|cluster\.name|connections\.[^.]+\.(connector|auth\.method|backfill_before)|backup\.s3\.region)$`)
	addressKeys = regexp.MustCompile(`^(hub\.addresses|hub\.proxy\.url|metrics|join|listen\.\w+|(peers\.[^.]+|advertise)\.(agents|nodes)|` +
		`cluster\.(public_addresses|nodes\.[^.]+\.(agents|nodes))|` +
		`(webhooks|webhook_relay)\.(listen|public_url)|connections\.[^.]+\.(url|proxy|auth\.(auth|token)_url)|backup\.s3\.endpoint)$`)
	// optionKey matches a connector's option, below which keys and numbers can identify people.
	optionKey = regexp.MustCompile(`^connections\..+?\.options\.[^.]+`)
	hostName  = regexp.MustCompile(`^[\w.:-]*$`)
)

// redactSettings keeps numbers, durations and switches, and the text of allowed keys.
func redactSettings(all []configfile.Setting) (out []configfile.Setting) {
	for _, s := range all {
		if s.Origin != "default" && !strings.HasPrefix(s.Origin, "environment ") {
			s.Origin = "file" // its path may contain a user's name
		}
		if key := optionKey.FindString(s.Key); key == "" {
			s.Value = redactValue(s.Key, s.Value)
		} else if _, isSwitch := s.Value.(bool); !isSwitch || key != s.Key {
			s = configfile.Setting{Key: key, Value: mask, Origin: "file"}
		}
		out = append(out, s)
	}
	return out
}

func redactValue(key string, value any) any {
	switch v := value.(type) {
	case nil, bool, int, int64, float64:
		return v
	case []string:
		items := make([]any, len(v))
		for i := range v {
			items[i] = redactValue(key, v[i])
		}
		return items
	case string:
		if d, err := time.ParseDuration(v); err == nil && d.String() == v || nameKeys.MatchString(key) {
			return v
		}
		if addressKeys.MatchString(key) {
			return redactAddress(v)
		}
	}
	return mask
}

// redactAddress keeps HOST:PORT, or a URL's scheme and host. A path or query may be a credential.
func redactAddress(address string) string {
	if u, err := url.Parse(address); err == nil && u.Host != "" {
		return u.Scheme + "://" + u.Host
	}
	if _, _, err := net.SplitHostPort(address); err == nil && hostName.MatchString(strings.NewReplacer("[", "", "]", "").Replace(address)) {
		return address
	}
	return mask
}

// finding is a result of the doctor without quoted text.
type finding struct {
	Check   string   `json:"check"`
	Subject string   `json:"subject"`
	State   string   `json:"state"`
	Message string   `json:"message"`
	Codes   []string `json:"codes,omitempty"`
}

func redactFindings(d *doctor) (out []finding) {
	for _, f := range d.findings {
		subject := mask // a path
		switch kind, name, _ := strings.Cut(f.Subject, " "); kind {
		case "hub", "proxy":
			subject = kind + " " + redactAddress(name)
		case "agent", "system", "connection", "node", "pact":
			subject = f.Subject
		}
		out = append(out, finding{f.Check, subject, StateOf(f), d.redacted[f], codesIn(f.Message)})
	}
	return out
}

var (
	codeShape  = regexp.MustCompile(`[a-z_]+\.[a-z_]+`)
	knownCodes = sync.OnceValue(codes.Names)
)

// codesIn returns the codes of the catalog that occur in text.
func codesIn(text string) (found []string) {
	for _, word := range codeShape.FindAllString(text, -1) {
		if slices.Contains(knownCodes(), word) {
			found = lists.Add(found, word)
		}
	}
	return found
}
