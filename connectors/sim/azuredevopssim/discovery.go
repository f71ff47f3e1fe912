package azuredevopssim

import (
	"cmp"
	"net/http"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// locations lists the resources that Microsoft's client libraries look up by ID before they call them.
// https://github.com/microsoft/azure-devops-node-api/blob/master/api/VsoClient.ts
var locations = []struct {
	id, area, resource, template string
	version                      int
}{
	{"e81700f7-3be2-46de-8624-2eb35882fcaa", "Location", "ResourceAreas", "_apis/{resource}/{areaId}", 1},
	{"62d3d110-0047-428c-ad3c-4fe872c91c74", "wit", "workitems", "{project}/_apis/{area}/{resource}/${type}", 3},
	{"72c7ddf8-2cdc-4f60-90cd-ab71c14a399b", "wit", "workitems", "{project}/_apis/{area}/{resource}/{id}", 3},
	{"908509b6-4248-4475-a1cd-829139ba419f", "wit", "workitemsbatch", "{project}/_apis/{area}/{resource}", 1},
	{"1a9c53f7-f243-4447-b110-35ef023636e4", "wit", "wiql", "{project}/{team}/_apis/{area}/{resource}", 2},
}

// registerClientRoutes adds what those libraries need and the connector does not. The project is optional.
func (o *Organization) registerClientRoutes() {
	o.route("OPTIONS /_apis/{area}", simkit.KindRead, (*call).listLocations)
	// Without resource areas, all APIs are at the organization's address.
	o.route("GET /_apis/ResourceAreas", simkit.KindRead, func(*call) (any, error) { return collection([]object{}), nil })
	for _, prefix := range []string{"", "/{project}"} {
		o.route("GET "+prefix+"/_apis/wit/workitems", simkit.KindRead, (*call).getItems)
		o.route("GET "+prefix+"/_apis/wit/workitems/{id}", simkit.KindRead, onItem((*call).getItem))
	}
	o.route("PATCH /_apis/wit/workitems/{id}", simkit.KindWrite, (*call).patchItem)
	o.route("POST /_apis/wit/workitemsbatch", simkit.KindRead, (*call).readBatch)
	o.route("POST /_apis/wit/wiql", simkit.KindList, func(c *call) (any, error) {
		c.project = &project{} // @Project matches nothing
		return c.runQuery()
	})
}

// apiVersion returns the version in the query or else in the header Accept. OPTIONS needs none.
func (c *call) apiVersion() string {
	if c.Method == http.MethodOptions {
		return c.version
	}
	_, accepted, _ := strings.Cut(c.Header.Get("Accept"), "api-version=")
	accepted, _, _ = strings.Cut(accepted, ";")
	return cmp.Or(c.Param("api-version"), accepted)
}

func (c *call) listLocations() (any, error) {
	found := []object{}
	for _, l := range locations {
		if strings.EqualFold(l.area, c.PathValue("area")) {
			found = append(found, object{
				"id": l.id, "area": l.area, "resourceName": l.resource, "routeTemplate": l.template, "resourceVersion": l.version,
				"minVersion": "1.0", "maxVersion": c.version, "releasedVersion": c.version,
			})
		}
	}
	return collection(found), nil
}

func (c *call) getItem(it *item) (any, error) {
	return c.render(it.current(), c.expands("relations")), nil
}

func (c *call) getItems() (any, error) {
	var ids []int
	for ref := range strings.SplitSeq(c.Param("ids"), ",") {
		id, err := strconv.Atoi(ref)
		if err != nil {
			return nil, badRequest("The parameter ids must be a list of numbers.")
		}
		ids = append(ids, id)
	}
	return c.renderItems(ids, c.Param("$expand"), c.Param("errorPolicy"))
}
