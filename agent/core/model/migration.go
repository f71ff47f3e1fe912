package model

import (
	"hash/crc32"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Migration is the state of a table in a migration; see package migration. It is about one field, or about all rows if its Field
// is "".
type Migration = agentv1.Migration

// ActiveMigration returns the unfinished migration of a field, or of the rows if f is "". It returns nil if there is none.
func ActiveMigration(s *agentv1.TableSchema, f crdt.Field) *Migration {
	for _, m := range s.GetMigrations() {
		if m.Field == string(f) && m.Phase != agentv1.Migration_PHASE_DONE {
			return m
		}
	}
	return nil
}

// IsMigrating reports whether a table has an unfinished migration.
func IsMigrating(s *agentv1.TableSchema) bool {
	return slices.ContainsFunc(s.GetMigrations(), func(m *Migration) bool { return m.Phase != agentv1.Migration_PHASE_DONE })
}

// AwaitsAnswer reports whether m, which may be nil, is in a phase that an operator can end.
func AwaitsAnswer(m *Migration) bool {
	switch m.GetPhase() {
	case agentv1.Migration_PHASE_WAITING, agentv1.Migration_PHASE_REVIEWING:
		return true
	default:
		return m.GetPhase() == agentv1.Migration_PHASE_COMPARING && m.Field == ""
	}
}

// MigrationOf returns the unfinished migration that an answer to h decides on, or nil if the answer is only about h.
func MigrationOf(s *agentv1.TableSchema, h *Hold) *Migration {
	if m := ActiveMigration(s, h.CauseField()); AwaitsAnswer(m) && (h.Code == CodeMigrationWaiting || h.Code == CodeMigrationReview) {
		return m
	}
	return nil
}

// ColumnOf returns the type of the columns that a binding has for f. ok is false if the table lacks one of them.
func ColumnOf(columns *connectors.Columns, b Binding, f crdt.Field) (c *agentv1.KnownColumn, ok bool) {
	c = &agentv1.KnownColumn{Field: string(f)}
	for _, local := range b.Locals(f) {
		t, exists := columns.Types[local]
		if !exists {
			return &agentv1.KnownColumn{Field: string(f), Missing: local}, false
		}
		c.Type, c.Class = crc32.Update(c.Type, crc32.IEEETable, []byte(t.Name+" "+strconv.Itoa(t.Serial))), uint32(t.Class)
	}
	return c, true
}

// IsRetyped reports whether a migration explains why f has another value in rec than in its shadow: the field's column has a new
// type, or the table's rows are being compared after a migration. That is so from the first read with the new type on. Such a
// difference is no sign that the table was replaced, although the database may have rewritten it.
func IsRetyped(s *agentv1.TableSchema, b Binding, rec *connectors.Record, f crdt.Field) bool {
	if ActiveMigration(s, f) != nil || ActiveMigration(s, "") != nil {
		return true
	}
	if rec.Columns == nil || rec.Columns.Digest == s.GetDigest() {
		return false
	}
	now, exists := ColumnOf(rec.Columns, b, f)
	return exists && slices.ContainsFunc(s.GetColumns(), func(c *agentv1.KnownColumn) bool { return c.Field == now.Field && c.Type != now.Type })
}

// MigrationReport is what a system tells the others about its latest migration of one field, or of its rows.
type MigrationReport struct {
	// Turn and Answered are as in [Migration].
	Turn, Answered uint64
	// Sends is true if the system can send its values. Integer is true if its column has no fractions.
	Sends, Integer bool
}

// ReportOf returns the report of a system with the binding b.
func ReportOf(m *Migration, b Binding) MigrationReport {
	return MigrationReport{
		Turn: m.Turn, Answered: m.Answered, Integer: connectors.ColumnClass(m.Class) == connectors.ColumnInteger,
		Sends: b.Sends(crdt.Field(m.Field)) || m.Field == "" && slices.ContainsFunc(b.Fields(), b.Sends),
	}
}

// MigrationsPart is the name under which a system's entry in the lease has the result of [MigrationReports].
const MigrationsPart = "migrations"

func reportName(record crdt.Type, field string) string { return string(record) + "/" + field }

// MigrationReports encodes the reports of a table with the given record type. The result is null if there is nothing to tell, as
// after a column was merely widened.
func MigrationReports(s *agentv1.TableSchema, record crdt.Type, b Binding) value.Value {
	all := map[string]value.Value{}
	for _, m := range s.GetMigrations() {
		if r := ReportOf(m, b); r.Turn+r.Answered > 0 {
			all[reportName(record, m.Field)] = value.Map(map[string]value.Value{
				"turn": value.Int(int64(r.Turn)), "answered": value.Int(int64(r.Answered)), "sends": value.Bool(r.Sends), "integer": value.Bool(r.Integer),
			})
		}
	}
	if len(all) == 0 {
		return value.Null()
	}
	return value.Map(all)
}

// FindMigrationReport returns one report in a result of [MigrationReports], which may come from a partner.
func FindMigrationReport(reports value.Value, record crdt.Type, field string) (r MigrationReport, ok bool) {
	v, ok := reports.Get(reportName(record, field))
	get := func(name string) value.Value {
		part, _ := v.Get(name)
		return part
	}
	const maxTurn = 1 << 62 // leaves room for the next turns
	turn := func(name string) uint64 { return uint64(min(max(get(name).AsInt(), 0), maxTurn)) }
	return MigrationReport{Turn: turn("turn"), Answered: turn("answered"), Sends: get("sends").AsBool(), Integer: get("integer").AsBool()}, ok
}
