package builtin_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/crdt"
)

func TestReadyBindingsOfEditorsPassTheirCases(t *testing.T) {
	specs, err := all.Specs()
	check(t, err)
	for _, d := range simulators.Editors() {
		spec := specs[d.Connector]
		for _, name := range builtin.Supported(spec) {
			_, p, err := builtin.Pact(name, "acme-globex", "acme", "globex")
			check(t, err)
			for _, ready := range spec.Bindings(name, nil) {
				t.Run(d.Name+"/"+name+"/"+ready.Record, func(t *testing.T) {
					target := builtin.Target{Name: "acme-main", Connection: "main", Spec: spec, Record: p.Record}
					if ready.Record != "" {
						target.Record = crdt.Type(ready.Record)
					}
					text, err := builtin.Binding(p, target)
					check(t, err)
					b, findings := binding.Load("binding.yaml", text, p)
					if b != nil {
						findings = append(findings, b.Checks().TestFindings()...)
					}
					if len(findings) > 0 {
						t.Errorf("%v\n%s", findings, text)
					}
				})
			}
		}
	}
}
