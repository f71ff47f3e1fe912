//go:build long

package demo

import (
	"testing"

	"github.com/entente-sync/entente/connectors/sim/simulators"
)

func TestAllPairs(t *testing.T) {
	names := simulators.Names(simulators.All())
	for i, first := range names {
		for _, second := range names[i:] {
			t.Run(first+","+second, func(t *testing.T) {
				t.Parallel()
				checkPair(t, Config{}, first, second)
			})
		}
	}
}

func TestAllToSlack(t *testing.T) {
	for _, name := range simulators.Names(simulators.All()) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			checkOneWay(t, name)
		})
	}
}
