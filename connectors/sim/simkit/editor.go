package simkit

import (
	"errors"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Editor lets a person use a simulated CRM, store or payment gateway without going through its API
// or a connector, as a [Tracker] does for tickets. It uses the record types, field names and enum
// values of the built-in pacts, and converts them on its own, so that end-to-end checks can find a
// mistake in a connector or a ready binding.
//
// Values have the connector port's forms: see connectors.Money, Address, Items and SetOf. A
// reference is the Row.Key of its target, as text. Changes are made as the UserAuth account, and
// produce history and webhooks like any other. Server.Edit holds the lock.
type Editor interface {
	// Types returns the record types that the system has, targets of references first.
	Types() []RecordType
	// Rows returns all records of a type, oldest first.
	Rows(pact, record string) []Row
	// CreateRow adds a record and returns its key. It has the side effects that it has in the real
	// system: an order lowers the stock, and a variant may come with a stock of zero.
	CreateRow(pact, record string, fields Values) (connectors.Key, error)
	// EditRow sets the given fields of a record.
	EditRow(pact, record string, key connectors.Key, fields Values) error
}

// RecordType describes one record type of an Editor.
type RecordType struct {
	// Pact and Record name the type: "catalog", "variant".
	Pact, Record string
	// Fields lists the pact's fields that the system has.
	Fields []string
	// Own lists those of Fields that mean something else here, and so are not kept equal, such as the name of a product in Stripe.
	Own []string
	// ReadOnly means that the system only sends these records, as with payments. A person can still
	// create them.
	ReadOnly bool
}

// Row is a simulated record as a person sees it.
type Row struct {
	Key connectors.Key
	// Fields has every field of RecordType.Fields. An empty field is null.
	Fields Values
}

// Records is an Editor that leaves only the conversion of fields to a simulator, which embeds it. It passes on only the
// record types of Schema, and their fields.
type Records struct {
	Schema []RecordType
	// List calls add for each record, oldest first. It may leave out empty fields, and include those of other types.
	List func(t RecordType, add AddRow)
	// Save edits a record, or creates one if key is "". It returns the record's key.
	Save func(t RecordType, key connectors.Key, fields Values) (connectors.Key, error)
}

// Values are the fields of a record, by name.
type Values = map[string]value.Value

// AddRow receives the records of Records.List.
type AddRow func(connectors.Key, Values)

// Types implements Editor.
func (r Records) Types() []RecordType { return slices.Clone(r.Schema) }

// find returns a type without fields if there is none.
func (r Records) find(pact, record string) RecordType {
	return lists.Find(r.Schema, func(t RecordType) bool { return t.Pact == pact && t.Record == record })
}

// Rows implements Editor.
func (r Records) Rows(pact, record string) (rows []Row) {
	if t := r.find(pact, record); t.Fields != nil {
		r.List(t, func(key connectors.Key, all Values) {
			fields := Values{}
			for _, name := range t.Fields {
				fields[name] = all[name]
			}
			rows = append(rows, Row{key, fields})
		})
	}
	return rows
}

// CreateRow implements Editor.
func (r Records) CreateRow(pact, record string, fields Values) (connectors.Key, error) {
	return r.save(pact, record, "", fields)
}

// EditRow implements Editor.
func (r Records) EditRow(pact, record string, key connectors.Key, fields Values) error {
	if key == "" {
		return errors.New("the key is empty")
	}
	_, err := r.save(pact, record, key, fields)
	return err
}

func (r Records) save(pact, record string, key connectors.Key, fields Values) (connectors.Key, error) {
	t := r.find(pact, record)
	if t.Fields == nil {
		return "", fmt.Errorf("the simulator has no record type %s of the pact %s", record, pact)
	}
	for name := range fields {
		if !slices.Contains(t.Fields, name) {
			return "", fmt.Errorf("a %s has no field %s", record, name)
		}
	}
	return r.Save(t, key, fields)
}

// SetEditor registers the simulator's Editor. Definition.New calls it.
func (s *Server) SetEditor(e Editor) { s.editor = e }

// HasEditor reports whether the simulator has an Editor.
func (s *Server) HasEditor() bool { return s.editor != nil }

// HasTracker reports whether the simulator has tickets.
func (s *Server) HasTracker() bool { return s.tracker != nil }

// Edit calls f with exclusive access to the simulator's state. The Editor is the argument of
// SetEditor.
func (s *Server) Edit(f func(Editor)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f(s.editor)
}
