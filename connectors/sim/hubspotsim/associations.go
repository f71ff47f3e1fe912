package hubspotsim

import (
	"net/http"
	"slices"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// linksPerPage limits the associations of one record in a response.
const linksPerPage = 500

// associationTypes has the ids of the unlabeled type and of the label "Primary", by source and target.
var associationTypes = map[[2]string][2]int{
	{Contacts, Companies}: {279, 1}, {Contacts, Deals}: {4}, {Contacts, Tickets}: {15},
	{Companies, Contacts}: {280}, {Companies, Deals}: {342}, {Companies, Tickets}: {340},
	{Deals, Companies}: {341, 5}, {Deals, Contacts}: {3},
	{Tickets, Companies}: {339, 26}, {Tickets, Contacts}: {16}, {Tickets, notes}: {227},
	{notes, Tickets}: {228},
}

type reference struct{ ID string }

type linkInput struct {
	From, To reference
	Types    []struct{ AssociationTypeID int }
}

type unlinkInput struct {
	From reference
	To   []reference
}

// resolve returns the target of a new association, and whether it is the primary one.
func (a *Account) resolve(from *objectType, in linkInput) (target *record, primary bool, err error) {
	for pair, ids := range associationTypes {
		if pair[0] != from.name || len(in.Types) != 1 || in.Types[0].AssociationTypeID == 0 {
			continue
		}
		i := slices.Index(ids[:], in.Types[0].AssociationTypeID)
		if target = a.find(a.types[pair[1]], in.To.ID); i >= 0 && target != nil {
			return target, i == 1, nil
		}
	}
	return nil, false, invalid("One or more associations are invalid")
}

// link associates two records. The first company of a record becomes its primary one.
func (a *Account) link(r, other *record, primary bool, by source) {
	linked := slices.Contains(r.links, other)
	if linked && (!primary || r.primary == other) {
		return
	}
	for _, pair := range [][2]*record{{r, other}, {other, r}} {
		from, to := pair[0], pair[1]
		if to.typ.name == Companies && (primary || len(from.linked(Companies)) == 0) {
			from.primary = to
		}
		if !linked {
			from.links = append(from.links, to)
		}
		a.changedLink(from, to, false, by)
	}
}

func (a *Account) unlink(r, other *record, by source) {
	if !slices.Contains(r.links, other) {
		return
	}
	for _, pair := range [][2]*record{{r, other}, {other, r}} {
		from, to := pair[0], pair[1]
		if from.links = simkit.Except(from.links, to); from.primary == to {
			from.primary = nil
		}
		a.changedLink(from, to, true, by)
	}
}

func (a *Account) changedLink(from, to *record, removed bool, by source) {
	a.touch(from)
	a.publish(from, "associationChange", by, object{"fromObjectId": from.id, "toObjectId": to.id, "associationRemoved": removed})
}

func (r *record) linked(objectType string) []*record {
	return lists.Filter(r.links, func(l *record) bool { return l.typ.name == objectType })
}

func (a *Account) readLinks(c *call, in batch[struct{ ID, After string }]) (any, error) {
	ids := associationTypes[[2]string{c.typ.name, c.PathValue("to")}]
	var results, errs []object
	for _, one := range in.Inputs {
		var to []object
		result := object{"from": object{"id": one.ID}}
		if r := a.find(c.typ, one.ID); r != nil {
			for i, l := range r.linked(c.PathValue("to")) {
				if int64(i) < number(one.After) {
					continue
				}
				if len(to) == linksPerPage {
					result["paging"] = object{"next": object{"after": text(int64(i))}}
					break
				}
				types := []object{{"category": "HUBSPOT_DEFINED", "typeId": ids[0], "label": nil}}
				if l == r.primary {
					types = append(types, object{"category": "HUBSPOT_DEFINED", "typeId": ids[1], "label": "Primary"})
				}
				to = append(to, object{"toObjectId": l.id, "associationTypes": types})
			}
		}
		if result["to"] = to; to == nil {
			errs = append(errs, batchError("OBJECT_NOT_FOUND", "No record is associated with "+c.typ.singular+" "+one.ID+".", "fromObjectId", one.ID))
			continue
		}
		results = append(results, result)
	}
	return a.batchResult(http.StatusOK, results, errs)
}

func (a *Account) createLinks(c *call, in batch[linkInput]) (any, error) {
	var results, errs []object
	for _, one := range in.Inputs {
		r := a.find(c.typ, one.From.ID)
		other, primary, err := a.resolve(c.typ, one)
		if r == nil || err != nil || other.typ.name != c.PathValue("to") {
			errs = append(errs, batchError("VALIDATION_ERROR", "One or more associations are invalid", "toObjectId", one.To.ID))
			continue
		}
		a.link(r, other, primary, c.source)
		results = append(results, object{
			"fromObjectTypeId": r.typ.typeID, "fromObjectId": r.id, "toObjectTypeId": other.typ.typeID, "toObjectId": other.id, "labels": []string{},
		})
	}
	return a.batchResult(http.StatusCreated, results, errs)
}

func (a *Account) archiveLinks(c *call, in batch[unlinkInput]) (any, error) {
	for _, one := range in.Inputs {
		for _, to := range one.To {
			if r := a.find(c.typ, one.From.ID); r != nil {
				a.unlink(r, a.find(a.types[c.PathValue("to")], to.ID), c.source)
			}
		}
	}
	return nil, nil
}
