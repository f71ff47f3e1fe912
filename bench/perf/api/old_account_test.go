package main

import (
	"context"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simulators"
)

// Of 400 tickets, those that end in 99 are 6 days and 1, 2 and 4 years old.
func TestOldTicketsAreReadOnlyIfTheyMatch(t *testing.T) {
	for _, name := range ticketSystems() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, _ := simulators.Lookup(name)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			r, err := measureOldAccount(ctx, d, oldAccountSettings{tickets: 400, sharedSuffix: "99", unlimited: true})
			if err != nil {
				t.Fatal(err)
			}
			if r.Matching != 4 || r.NeedlessReads != 0 {
				t.Errorf("got %+v, want 4 matching tickets and no other read", r)
			}
		})
	}
}
