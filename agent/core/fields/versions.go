package fields

import (
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// ReplaceVersion replaces one version of the register key (from) by another version (to), in all shadows, intents and defended
// edits. A defended edit is the local edit to which a field's conflict policy applies. The call is needed when an op is
// dropped, or is emitted again under a new ID. If the new version is zero, the shadows count as outdated, so the field is
// written again.
func ReplaceVersion(t *txn.Txn, key crdt.Key, from crdt.OpID, to shadow.Version) error {
	for _, system := range t.SystemsForKey(key) {
		sh, err := t.LoadShadow(system, key.Record)
		if err != nil {
			return err
		}
		if sh != nil && sh.Field(key.Field).Version.ID == from {
			sh.Fields.Edit(key.Field).Version = to
			t.MarkShadowDirty(system, sh)
		}
		if err := ReplaceDefendedOp(t, system, key, from, to.ID); err != nil {
			return err
		}
		in, err := intents.Load(t, system, key.Record)
		if err != nil {
			return err
		}
		if in == nil || in.Fields.Get(key.Field).Version.ID != from {
			continue
		}
		in.Fields.Edit(key.Field).Version = to
		if err := intents.Save(t, system, in); err != nil {
			return err
		}
	}
	return nil
}
