package memory_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/connectors/sim/memorytest"
)

// allSwitches turns on the opt-in features that can be combined.
func allSwitches() memory.Config {
	return memory.Config{
		ItemRecords: true, Tombstones: true, WriteRecords: true, ReadBatch: 50, WriteBatch: 10, Select: true, Ack: true,
		EntryCorrelation: true, Format: connectors.FormatADF,
		Capabilities: capabilities(func(c *connectors.Capabilities) {
			c.Collections["line_items"] = connectors.CollectionCapabilities{Add: true, Update: true, Delete: true, Complete: true}
		}),
	}
}

func TestConformance(t *testing.T) {
	d, _ := memorytest.Driver(allSwitches())
	conformance.Run(t, d)
}

func capabilities(change func(*connectors.Capabilities)) *connectors.Capabilities {
	caps := memory.All()
	change(&caps)
	return &caps
}

// TestConformanceVariants runs the suite with each capability off, each switch on,
// and the faults that the port allows.
func TestConformanceVariants(t *testing.T) {
	type (
		caps           = connectors.Capabilities
		collectionCaps = connectors.CollectionCapabilities
	)
	with := func(change func(*caps)) memory.Config { return memory.Config{Capabilities: capabilities(change)} }
	without := func(name connectors.Collection) memory.Config {
		return with(func(c *caps) { delete(c.Collections, name) })
	}
	withEach := func(change func(*collectionCaps)) memory.Config {
		return with(func(c *caps) {
			c.EditCollections(func(_ connectors.Collection, cc *collectionCaps) bool { change(cc); return true })
		})
	}
	noRevisions := capabilities(func(c *caps) { c.Revisions, c.Conditional, c.WriteRevision = false, false, false })
	for name, cfg := range map[string]memory.Config{
		"default":             {},
		"no revisions":        {Capabilities: noRevisions},
		"no conditional":      with(func(c *caps) { c.Conditional = false }),
		"no write revision":   with(func(c *caps) { c.WriteRevision = false }),
		"no history":          with(func(c *caps) { c.History = false }),
		"partial history":     with(func(c *caps) { c.HistoryFields = []string{"status"} }),
		"idempotent deltas":   with(func(c *caps) { c.IdempotentDeltas = true }),
		"no deltas":           with(func(c *caps) { c.Deltas = nil }),
		"no correlation":      with(func(c *caps) { c.Correlation = false }),
		"no deletes":          with(func(c *caps) { c.Deletes = false }),
		"no delete evidence":  with(func(c *caps) { c.DeleteEvidence = false }),
		"no comments":         without(connectors.Comments),
		"no worklogs":         without(connectors.Worklogs),
		"no attachments":      without(connectors.Attachments),
		"no internal entries": withEach(func(c *collectionCaps) { c.Internal = false }),
		"no entry updates":    withEach(func(c *collectionCaps) { c.Update = false }),
		"no entry deletes":    withEach(func(c *collectionCaps) { c.Delete = false }),
		"comment limit":       withEach(func(c *collectionCaps) { c.MaxLength = 500 }),
		"batch reads":         {ReadBatch: 10},
		"own writes omitted":  {OmitOwnWrites: true},
		"HTML":                {Format: connectors.FormatHTML},
		"wiki":                {Format: connectors.FormatWiki},
		"coarse clock":        {Faults: []memory.Fault{{Kind: memory.ClockCoarse, Duration: time.Second}}},
		"skewed clock":        {Faults: []memory.Fault{{Kind: memory.ClockSkew, Duration: -10 * time.Minute}}},
		"normalized text": {Faults: []memory.Fault{
			{Kind: memory.Normalize, Field: "description", Form: memory.FormCRLF},
			{Kind: memory.Normalize, Field: "description", Form: memory.FormTrim},
			{Kind: memory.Normalize, Field: "description", Form: memory.FormMarkup},
			{Kind: memory.Normalize, Field: "comments", Form: memory.FormTrim},
		}},
		"shifting pages": {
			Faults: []memory.Fault{{Kind: memory.Touch, Calls: []memory.Call{memory.CallList}, Times: 50}}, Capabilities: noRevisions,
		},
		"lag": {
			Faults:       []memory.Fault{{Kind: memory.Lag, Duration: time.Minute}},
			Capabilities: capabilities(func(c *caps) { c.MaxStaleness = time.Minute }),
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d, _ := memorytest.Driver(cfg)
				report, err := conformance.Certify(t.Context(), d, func(r conformance.Result) {
					if r.Status == conformance.Failed {
						t.Errorf("%s: %q", r.Name, r.Failures)
					}
				})
				if err != nil || report.Count(conformance.Passed) < 40 {
					t.Errorf("%s, error %v", report.Summary(), err)
				}
			})
		})
	}
}
