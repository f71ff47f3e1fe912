package servicenowsim

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors/kit/signature"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// failure returns an error response.
func failure(status int, message, detail string) error {
	return simkit.Reject(status, message+": "+detail, map[string]any{"error": row{"message": message, "detail": detail}, "status": "failure"})
}

func refuse(format string, args ...any) error {
	return failure(http.StatusForbidden, "Operation Failed", fmt.Sprintf(format, args...))
}

func noRecord() error {
	return failure(http.StatusNotFound, "No Record found", "Record doesn't exist or ACL restricts the record retrieval")
}

// store adds a row without running any rules.
func (in *Instance) store(table, user string, r row) row {
	r["sys_id"] = in.newID()
	now, root := in.now(), in.tables[table].root()
	r["sys_created_on"], r["sys_created_by"], r["sys_updated_on"], r["sys_updated_by"], r["sys_mod_count"] = now, user, now, user, "0"
	in.rows[root], in.byID[root+"/"+r["sys_id"]] = append(in.rows[root], r), r
	return r
}

func (in *Instance) drop(root, id string) {
	delete(in.byID, root+"/"+id)
	in.rows[root] = slices.DeleteFunc(in.rows[root], func(r row) bool { return r["sys_id"] == id })
}

func (in *Instance) belongs(r row, t *table) bool {
	return t.super == nil || in.tables[r["sys_class_name"]].extends(t.name)
}

func (in *Instance) classOf(r row, t *table) *table {
	return cmp.Or(in.tables[r["sys_class_name"]], t)
}

// lookup returns a record of a table or of its extensions, or nil.
func (in *Instance) lookup(t *table, id string) row {
	if r := in.byID[t.root()+"/"+id]; r != nil && in.belongs(r, t) {
		return r
	}
	return nil
}

// find returns the first row of a system table that has a value, or nil.
func (in *Instance) find(table, field, value string) row {
	return lists.Find(in.rows[table], func(r row) bool { return r[field] == value })
}

// assign sets the fields of r that the user may write, and returns the journal entries.
func (in *Instance) assign(t *table, user string, r, input row) (journal row) {
	journal = row{}
	for name, v := range input {
		c, ok := t.columns[name]
		if !ok || strings.HasPrefix(name, "sys_") || user == SyncUser && in.ReadOnly != nil && in.ReadOnly(t.name, name) {
			continue
		}
		if v = in.evaluate(user, v); v == "NULL" {
			v = ""
		}
		switch runes := []rune(v); {
		case c.kind == "journal_input":
			if v = strings.TrimSpace(v); v != "" {
				journal[name] = v
			}
		case c.kind == "boolean":
			r[name] = strconv.FormatBool(v == "true")
		case c.kind == "string" && c.length <= 255 && len(runes) > c.length: // longer fields are text columns
			r[name] = string(runes[:c.length])
		default:
			r[name] = v
		}
	}
	return journal
}

// applyRules runs the default rules on the new state of a record. old is nil for an insert.
func applyRules(t *table, old, r row) error {
	if t.extends("incident") || t.extends("problem") {
		impact, _ := strconv.Atoi(r["impact"])
		urgency, _ := strconv.Atoi(r["urgency"])
		if impact > 0 && urgency > 0 {
			r["priority"] = strconv.Itoa(impact + urgency - 1)
		}
	}
	if t.extends("change_request") && old != nil && old["state"] != r["state"] {
		states := t.choicesOf("state")
		position := func(r row) int { return slices.IndexFunc(states, func(c choice) bool { return c.value == r["state"] }) }
		if old["state"] == "3" || r["state"] != "4" && position(r) != position(old)+1 {
			const rule = "Change Model: Check State Transition"
			return refuse("Operation against file 'change_request' was aborted by Business Rule '%s^%s'. Business Rule Stack:%[1]s", rule, r["sys_id"])
		}
	}
	if !t.extends("incident") {
		return nil
	}
	if old["active"] == "false" {
		return refuse("ACL Exception Update Failed due to security constraints")
	}
	r["active"] = strconv.FormatBool(r["state"] != "7" && r["state"] != "8")
	var missing []string
	for _, name := range []string{"close_code", "close_notes"} {
		if r[name] == "" && (r["state"] == "6" || r["state"] == "7") {
			missing = append(missing, t.columns[name].label)
		}
	}
	if missing != nil {
		return refuse("Data Policy Exception: \n\tThe following fields are mandatory: %s", strings.Join(missing, ", "))
	}
	return nil
}

func (in *Instance) insert(t *table, user string, input row) (row, error) {
	r := row{}
	for name, c := range t.columns {
		if c.initial != "" {
			r[name] = c.initial
		}
	}
	if t.extends("problem") || t.extends("change_request") {
		r["state"] = t.choicesOf("state")[0].value
	}
	journal := in.assign(t, user, r, input)
	if err := in.runBusinessRules(t, user, nil, r, journal); err != nil {
		return nil, err
	}
	if err := applyRules(t, nil, r); err != nil {
		return nil, err
	}
	if t.prefix != "" {
		in.numbers[t.prefix]++
		r["number"], r["sys_class_name"] = fmt.Sprintf("%s%07d", t.prefix, 10000+in.numbers[t.prefix]), t.name
	}
	in.store(t.name, user, r)
	in.addJournal(t, user, r, journal)
	in.notify(t, r, true)
	return r, nil
}

// update changes r in place. An update that changes nothing leaves no trace.
func (in *Instance) update(t *table, user string, r, input row) error {
	t = in.classOf(r, t)
	next := maps.Clone(r)
	journal := in.assign(t, user, next, input)
	if err := in.runBusinessRules(t, user, r, next, journal); err != nil {
		return err
	}
	if err := applyRules(t, r, next); err != nil {
		return err
	}
	changed := slices.DeleteFunc(lists.SortedKeys(next), func(name string) bool { return next[name] == r[name] })
	if len(changed)+len(journal) == 0 {
		return nil
	}
	count, _ := strconv.Atoi(r["sys_mod_count"])
	next["sys_mod_count"], next["sys_updated_on"], next["sys_updated_by"] = strconv.Itoa(count+1), in.now(), user
	for _, name := range changed {
		in.audit(t, user, next, name, r[name], next[name])
	}
	maps.Copy(r, next)
	in.addJournal(t, user, r, journal)
	in.notify(t, r, true)
	return nil
}

func (in *Instance) addJournal(t *table, user string, r, journal row) {
	for _, name := range lists.SortedKeys(journal) {
		in.store("sys_journal_field", user, row{"name": t.name, "element": name, "element_id": r["sys_id"], "value": journal[name]})
		in.audit(t, user, r, name, "JOURNAL FIELD ADDITION", journal[name])
	}
}

func (in *Instance) audit(t *table, user string, r row, field, before, after string) {
	c := t.columns[field]
	if !t.audited || strings.Contains(c.attributes, "no_audit") {
		return
	}
	if c.kind == "boolean" {
		digits := strings.NewReplacer("true", "1", "false", "0")
		before, after = digits.Replace(before), digits.Replace(after)
	}
	in.store("sys_audit", user, row{
		"tablename": t.name, "documentkey": r["sys_id"], "fieldname": field, "oldvalue": before, "newvalue": after,
		"user": user, "record_checkpoint": r["sys_mod_count"],
	})
}

func (in *Instance) delete(t *table, user string, r row) {
	t = in.classOf(r, t)
	in.drop(t.root(), r["sys_id"])
	in.store("sys_audit_delete", user, row{"tablename": t.name, "documentkey": r["sys_id"], "display_value": r["number"]})
	in.audit(t, user, row{"sys_id": r["sys_id"], "sys_mod_count": "-1"}, "DELETED", "DELETED", "DELETED")
	in.notify(t, r, false)
}

type businessRule struct{ table, url, secret string }

// AddWebhookRule installs the business rule of deploy/examples/servicenow/webhook-rule.js on a table.
func (in *Instance) AddWebhookRule(table, url, secret string) {
	in.rules = append(in.rules, businessRule{table, url, secret})
}

// SetUpWebhook implements simkit.WebhookAdmin with a business rule on incidents.
func (in *Instance) SetUpWebhook(url, secret string) { in.AddWebhookRule("incident", url, secret) }

func (in *Instance) notify(t *table, r row, exists bool) {
	for _, rule := range in.rules {
		if !t.extends(rule.table) {
			continue
		}
		event := row{"table": rule.table}
		if exists {
			event["sys_id"], event["sys_mod_count"], event["sys_updated_on"] = r["sys_id"], r["sys_mod_count"], r["sys_updated_on"]
		}
		body, _ := json.Marshal(event) // a map of strings cannot fail
		in.server.Deliver(rule.url, http.Header{"X-Entente-Signature": {signature.Base64(rule.secret, body)}}, body)
	}
}
