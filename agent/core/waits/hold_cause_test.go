package waits_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
)

func TestCause(t *testing.T) {
	refused := func(message string) model.Hold {
		return model.Hold{Code: model.CodeInvalid, Field: "status", Message: message}
	}
	for name, c := range map[string]struct {
		a, b model.Hold
		same bool
	}{
		"other record": {refused("update INC0010001: Close notes are mandatory"), refused("update INC0010002: Close notes are mandatory"), true},
		"other value":  {refused("User 'Ann Lee' can't be assigned"), refused("User 'Bo' can't be assigned"), true},
		"other reason": {refused("Close notes are mandatory"), refused("The incident is closed"), false},
		"other field":  {model.Hold{Code: "value.unmapped", Field: "status"}, model.Hold{Code: "value.unmapped", Field: "priority"}, false},
		"own message":  {model.Hold{Code: "value.unmapped", Message: "no Urgent"}, model.Hold{Code: "value.unmapped", Message: "no Low"}, true},
		"other system": {model.Hold{System: "jira"}, model.Hold{System: "desk"}, false},
		"one brake":    {model.Hold{Code: "brake.change_out", Field: "title"}, model.Hold{Code: "brake.change_out", Field: "status"}, true},
	} {
		if same := c.a.Cause() == c.b.Cause(); same != c.same {
			t.Errorf("%s: same cause is %t", name, same)
		}
	}
}
