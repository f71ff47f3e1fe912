package store_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/internal/store/storetest"
	"github.com/entente-sync/entente/agent/store"
)

func TestMemory(t *testing.T) {
	storetest.Run(t, func(*testing.T) store.Store { return store.NewMemory() })
}
