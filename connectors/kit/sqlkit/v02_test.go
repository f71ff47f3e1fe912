package sqlkit

import (
	"context"
	"testing"

	"github.com/entente-sync/entente/connectors"
)

// namedDatabase runs on a server that has an identity, as PostgreSQL and MySQL do.
type namedDatabase struct{ *markDatabase }

func (namedDatabase) Load(context.Context) (*Layout, error) {
	return &Layout{HasCorrelations: true, Server: "1"}, nil
}

func TestMarkOfV02(t *testing.T) {
	for _, c := range []struct {
		state, entry       string
		rollback, failover bool
	}{
		{`1800000000000`, "1800000000000.A", false, false},
		{`1800000000000`, "1700000000000.A", true, false},
		{`0`, "", false, false},
		{`{"highest":1800000000000,"server":"2"}`, "1700000000000.A", true, true},
	} {
		env := connectors.Env{State: &connectors.MemoryState{}}.WithDefaults()
		table := NewTable[*Layout](TableConfig{Env: env}, namedDatabase{&markDatabase{last: c.entry}})
		if err := env.State.Set(table.markKey(), []byte(c.state)); err != nil {
			t.Fatal(err)
		}
		r, err := table.FindRollback(t.Context(), false)
		if err != nil || (r != nil) != c.rollback || r != nil && r.Failover != c.failover {
			t.Errorf("state %s, entry %q: FindRollback returns %+v, %v", c.state, c.entry, r, err)
		}
	}
}
