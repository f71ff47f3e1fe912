package salesforcesim

import (
	"net/http"
	"strings"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// registerRecordRoutes serves single records. The connector uses collections, but other clients do not.
// https://developer.salesforce.com/docs/atlas.en-us.api_rest.meta/api_rest/resources_sobject_retrieve.htm
func (o *Org) registerRecordRoutes() {
	o.route("POST", "sobjects/{type}", simkit.KindWrite, (*call).createOne)
	o.route("GET", "sobjects/{type}/{id}", simkit.KindRead, (*call).retrieveOne)
	o.route("PATCH", "sobjects/{type}/{id}", simkit.KindWrite, (*call).updateOne)
	o.route("DELETE", "sobjects/{type}/{id}", simkit.KindWrite, (*call).deleteOne)
}

// addressed returns the record that the path names.
func (c *call) addressed() (*row, *apiError) {
	r := c.byID[c.r.PathValue("id")]
	if r == nil || r.deleted() || r.table != c.table(c.r.PathValue("type")) {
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
	t := c.table(c.r.PathValue("type"))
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
	simkit.WriteJSON(c.w, http.StatusCreated, saveResult(r.id(), nil))
	return nil, nil
}

func (c *call) retrieveOne() (any, *apiError) {
	r, err := c.addressed()
	if err != nil {
		return nil, err
	}
	p := &plan{}
	for name := range strings.FieldsFuncSeq(c.r.FormValue("fields"), func(r rune) bool { return r == ',' }) {
		field, err := c.resolve(r.table, name)
		if err != nil {
			return nil, err
		}
		p.paths = append(p.paths, field)
	}
	for _, col := range r.table.columns {
		if col.name == "Id" || c.r.FormValue("fields") == "" {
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
	return c.noContent(c.update(r.id(), record))
}

func (c *call) deleteOne() (any, *apiError) {
	r, err := c.addressed()
	if err != nil {
		return nil, err
	}
	return c.noContent(c.remove(r.id()))
}

func (c *call) noContent(err *apiError) (any, *apiError) {
	if err == nil {
		c.w.Header().Del("Content-Type")
		c.w.WriteHeader(http.StatusNoContent)
	}
	return nil, err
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
