package editor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// openTable returns a system's draft, a field, and its table. That is nil for a person field that can
// have a people table.
func (s *Service) openTable(ctx context.Context, system, field string) (*draft, *pact.Field, *table, error) {
	d, err := s.open(ctx, system)
	if err != nil {
		return nil, nil, nil, err
	}
	f, ok := d.pact.Field(crdt.Field(field))
	if !ok || !d.has("fields", field) {
		return nil, nil, nil, refuseEdit(fmt.Errorf("system %s does not map a field %q", system, field))
	}
	t := d.table(f)
	if t == nil && (f.Type != pact.TypePerson || d.has("fields", field, "map") || d.has("fields", field, "read")) {
		return nil, nil, nil, refuseEdit(errNoTable)
	}
	return d, f, t, nil
}

func refuseEdit(err error) error {
	return adminrpc.Errorf(adminrpc.Invalid, codeEdit, "%v", err).WithHint("change the rule in the mapping editor")
}

// GetValueChoices returns the possible targets for an unmapped value of a field.
func (s *Service) GetValueChoices(ctx context.Context, req *adminv1.GetValueChoicesRequest) (*adminv1.GetValueChoicesResponse, error) {
	d, f, t, err := s.openTable(ctx, req.System, req.Field)
	if err != nil {
		return nil, err
	}
	resp := &adminv1.GetValueChoicesResponse{People: t == nil, ReadOnly: s.whyReadOnly(d.system.Header)}
	if t == nil {
		return resp, nil
	}
	rows, receive := t.describe(d.pactValues(f))
	if !req.Outgoing {
		rows, resp.Choices = receive, choices(t.local, optionsOf(t.local))
	} else if len(f.Choices()) > 0 || f.Type == pact.TypeBool {
		resp.Choices = choices(nil, d.pactValues(f))
	}
	for _, r := range rows {
		if r.To == "" {
			resp.Unmapped = append(resp.Unmapped, r.From)
		}
	}
	return resp, nil
}

// AddValueMapping adds a value to a table, and saves and activates the binding. It needs no plan,
// because all other values keep their meaning.
func (s *Service) AddValueMapping(ctx context.Context, req *adminv1.AddValueMappingRequest) (*adminv1.AddValueMappingResponse, error) {
	if err := service.CheckLimits(req); err != nil {
		return nil, err
	}
	if req.Value == "" || strings.TrimSpace(req.Target) == "" {
		return nil, adminrpc.Invalidf("the value and its target must not be empty")
	}
	s.addMu.Lock()
	defer s.addMu.Unlock()
	d, f, t, err := s.openTable(ctx, req.System, req.Field)
	if err != nil {
		return nil, err
	}
	if d.fileDiffers() {
		return nil, errNotLoaded(req.System)
	}
	if t == nil {
		err = d.addPerson(req)
	} else {
		err = d.addValue(f, t, req)
	}
	if err != nil {
		return nil, refuseEdit(err)
	}
	if b, findings := s.check(d); b == nil {
		return nil, service.InvalidBinding(d.file.Path, yamlfile.Errors(findings))
	}
	if err := d.setSource(); err != nil {
		return nil, err
	}
	if !d.fileDiffers() { // a repeated request
		m, err := s.summarize(d.system)
		return &adminv1.AddValueMappingResponse{Version: m.GetVersion()}, err
	}
	version, err := s.agent.Save(ctx, d.file, req.Reason, "")
	if err != nil {
		return nil, err
	}
	s.env.Audit(ctx, "value mapped", req.Reason, "system", req.System, "field", req.Field, "version", version)
	return &adminv1.AddValueMappingResponse{Version: uint32(version)}, nil
}

func (d *draft) addValue(f *pact.Field, t *table, req *adminv1.AddValueMappingRequest) error {
	current := t.written(req.Value)
	if req.Outgoing {
		current = t.sent(req.Value)
	}
	switch options := optionsOf(t.local); {
	case current != "" && current != req.Target:
		return fmt.Errorf("%q is already mapped to %q", req.Value, current)
	case !req.Outgoing && len(options) > 0 && !slices.Contains(options, req.Target):
		return fmt.Errorf("%q is not an option of %s", req.Target, t.local.Name)
	}
	return d.mapValue(f, req.Outgoing, req.Value, req.Target)
}

// addPerson adds a name to the field's people table, which is inline or in a file.
func (d *draft) addPerson(req *adminv1.AddValueMappingRequest) error {
	email, name := req.Value, strings.TrimSpace(req.Target)
	if req.Outgoing {
		email, name = req.Target, req.Value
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
		switch {
		case !req.Outgoing: // a name that was written before has not worked
			r.locals = append([]string{name}, slices.DeleteFunc(r.locals, func(l string) bool { return l == name })...)
		case !slices.Contains(r.locals, name):
			r.locals = append(r.locals, name)
		}
		return in.set(t.format(r), append(path, r.value)...)
	}
	file, inFile := d.node("fields", req.Field, "people").Text()
	if !inFile {
		return add(d, "fields", req.Field, "people")
	}
	return d.file.EditPeople(file, func(source string) (string, error) {
		people := &draft{source: source}
		err := add(people, "people")
		return people.source, err
	})
}
