package category_test

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/category"
)

func TestStartingWorkHandsNoTicketOver(t *testing.T) {
	for _, c := range []struct{ names, want []string }{
		{[]string{"New", "On Hold", "Escalated", "Closed"}, nil},
		{[]string{"Open", "Pending", "Resolved", "Assigned to AI Agent"}, nil},
		{[]string{"New", "Escalated", "Investigating", "Closed"}, []string{"Investigating", "Escalated"}},
	} {
		var all []category.Status
		for _, name := range c.names {
			all = append(all, category.Status{Value: name})
		}
		groups := category.Statuses(all)
		if got := groups[connectors.CategoryInProgress]; !slices.Equal(got, c.want) || groups[connectors.CategoryOpen][0] != c.names[0] {
			t.Errorf("%v: got %v", c.names, groups)
		}
	}
}
