// Package pactfile loads a pact from its YAML file, and describes the file format as a JSON Schema.
// Package pact validates the pact; this package adds positions, suggestions and fixes to its
// problems.
//
// It imports nothing else of agent.
package pactfile

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Kind is the kind of a pact file.
const Kind = "Pact"

// file is the top level of a pact file. The tag `doc` of each key is its text in the reference.
type file struct {
	Metadata struct {
		Name    crdt.Pact `yaml:"name,required" doc:"name of the pact: lower-case letters, digits and inner hyphens"`
		Version uint32    `yaml:"version,required" doc:"version of the pact; starts at 1 and increases by 1 with each change"`
	} `yaml:"metadata,required" doc:"identifies the pact"`
	Members       []crdt.Site `yaml:"members,required" doc:"sites that share records under this pact; 1 to 64"`
	FormerMembers []crdt.Site `yaml:"former_members" doc:"sites that have left or were removed; the changes that they made as members stay valid"`
	Encryption    string      `yaml:"encryption" as:"encryption" doc:"on (default): only the members can read values and attachments; off: the hub can read them too. It cannot change after the first version"`
	Record        crdt.Type   `yaml:"record,required" doc:"first type of the shared records, such as ticket or contact"`
	Delete        struct {
		Grant []crdt.Site `yaml:"grant,required" doc:"sites whose deletes are synced; [] for none"`
	} `yaml:"delete" doc:"permission to delete a record at all sites; by default, deletes are not synced"`
	Merge struct {
		Grant []crdt.Site `yaml:"grant,required" doc:"sites that may merge records"`
	} `yaml:"merge" doc:"permission to merge two records and to undo a merge"`
	Key        []crdt.Field     `yaml:"key" doc:"natural key: required fields that together identify a record, such as a SKU. Existing records with the same key are linked instead of duplicated"`
	PrimaryKey []crdt.Field     `yaml:"primary_key" doc:"instead of key, for the rows of a table: the required fields of its primary key, which is the same at every site. Equal rows are linked; different rows with one key are held"`
	Limits     limits           `yaml:"limits" doc:"limits for this pact; default: the hub's limits"`
	Fields     map[string]field `yaml:"fields,required" doc:"definitions of the shared fields, by name"`

	Table *table `yaml:"table" doc:"SQL table from which the record type was generated, for entente config prepare and entente config init at the other sites"`

	Related map[string]recordType `yaml:"related" doc:"further record types, by name, such as the company of a contact"`
}

type recordType struct {
	Key        []crdt.Field     `yaml:"key" doc:"natural key of this record type"`
	PrimaryKey []crdt.Field     `yaml:"primary_key" doc:"instead of key: the primary key of this record type"`
	Fields     map[string]field `yaml:"fields,required" doc:"definitions of its fields, as under the top-level key fields"`

	Table *table `yaml:"table" doc:"SQL table from which the record type was generated, for entente config prepare and entente config init at the other sites"`
}

type limits struct {
	OpsPerSecond   int `yaml:"ops_per_second" as:"limit" doc:"changes per second for each member; default the hub's limit"`
	BytesPerSecond int `yaml:"bytes_per_second" as:"limit" doc:"bytes per second for each member; default the hub's limit"`
	Records        int `yaml:"records" as:"limit" doc:"number of records, including comments, worklogs and attachments; default no limit"`
	Registers      int `yaml:"registers" as:"limit" doc:"number of stored field values, including values that lost a conflict; default no limit"`
	HistoryDays    int `yaml:"history_days" as:"limit" doc:"days to keep replaced values; default 0, which keeps none"`

	StoredBytes       int64 `yaml:"stored_bytes" as:"limit" doc:"bytes stored for the whole pact, including conflicts and history; default: member_stored_bytes for each member"`
	MemberStoredBytes int64 `yaml:"member_stored_bytes" as:"limit" doc:"bytes stored for each member; default: an equal share of stored_bytes, or 16 GiB, or no limit while the pact has one member"`
}

type field struct {
	Type        pact.FieldType `yaml:"type,required" as:"type" doc:"type of the field"`
	To          crdt.Type      `yaml:"to" doc:"record type that a reference, or a set of them, points to; default: the type that has the field. On a field of another type: the record type whose primary key it holds"`
	Values      []string       `yaml:"values" doc:"values of an enum, in display order"`
	Writer      crdt.Site      `yaml:"writer" doc:"the only site that may write the field; default: every member"`
	Writers     []crdt.Site    `yaml:"writers" doc:"sites that may write the field; default: every member"`
	Max         int            `yaml:"max" as:"limit" doc:"maximum length of a text, in characters; default no limit"`
	Required    bool           `yaml:"required" doc:"whether the field must have a value"`
	Default     string         `yaml:"default" doc:"agreed meaning of an empty field; it takes effect only through default in a binding"`
	Exact       bool           `yaml:"exact" doc:"carry values exactly as an SQL column stores them: empty texts, line endings, microseconds, NaN. They are never shortened"`
	Zone        string         `yaml:"zone" doc:"for an exact datetime that has no zone in its column: the zone, such as Europe/Berlin or +08:00, in which other systems read it"`
	NonNegative bool           `yaml:"non_negative" doc:"raise an alert while a counter is below zero, as when stock is oversold"`
	Identifies  bool           `yaml:"identifies" doc:"for a list of texts: records that two sites shared under different natural keys are the same if this list has a common element. A site with merge.grant merges them"`
	Pattern     string         `yaml:"pattern" doc:"regular expression (RE2) that a text must match"`
	Conflict    pact.Policy    `yaml:"conflict" as:"conflict" doc:"how to resolve concurrent edits: newest (default), prefer SITE, ask (open a hold), or merge (texts, addresses and items; the default for items)"`
	Share       []string       `yaml:"share" as:"share" doc:"attributes of a person, or of the authors of comments, that are shared"`
	Withdraw    bool           `yaml:"withdraw" doc:"whether the writers of a collection may delete its entries"`
	Since       uint32         `yaml:"since" doc:"pact version in which the field last changed; edits made under older versions are rejected"`

	Key    []crdt.Field    `yaml:"key" doc:"for items: the fields that identify an item; items with equal keys are matched in order"`
	Fields map[string]part `yaml:"fields" doc:"for items: the fields of each item, by name"`

	Column *column `yaml:"column" doc:"column from which the field was generated; needs the key table"`
	Table  *table  `yaml:"table" doc:"for items: child table from which they were generated; needs the key table of the record type"`

	Visibility pact.Visibility `yaml:"visibility" as:"visibility" doc:"visibility of comments or attachments in the members' systems. public: internal entries are never sent, regardless of bindings. internal: every copy is written as internal, or else held. By default, each entry keeps its visibility. Every member gets all entries that are sent"`
}

// part is a field of an item.
type part struct {
	Type     pact.FieldType `yaml:"type,required" as:"part" doc:"type of the item's field"`
	To       crdt.Type      `yaml:"to" doc:"record type that a ref points to; default: the type that has the items"`
	Values   []string       `yaml:"values" doc:"values of an enum, in display order"`
	Max      int            `yaml:"max" as:"limit" doc:"maximum length of a text, in characters; default no limit"`
	Required bool           `yaml:"required" doc:"whether every item must have a value"`
	Pattern  string         `yaml:"pattern" doc:"regular expression (RE2) that a text must match"`
	Exact    bool           `yaml:"exact" doc:"as for a field of the record"`
	Zone     string         `yaml:"zone" doc:"as for a field of the record"`
	Column   *column        `yaml:"column" doc:"column from which the item's field was generated; needs the key table of the items"`
}

// parts converts the fields of an item, and sorts them by name.
func parts(in map[string]part) (out []pact.Field) {
	for _, name := range lists.SortedKeys(in) {
		p := in[name]
		out = append(out, pact.Field{
			Name: crdt.Field(name), Type: p.Type, To: p.To, Values: p.Values, MaxLength: p.Max, Required: p.Required, Pattern: p.Pattern, Conflict: pact.PolicyNewest,
			Exact: p.Exact, Zone: p.Zone, Column: p.Column.column(name),
		})
	}
	return out
}

// Load loads the pact in src, which is the content of the named file. It returns either a valid
// pact or findings.
func Load(name string, src []byte) (*pact.Pact, []yamlfile.Finding) {
	var in file
	doc, findings := yamlfile.Load(name, src, Kind, &in)
	if len(findings) > 0 {
		return nil, explainMisplacedFields(doc, findings)
	}
	p := &pact.Pact{
		Name:        in.Metadata.Name,
		Version:     in.Metadata.Version,
		Members:     in.Members,
		Record:      in.Record,
		Deletes:     in.Delete.Grant,
		Merges:      in.Merge.Grant,
		Limits:      in.Limits.limits(doc),
		Former:      in.FormerMembers,
		Unencrypted: in.Encryption == encryptionOff,
	}
	if in.Encryption != "" && !slices.Contains(encryptionValues, in.Encryption) {
		doc.Fail("pact.invalid", "/encryption", yamlfile.DidYouMean(in.Encryption, encryptionValues), "invalid value %q for encryption", in.Encryption)
	}
	p.Key, p.PrimaryKey = loadKey(doc, "", in.Key, in.PrimaryKey)
	p.Fields, p.Table = loadFields(doc, "", in.Fields), in.Table.table()
	for _, name := range lists.SortedKeys(in.Related) {
		t, at := in.Related[name], yamlfile.Join("/related", name)
		related := pact.RecordType{Name: crdt.Type(name), Fields: loadFields(doc, at, t.Fields), Table: t.Table.table()}
		related.Key, related.PrimaryKey = loadKey(doc, at, t.Key, t.PrimaryKey)
		p.Related = append(p.Related, related)
	}
	for _, problem := range p.Problems() {
		reportProblem(doc, p, problem)
	}
	if findings = doc.Findings(); len(findings) > 0 {
		return nil, findings
	}
	return p, nil
}

// loadKey returns the key of the record type at root, and whether it is a primary key.
func loadKey(doc *yamlfile.Document, root string, natural, primary []crdt.Field) ([]crdt.Field, bool) {
	if len(primary) == 0 {
		return natural, false
	}
	if len(natural) > 0 {
		doc.Fail("pact.invalid", root+"/key", "remove one of them", "a record type has either key or primary_key")
	}
	return primary, true
}

// limits converts l. It distinguishes "history_days: 0", which disables history, from a missing
// key, which selects the hub's default.
func (l limits) limits(doc *yamlfile.Document) pact.Limits {
	out := pact.Limits(l)
	switch {
	case l.HistoryDays < 0:
		out.HistoryDays = 0
		doc.Fail("pact.invalid", "/limits/history_days", "use 0 to disable history", "history_days is %d, but must not be negative", l.HistoryDays)
	case doc.Has("/limits/history_days") && l.HistoryDays == 0:
		out.HistoryDays = pact.HistoryNone
	}
	return out
}

// loadFields converts the fields that are defined under the path root, and sorts them by name.
func loadFields(doc *yamlfile.Document, root string, in map[string]field) (out []pact.Field) {
	for _, name := range lists.SortedKeys(in) {
		out = append(out, in[name].field(doc, yamlfile.Join(root+"/fields", name), name))
	}
	return out
}

// field converts the definition of the field name, which is at path in doc.
func (f field) field(doc *yamlfile.Document, path, name string) pact.Field {
	writers := f.Writers
	single := doc.Has(path + "/writer")
	list, listed := doc.Get(path + "/writers")
	switch {
	case single && listed:
		doc.Fail("pact.invalid", path+"/writer", "remove one of them", "writer cannot be combined with writers")
	case single:
		writers = []crdt.Site{f.Writer}
	case listed && len(writers) == 0:
		list.Fail("pact.invalid", "remove the key to let every member write", "writers is empty, so no site could write this field")
	}
	if f.Type == pact.TypePerson && len(f.Share) == 0 {
		doc.Fail("pact.invalid", path, "add share: [email]",
			"a person field needs share: [email], because people are identified by their email address")
	}
	return pact.Field{
		Name: crdt.Field(name), Type: f.Type, To: f.To, Values: f.Values, Writers: writers, MaxLength: f.Max, Required: f.Required,
		Default: f.Default, Pattern: f.Pattern, Conflict: cmp.Or(f.Conflict, f.Type.DefaultPolicy()), Share: f.Share, Withdraw: f.Withdraw, NonNegative: f.NonNegative,
		Since: f.Since, Visibility: f.Visibility, Key: f.Key, Parts: parts(f.Fields), Identifies: f.Identifies, Exact: f.Exact, Zone: f.Zone,
		Column: f.Column.column(name), Table: f.Table.table(),
	}
}
