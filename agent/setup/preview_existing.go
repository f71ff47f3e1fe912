package setup

import (
	"cmp"
	"context"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/run"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// maxPlanned limits the records of one system that the plan of a start covers.
const maxPlanned = 2000

// newDryRun returns a dry run of the sync with the given systems.
func (s sampler) newDryRun(systems []*sampledSystem) run.DryRun {
	d := run.DryRun{Config: spec.Config{Site: s.files.Site, Name: s.files.Agent, Pacts: []*pact.Pact{s.terms}}, Schemas: map[string]*connectors.Schema{}}
	for _, one := range systems {
		d.Config.Systems = append(d.Config.Systems, spec.System{
			Name: one.System(), Connection: one.Connection(), Connector: s.specOf(one.Binding), Object: one.object, Binding: one.Binding,
		})
		d.Schemas[one.System()] = &one.schema
	}
	return d
}

// planExisting sets Proposal.existing_plan. Rows with a primary key need no plan, because none is overwritten without a choice.
func (s sampler) planExisting(ctx context.Context, bindings []*binding.Binding) {
	matchable := lists.Filter(bindings, func(b *binding.Binding) bool {
		view := s.terms.ViewFor(b.Record())
		return len(view.Key) > 0 && !view.PrimaryKey && !s.specOf(b).WriteOnly
	})
	if len(lists.SortedSet(lists.Map(matchable, (*binding.Binding).Connection))) < 2 {
		return
	}
	plan, err := s.runExisting(ctx, bindings)
	if err != nil {
		s.resp.Notes = append(s.resp.Notes, "Entente could not find out which existing records match: "+detailOf(err))
	}
	s.resp.ExistingPlan = plan
}

// runExisting returns nil if fewer than two connections have records.
func (s sampler) runExisting(ctx context.Context, bindings []*binding.Binding) (plan *adminv1.ExistingPlan, _ error) {
	var systems []*sampledSystem
	existing, filled := map[string][]connectors.Record{}, map[string]bool{}
	total, isSample := 0, false
	for _, b := range bindings {
		system, err := s.describe(ctx, b)
		if err != nil {
			return nil, err
		}
		systems = append(systems, system)
		if _, ok := system.object.(connectors.Source); !ok {
			continue
		}
		sample, err := s.list(ctx, system)
		if err != nil {
			return nil, err
		}
		sample = s.enlarge(ctx, system, sample)
		records := sample.Records[:min(len(sample.Records), maxPlanned)]
		existing[b.System()], total = records, total+len(records)
		isSample = isSample || sample.More || sample.Unread > 0 || len(records) < len(sample.Records)
		if len(records) > 0 {
			filled[b.Connection()] = true
		}
	}
	if len(filled) < 2 {
		return plan, nil
	}
	reportStep(ctx, "matching %d existing records", total)
	d := s.newDryRun(systems)
	d.Existing, d.Fetch = existing, fetchFrom(existing)
	result, err := d.Start()
	if err != nil {
		return nil, err
	}
	plan = &adminv1.ExistingPlan{Matched: uint32(result.Matched), Differing: uint32(result.Differing), Overwritten: uint32(len(result.Overwrites))}
	if isSample {
		plan.Sampled = uint32(total)
	} else {
		plan.Created, plan.LeftOut = map[string]uint32{}, uint32(result.LeftOut)
		for system, n := range result.Created {
			plan.Created[system] = uint32(n)
		}
	}
	if caller := adminrpc.CallerFrom(ctx); !caller.ReadOnly && len(result.Overwrites) > 0 {
		s.config.Audit.RecordRead(caller.String(), "setup preview", result.Overwrites[0].System, "all")
		plan.Overwrites = lists.Map(result.Overwrites, func(o run.Overwrite) *adminv1.ExistingPlan_Overwrite {
			return s.describeOverwrite(lists.FindBy(systems, (*sampledSystem).System, o.System), o)
		})
	}
	return plan, nil
}

// fetchFrom returns a DryRun.Fetch that knows only the given records, which are by system.
func fetchFrom(records map[string][]connectors.Record) func(string, connectors.Key) (connectors.Record, error) {
	index := map[[2]string]connectors.Record{}
	for system, all := range records {
		for _, r := range all {
			index[[2]string{system, string(r.Key)}] = r
		}
	}
	return func(system string, key connectors.Key) (connectors.Record, error) {
		if r, ok := index[[2]string{system, string(key)}]; ok {
			return r, nil
		}
		return connectors.Record{}, &connectors.Error{Class: connectors.ClassNotFound}
	}
}

func (s sampler) describeOverwrite(system *sampledSystem, o run.Overwrite) *adminv1.ExistingPlan_Overwrite {
	field, _ := system.schema.Field(o.Field)
	text := func(v value.Value) string {
		if v.IsNull() {
			return ""
		}
		plain := service.Value(v).Text
		return strings.ToValidUTF8(cmp.Or(field.ValueLabels[plain], plain), "?")
	}
	key := lists.Map(s.terms.ViewFor(system.Record()).Key, func(f crdt.Field) string {
		v, _ := model.PactValue(system.fitted, f, o.Record.Fields)
		return text(v)
	})
	return &adminv1.ExistingPlan_Overwrite{
		System: o.System, Record: cmp.Or(strings.Join(key, ", "), o.Record.Number), Field: cmp.Or(field.Label, o.Field), OldValue: text(o.Old), NewValue: text(o.New),
	}
}
