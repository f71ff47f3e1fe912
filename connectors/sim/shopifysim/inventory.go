package shopifysim

import (
	"maps"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

const maxQuantity = 1_000_000_000

var reasons = []string{
	"correction", "cycle_count_available", "damaged", "movement_canceled", "movement_created", "movement_received", "movement_updated",
	"other", "promotion", "quality_control", "received", "reservation_created", "reservation_deleted", "reservation_updated",
	"restock", "safety_stock", "shrinkage",
}

type location struct {
	record
	name   string
	levels []*level
}

func (l *location) render(s *Shop) object {
	return l.object(object{"name": l.name, "inventoryLevels": connection(s, &l.levels)})
}

// item is the inventory item of a variant.
type item struct {
	record
	variant *variant
	sku     string
	tracked bool
	virtual bool
	weight  args // a WeightInput, or nil
	levels  []*level
}

func (i *item) apply(in args) {
	set(&i.sku, in, "sku")
	if tracked, ok := in["tracked"].(bool); ok {
		i.tracked = tracked
	}
	if ships, ok := in["requiresShipping"].(bool); ok {
		i.virtual = !ships
	}
	if weight := child(child(in, "measurement"), "weight"); weight != nil {
		i.weight = weight
	}
}

func (i *item) render(s *Shop) object {
	weight := object{"unit": "KILOGRAMS", "value": 0}
	maps.Copy(weight, i.weight)
	return i.object(object{
		"sku": simkit.OrNull(i.sku), "tracked": i.tracked, "requiresShipping": !i.virtual, "measurement": object{"weight": weight},
		"variants":        connection(s, &[]*variant{i.variant}),
		"inventoryLevels": connection(s, &i.levels),
		"inventoryLevel": resolver(func(a args) any {
			return simkit.OrNull(i.levelAt(lookup[*location](s, str(a, "locationId"))))
		}),
	})
}

func (i *item) levelAt(at *location) *level {
	for _, l := range i.levels {
		if l.location == at {
			return l
		}
	}
	return nil
}

// level is the stock of an item at a location.
type level struct {
	record
	item                 *item
	location             *location
	available, committed int64
}

func (l *level) render(*Shop) object {
	return l.object(object{"item": l.item, "location": l.location, "quantities": resolver(func(a args) any {
		all := map[string]int64{"available": l.available, "committed": l.committed, "on_hand": l.available + l.committed}
		return simkit.Map(texts(a, "names"), func(name string) any { return object{"name": name, "quantity": all[name]} })
	})})
}

// stock returns the level of an item at a location, and creates it if necessary.
func (s *Shop) stock(i *item, at *location) *level {
	if l := i.levelAt(at); l != nil {
		return l
	}
	l := &level{item: i, location: at}
	s.add(l, "InventoryLevel")
	i.levels, at.levels = append(i.levels, l), append(at.levels, l)
	s.notifyLevel("INVENTORY_LEVELS_CONNECT", l)
	return l
}

func (s *Shop) adjust(l *level, delta int64) {
	if delta != 0 {
		l.available += delta
		s.touch(&l.record)
		s.notifyLevel("INVENTORY_LEVELS_UPDATE", l)
	}
}

func (s *Shop) editItem(i *item, in args) {
	if len(in) == 0 {
		return
	}
	old := i.sku
	i.apply(in)
	if i.sku != old {
		s.touch(&i.variant.record)
	}
	s.touch(&i.record)
	s.notify("INVENTORY_ITEMS_UPDATE", args{"id": i.id, "sku": i.sku, "tracked": i.tracked})
}

func (s *Shop) updateItem(i *item, a args) (*item, *userError) {
	s.editItem(i, child(a, "input"))
	return i, nil
}

// activate ignores the argument "available", as a development store was seen to do.
func (s *Shop) activate(a args) (*level, *userError) {
	i, at := lookup[*item](s, str(a, "inventoryItemId")), lookup[*location](s, str(a, "locationId"))
	if i == nil {
		return nil, reject("The product couldn't be stocked because it wasn't found.", "inventoryItemId")
	}
	if at == nil {
		return nil, reject("The product couldn't be stocked because the location wasn't found.", "locationId")
	}
	return s.stock(i, at), nil
}

// changeQuantities implements inventoryAdjustQuantities and inventorySetQuantities, whose lists of
// changes have the given name and input type.
func (s *Shop) changeQuantities(list, inputType string) idempotent {
	return func(a args) any {
		const member = "inventoryAdjustmentGroup"
		in := child(a, "input")
		changes := children(in, list)
		for _, change := range changes {
			if _, ok := change["changeFromQuantity"]; !ok {
				return failure("INVALID_FIELD_ARGUMENTS", "%s must include the following argument: changeFromQuantity.", inputType)
			}
		}
		if !slices.Contains(reasons, str(in, "reason")) {
			return payload(member, nil, reject("The specified reason is invalid.", "input", "reason").withCode("INVALID_REASON"))
		}
		if in["name"] != "available" {
			return payload(member, nil, reject("Only the quantity available is simulated.", "input", "name"))
		}
		levels, deltas := make([]*level, len(changes)), make([]int64, len(changes))
		for i, change := range changes {
			var e *userError
			if levels[i], deltas[i], e = s.checkChange(change); e != nil {
				e.field = append([]string{"input", list, strconv.Itoa(i)}, e.field...)
				return payload(member, nil, e)
			}
		}
		for i, l := range levels {
			s.adjust(l, deltas[i])
		}
		return payload(member, object{"id": globalID("InventoryAdjustmentGroup", s.newID()), "reason": in["reason"]}, nil)
	}
}

func (s *Shop) checkChange(change args) (l *level, delta int64, e *userError) {
	i, at := lookup[*item](s, str(change, "inventoryItemId")), lookup[*location](s, str(change, "locationId"))
	if i == nil {
		return nil, 0, reject("The specified inventory item could not be found.", "inventoryItemId").withCode("INVALID_INVENTORY_ITEM")
	}
	if at == nil {
		return nil, 0, reject("The specified location could not be found.", "locationId").withCode("INVALID_LOCATION")
	}
	if l = i.levelAt(at); l == nil {
		return nil, 0, reject("The specified inventory item is not stocked at the location.", "locationId").withCode("ITEM_NOT_STOCKED_AT_LOCATION")
	}
	if change["changeFromQuantity"] != nil && integer(change, "changeFromQuantity") != l.available {
		return nil, 0, reject("The changeFromQuantity argument no longer matches the persisted quantity.", "changeFromQuantity").withCode("CHANGE_FROM_QUANTITY_STALE")
	}
	name, delta := "delta", integer(change, "delta")
	if change["quantity"] != nil {
		name, delta = "quantity", integer(change, "quantity")-l.available
	}
	if l.available+delta > maxQuantity {
		return nil, 0, reject("The quantity can't be higher than 1,000,000,000.", name).withCode("INVALID_QUANTITY_TOO_HIGH")
	}
	if l.available+delta < -maxQuantity {
		return nil, 0, reject("The quantity can't be lower than -1,000,000,000.", name).withCode("INVALID_QUANTITY_TOO_LOW")
	}
	return l, delta, nil
}
