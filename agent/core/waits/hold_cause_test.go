package waits_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/waits"
)

func TestCause(t *testing.T) {
	refused := func(message string) waits.Hold {
		return waits.Hold{Code: waits.CodeInvalid, Field: "status", Message: message}
	}
	for name, c := range map[string]struct {
		a, b waits.Hold
		same bool
	}{
		"other record": {refused("update INC0010001: Close notes are mandatory"), refused("update INC0010002: Close notes are mandatory"), true},
		"other value":  {refused("User 'Ann Lee' can't be assigned"), refused("User 'Bo' can't be assigned"), true},
		"other reason": {refused("Close notes are mandatory"), refused("The incident is closed"), false},
		"other field":  {waits.Hold{Code: "value.unmapped", Field: "status"}, waits.Hold{Code: "value.unmapped", Field: "priority"}, false},
		"own message":  {waits.Hold{Code: "value.unmapped", Message: "no Urgent"}, waits.Hold{Code: "value.unmapped", Message: "no Low"}, true},
		"other system": {waits.Hold{System: "jira"}, waits.Hold{System: "desk"}, false},
		"one brake":    {waits.Hold{Code: "brake.change_out", Field: "title"}, waits.Hold{Code: "brake.change_out", Field: "status"}, true},
	} {
		if same := c.a.Cause() == c.b.Cause(); same != c.same {
			t.Errorf("%s: same cause is %t", name, same)
		}
	}
}
