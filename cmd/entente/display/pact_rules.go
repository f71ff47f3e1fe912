package display

import (
	"fmt"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/crdt/pact"
)

// Unencrypted is the warning about a pact without encryption, which Rules leaves out.
const Unencrypted = "encryption is off, so the sync server's operator can read all shared data."

// PactRules returns sentences about the terms of p that concern no single field.
func PactRules(p *pact.Pact) (rules []string) {
	for _, key := range []string{"record", "key", "table", "delete", "merge", "limits", "former_members"} {
		rules = append(rules, ExplainPact(p, key)...)
	}
	if !p.Unencrypted {
		rules = append(rules, ExplainPact(p, "encryption")...)
	}
	return append(rules, "In a conflict, the newest edit wins, unless the field has another rule.")
}

// RecordTypes returns the names of the record types of p, which may be nil.
func RecordTypes(p *pact.Pact) []string {
	if p == nil {
		return nil
	}
	return binding.TypeNames(p)
}

// sentences collects the sentences that apply.
type sentences []string

func (s *sentences) add(applies bool, format string, args ...any) {
	if applies {
		*s = append(*s, fmt.Sprintf(format, args...))
	}
}

// ExplainPact returns sentences about the terms that p has under a key of pactfile.Change. It leaves out
// the members, and the type and values of a field.
func ExplainPact(p *pact.Pact, key string) []string {
	var s sentences
	switch path := strings.Split(key, "."); {
	case path[0] == "fields" && len(path) == 2:
		return explainField(p, path[1])
	case path[0] == "related" && len(path) == 4: // related.TYPE.fields.FIELD
		return explainField(p, path[1]+"."+path[3])
	case path[len(path)-1] == "table":
		var tables []string
		for _, t := range p.RecordTypes() {
			if t.Table != nil {
				tables = append(tables, fmt.Sprintf("%q", t.Table.Name))
			}
		}
		s.add(len(tables) > 0, "The sync describes these tables, so that a side can create or find its own: %s.", Join(tables))
	case key == "key" || key == "primary_key" || path[0] == "related":
		keys := map[bool][]string{} // by whether they are primary keys
		for _, t := range p.RecordTypes() {
			if len(t.Key) > 0 {
				keys[t.PrimaryKey] = append(keys[t.PrimaryKey], fmt.Sprintf("%s (%s)", t.Name, Join(t.Key)))
			}
		}
		s.add(len(keys[false]) > 0, "Existing records with the same key are linked: %s.", Join(keys[false]))
		s.add(len(keys[true]) > 0, "Rows keep their primary keys, and different rows with one key wait in the inbox: %s.", Join(keys[true]))
	case key == "record":
		s.add(true, "Shared records: %s.", Join(RecordTypes(p)))
	case key == "delete":
		s.add(len(p.Deletes) == 0, "Deleting a record deletes nothing on other sides.")
		s.add(len(p.Deletes) > 0, "Deletes by %s are sent to all members; each decides whether to apply them.", Join(p.Deletes))
	case key == "merge":
		s.add(len(p.Merges) > 0, "Duplicate records can be merged by %s.", Join(p.Merges))
	case key == "limits":
		return explainLimits(p.Limits)
	case key == "former_members":
		s.add(len(p.Former) > 0, "The changes of these former members stay valid: %s.", Join(p.Former))
	case key == "encryption":
		s.add(!p.Unencrypted, "Values are encrypted end to end; the sync server cannot read them.")
		s.add(p.Unencrypted, "The sync server's operator can read all shared data.")
	}
	return s
}

func explainLimits(l pact.Limits) (s sentences) {
	s.add(l.HistoryDays <= 0, "The sync server keeps no history of replaced values.")
	s.add(l.HistoryDays > 0, "The sync server keeps replaced values for %s, and the members can read them.", admin.Count(l.HistoryDays, "day"))
	s.add(l.OpsPerSecond > 0, "Each member can send at most %s per second.", admin.Count(l.OpsPerSecond, "change"))
	s.add(l.BytesPerSecond > 0, "Each member can send at most %s per second.", size(int64(l.BytesPerSecond)))
	s.add(l.Records > 0, "The sync has room for %s, including comments and attachments.", admin.Count(l.Records, "record"))
	s.add(l.Registers > 0, "The sync has room for %s.", admin.Count(l.Registers, "field value"))
	s.add(l.StoredBytes > 0, "All members together can store at most %s on the sync server.", size(l.StoredBytes))
	s.add(l.MemberStoredBytes > 0, "Each member can store at most %s on the sync server.", size(l.MemberStoredBytes))
	return s
}

// size uses the largest unit that needs no rounding, so that different limits never look alike.
func size(n int64) string {
	unit := "bytes"
	for _, larger := range []string{"KiB", "MiB", "GiB", "TiB"} {
		if n%1024 == 0 {
			n, unit = n/1024, larger
		}
	}
	return fmt.Sprint(n, " ", unit)
}

// explainField describes the field with a name as in Field.Name, and its parts.
func explainField(p *pact.Pact, name string) (s sentences) {
	for _, t := range p.RecordTypes() {
		for i := range t.Fields {
			f := &t.Fields[i]
			if qualifiedName(p, t.Name, f) != name {
				continue
			}
			s = append(sentences{"Changed by " + membersAmong(p, f.Writers) + "."}, fieldRules(f)...)
			for j := range f.Parts {
				for _, rule := range fieldRules(&f.Parts[j]) {
					s.add(true, "Part %s: %s", f.Parts[j].Name, rule)
				}
			}
		}
	}
	return s
}

func fieldRules(f *pact.Field) (s sentences) {
	site, prefers := f.Policy().Preferred()
	s.add(prefers, "In a conflict, the edit of %s wins.", site)
	s.add(f.Policy() == pact.PolicyAsk, "In a conflict, an administrator chooses the value.")
	s.add(f.Policy() == pact.PolicyMerge, "In a conflict, the edits are merged.")
	s.add(f.Policy() == pact.PolicyNewest && f.Type.DefaultPolicy() != pact.PolicyNewest, "In a conflict, the newest edit wins.")
	s.add(f.Withdraw, "The side that wrote an entry can delete it on all sides.")
	s.add(f.Visibility == pact.VisibilityPublic, "Internal entries are never sent.")
	s.add(f.Visibility == pact.VisibilityInternal, "Every copy is written as internal.")
	s.add(len(f.Share) > 0 && f.Type != pact.TypeComments, "Shares the person's %s.", Join(f.Share))
	s.add(len(f.Share) > 0 && f.Type == pact.TypeComments, "Shares each author's %s.", Join(f.Share))
	s.add(f.Required, "Must have a value.")
	s.add(f.MaxLength > 0, "At most %s.", admin.Count(f.MaxLength, "character"))
	s.add(f.Pattern != "", "Must match the pattern “%s”.", f.Pattern)
	s.add(f.Default != "", "An empty field means “%s”.", f.Default)
	s.add(f.Identifies, "Records of two sides that have a common element here are the same record.")
	s.add(f.Exact && f.Column == nil, "Copied exactly as the database stores it.")
	if f.Column != nil {
		s.add(true, "Column %q, of type %q.", f.Column.Name, f.Column.Type)
	}
	if f.Table != nil {
		s.add(true, "The items are the rows of the table %q.", f.Table.Name)
	}
	s.add(f.Zone != "", "A local time in %s.", f.Zone)
	s.add(f.NonNegative, "A total below zero raises an alert.")
	s.add(len(f.Key) > 0, "Items are identified by %s.", Join(f.Key))
	s.add(f.Since > 1, "Edits made before version %d of the sync are rejected.", f.Since)
	return s
}
