package systemio

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
)

func TestIsFailure(t *testing.T) {
	for _, c := range []struct {
		kind  connectors.WriteKind
		class connectors.Class
		want  bool
	}{
		{connectors.WriteUpdate, connectors.ClassDenied, true},
		{connectors.WriteUpdate, connectors.ClassNotFound, true},
		{connectors.WriteDelete, connectors.ClassNotFound, false},
		{connectors.WriteUpdate, connectors.ClassInvalid, false},
	} {
		if got := isFailure(c.kind, &model.Fault{Class: c.class}); got != c.want {
			t.Errorf("%s, %s: got %t", c.kind, c.class, got)
		}
	}
}
