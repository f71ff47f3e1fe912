// Package pactfile loads a pact from its YAML file, and describes the file format as a JSON Schema.
// Package pact validates the pact; this package adds positions, suggestions and fixes to its
// problems.
package pactfile

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// Kind is the kind of a pact file.
const Kind = "Pact"

type file struct {
	Metadata struct {
		Name    crdt.Pact `yaml:"name,required" doc:"name of the pact: lower-case letters, digits, inner hyphens"`
		Version uint32    `yaml:"version,required" doc:"version of the pact, from 1; each change is one more"`
	} `yaml:"metadata,required" doc:"which pact the file is"`
	Members []crdt.Site `yaml:"members,required" doc:"sites that share it, 2 to 64"`
	Record  crdt.Type   `yaml:"record,required" doc:"what one record is: ticket, contact"`
	Delete  struct {
		Grant []crdt.Site `yaml:"grant,required" doc:"sites whose deletes travel; [] is nobody's"`
	} `yaml:"delete" doc:"who may delete for everybody. Without it nobody's delete travels"`
	Merge struct {
		Grant []crdt.Site `yaml:"grant,required" doc:"sites that may"`
	} `yaml:"merge" doc:"who may say that two records are one, and take that back"`
	Key    []crdt.Field     `yaml:"key" doc:"fields whose values together name a record, such as an article number: sites that hold the same thing already meet in one record. Each is required"`
	Limits limits           `yaml:"limits" doc:"limits of this pact; without them the hub's hold"`
	Fields map[string]field `yaml:"fields,required" doc:"shared field: what it is"`
}

type limits struct {
	OpsPerSecond   int `yaml:"ops_per_second" as:"limit" doc:"changes a second, of each member"`
	BytesPerSecond int `yaml:"bytes_per_second" as:"limit" doc:"bytes a second, of each member"`
	Records        int `yaml:"records" as:"limit" doc:"records, with their comments, worklogs and attachments"`
	Registers      int `yaml:"registers" as:"limit" doc:"values of fields, with the kept losers of conflicts"`
	HistoryDays    int `yaml:"history_days" as:"limit" doc:"days for which values are kept that were replaced; 0 keeps none"`
}

type field struct {
	Type     pact.FieldType `yaml:"type,required" as:"type" doc:"what its values are"`
	Values   []string       `yaml:"values" doc:"values of an enum, in the order in which people see them"`
	Writer   crdt.Site      `yaml:"writer" doc:"the one site that may write it; without writer and writers every member may"`
	Writers  []crdt.Site    `yaml:"writers" doc:"the sites that may write it"`
	Max      int            `yaml:"max" as:"limit" doc:"longest text, in characters"`
	Required bool           `yaml:"required" doc:"it is never empty"`
	Default  string         `yaml:"default" doc:"what an empty field is understood as; a binding's default makes it so"`
	Pattern  string         `yaml:"pattern" doc:"regular expression (RE2) that a text must match"`
	Conflict pact.Policy    `yaml:"conflict" as:"conflict" doc:"who settles two edits at the same time: newest (the default), prefer SITE, ask a person, or merge texts"`
	Share    []string       `yaml:"share" as:"share" doc:"what of a person travels"`
	Withdraw bool           `yaml:"withdraw" doc:"who may write a log may delete entries of it"`
	Since    uint32         `yaml:"since" doc:"version of the pact in which the field changed last; older edits of it are refused"`

	Visibility pact.Visibility `yaml:"visibility" as:"visibility" doc:"class of comments or attachments inside the members' systems. public: internal ones never travel, whatever a binding says. internal: every copy is written as an internal one, or held. Without it each stays what it was. Every member and the hub can read all that travels"`
}

// Load loads the pact in src, which is the content of the named file. It returns either a valid
// pact or findings.
func Load(name string, src []byte) (*pact.Pact, []yamlfile.Finding) {
	var in file
	doc, findings := yamlfile.Load(name, src, Kind, &in)
	if len(findings) > 0 {
		return nil, findings
	}
	p := &pact.Pact{
		Name:    in.Metadata.Name,
		Version: in.Metadata.Version,
		Members: in.Members,
		Record:  in.Record,
		Deletes: in.Delete.Grant,
		Merges:  in.Merge.Grant,
		Key:     in.Key,
		Limits:  in.Limits.limits(doc),
	}
	for name, f := range in.Fields {
		p.Fields = append(p.Fields, f.field(doc, name))
	}
	slices.SortFunc(p.Fields, func(a, b pact.Field) int { return strings.Compare(string(a.Name), string(b.Name)) })
	for _, problem := range p.Problems() {
		reportProblem(doc, p, problem)
	}
	if findings = doc.Findings(); len(findings) > 0 {
		return nil, findings
	}
	return p, nil
}

// limits converts l. It distinguishes "history_days: 0", which disables history, from a missing
// key, which selects the hub's default.
func (l limits) limits(doc *yamlfile.Document) pact.Limits {
	out := pact.Limits(l)
	switch _, isSet := doc.Get("/limits/history_days"); {
	case l.HistoryDays < 0:
		out.HistoryDays = 0
		doc.Fail("pact.invalid", "/limits/history_days", "0 keeps no history", "%d days", l.HistoryDays)
		days, _ := doc.Get("/limits/history_days")
		days.FixByReplacing("0")
	case isSet && l.HistoryDays == 0:
		out.HistoryDays = pact.HistoryNone
	}
	return out
}

func (f field) field(doc *yamlfile.Document, name string) pact.Field {
	path := yamlfile.Join("/fields", name)
	writers := f.Writers
	_, single := doc.Get(path + "/writer")
	list, listed := doc.Get(path + "/writers")
	switch {
	case single && listed:
		doc.Fail("pact.writers", path+"/writer", "keep one of them", "writer and writers are both given")
		one, _ := doc.Get(path + "/writer")
		one.FixByRemoving()
	case single:
		writers = []crdt.Site{f.Writer}
	case listed && len(writers) == 0:
		list.Fail("pact.writers", "remove the key to let every member write", "nobody could write this field")
	}
	if f.Type == pact.TypePerson && len(f.Share) == 0 {
		doc.Fail("pact.person", path, "state share: [email]",
			"a person needs share: [email]: person tokens are not available yet, so what travels is the e-mail address")
		person, _ := doc.Get(path)
		person.FixByAdding("share", "[email]")
	}
	if f.Conflict == "" {
		f.Conflict = pact.PolicyNewest
	}
	return pact.Field{
		Name: crdt.Field(name), Type: f.Type, Values: f.Values, Writers: writers, MaxLength: f.Max, Required: f.Required,
		Default: f.Default, Pattern: f.Pattern, Conflict: f.Conflict, Share: f.Share, Withdraw: f.Withdraw,
		Since: f.Since, Visibility: f.Visibility,
	}
}
