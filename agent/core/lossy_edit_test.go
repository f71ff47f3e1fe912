package core_test

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// plainTextBinding is for a system that stores descriptions without asterisks.
type plainTextBinding struct{ testBinding }

func (b plainTextBinding) Put(f crdt.Field, v value.Value, local map[string]value.Value) (model.Tuple, *model.Problem) {
	if f != "description" {
		return b.testBinding.Put(f, v, local)
	}
	return model.Tuple{{Name: string(f), Value: value.Text(strings.ReplaceAll(v.AsText(), "*", ""))}}, nil
}

// Merge applies a local edit to the shared text, by replacing the first word that the user changed.
func (b plainTextBinding) Merge(f crdt.Field, had value.Value, before, after model.Tuple) (value.Value, *model.Problem) {
	if f != "description" {
		return b.Get(f, after)
	}
	now := strings.Fields(after.Get("description").AsText())
	for i, word := range strings.Fields(before.Get("description").AsText()) {
		if i < len(now) && word != now[i] {
			return value.Text(strings.Replace(had.AsText(), word, now[i], 1)), nil
		}
	}
	return had, nil
}

// Markup that a system cannot represent survives edits made in that system.
func TestEditInLossySystemKeepsMarkup(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	sys := globex.cfg.Systems["desk"]
	sys.Binding = plainTextBinding{}
	globex.cfg.Systems["desk"] = sys

	acme.edit(a, "description", "it *smokes* much")
	w.runUntilIdle()
	globex.wantField(b, "description", "it smokes much")
	globex.edit(b, "description", "it burns much")
	w.runUntilIdle()
	acme.wantField(a, "description", "it *burns* much")
	globex.wantField(b, "description", "it burns much")
	if got := globex.register(b, "description"); got.Op.Author.Site != "globex" {
		t.Errorf("the register was last written by %s, want globex", got.Op.Author.Site)
	}
}
