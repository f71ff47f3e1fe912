package salesforce

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// people is the Leads and Contacts of an org as one object, with a record for each [person]. It has the fields of both. A
// Lead's address goes by the names of a Contact's, such as MailingCity. It has no comments, files or history.
type people struct {
	*connection
	leads, contacts *object
	// creates is the one of the two that gets new people.
	creates *object
	// duplicates maps the key of a row to those of all rows that had its address. When the row gets another address, the
	// others become a person of their own without changing. After a restart, only a sweep may find that person.
	duplicates sync.Map
	sightings  sightings
}

func (c *connection) newPeople(scope Scope) *people {
	part := func(sobject string, notProvided []string) *object {
		return c.newObject(Scope{
			SObject: sobject, Where: scope.Where, ExternalIDField: scope.ExternalIDField, RestrictedField: scope.RestrictedField,
			NotProvided: notProvided, Queue: scope.Queue, DuplicateAlerts: scope.DuplicateAlerts,
		})
	}
	shared := lists.Without(scope.NotProvided, func(name string) bool { return name == fieldCompany })
	o := &people{connection: c, leads: part("Lead", append(slices.Clone(shared), fieldCompany)), contacts: part("Contact", shared)}
	if o.creates = o.leads; scope.NewPeople == newContacts {
		o.creates = o.contacts
	}
	return o
}

func (o *people) parts() []*object { return []*object{o.leads, o.contacts} }

func (o *people) partOf(key connectors.Key) *object {
	if isID(string(key), leadPrefix) {
		return o.leads
	}
	return o.contacts
}

// addressFields are the names of a Lead's address and its parts. Those of a Contact begin with Mailing.
var addressFields = []string{"Address", "Street", "City", "State", "StateCode", "PostalCode", "Country", "CountryCode", "Latitude", "Longitude", "GeocodeAccuracy"}

// nameIn returns the name that a person's field has in one of the two objects.
func (o *people) nameIn(part *object, name string) string {
	if short, ok := strings.CutPrefix(name, "Mailing"); ok && part == o.leads && slices.Contains(addressFields, short) {
		return short
	}
	return name
}

// nameFrom reverses nameIn.
func (o *people) nameFrom(part *object, name string) string {
	if part == o.leads && slices.Contains(addressFields, name) {
		return "Mailing" + name
	}
	return name
}

// metadata fails if the user can see the address or the opt-out of only one object, because unsubscribes would get lost.
func (o *people) metadata(ctx context.Context) (lead, contact *metadata, err error) {
	if lead, err = o.leads.metadata(ctx); err != nil {
		return nil, nil, err
	}
	if contact, err = o.contacts.metadata(ctx); err != nil {
		return nil, nil, err
	}
	for _, name := range []string{fieldEmail, fieldOptOut} {
		if (lead.columns[name] == nil) != (contact.columns[name] == nil) {
			o.leads.meta.Invalidate()
			o.contacts.meta.Invalidate()
			return nil, nil, o.Denied("describe Lead and Contact", "the user must have access to the field "+name+" of both leads and contacts")
		}
	}
	return lead, contact, nil
}

// foreignFields returns the names of a person's fields that part lacks, sorted.
func (o *people) foreignFields(ctx context.Context, part *object) ([]string, error) {
	lead, contact, err := o.metadata(ctx)
	if err != nil {
		return nil, err
	}
	names := func(part *object, m *metadata) []string {
		all := slices.Concat(lists.SortedKeys(m.fields), lists.SortedKeys(m.nameFields()))
		return lists.Map(all, func(name string) string { return o.nameFrom(part, name) })
	}
	own, other := names(o.leads, lead), names(o.contacts, contact)
	if part == o.contacts {
		own, other = other, own
	}
	return lists.SortedSet(lists.Without(other, func(name string) bool { return slices.Contains(own, name) })), nil
}

// Capabilities implements connectors.Object.
func (o *people) Capabilities() connectors.Capabilities {
	caps := o.contacts.Capabilities()
	caps.Collections, caps.UnlistedEntryChanges = nil, false
	caps.Normalizes = append(lists.Without(caps.Normalizes, func(name string) bool { return name == string(connectors.Comments) }), fieldCompany)
	return caps
}

// Discover implements connectors.Discoverer. A field of both objects is described as in the one that gets new people.
func (o *people) Discover(ctx context.Context) (connectors.Schema, error) {
	fields, zone := map[string]connectors.FieldSchema{}, ""
	for _, part := range o.parts() {
		described, err := part.Discover(ctx)
		if err != nil {
			return connectors.Schema{}, err
		}
		zone = described.Zone
		for _, f := range described.Fields {
			f.Name, f.Required = o.nameFrom(part, f.Name), f.Required && part == o.creates
			if _, known := fields[f.Name]; !known || part == o.creates {
				fields[f.Name] = f
			}
		}
	}
	all := slices.Collect(maps.Values(fields))
	schema.Sort(all)
	_, _, err := o.metadata(ctx)
	return connectors.Schema{Fields: all, Zone: zone}, err
}

// Check implements connectors.Checker.
func (o *people) Check(ctx context.Context) error {
	for _, part := range o.parts() {
		if err := part.Check(ctx); err != nil {
			return err
		}
	}
	_, _, err := o.metadata(ctx)
	return err
}

// CheckWrites implements connectors.WriteChecker.
func (o *people) CheckWrites(ctx context.Context, needs connectors.Needs) (unchecked string, err error) {
	var errs []error
	for _, part := range o.parts() {
		own := needs
		own.Creates = needs.Creates && part == o.creates
		own.Fields = lists.Map(needs.Fields, func(name string) string { return o.nameIn(part, name) })
		unchecked, err = part.CheckWrites(ctx, own)
		errs = append(errs, err)
	}
	return unchecked, errors.Join(errs...)
}

// Watch implements connectors.Watcher. It ends when either subscription does.
func (o *people) Watch(ctx context.Context, notify func()) error {
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel()
	ended := make(chan error, len(o.parts()))
	for _, part := range o.parts() {
		watching.Go(func() { ended <- part.Watch(ctx, notify) })
	}
	return <-ended
}

// Read implements connectors.Source.
func (o *people) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	return batch.ReadChunks(ctx, o.env.Name, keys, batchSize, func(ctx context.Context, keys []connectors.Key) (batch.Records, error) {
		x, err := o.index(ctx, &sel, keys)
		if err != nil {
			return nil, err
		}
		return o.read(ctx, x, keys, sel)
	})
}

// read returns the results for keys that x has loaded with sel, leaving out those that are not found.
func (o *people) read(ctx context.Context, x *personIndex, keys []connectors.Key, sel connectors.Selection) (batch.Records, error) {
	results, found := batch.Records{}, map[*object][]*person{}
	for _, key := range keys {
		op := "read " + string(key)
		o.sightings.put(key, sighting{})
		switch p, deleted, survivor := x.personOf(key), x.tombstone(key), x.mergedInto(key); {
		case p != nil && p.key() == key:
			part := o.partOf(p.rows[0].key())
			found[part] = append(found[part], p)
			o.sightings.put(key, sighting{first: p.rows[0].key(), at: o.env.Now()})
		case survivor != "":
			e := o.NotFound(op, "the record was merged or converted into "+string(survivor)+", which has another address")
			e.MergedInto, results[key] = survivor, connectors.ReadResult{Err: e}
		case p != nil:
			results[key] = connectors.ReadResult{Err: connectors.MovedOut(o.env.Name, op, "now part of "+p.rows[0].id()+", which has the same address")}
		case deleted != nil:
			rec := connectors.Record{Key: key, Deleted: true, Created: x.rows[string(key)].time("CreatedDate"), Updated: deleted.time("LastModifiedDate")}
			if deleted.isOptedOut() && sel.HasField(fieldOptOut) { // it may be the reason for the delete, and newer than the last poll
				rec.Fields = map[string]value.Value{fieldOptOut: value.Bool(true)}
			}
			results[key] = connectors.ReadResult{Record: rec}
		}
	}
	for part, some := range found {
		foreign, err := o.foreignFields(ctx, part)
		if err != nil {
			return nil, err
		}
		m, err := part.metadata(ctx)
		if err != nil {
			return nil, err
		}
		read, err := o.readerOf(part, m, sel).results(ctx, lists.Map(some, func(p *person) row { return p.rows[0] }))
		if err != nil {
			return nil, err
		}
		for _, p := range some {
			result := read[p.rows[0].key()]
			if result.Err == nil {
				o.complete(&result.Record, p, lists.Filter(foreign, sel.HasField))
			}
			results[p.key()] = result
		}
	}
	return results, nil
}

// readerOf returns the reader of one of the two objects for a selection of a person's fields.
func (o *people) readerOf(part *object, m *metadata, sel connectors.Selection) reader {
	own := connectors.Selection{Paths: sel.Paths, Collections: []connectors.Collection{}}
	if sel.Fields != nil {
		own.Fields = append(lists.Map(sel.Fields, func(name string) string { return o.nameIn(part, name) }), fieldCompany)
	}
	return reader{part, m, own}
}

// complete turns the record of a person's first row into that of the person. That row lacks the selected fields in foreign.
func (o *people) complete(rec *connectors.Record, p *person, foreign []string) {
	part, fields := o.partOf(rec.Key), map[string]value.Value{}
	for name, v := range rec.Fields {
		fields[o.nameFrom(part, name)] = v
	}
	if rec.Key != p.key() {
		rec.Number = string(rec.Key)
	}
	rec.Key, rec.Fields, rec.Partial = p.key(), fields, nil
	rec.Created, rec.Correlation = p.origin.time("CreatedDate"), p.origin.text(part.scope.ExternalIDField)
	for _, name := range foreign {
		if name == fieldAccount && fields[fieldCompany].IsNull() { // a write of the account gives such a Lead its name
			fields[name] = value.Null()
		} else {
			rec.Inapplicable = append(rec.Inapplicable, name)
		}
	}
	if _, selected := fields[fieldOptOut]; selected {
		setOptOut(rec, p)
	}
}

// setOptOut gives rec the opt-out of any of a person's rows.
//
// An opt-out does not pass to an existing Contact when a Lead is converted, nor to the other rows when one is deleted. It
// still counts until the person is edited. From then on the field is null, because the agent would otherwise set the opt-out again.
// https://help.salesforce.com/s/articleView?id=sales.lead_conversion_mapping.htm
func setOptOut(rec *connectors.Record, p *person) {
	optedOut, former := lists.Filter(p.rows, row.isOptedOut), lists.Filter(p.former, row.isOptedOut)
	if len(optedOut) == len(p.rows) {
		return
	}
	optedOut = append(optedOut, lists.Filter(former, func(r row) bool {
		return !r.time("LastModifiedDate").Add(conversionTime).Before(rec.Updated)
	})...)
	switch {
	case len(optedOut) > 0:
		rec.Fields[fieldOptOut], rec.Uneven = value.Bool(true), []string{fieldOptOut}
	case len(former) > 0:
		rec.Fields[fieldOptOut] = value.Null()
	}
}

// Find implements connectors.Finder.
func (o *people) Find(ctx context.Context, correlation string) ([]connectors.Key, error) {
	var keys []connectors.Key
	for _, part := range o.parts() {
		found, err := part.Find(ctx, correlation)
		if err != nil {
			return nil, err
		}
		keys = append(keys, found...)
	}
	current, err := o.currentKeys(ctx, keys)
	return lists.SortedSet(slices.Collect(maps.Values(current))), err
}

// Resolve implements connectors.Resolver. The number of a person is the id of any of the person's rows.
func (o *people) Resolve(ctx context.Context, number string) (connectors.Key, error) {
	x, err := o.index(ctx, nil, []connectors.Key{connectors.Key(number)})
	if err != nil {
		return "", err
	}
	p := x.personOf(connectors.Key(number))
	if p == nil {
		return "", o.NotFound("look up by number", "no lead or contact has this id")
	}
	return p.key(), nil
}

// currentKeys returns the key of the person of each row. A row without a person keeps its own key.
func (o *people) currentKeys(ctx context.Context, keys []connectors.Key) (map[connectors.Key]connectors.Key, error) {
	x, err := o.index(ctx, nil, keys)
	if err != nil {
		return nil, err
	}
	current := map[connectors.Key]connectors.Key{}
	for _, key := range keys {
		if current[key] = key; x.personOf(key) != nil {
			current[key] = x.personOf(key).key()
		}
	}
	return current, nil
}

// peopleCursor lists the Leads and then the Contacts, so that a Lead which is converted meanwhile is not missed.
type peopleCursor struct {
	Parts [2]connectors.Cursor
	Turn  int       `json:",omitempty"`
	Since time.Time `json:",omitzero"` // of the first query
}

// Scan implements connectors.Source.
func (o *people) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return o.list(ctx, q, (*object).Scan, func(x *personIndex, key connectors.Key, _ connectors.Cursor) []connectors.Key {
		if p := x.personOf(key); p != nil && p.rows[0].key() == key {
			return []connectors.Key{p.key()}
		}
		return nil
	})
}

// Changes implements connectors.Source.
func (o *people) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return o.list(ctx, q, (*object).Changes, func(x *personIndex, key connectors.Key, from connectors.Cursor) (keys []connectors.Key) {
		if p := x.personOf(key); p != nil {
			keys = append(keys, p.key())
		}
		if at, err := cursor.Decode[changeCursor](o.env.Name, cursorVersion, from); err != nil || at.Listed.IsZero() {
			return keys // a first load has all Leads that were ever converted
		}
		r := x.rows[string(key)]
		for _, old := range slices.Concat([]row{r, x.originOf(r)}, x.byAddress[r.address()]) {
			if x.tombstone(old.key()) != nil || x.mergedInto(old.key()) != "" && (old.id() == r.id() || old.next() == r.id() && !r.isLive()) {
				keys = append(keys, old.key())
			}
		}
		return keys
	})
}

// list returns the next page of a listing of either object. keysOf returns the records to list for a row on the page that
// began at a cursor.
func (o *people) list(ctx context.Context, q connectors.Query,
	listRows func(*object, context.Context, connectors.Query) (connectors.Page, error),
	keysOf func(*personIndex, connectors.Key, connectors.Cursor) []connectors.Key,
) (connectors.Page, error) {
	return cursor.Advance(o.env.Name, cursorVersion, q, func(c *peopleCursor, page *connectors.Page) error {
		if len(q.Cursor) == 0 {
			c.Since = q.Since
		}
		turn := min(max(c.Turn, 0), 1)
		from := c.Parts[turn]
		rows, err := listRows(o.parts()[turn], ctx, connectors.Query{
			Cursor: from, Limit: q.PageSize(batchSize), KeysOnly: true, Since: c.Since, Until: q.Until,
			Select: connectors.Selection{Collections: []connectors.Collection{}},
		})
		if err != nil {
			return err
		}
		if c.Parts[turn], page.More = rows.Next, rows.More || turn == 0; !rows.More {
			c.Turn = 1 - turn
		}
		var changed []connectors.Key
		for _, item := range rows.Items {
			if item.Deleted != nil { // it has left the recycle bin
				page.Items = append(page.Items, item)
				continue
			}
			changed = append(changed, item.Key)
			if same, ok := o.duplicates.Load(item.Key); ok {
				changed = append(changed, same.([]connectors.Key)...)
			}
		}
		sel := &q.Select
		if q.KeysOnly {
			sel = nil
		}
		x, err := o.index(ctx, sel, changed)
		if err != nil {
			return err
		}
		var keys []connectors.Key
		for _, key := range changed {
			keys = append(keys, keysOf(x, key, from)...)
		}
		items, err := o.items(ctx, x, lists.SortedSet(keys), q)
		page.Items = append(page.Items, items...)
		return err
	})
}

// items lists people. A person who was last read under another key comes after that key, and without a record. The agent
// then learns that the old key is gone before it sees the address a second time.
func (o *people) items(ctx context.Context, x *personIndex, keys []connectors.Key, q connectors.Query) (items []connectors.Item, err error) {
	moved := map[connectors.Key]bool{}
	for _, old := range lists.SortedKeys(x.rows) {
		key := connectors.Key(old)
		if p := x.personOf(key); p != nil && p.key() != key && o.sightings.get(key).first != "" && !slices.Contains(keys, key) {
			items, moved[p.key()] = append(items, connectors.Item{Key: key}), true
		}
	}
	var results batch.Records
	if !q.KeysOnly {
		if results, err = o.read(ctx, x, keys, q.Select); err != nil {
			return nil, err
		}
	}
	for _, key := range keys {
		item := connectors.Item{Key: key}
		if deleted := x.tombstone(key); deleted != nil {
			item.Deleted = &connectors.Tombstone{At: deleted.time("LastModifiedDate")}
		} else if result, ok := results[key]; ok && result.Err == nil && !moved[key] {
			item.Record = &result.Record
		}
		items = append(items, item)
	}
	return items, nil
}
