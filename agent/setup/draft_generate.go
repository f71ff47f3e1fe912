package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// place sets the defaults of the system's name and of d.file, and returns the agent's other
// bindings and its pacts. invited are the agents of a pact that this agent is joining.
func (d *Source) place(subject *scaffold.System, p *pact.Pact, invited []*adminv1.PactAgent) (config.Neighbors, error) {
	if _, ok := p.RecordType(crdt.Type(d.opts.Record)); !ok && d.opts.Record != "" {
		return config.Neighbors{}, optionErrorf("record", "sync %s has no record type %q; choose from %s", p.Name, d.opts.Record, strings.Join(binding.TypeNames(p), ", "))
	}
	n, err := d.readNeighbors(p.Name)
	if err != nil {
		return n, err
	}
	if invited != nil {
		n.PactAgents = invited
	}
	if d.opts.System == "" {
		subject.Name = defaultSystemName(d.System, &n, p)
		if partner := partnerOf(p, d.Site); d.template.perPartner && partner != "" {
			subject.Name = builtin.ValidName(subject.Name + "-" + string(partner))
		}
		if d.opts.Record != "" {
			subject.Name = builtin.SystemName(subject.Name, p.ViewFor(crdt.Type(d.opts.Record)))
		}
	}
	if d.file == "" {
		name := subject.BindingName()
		if d.opts.Record == "" && len(p.Related) > 0 {
			name += "-" + string(p.Name)
		}
		d.file = bindingPath(d.opts.AgentFile, d.Bindings, name+".yaml")
	}
	replaced, _ := os.Stat(d.file) // SameFile is false for nil
	n.Bindings = slices.DeleteFunc(n.Bindings, func(b *binding.Header) bool {
		info, _ := os.Stat(b.File())
		return os.SameFile(replaced, info)
	})
	return n, nil
}

// defaultSystemName returns CONNECTION, or CONNECTION-AGENT if the site has another agent in the
// pact, because a site's systems in a pact need distinct names. A name that a binding of the pact
// has already is kept, because its links are stored under it. The result is the base for builtin.SystemName.
func defaultSystemName(s *config.System, n *config.Neighbors, p *pact.Pact) string {
	plain, qualified := builtin.ValidName(s.Name), builtin.ValidName(s.Name+"-"+string(n.Agent))
	for _, b := range n.Bindings {
		for _, name := range []string{plain, qualified} {
			if b.Pact() == p.Name && (b.System() == name || b.System() == builtin.SystemName(name, p.ViewFor(b.RecordIn(p)))) {
				return name
			}
		}
	}
	if slices.ContainsFunc(n.PactAgents, func(a *adminv1.PactAgent) bool { return a.Site == string(s.Site) && a.Agent != string(n.Agent) }) {
		return qualified
	}
	return plain
}

// generate returns the ready binding for p, or else one that matches fields by name and type. The
// latter fails if the system's fields are unknown.
func (d *Source) generate(ctx context.Context, subject *scaffold.System, p *pact.Pact) (Draft, error) {
	out, schemaErr := Draft{File: d.file}, d.schemaErr
	profile, err := d.checkProfile(ctx, p)
	if err != nil {
		return out, err
	}
	if d.isFile() {
		if out.Notes, schemaErr = d.fitFile(ctx, subject, p.ViewFor(crdt.Type(d.opts.Record))); schemaErr != nil {
			return out, schemaErr
		}
	}
	if d.database != nil {
		if err := d.bindTables(ctx, &out, subject, p); err != nil {
			return out, err
		}
	} else if d.bindsObjects(p) {
		if err := d.bindObjects(&out, subject, p); err != nil {
			return out, err
		}
	} else if out.Binding, out.Ready = d.readyBinding(ctx, subject, p); !out.Ready && d.Spec.WriteOnly {
		d.bindWriteOnly(&out, subject, p)
	} else if !out.Ready {
		if schemaErr != nil {
			return out, schemaErr
		}
		if d.opts.Record == "" && d.opts.System == "" {
			subject.Name = builtin.SystemName(subject.Name, p)
		}
		out.Binding = scaffold.New(subject, p.ViewFor(crdt.Type(d.opts.Record)))
	}
	if !out.Ready && d.opts.Record == "" && len(p.Related) > 0 && d.database == nil && !d.bindsObjects(p) && !d.Spec.WriteOnly {
		out.Guessed = binding.TypeNames(p)
	}
	if err := out.parse(); err != nil {
		return out, err
	}
	err = d.applyOptions(ctx, &out, subject.Schema, p)
	out.print()
	for i := range out.Findings {
		out.Findings[i].File = d.file
	}
	return out, cmp.Or(profile.compareWith(&out), err) // a replaced rule is the better explanation
}

// applyOptions changes the rules of out as the options ask. schema has the fields of the system.
func (d *Source) applyOptions(ctx context.Context, out *Draft, schema connectors.Schema, p *pact.Pact) error {
	if err := addMatch(out.rules, d.opts.Match, schema, p); err != nil {
		return err
	}
	addLinkRule(d, out, p)
	addPriceInForce(d, out, p)
	noteUnknownZone(out, schema, p)
	readTaxation(ctx, d, out, p)
	if err := d.applyTemplate(out, p); err != nil {
		return err
	}
	d.createVersions(ctx, out)
	if err := d.applyAudience(out, p); err != nil {
		return err
	}
	applyAllFiles(d, out, p)
	return d.addChoices(out.rules, p)
}

// noteUnknownZone announces that the inbox will ask for the time zone of each date that a system without a known zone stores as a time.
func noteUnknownZone(out *Draft, schema connectors.Schema, p *pact.Pact) {
	for _, f := range p.Fields {
		local, _ := schema.Field(out.rules[0].Local(string(f.Name)))
		if f.Type == pact.TypeDate && local.Kind == connectors.FieldTime && schema.Zone == "" && p.Table == nil {
			out.Notes = append(out.Notes, "this system reports no time zone, so "+string(f.Name)+" waits until you enter your users' zone as time_zone in its rule")
		}
	}
}

// bindingPath returns the listed binding with the given file name, or else a path in the first
// listed directory, or next to the agent's file.
func bindingPath(agentFile string, listed []string, name string) string {
	if path := lists.FindBy(listed, filepath.Base, name); path != "" {
		return path
	}
	if i := slices.IndexFunc(listed, config.IsBindingDir); i >= 0 {
		return filepath.Join(listed[i], name)
	}
	return filepath.Join(filepath.Dir(agentFile), name)
}

// readyBinding returns the connector's ready binding for p, if there is one. That of the ticket pact is
// generated from the account. Its Findings are the remaining differences from the system's fields.
func (d *Source) readyBinding(ctx context.Context, subject *scaffold.System, p *pact.Pact) (scaffold.Binding, bool) {
	target := builtin.Target{
		Site: d.Site, Name: subject.BindingName(), Connection: d.Name, System: subject.Name, Spec: d.Spec, Options: d.Env.Options, Scope: d.Scope,
		Record: crdt.Type(d.opts.Record),
	}
	text, err := builtin.Binding(p, target)
	if err != nil {
		return scaffold.Binding{}, false
	}
	// The binding may choose another object than the one that was described.
	bindings, findings := binding.LoadAll(d.file, text, p)
	named := d.opts.Part.Object
	if len(d.objects) > 0 && named != "" && !slices.ContainsFunc(bindings, func(b *binding.Binding) bool { return b.Object() == named }) {
		return scaffold.Binding{}, false // but not instead of one that the user has named
	}
	schemas, failures := make([]connectors.Schema, len(bindings)), make([]error, len(bindings))
	for i, b := range bindings {
		schemas[i], failures[i] = d.schemaOf(ctx, b, subject)
	}
	if len(bindings) == 1 {
		target.Schema = schemas[0]
		if fitted, err := builtin.Binding(p, target); err == nil { // otherwise the findings show the differences
			text = fitted
			bindings, findings = binding.LoadAll(d.file, text, p)
		}
	}
	out := scaffold.Binding{Text: text, Findings: findings}
	for i, b := range bindings {
		if failures[i] != nil {
			out.Findings = append(out.Findings, b.Finding("binding.invalid", "/system", "remove these rules if you do not need their records", failures[i].Error()))
		} else if len(schemas[i].Fields) > 0 {
			out.Findings = append(out.Findings, b.Checks().CheckSchema(schemas[i])...)
		}
		for _, field := range p.ViewFor(b.Record()).Fields {
			m := scaffold.Match{Field: field.Name, Certain: !slices.Contains(b.UnmappedFields(), field.Name)}
			if len(p.Related) > 0 {
				m.Field = crdt.Field(b.Record()) + "." + m.Field
			}
			out.Matches = append(out.Matches, m)
		}
	}
	return out, true
}

// schemaOf returns the fields of a ready binding's object. subject is the object that was described already.
func (d *Source) schemaOf(ctx context.Context, b *binding.Binding, subject *scaffold.System) (connectors.Schema, error) {
	if len(subject.Schema.Fields) == 0 || b.Object() == subject.Object && maps.Equal(b.Scope(), subject.Scope) {
		return subject.Schema, nil
	}
	s, err := d.openSystem(ctx, config.PartOf(b))
	if err != nil {
		return connectors.Schema{}, err
	}
	defer s.Close()
	return Discover(ctx, s)
}

// Discover lists a system's fields. It fails if the connector cannot, or if there are none.
func Discover(ctx context.Context, s *config.System) (connectors.Schema, error) {
	d, ok := s.Object.(connectors.Discoverer)
	if s.Spec.WriteOnly {
		return connectors.Schema{}, optionErrorf("", "%s only receives, and has no fields of its own; begin the sync with the other system", s.Spec.Title)
	}
	if !ok {
		return connectors.Schema{}, optionErrorf("", "%s cannot list its fields; ask the person who runs Entente to write its rules by hand", s.Spec.Name)
	}
	ctx, cancel := context.WithTimeout(ctx, systemTimeout)
	defer cancel()
	schema, err := d.Discover(ctx)
	if e, ok := errors.AsType[*connectors.Error](err); ok && e.Hint != "" {
		err = fmt.Errorf("%w; %s", err, e.Hint)
	}
	if err != nil {
		return schema, &SystemError{err}
	}
	if len(schema.Fields) == 0 {
		return schema, &SystemError{fmt.Errorf("%s returned no fields for this account", s.Name)}
	}
	return schema, nil
}

// capabilities returns those of the object that b binds, which a ready binding may have chosen.
func (d *Source) capabilities(ctx context.Context, b *binding.Binding) (connectors.Capabilities, error) {
	if b.Object() == d.subject.Object && maps.Equal(b.Scope(), d.subject.Scope) {
		return d.subject.Capabilities, nil
	}
	s, err := d.openSystem(ctx, config.PartOf(b))
	if err != nil {
		return connectors.Capabilities{}, err
	}
	defer s.Close()
	return s.Object.Capabilities(), nil
}
