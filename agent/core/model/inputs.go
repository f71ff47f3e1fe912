package model

import (
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file describes what the expression of a derived field reads. For example, an order's label may be made from its customer's
// name.

// Needs names the shared values that the expression of a derived field reads, besides the value of the field itself.
type Needs struct {
	// Record lists the fields that are read from the same record.
	Record []crdt.Field
	// Refs lists the reference fields that the expression follows, such as an order's customer. Linked lists the fields that it
	// reads from the referenced records, such as the customer's name.
	Refs, Linked []crdt.Field
	// Sale is set for a price that has no expression, and is also sent. It is the field with the sale price, which the system has
	// in place of the price while the sale runs.
	Sale crdt.Field
}

// SalePrice returns the name of the field that has the sale price for the price f.
func SalePrice(f crdt.Field) crdt.Field { return "sale_" + f }

// Inputs has the values that a [Needs] names. A missing value counts as empty.
type Inputs struct {
	// Record has the values of the same record.
	Record map[crdt.Field]value.Value
	// Linked has, for each reference field, a map with the fields of the referenced record. For a set of references it has a
	// list of such maps.
	Linked map[crdt.Field]value.Value
	// Targets lists the referenced records. An edit of such a target changes the derived value at once.
	Targets []crdt.RecordID
	// Problem is set if a value cannot be read.
	Problem *Problem
}

// Deriver is a Binding with derived fields. A derived field is only received, and an expression computes its local value. Get
// does not reverse the expression. So the results of Get can be compared with each other, but not with the pact's value.
type Deriver interface {
	// Derive is like Put for a derived field, with the inputs of its expression. Put treats all inputs as empty.
	Derive(f crdt.Field, v value.Value, in Inputs, local map[string]value.Value) (Tuple, *Problem)
}

// EntriesField returns the pseudo-field through which expressions read the local entries of a collection.
func EntriesField(c connectors.Collection) string { return "$" + string(c) }
