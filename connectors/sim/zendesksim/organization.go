package zendesksim

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Ids of the organizations. Customer is a member of the first two, but has no default organization.
const (
	Contoso int64 = 46406145570001 + iota
	ContosoLabs
	Fabrikam
)

var organizationNames = map[int64]string{Contoso: "Contoso", ContosoLabs: "Contoso Labs", Fabrikam: "Fabrikam"}

func organizations(keep func(id int64, name string) bool) []object {
	found := []object{}
	for _, id := range lists.SortedKeys(organizationNames) {
		if keep(id, organizationNames[id]) {
			found = append(found, object{"id": id, "name": organizationNames[id]})
		}
	}
	return found
}

func listOrganizations(c *call) (any, error) {
	return paginate(c, "organizations", organizations(func(int64, string) bool { return true }))
}

// searchOrganizations compares whole names, regardless of case.
func searchOrganizations(c *call) (any, error) {
	found := organizations(func(_ int64, name string) bool { return strings.EqualFold(name, c.Param("name")) })
	return object{"organizations": found, "count": len(found), "next_page": nil}, nil
}

func showOrganizations(c *call) (any, error) {
	ids := strings.Split(c.Param("ids"), ",")
	return object{"organizations": organizations(func(id int64, _ string) bool { return slices.Contains(ids, text(id)) })}, nil
}

// checkOrganization allows only an organization of the requester. The wording of the error is not Zendesk's.
func checkOrganization(next, requested map[string]string) error {
	if id := number(requested["organization_id"]); id != 0 && (number(next["requester_id"]) != Customer || id != Contoso && id != ContosoLabs) {
		return invalid("organization_id", "Organization: is not one of the requester's")
	}
	return nil
}

// createGroup accepts a name that another group has.
func (a *Account) createGroup(c *call) (any, error) {
	var body struct{ Group struct{ Name string } }
	if json.Unmarshal(c.Content(), &body) != nil || body.Group.Name == "" {
		return nil, invalid("name", "Name: cannot be blank")
	}
	id := a.newID()
	a.groupNames[id] = body.Group.Name
	return simkit.Created(object{"group": a.renderGroup(id)}), nil
}

// RenameGroup gives a group another name, as an administrator would.
func (a *Account) RenameGroup(id int64, name string) { a.groupNames[id] = name }

func (a *Account) renderGroup(id int64) object {
	return object{"id": id, "name": a.groupNames[id], "deleted": false, "default": id == SupportGroup, "is_public": id != SecurityGroup}
}
