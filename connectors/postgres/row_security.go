package postgres

import (
	"context"
	"fmt"

	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// hiddenSQL reports whether row security shows the role no row of the table, and no policy means that: none is
// for the role or one of its groups, and none is unconditional. Policies for everybody are written for the
// application, and often depend on a setting that only its sessions have.
const hiddenSQL = `
SELECT CASE WHEN row_security_active($1::oid) THEN NOT EXISTS (SELECT FROM %s) AND NOT EXISTS (
	SELECT FROM pg_policy, unnest(polroles) r WHERE polrelid = $1 AND polpermissive AND polcmd IN ('r', '*')
		AND CASE r WHEN 0 THEN pg_get_expr(polqual, polrelid) = 'true' ELSE pg_has_role(r, 'USAGE') END) END`

// checkVisible fails if row security hides the whole table. The server then returns no rows and no error, so
// the sync would look healthy, skip every change, and take a record's items for removed.
func (t *table) checkVisible(ctx context.Context, s session, l *layout) error {
	rows, err := s.query(ctx, fmt.Sprintf(hiddenSQL, l.from), l.oidText())
	if err != nil {
		return err
	}
	if !rows[0].Bool(0) {
		return nil
	}
	setup := t.conn.setup
	return sqlkit.Misconfigured("row security hides every row of table %s from the role; run: %s; or select its rows with CREATE POLICY entente ON %s TO %s USING (...)",
		t.scope.Table, setup.bypassRowSecurity(), t.quoted, setup.role)
}

// Warnings returns the HiddenRows.
func (t *table) Warnings(ctx context.Context) ([]string, error) { return t.HiddenRows(ctx) }

// HiddenRows lists the tables of which the role may see only a part.
func (t *table) HiddenRows(ctx context.Context) (warnings []string, _ error) {
	for _, member := range append([]*table{t}, t.children...) {
		rows, err := t.conn.query(ctx, "SELECT row_security_active($1::text)", member.quoted)
		if err != nil {
			return nil, t.Fail("check", err)
		}
		if rows[0].Bool(0) {
			warnings = append(warnings, t.conn.setup.adviceRowSecurity(member.scope.Table))
		}
	}
	return warnings, nil
}
