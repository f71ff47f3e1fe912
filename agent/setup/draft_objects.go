package setup

import (
	"context"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// crmObject is a connectors.Object of a system that has many kinds of records with lookups between them.
type crmObject interface {
	// Identify returns the object's name, as connectors.FieldSchema.Target has it, and the field with its keys.
	Identify(context.Context) (name, idField string, err error)
}

// secondaryLister is a crmObject with fields that a copy should leave out.
type secondaryLister interface {
	SecondaryFields(context.Context) ([]string, error)
}

// objectParts returns a part for each name in the list part.Name. A name is one of the connector's objects, in the
// singular or the plural, or else the first key of its scope.
func objectParts(spec connectors.Spec, part config.Part) (parts []config.Part) {
	for name := range strings.SplitSeq(part.Name, ",") {
		one := part
		one.Name = strings.TrimSpace(name)
		if object := FindObject(spec.Objects, name); object != "" && part.Object == "" {
			one.Name, one.Object = "", object
		}
		parts = append(parts, one)
	}
	return parts
}

// FindObject returns the one of objects that a user means by name, which may be in the plural and in any case. It returns ""
// if there is none.
func FindObject(objects []string, name string) string {
	name = strings.TrimSpace(name)
	return lists.Find(objects, func(object string) bool {
		return strings.EqualFold(name, object) || strings.EqualFold(name, english.PluralWord(2, strings.ToLower(object), ""))
	})
}

// openObjects sets d.objects to those that the options list, and returns the first. It returns nil if the connection
// is not a CRM's.
func (d *Source) openObjects(ctx context.Context) (*config.System, error) {
	if d.opts.Part.Name == "" {
		return nil, nil
	}
	probe, err := d.openSystem(ctx, config.Part{Connection: d.opts.Part.Connection})
	if err != nil {
		return nil, nil //nolint:nilerr // the connector needs a scope, which a CRM does not; opening it with one reports other errors
	}
	_ = probe.Close() // it has done no I/O
	if _, ok := probe.Object.(crmObject); !ok {
		return nil, nil
	}
	parts := objectParts(probe.Spec, d.opts.Part)
	for _, part := range parts {
		o, err := d.describeObject(ctx, part)
		if err != nil && len(parts) == 1 && !d.opts.NewPact {
			return nil, nil //nolint:nilerr // the name may be the scope of a ready binding, such as a pipeline
		}
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(d.objects, func(other scaffold.Object) bool { return other.Record() == o.Record() }) {
			return nil, optionErrorf("from", "two objects have the record type %s", o.Record())
		}
		d.objects = append(d.objects, o)
	}
	d.opts.Part = parts[0]
	return d.openSystem(ctx, parts[0])
}

// correlationField is the name that docs/connectors/salesforce.md suggests for scope.external_id_field.
const correlationField = "Entente_Id__c"

func (d *Source) describeObject(ctx context.Context, part config.Part) (o scaffold.Object, err error) {
	s, err := d.openSystem(ctx, part)
	if err != nil {
		return o, err
	}
	defer s.Close()
	o.System = scaffold.System{Site: s.Site, Connection: s.Name, Connector: s.Spec.Name, Object: part.Object, Scope: s.Scope, Capabilities: s.Object.Capabilities()}
	if o.Schema, err = Discover(ctx, s); err != nil {
		return o, err
	}
	if _, ok := o.Schema.Field(correlationField); ok && o.Scope["external_id_field"] == "" {
		o.Scope["external_id_field"] = correlationField
	}
	if o.Name, o.ID, err = s.Object.(crmObject).Identify(ctx); err != nil {
		return o, &SystemError{err}
	}
	if lister, ok := s.Object.(secondaryLister); ok {
		if o.Secondary, err = lister.SecondaryFields(ctx); err != nil {
			return o, &SystemError{err}
		}
	}
	return o, nil
}

// copiesObjects reports whether a new pact has all fields of d.objects. A single object of tickets gets a pact for
// tickets instead, unless it becomes a table.
func (d *Source) copiesObjects() bool {
	return len(d.objects) > 1 || len(d.objects) == 1 && (d.opts.CRM != "" || !slices.Contains([]string{"Case", "ticket"}, d.objects[0].Name))
}

// bindsObjects reports whether p is a pact for d.objects, as opposed to one that may have a ready binding.
func (d *Source) bindsObjects(p *pact.Pact) bool {
	if len(d.objects) != 1 {
		return len(d.objects) > 1
	}
	only, _ := p.RecordType(d.objects[0].Record())
	_, generated := only.Field(scaffold.IDField(d.objects[0].Connector))
	return generated
}

// bindObjects adds one binding for each of d.objects. subject has the system's name.
func (d *Source) bindObjects(out *Draft, subject *scaffold.System, p *pact.Pact) error {
	for _, o := range d.objects {
		if _, ok := p.RecordType(o.Record()); !ok {
			return optionErrorf("from", "sync %s has no record type %s for %s; it has %s", p.Name, o.Record(), o.Name, strings.Join(binding.TypeNames(p), ", "))
		}
		s, view := o.System, p.ViewFor(o.Record())
		s.CopiesAll, s.Deletes = true, d.opts.SendDeletes
		if s.Name, s.Known = subject.Name, o.Locals(d.objects); len(d.objects) > 1 || d.opts.Record == "" && d.opts.System == "" {
			s.Name = builtin.SystemName(s.Name, view)
		}
		out.add(scaffold.New(&s, view), view.Record, len(d.objects) > 1)
	}
	return nil
}
