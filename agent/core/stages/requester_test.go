package stages_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
)

func TestHiddenRequester(t *testing.T) {
	for hide, want := range map[bool]string{false: "Ann", true: ""} {
		s := syncedRecord(given{helpDesk, func(s *facts) {
			s.Sys.Title, s.Sys.HideRequester = "Desk", hide
			s.Rec.Requester = connectors.Actor{Person: connectors.Person{Name: "Ann"}, Customer: true}
		}})
		_, v := plan.NumberOf(s.Planner)
		if n, ok := model.ParseNumber(v, nil); !ok || n.Requester != want || n.IsCustomer == hide {
			t.Errorf("HideRequester is %t, and the number is %+v", hide, n)
		}
	}
}
