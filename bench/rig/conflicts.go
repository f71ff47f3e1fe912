package rig

import (
	"fmt"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Conflicts returns a line for each open conflict of an agent, and for each value that it has overwritten other than
// as a routine. It returns "no conflicts" if there are none.
func Conflicts(tb testing.TB, api *admin.API) string {
	tb.Helper()
	all, err := api.Conflicts(tb.Context(), &adminv1.ListConflictsRequest{})
	if err != nil {
		tb.Fatal(err)
	}
	if len(all) == 0 {
		return "no conflicts"
	}
	var text strings.Builder
	for _, c := range all {
		fmt.Fprintln(&text, c.Record, c.Field, c.Overwritten, admin.ValueText(c.Loser.GetValue()), admin.ValueText(c.Current.GetValue()))
	}
	return text.String()
}
