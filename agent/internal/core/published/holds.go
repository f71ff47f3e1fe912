package published

import (
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/internal/core/plan"
	"github.com/entente-sync/entente/agent/internal/core/record"
	"github.com/entente-sync/entente/agent/keyring"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// RemoteHold is a system's report that it cannot apply Op, or else that it cannot add Entry.
type RemoteHold struct {
	Site   crdt.Site
	System string
	Op     crdt.Op
	Entry  crdt.RecordID // zero for a field
}

// UnappliedHolds returns the holds of the received values that the system or the binding cannot
// accept for the record sh, ordered by field. It leaves out sets, counters and child collections.
func UnappliedHolds(tx store.Tx, p *pact.Pact, system string, sh *shadow.Record) ([]holds.Hold, error) {
	all, err := holds.OfRecord(tx, system, sh.ID)
	var held []holds.Hold
	for _, h := range all {
		// If the shadow has the version, the value arrived, and the hold is about a later change by an automation.
		if _, known := p.Field(h.Field); known && h.IsUnapplied() && plan.KindOf(p, h.Field).Versioned() && sh.Fields.Get(h.Field).Version.ID != h.Version {
			held = append(held, h)
		}
	}
	return held, err
}

// UpdateHolds keeps the [crdt.HeldField] of a linked record up to date. A field is listed
// until its version is applied, not until its hold closes, so a failed retry emits no op.
func UpdateHolds(t *txn.Txn, rc *record.Context) error {
	if !rc.Sys.ShareHolds {
		return nil
	}
	held, err := UnappliedHolds(t.Tx, rc.Pact, rc.System, rc.Shadow)
	if err != nil {
		return err
	}
	register := crdt.HeldField(t.Config.Site, rc.System)
	r, err := t.DesiredRegister(rc.Key(register))
	if err != nil {
		return err
	}
	refused, err := holds.WaitingRefusals(t, rc.System, rc.Shadow.ID)
	if err != nil {
		return err
	}
	var entries []crdt.RecordID
	for i := range refused {
		if refused[i].IsUnappliedEntry() {
			entries = append(entries, refused[i].Record)
		}
	}
	if r.IsZero() && len(held) == 0 && len(entries) == 0 {
		return nil
	}
	report, _ := t.Open(&r.Op) // an unreadable report is replaced
	versions := partsOf(report)
	maps.DeleteFunc(versions, func(key string, _ value.Value) bool { return !strings.HasPrefix(key, keptPrefix) })
	for i := range rc.Pact.Fields {
		f := rc.Pact.Fields[i].Name
		if old := heldVersion(report, f); old != "" && old != rc.Shadow.Fields.Get(f).Version.ID.String() {
			versions[string(f)] = value.Text(old)
		}
	}
	for i := range held {
		versions[string(held[i].Field)] = value.Text(held[i].Version.String())
	}
	if entries, err = missingEntries(t, rc, append(reportedEntries(report), entries...)); err != nil {
		return err
	}
	for _, child := range entries {
		versions[entryPrefix+child.String()] = value.Text("")
	}
	if r.IsZero() && len(versions) == 0 {
		return nil
	}
	return record.SetRegister(t, rc, register, value.Map(versions))
}

// A [crdt.HeldField] lists up to maxEntries refused comments, files and worklogs, each as entryPrefix and its ID.
const (
	entryPrefix = "~entry/"
	maxEntries  = 64
)

// missingEntries returns the first maxEntries distinct candidates that are held and have no copy in the record.
func missingEntries(t *txn.Txn, rc *record.Context, candidates []crdt.RecordID) (missing []crdt.RecordID, err error) {
	for _, child := range candidates {
		_, held, err := holds.Load(t, rc.System, child, "")
		if err != nil {
			return nil, err
		}
		_, copied, err := shadow.EntryLinkOf(t.Tx, rc.System, rc.Shadow.ID, child)
		if err != nil {
			return nil, err
		}
		if held && !copied && len(missing) < maxEntries && !slices.Contains(missing, child) {
			missing = append(missing, child)
		}
	}
	return missing, nil
}

// reportedEntries returns the first maxEntries entries that a [crdt.HeldField] lists.
func reportedEntries(report value.Value) (entries []crdt.RecordID) {
	for _, key := range report.Keys() {
		if text, ok := strings.CutPrefix(key, entryPrefix); ok && len(entries) < maxEntries {
			if child, err := crdt.ParseRecordID(text); err == nil {
				entries = append(entries, child)
			}
		}
	}
	return entries
}

// heldVersion returns the text that a [crdt.HeldField] has for f, or "" if it has none or is malformed.
func heldVersion(report value.Value, f crdt.Field) string {
	version, _ := report.Get(string(f))
	return version.AsText()
}

// RemoteHolds returns the reports about the current values and the entries of the record that key names.
// A report is untrusted: it is only compared with the pact's fields and their versions, and the caller must
// check that an entry is one of the record's. Anything else in it is ignored.
func RemoteHolds(tx store.Tx, keys *keyring.Keyring, p *pact.Pact, key crdt.Key) ([]RemoteHold, error) {
	registers, err := inbox.OfRecord(tx, key)
	if err != nil {
		return nil, err
	}
	var held []RemoteHold
	for i := range registers {
		site, system, ok := registers[i].Op.Key.Field.HeldOf()
		if !ok || site != registers[i].Op.Author.Site {
			continue
		}
		report, unreadable := keys.Open(&registers[i].Op)
		if unreadable != nil {
			continue
		}
		for _, child := range reportedEntries(report) {
			held = append(held, RemoteHold{Site: site, System: system, Entry: child})
		}
		for j := range registers {
			op := &registers[j].Op
			if _, known := p.Field(op.Key.Field); known && heldVersion(report, op.Key.Field) == op.ID().String() {
				held = append(held, RemoteHold{Site: site, System: system, Op: *op})
			}
		}
	}
	return held, nil
}
