package reports

import (
	"fmt"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/stages"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file warns a site when text that it has redacted survives at a partner. Suppose that a user removes a password from a
// ticket's description. The redaction syncs as an edit, but most systems keep the earlier text in a history or a first message.
//
// Such a system reports the field in its crdt.HeldField, under stages.KeptPrefix, with the version that removed the text. Both
// the reporting system and the site that wrote that version then have a hold, which is named after the report's register.

// ReceiveKept handles r, another system's [crdt.HeldField] of a record. If r reports that the system keeps text which this site
// has redacted, ReceiveKept opens a hold in each local system that is linked to the record. Otherwise it closes those holds. The
// report is untrusted, so it is only searched for the names of the pact's fields.
func ReceiveKept(t *txn.Txn, p *pact.Pact, r *crdt.Register) error {
	key := r.Op.Key
	site, remote, _ := key.Field.HeldOf()
	report, _ := t.Open(&r.Op)
	var names []string
	var version crdt.OpID
	for i := range p.Fields {
		f := p.Fields[i].Name
		// A field counts if this site wrote the redacting version, if the pact makes other systems carry out a redaction of that
		// field in full, and if the pact allows the report's op.
		if v := stages.ReportedKept(report, f); v.Author.Site == t.Config.Site && stages.IsWithdrawable(p, f) && p.CheckFeedOp(&r.Op) == "" {
			names, version = append(names, string(f)), v
		}
	}
	for _, system := range t.SystemsForKey(key) {
		sh, err := t.LoadShadow(system, key.Record)
		switch {
		// The reporting system has its own hold under this name, which the stages open and close.
		case err != nil, site == t.Config.Site && system == remote:
		case sh == nil || len(names) == 0:
			err = waits.CloseHold(t, system, key.Record, key.Field)
		default:
			err = waits.OpenHold(t, model.Hold{
				System: system, Record: key.Record, Field: key.Field, Subject: crdt.Field(names[0]), Key: sh.Key,
				Code: model.CodeEntryKeptElsewhere, Version: version,
				Message: fmt.Sprintf("text in the field %s was redacted here, but the copy at %s (system %s) or its history still has it; ask that side to remove it",
					strings.Join(names, ", "), site, remote),
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}
