package plan

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

func TestNamesOfChangeTimes(t *testing.T) {
	for want, names := range map[bool]string{
		true: "updated_at updated_on updatedAt UpdatedAt updatedat modified modified_date date_modified LastModifiedDate last_update lastUpdated " +
			"update_time write_date date_upd mtime post_modified_gmt changed_at SystemModstamp row_updated_at_utc modification_time",
		false: "due_at created_at paid_at credited_at exchanged_at next_update_at update_due_at change_date updated_by deleted_at last_login birthday",
	} {
		for name := range strings.FieldsSeq(names) {
			if got := isDeclaredChangeTime(&pact.Field{Name: crdt.Field(name)}); got != want {
				t.Errorf("%s: got %t", name, got)
			}
		}
	}
	if !isDeclaredChangeTime(&pact.Field{Name: "ts", Column: &pact.Column{Name: "ts", Generate: "now_on_write"}}) {
		t.Error("a column with ON UPDATE CURRENT_TIMESTAMP is not a change time")
	}
}
