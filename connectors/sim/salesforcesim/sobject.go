package salesforcesim

import (
	"strings"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// This file serves single records. The connector uses collections, but other clients do not.
// https://developer.salesforce.com/docs/atlas.en-us.api_rest.meta/api_rest/resources_sobject_retrieve.htm

// addressed returns the record that the path names.
func (c *call) addressed() (*row, *apiError) {
	r := c.byID[c.PathValue("id")]
	if r == nil || r.deleted() || r.table != c.table(c.PathValue("type")) {
		return nil, notFound()
	}
	return r, nil
}

func (c *call) decodeRecord() (record object, err *apiError) {
	err = c.decode(&record)
	delete(record, "attributes")
	return record, err
}

func (c *call) createOne() (any, *apiError) {
	t := c.table(c.PathValue("type"))
	if t == nil {
		return nil, notFound()
	}
	record, err := c.decodeRecord()
	if err != nil {
		return nil, err
	}
	r, err := c.insert(t, record)
	if err != nil {
		return nil, err
	}
	return simkit.Created(saveResult(r.id(), nil)), nil
}

func (c *call) retrieveOne() (any, *apiError) {
	r, err := c.addressed()
	if err != nil {
		return nil, err
	}
	p := &plan{}
	for name := range strings.FieldsFuncSeq(c.FormValue("fields"), func(r rune) bool { return r == ',' }) {
		field, err := c.resolve(r.table, name)
		if err != nil {
			return nil, err
		}
		p.paths = append(p.paths, field)
	}
	for _, col := range r.table.columns {
		if col.name == "Id" || c.FormValue("fields") == "" {
			p.paths = append(p.paths, path{col})
		}
	}
	return c.renderRow(p, r, c.base), nil
}

func (c *call) updateOne() (any, *apiError) {
	r, err := c.addressed()
	if err != nil {
		return nil, err
	}
	record, err := c.decodeRecord()
	if err != nil {
		return nil, err
	}
	return nil, c.update(r.id(), record)
}

func (c *call) deleteOne() (any, *apiError) {
	r, err := c.addressed()
	if err != nil {
		return nil, err
	}
	return nil, c.remove(r.id())
}

// takeID removes the id from a record of a collection, and returns it. Field names ignore case.
func takeID(record object) (id string) {
	for name, v := range record {
		if strings.EqualFold(name, "Id") {
			id, _ = v.(string)
			delete(record, name)
		}
	}
	return id
}
