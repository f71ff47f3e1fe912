package editor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// openTable returns a field and its table. That is nil for a person field that can have a people table.
func (d *draft) openTable(field string) (*pact.Field, *table, error) {
	f, ok := d.pact.Field(crdt.Field(field))
	if !ok || !d.has("fields", field) {
		return nil, nil, fmt.Errorf("system %s does not map a field %q", d.system.Header.System(), field)
	}
	t := d.table(f)
	if t == nil && (f.Type != pact.TypePerson || d.has("fields", field, "map") || d.has("fields", field, "read")) {
		return nil, nil, errNoTable
	}
	return f, t, nil
}

// GetValueChoices returns the possible targets for an unmapped value of a field.
func (s *Service) GetValueChoices(ctx context.Context, req *adminv1.GetValueChoicesRequest) (*adminv1.GetValueChoicesResponse, error) {
	d, err := s.openFile(req.System)
	if err != nil {
		return nil, err
	}
	d.useSchema(s.recentSchema(ctx, d.system))
	f, t, err := d.openTable(req.Field)
	if err != nil {
		return nil, adminrpc.Errorf(adminrpc.Invalid, codeEdit, "%v", err).WithHint("change the field on the page of the sync")
	}
	resp := &adminv1.GetValueChoicesResponse{People: t == nil, ReadOnly: whyReadOnly(d.system.Header)}
	if t == nil {
		return resp, nil
	}
	if !req.Outgoing {
		resp.Choices = choices(t.local, optionsOf(t.local))
	} else {
		resp.Choices = choices(nil, scaffold.ValuesOf(f))
	}
	return resp, nil
}

// addValue maps one more value, and changes the meaning of no other.
func (d *draft) addValue(e *adminv1.DraftEdit) error {
	f, t, err := d.openTable(e.Field)
	outgoing := e.Kind == adminv1.DraftEdit_KIND_ADD_SENT
	switch {
	case err != nil:
		return err
	case e.Key == "" || strings.TrimSpace(e.Value) == "":
		return errors.New("the value and its target must not be empty")
	case t == nil:
		return d.addPerson(e, outgoing)
	}
	current := t.written(e.Key)
	if outgoing {
		current = t.sent(e.Key)
	}
	switch options := optionsOf(t.local); {
	case current != "" && current != e.Value:
		return fmt.Errorf("%q is already mapped to %q", e.Key, current)
	case !outgoing && len(options) > 0 && !slices.Contains(options, e.Value):
		return fmt.Errorf("%q is not an option of %s", e.Value, t.local.Name)
	}
	return d.mapValue(f, outgoing, e.Key, e.Value)
}

// addPerson adds a name to the field's people table, which is inline or in a file.
func (d *draft) addPerson(e *adminv1.DraftEdit, outgoing bool) error {
	email, name := e.Key, strings.TrimSpace(e.Value)
	if outgoing {
		email, name = e.Value, e.Key
	}
	address, problem := mapping.ParsePerson(email)
	if problem != nil {
		return fmt.Errorf("%q is not an email address", email)
	}
	add := func(in *draft, path ...string) error {
		t := readTable(in.node(path...), &connectors.FieldSchema{})
		if t == nil {
			return errNoTable
		}
		r := t.row(address.AsText())
		if other := t.sent(name); other != "" && other != r.value {
			return fmt.Errorf("%q is already mapped to %s", name, other)
		}
		if outgoing {
			r.locals = lists.Add(r.locals, name)
		} else { // a name that was written before has not worked
			r.locals = append([]string{name}, r.without(name)...)
		}
		in.set(t.format(r), append(path, r.value)...)
		return in.Err
	}
	file, inFile := d.node("fields", e.Field, "people").Text()
	if !inFile {
		return add(d, "fields", e.Field, "people")
	}
	return d.file.EditPeople(file, func(source string) (string, error) {
		people := draftOf(source)
		err := add(people, "people")
		return people.Text, err
	})
}
