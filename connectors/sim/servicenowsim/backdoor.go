package servicenowsim

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Untraced implements simkit.Backdoor, like a script with autoSysFields(false) and setWorkflow(false).
func (in *Instance) Untraced(f func()) {
	audit := slices.Clip(in.rows["sys_audit"])
	for _, r := range in.rows["task"] {
		defer maps.Copy(r, row{"sys_updated_on": r["sys_updated_on"], "sys_updated_by": r["sys_updated_by"], "sys_mod_count": r["sys_mod_count"]})
	}
	f()
	in.rows["sys_audit"] = audit
}

// Drop implements simkit.Backdoor.
func (in *Instance) Drop(key connectors.Key) { in.drop("task", string(key)) }

// Parent implements simkit.Backdoor.
func (in *Instance) Parent(key connectors.Key) connectors.Key {
	return connectors.Key(in.Stored("incident", key)["parent_incident"])
}

// SetParent implements simkit.Backdoor.
func (in *Instance) SetParent(key, parent connectors.Key) {
	in.Stored("incident", key)["parent_incident"] = string(parent)
}

// RewriteComment implements simkit.Backdoor.
func (in *Instance) RewriteComment(key connectors.Key, word, text string) error {
	r := lists.Find(in.rows["sys_journal_field"], func(r row) bool { return r["element_id"] == string(key) && strings.Contains(r["value"], word) })
	if r == nil {
		return fmt.Errorf("no comment of %s contains %q", key, word)
	}
	if r["value"] = text; text == "" {
		in.DeleteJournalRow(r["sys_id"])
	}
	return nil
}

// RewriteFile implements simkit.Backdoor.
func (in *Instance) RewriteFile(key connectors.Key, content []byte) {
	r := in.find("sys_attachment", "table_sys_id", string(key))
	if in.setContent(r, content); content == nil {
		in.drop("sys_attachment", r["sys_id"])
	}
}
