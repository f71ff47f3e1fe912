package salesforcesim

import (
	"strings"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// This file serves single records. The connector uses collections, but other clients do not.
// https://developer.salesforce.com/docs/atlas.en-us.api_rest.meta/api_rest/resources_sobject_retrieve.htm

func (c *call) decodeRecord() (record object, err *apiError) {
	err = c.decode(&record)
	delete(record, "attributes")
	return record, err
}

func (c *call) createOne() (any, *apiError) {
	record, err := c.decodeRecord()
	if err != nil {
		return nil, err
	}
	r, err := c.insert(c.sobject, record)
	if err != nil {
		return nil, err
	}
	return simkit.Created(saveResult(r.id(), nil)), nil
}

func (c *call) retrieveOne() (any, *apiError) {
	p := &plan{}
	for name := range strings.FieldsFuncSeq(c.FormValue("fields"), func(r rune) bool { return r == ',' }) {
		field, err := c.resolve(c.sobject, name)
		if err != nil {
			return nil, err
		}
		p.paths = append(p.paths, field)
	}
	for _, col := range c.sobject.columns {
		if col.name == "Id" || c.FormValue("fields") == "" {
			p.paths = append(p.paths, path{col})
		}
	}
	return c.renderRow(p, c.record, c.base), nil
}

func (c *call) updateOne() (any, *apiError) {
	record, err := c.decodeRecord()
	if err != nil {
		return nil, err
	}
	return nil, c.update(c.record.id(), record)
}

func (c *call) deleteOne() (any, *apiError) {
	return nil, c.remove(c.record.id())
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
