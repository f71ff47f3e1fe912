package postgres

import (
	"context"
	"strconv"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Absent implements connectors.AbsenceChecker. It ignores Scope.Filter. While row security applies to the role, no
// row is known to be absent.
func (t *table) Absent(ctx context.Context, keys []connectors.Key) ([]connectors.Key, error) {
	const op = "look for deleted rows of"
	l, err := t.Layout(ctx, nil)
	if err != nil {
		return nil, t.Fail(op, err)
	}
	var rows []row
	err = t.conn.session(ctx, func(ctx context.Context, s session) error {
		if rows, err = t.selectPresent(ctx, s, l, keys); !isDataError(err) {
			return err
		}
		valid, err := validKeys(ctx, s, l, keys)
		if err != nil {
			return err
		}
		rows, err = t.selectPresent(ctx, s, l, valid)
		return err
	})
	if err != nil {
		return nil, t.Fail(op, err)
	}
	if rows[0].Bool(0) {
		return nil, nil
	}
	present := make(map[connectors.Key]bool, len(rows))
	for _, r := range rows {
		present[keyIn(r, 1, len(l.Key))] = r[1] != nil
	}
	return lists.Without(keys, func(key connectors.Key) bool { return present[key] }), nil
}

// selectPresent returns whether row security is active, and the key columns of each row that has one of the keys. If
// there is none, it returns one row in which those are NULL.
func (t *table) selectPresent(ctx context.Context, s session, l *layout, keys []connectors.Key) ([]row, error) {
	wanted, args := l.keyRows(keys)
	args = append(args, t.quoted)
	return s.query(ctx, "SELECT s.*, r.* FROM row_security_active($"+strconv.Itoa(len(args))+"::text) s LEFT JOIN (SELECT "+l.KeyList()+
		" FROM "+l.from+" WHERE ("+l.KeyList()+") IN ("+wanted+")) r ON true", args...)
}
