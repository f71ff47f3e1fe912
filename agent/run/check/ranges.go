package check

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// ownDatabase is one of a site's databases in a pact.
type ownDatabase struct {
	sqlschema.Database
	systems []int // indexes in spec.Config.Systems
}

// collisionsBySystem has the collisions of tables, by the index of their system.
type collisionsBySystem map[int][]tables.Collision

// checkOwnRanges checks that the databases of a pact without partners generate different ids.
func checkOwnRanges(ctx context.Context, c *spec.Config, p *pact.Pact, results []*report) {
	databases := ownDatabases(c, p, func(i int) bool { return results[i].canSync() })
	if len(p.Members) != 1 || len(databases) < 2 {
		return
	}
	if len(databases) > 2 {
		results[databases[2].systems[0]].remark(problem.Warning, "only two databases of a side get separate ranges of ids, so let applications insert rows in at most those two")
		return
	}
	found, err := ownCollisions(ctx, c, p, databases)
	if err != nil {
		results[databases[0].systems[0]].remark(problem.Warning, "the ranges of ids were not checked: "+err.Error())
	}
	for i, collisions := range found {
		for _, collision := range collisions {
			if strings.HasPrefix(collision.Problem, tables.Inseparable) { // nobody could clear a warning
				results[i].remark(problem.Info, "its ids "+collision.Problem)
				continue
			}
			describes := func(r *adminv1.Problem) bool {
				return r.Message == describeCollision(collision) || r.Message == describeOwnCollision(collision)
			}
			if slices.ContainsFunc(results[i].results, describes) {
				continue // the check of its own table has found it
			}
			results[i].remark(problem.Warning, describeOwnCollision(collision))
		}
	}
}

// addRestartedSequences adds to warnings the statements for the sequences of the bindings that a TRUNCATE has restarted, in the
// pacts without partners. It inspects both databases, but only if schema gives a reason.
func addRestartedSequences(ctx context.Context, c *spec.Config, schema *sqlschema.Schema, bindings []*binding.Binding, warnings map[string][]string) error {
	checked := map[crdt.Pact]bool{}
	for _, b := range bindings {
		p := c.Pact(b.Pact())
		if len(p.Members) != 1 || checked[p.Name] {
			continue
		}
		// A missing table is left to the system's own check.
		if places, err := tables.Locate(p, schema, map[crdt.Type]tables.Choice{b.Record(): tables.ChoiceOf(b)}); err != nil || !tables.NeedsRangeCheck(schema, places) {
			continue
		}
		checked[p.Name] = true
		databases := ownDatabases(c, p, func(int) bool { return true })
		if len(databases) != 2 {
			continue
		}
		found, err := ownCollisions(ctx, c, p, databases)
		if err != nil {
			return err
		}
		for i, collisions := range found {
			name := c.Systems[i].Binding.System()
			isOwn := lists.ContainsBy(bindings, (*binding.Binding).System, name)
			for _, collision := range collisions {
				if isOwn && len(collision.Statements) > 0 && !slices.Contains(warnings[name], describeCollision(collision)) {
					warnings[name] = append(warnings[name], describeOwnCollision(collision))
				}
			}
		}
	}
	return nil
}

// describeOwnCollision is describeCollision for a pact without partners.
func describeOwnCollision(c tables.Collision) string {
	c.Problem = strings.Replace(c.Problem, "another side", "the other database", 1)
	return describeCollision(c)
}

// ownDatabases returns the databases that have tables in p, with the systems whose index is usable.
func ownDatabases(c *spec.Config, p *pact.Pact, usable func(int) bool) (all []ownDatabase) {
	for _, conn := range c.Connections {
		db, ok := conn.Connection.(sqlschema.Database)
		own := ownDatabase{Database: db}
		for i := range c.Systems {
			if s := &c.Systems[i]; ok && s.Connection == conn.Name && usable(i) && isCopy(c, s.Binding) && s.Binding.Pact() == p.Name {
				own.systems = append(own.systems, i)
			}
		}
		if len(own.systems) > 0 {
			all = append(all, own)
		}
	}
	return all
}

// ownCollisions checks two databases as if the second were a partner's, as their setup did. Nothing records which of
// them that was, so for each table it returns the result of the order that needs fewer changes.
func ownCollisions(ctx context.Context, c *spec.Config, p *pact.Pact, databases []ownDatabase) (all collisionsBySystem, err error) {
	withPartner := *p
	withPartner.Members = []crdt.Site{c.Site, c.Site + "-2"}
	schemas := make([]*sqlschema.Schema, len(databases))
	for i, db := range databases {
		if schemas[i], err = db.Inspect(ctx); err != nil {
			return nil, err
		}
	}
	best := map[crdt.Type]collisionsBySystem{}
	for source := range databases {
		found := map[crdt.Type]collisionsBySystem{}
		for i, db := range databases {
			role := tables.Role{Site: withPartner.Members[1], Other: schemas[1-i]}
			if i == source {
				role.Site = c.Site
			}
			for _, system := range db.systems {
				b := c.Systems[system].Binding
				t, _ := p.RecordType(b.Record())
				isSource := func(s *sqlschema.Schema) bool { return t.Table == nil || t.Table.Dialect == string(s.Dialect) }
				if !isSource(schemas[source]) && slices.ContainsFunc(schemas, isSource) {
					continue
				}
				collisions, err := findCollisions(ctx, db.Database, schemas[i], &withPartner, b, role)
				if err != nil {
					return nil, err
				}
				if found[t.Name] == nil {
					found[t.Name] = collisionsBySystem{}
				}
				if len(collisions) > 0 {
					found[t.Name][system] = collisions
				}
			}
		}
		for record, collisions := range found {
			if best[record] == nil || len(collisions) < len(best[record]) {
				best[record] = collisions
			}
		}
	}
	all = collisionsBySystem{}
	for _, collisions := range best {
		maps.Copy(all, collisions)
	}
	return all, nil
}
