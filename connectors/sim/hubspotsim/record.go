package hubspotsim

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// closedStage is the only closed status of the ticket pipeline.
const closedStage = "4"

type version struct {
	value string
	at    time.Time
	by    source
}

type record struct {
	id  int64
	typ *objectType
	// versions has the values of each property, oldest first.
	versions                   map[string][]version
	created, updated, archived time.Time
	mergedInto                 *record
	// links has the associated records, oldest first, and primary the one that is the primary company.
	links   []*record
	primary *record
}

func (r *record) key() connectors.Key { return connectors.Key(text(r.id)) }

func (r *record) active() bool { return r.archived.IsZero() && r.mergedInto == nil }

func (r *record) get(name string) string {
	if v := r.versions[name]; len(v) > 0 {
		return v[len(v)-1].value
	}
	return ""
}

// getAt returns the value that a property had at a time.
func (r *record) getAt(name string, at time.Time) string {
	for _, v := range slices.Backward(r.versions[name]) {
		if !v.at.After(at) {
			return v.value
		}
	}
	return ""
}

// find returns the record with an id, or the one that it was merged into, unless that is archived.
func (a *Account) find(t *objectType, id string) *record {
	r := a.records[number(id)]
	for r != nil && r.mergedInto != nil {
		r = r.mergedInto
	}
	if r == nil || r.typ != t || !r.active() {
		return nil
	}
	return r
}

func (t *objectType) findBy(name, v string) *record {
	return lists.Find(t.records, func(r *record) bool { return r.active() && v != "" && r.get(name) == v })
}

// validate returns the values to store in r, whose id is zero if it is new.
func (r *record) validate(values map[string]string) (map[string]string, error) {
	t, stored := r.typ, map[string]string{}
	var details, summary []object
	for _, name := range lists.SortedKeys(values) {
		v, code, message := t.normalize(name, values[name])
		if stored[name] = v; code != "" {
			details = append(details, object{"message": message, "code": code, "context": object{"propertyName": []string{name}}})
			summary = append(summary, object{"isValid": false, "message": message, "error": code, "name": name})
		}
	}
	if details != nil {
		quoted, _ := json.Marshal(summary) // it has only texts
		e := invalid("Property values were not valid: " + string(quoted))
		e.Body["errors"] = details
		return nil, e
	}
	for _, p := range t.properties {
		if !p.unique {
			continue
		}
		switch other := t.findBy(p.name, stored[p.name]); {
		case other == nil || other == r:
		case p.name == "email" && r.id == 0:
			return nil, failure(http.StatusConflict, "CONFLICT", "Contact already exists. Existing ID: "+text(other.id))
		default:
			return nil, invalid(fmt.Sprintf("Cannot set PropertyValueCoordinates{portalId=%d, objectTypeId=ObjectTypeId{legacyObjectType=%s}, propertyName=%s, value=%s} on %d. %d already has that value.",
				portalID, strings.ToUpper(t.singular), p.name, stored[p.name], r.id, other.id))
		}
	}
	if r.id == 0 && (t.name == Tickets && stored[t.stage] == "" || t.name == notes && stored["hs_timestamp"] == "") {
		return nil, invalid("Some required properties were not set.")
	}
	return stored, nil
}

// create adds a record with validated values.
func (a *Account) create(t *objectType, values map[string]string, by source) *record {
	a.lastID++
	r := &record{id: a.lastID, typ: t, versions: map[string][]version{}, created: a.tick()}
	a.records[r.id], t.records = r, append(t.records, r)
	maps.Copy(values, map[string]string{
		"hs_object_id": text(r.id), "createdate": formatTime(r.created), "hs_object_source": by.kind, "hs_object_source_id": by.id,
	})
	if by.user != 0 {
		values["hs_created_by_user_id"] = text(by.user)
	}
	if t.name == Contacts {
		values["lifecyclestage"] = cmp.Or(values["lifecyclestage"], "lead")
	}
	a.store(r, values, by, r.created)
	a.publish(r, "creation", by, nil)
	return r
}

// update sets validated values. The API cannot move a contact to an earlier lifecycle stage.
func (a *Account) update(r *record, values map[string]string, by source) {
	stages := strings.Fields(lifecycleStages)
	if next := values["lifecyclestage"]; by != alice && next != "" && slices.Index(stages, next) < slices.Index(stages, r.get("lifecyclestage")) {
		delete(values, "lifecyclestage")
	}
	maps.DeleteFunc(values, func(name, v string) bool { return r.get(name) == v })
	if len(values) == 0 {
		return
	}
	a.store(r, values, by, a.tick())
	for _, name := range lists.SortedKeys(values) {
		a.publish(r, "propertyChange", by, object{"propertyName": name, "propertyValue": values[name]})
	}
}

// store adds versions and changes the modification time.
func (a *Account) store(r *record, values map[string]string, by source, at time.Time) {
	put := func(values map[string]string, by source) {
		for name, v := range values {
			if v != r.get(name) {
				r.versions[name] = append(r.versions[name], version{v, at, by})
			}
		}
	}
	put(values, by)
	put(map[string]string{r.typ.modified: formatTime(at)}, calculated)
	// The close date follows the status (https://knowledge.hubspot.com/object-settings/automate-ticket-pipelines).
	if stage, ok := values["hs_pipeline_stage"]; ok && values["closed_date"] == "" && !a.server.NoRules {
		date := ""
		if stage == closedStage {
			date = formatTime(at)
		}
		put(map[string]string{"closed_date": date}, calculated)
	}
	if owner, ok := values["hubspot_owner_id"]; ok {
		team := ""
		if owner != "" {
			team = supportTeam
		}
		put(map[string]string{"hubspot_team_id": team}, calculated)
	}
	if address, ok := values["email"]; ok {
		put(a.subscriber(address).optOuts(), calculated)
	}
	r.updated = at
}

// touch changes the modification time, as HubSpot's counts of associated records do.
func (a *Account) touch(r *record) { a.store(r, nil, calculated, a.tick()) }

func (a *Account) archive(r *record, by source) {
	for _, other := range slices.Clone(r.links) {
		a.unlink(r, other, by)
	}
	r.archived = a.tick()
	a.publish(r, "deletion", by, nil)
}

// Merge merges the record key of an object type into another one, which keeps its id and values and
// gains the associations.
func (a *Account) Merge(objectType string, key, into connectors.Key) error {
	t := a.types[objectType]
	r, survivor := a.find(t, string(key)), a.find(t, string(into))
	if r == nil || survivor == nil || r == survivor {
		return errNotFound()
	}
	for _, other := range slices.Clone(r.links) {
		a.unlink(r, other, alice)
		a.link(survivor, other, false, alice)
	}
	r.mergedInto = survivor
	const merged = "hs_merged_object_ids"
	ids := strings.FieldsFunc(survivor.get(merged)+";"+r.get(merged)+";"+text(r.id), func(c rune) bool { return c == ';' })
	a.store(survivor, map[string]string{merged: strings.Join(ids, ";")}, alice, a.tick())
	a.publish(survivor, "merge", alice, object{"primaryObjectId": survivor.id, "newObjectId": survivor.id, "mergedObjectIds": []int64{r.id}})
	return nil
}

// render returns a record with the given properties as of a time. It ignores unknown names.
func (r *record) render(at time.Time, names, withHistory []string) object {
	values := object{}
	for _, name := range append([]string{"hs_object_id", "createdate", r.typ.modified}, names...) {
		if _, ok := r.typ.property(name); !ok {
			continue
		}
		values[name] = simkit.OrNull(r.getAt(name, at))
	}
	out := object{
		"id": text(r.id), "properties": values, "createdAt": formatTime(r.created), "updatedAt": r.getAt(r.typ.modified, at), "archived": !r.archived.IsZero(),
		"url": fmt.Sprintf("https://app.hubspot.com/contacts/%d/record/%s/%d", portalID, r.typ.typeID, r.id),
	}
	if !r.archived.IsZero() {
		out["archivedAt"] = formatTime(r.archived)
	}
	kept := 20
	if r.typ.name == Contacts {
		kept = 45
	}
	history := object{}
	for _, name := range withHistory {
		list, all := []object{}, r.versions[name]
		for _, v := range slices.Backward(all[max(0, len(all)-kept):]) {
			entry := object{"value": v.value, "timestamp": formatTime(v.at), "sourceType": v.by.kind, "sourceId": v.by.id}
			if v.by.user != 0 {
				entry["updatedByUserId"] = v.by.user
			}
			list = append(list, entry)
		}
		history[name], out["propertiesWithHistory"] = list, history
	}
	return out
}

// renderAll is the response to a write.
func (r *record) renderAll() object {
	return r.render(r.updated, slices.Collect(maps.Keys(r.versions)), nil)
}
