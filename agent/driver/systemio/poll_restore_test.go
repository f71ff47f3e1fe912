package systemio

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
)

func TestEachTransactionIsMarkedOnce(t *testing.T) {
	row := func(revision string, at int64) connectors.Item {
		return connectors.Item{Record: &connectors.Record{Revision: revision, Updated: time.Unix(at, 0)}}
	}
	var p progress
	for _, c := range []struct {
		name       string
		items      []connectors.Item
		more, want bool
	}{
		{"first page", []connectors.Item{row("1", 1)}, true, true},
		{"same transaction", []connectors.Item{row("1", 1), row("1", 1)}, true, false},
		{"one row was changed again", []connectors.Item{row("2", 1), row("1", 1)}, true, true},
		{"a row is gone", []connectors.Item{{Key: "7"}, row("1", 1)}, true, true},
		{"only the time differs", []connectors.Item{row("1", 2)}, true, true},
		{"last page", []connectors.Item{row("1", 2)}, false, false},
		{"next listing", []connectors.Item{row("1", 2)}, false, true},
		{"idle", nil, false, false},
	} {
		if got := p.notePage(&connectors.Page{Items: c.items, More: c.more}); got != c.want {
			t.Errorf("%s: needs a mark: %t, want %t", c.name, got, c.want)
		}
	}
}
